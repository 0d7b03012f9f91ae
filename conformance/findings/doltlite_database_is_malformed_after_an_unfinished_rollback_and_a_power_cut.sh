#!/usr/bin/env bash
# DoltLite 0.50.12 with synchronous=FULL, on ext4 and XFS: DoltLite takes a commit whose sync failed out
# of its file again, and then loses nothing. If the process is killed before that truncation, the next
# one reads the commit from the kernel's cache and builds on it. After a power cut the database no
# longer opens, so the rows from before the failed sync are out of reach as well.
# Guess: a commit that is acknowledged on a healthy disk survives, whatever failed before.
# Seen on both, where row 2 is the commit that failed: "before the cut: 1 3, after: 1 3", and with the
# kill "before the cut: 1 2 3, after: database disk image is malformed".
# Needs root, Node.js, npm, micromamba, and Debian's nbdkit, libnbd-bin, e2fsprogs, xfsprogs and strace.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  npm install --prefix "$box" --silent --no-audit --no-fund --ignore-scripts @dolthub/doltlite@0.50.12
  micromamba create -qy -p "$box/env" -c conda-forge sysroot_linux-64=2.39 >/dev/null
  unshare --mount --pid --fork --kill-child --mount-proc bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin
glibc=$1/env/x86_64-conda-linux-gnu/sysroot/lib64
mkdir "$1/run"; mount -t tmpfs finding "$1/run"; cd "$1/run"; mkdir disk fuse

# The disk has a volatile cache, and fails all writes while the file `fails` exists.
power_on() {
  TMPDIR=$PWD nbdkit -f -U socket --log=null --filter=error --filter=cache file image cache=writeback \
    error-pwrite=EIO error-pwrite-rate=100% error-pwrite-file="$PWD/fails" &
  until [ -S socket ]; do sleep 0.01; done
  kit=$!
  nbdfuse fuse/device --unix socket 2>/dev/null &
  until [ -e fuse/device ]; do sleep 0.01; done
  mount -o loop fuse/device disk
  losetup --direct-io=on "$(findmnt -no SOURCE disk)"
}
cut_power() {
  kill -9 "$kit" || true
  umount disk || true
  while grep -q " $PWD/fuse " /proc/mounts; do umount fuse || sleep 0.01; done
  wait
  rm -f socket
} 2>/dev/null
# nbdfuse must not outlive this script with the disk mounted: its exit would wait for itself.
trap cut_power EXIT


cat >insert.cjs <<'END'
const { DatabaseSync } = require("@dolthub/doltlite");
try {
  const db = new DatabaseSync("disk/db");
  db.exec("PRAGMA synchronous = FULL; CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, padding)");
  for (const id of process.argv.slice(2)) {
    if (id === "fail") require("fs").writeFileSync("fails", "");
    else db.exec(`INSERT INTO t VALUES (${id}, randomblob(60000))`);
  }
  console.log(db.prepare("SELECT id FROM t").all().map(({ id }) => id).join(" "));
} catch (error) {
  console.log(error.message);
}
process.kill(process.pid, "SIGKILL");
END
insert=("$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:/usr/lib/x86_64-linux-gnu"
  "$(node -p process.execPath)" insert.cjs)
killed() { "$@" || true; } 2>/dev/null

# Further arguments are a command under which the process with the failed sync runs.
check() {
  local fs=$1 expected=$2
  rm -f image; truncate -s 512M image; "mkfs.$fs" -q image; power_on
  killed "${@:3}" "${insert[@]}" 1 fail 2 >/dev/null
  rm fails
  seen="before the cut: $(killed "${insert[@]}" 3)"
  cut_power; power_on
  seen="$seen, after: $(killed "${insert[@]}")"
  cut_power
  echo "$fs, $seen"
  [ "$seen" = "$expected" ] || { echo "this has changed"; exit 1; }
}
for fs in ext4 xfs; do
  check $fs 'before the cut: 1 3, after: 1 3'
  check $fs 'before the cut: 1 2 3, after: database disk image is malformed' \
    strace -f -e trace=ftruncate -e inject=ftruncate:signal=KILL
done
