#!/usr/bin/env bash
# Guess: a restore to a time at which Litestream was stopped either has the commits up to that time, or fails.
# In fact: it returns the state of the stop, exits with 0 and prints nothing. The backup has the missing commits, but
# under the time at which Litestream copied them, after its restart.
# conda-forge Litestream 0.5.10. Seen, for a time at which the table had had 2 rows for three seconds:
#   latest: 3 rows
#   by time: 1 rows, exit code 0, no output
set -euo pipefail
dir=$(realpath "$(mktemp -d)")
trap 'cd /; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge litestream=0.5.10 >/dev/null
cat >run.py <<'PY'
import os, sqlite3, subprocess, time
from datetime import datetime, timezone

BACKUP = f"file://{os.getcwd()}/backup"
source = sqlite3.connect("source.db", isolation_level=None)
source.execute("PRAGMA journal_mode = WAL")
source.execute("CREATE TABLE rows (number)")

def insert_while_replicating(number):
    archiver = subprocess.Popen(["env/bin/litestream", "replicate", "source.db", BACKUP], stdout=subprocess.DEVNULL)
    source.execute("INSERT INTO rows VALUES (?)", [number])
    time.sleep(3)
    archiver.terminate()
    assert archiver.wait() == 0

def restored(name, *options):
    result = subprocess.run(["env/bin/litestream", "restore", *options, "-o", name, BACKUP], capture_output=True)
    (count,) = sqlite3.connect(name).execute("SELECT count(*) FROM rows").fetchone()
    return count, result.returncode, "some" if result.stdout or result.stderr else "no"

insert_while_replicating(1)
source.execute("INSERT INTO rows VALUES (2)")
time.sleep(3)
moment = datetime.now(timezone.utc).isoformat()
insert_while_replicating(3)
print("latest: %d rows" % restored("latest.db")[0])
print("by time: %d rows, exit code %d, %s output" % restored("then.db", "-timestamp", moment))
PY
timeout 60 python3 run.py | tee seen
diff - seen <<'SEEN'
latest: 3 rows
by time: 1 rows, exit code 0, no output
SEEN
