#!/usr/bin/env bash
# Turso 0.8.4 (npm @tursodatabase/database), `synchronous = FULL`: if one read of the write-ahead log
# returns only its first pages during recovery, as Linux does before a bad block, Turso takes that for the
# end of the log. It opens without the later commits, and the next commit overwrites them.
# Guess: Turso reads on, or reports an error, as SQLite does.
# Seen: 1 of 20 rows after the short read, and 2 of 21 after one more commit and a healthy start.
# Needs Node.js, npm and Debian's gcc.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund @tursodatabase/database@0.8.4

cat >short.c <<'END'
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The first read of the log that crosses its second page ends at that page. */
ssize_t pread(int file, void *buffer, size_t count, off_t offset) {
  static int done;
  char link[64], path[4096] = "";
  sprintf(link, "/proc/self/fd/%d", file);
  if (!done && offset < 8192 && offset + count > 8192 && readlink(link, path, 4095) > 0 && strstr(path, "-wal")) {
    done = 1;
    count = 8192 - offset;
  }
  return syscall(SYS_pread64, file, buffer, count, offset);
}
ssize_t pread64(int file, void *buffer, size_t count, off_t offset) __attribute__((alias("pread")));
END
gcc -shared -fPIC -o short.so short.c

# Adds some rows, prints how many there were before, and is killed.
cat >add.mjs <<'END'
import { connect } from "@tursodatabase/database";
const db = await connect("db");
await db.exec("PRAGMA synchronous = FULL");
if (process.argv[3]) await db.exec("CREATE TABLE t (v); PRAGMA wal_checkpoint(TRUNCATE)");
const [{ n }] = await (await db.prepare("SELECT count(*) AS n FROM t")).all();
for (let i = 0; i < process.argv[2]; i++) await db.exec("INSERT INTO t VALUES (random())");
process.stdout.write(`${n}`, () => process.kill(process.pid, "SIGKILL"));
END
add() { (node add.mjs "$@" || true) 2>/dev/null; }

add 20 create >/dev/null
control=$(add 0)
faulty=$(LD_PRELOAD=$box/short.so add 1)
healthy=$(add 0)
echo "rows: $control in the control, $faulty after the short read, $healthy after a commit and a healthy start"
[ "$control $healthy" = "20 $((faulty + 1))" ] && ((faulty < 20)) || { echo "this has changed"; exit 1; }
