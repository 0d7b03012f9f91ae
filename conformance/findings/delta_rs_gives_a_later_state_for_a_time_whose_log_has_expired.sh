#!/usr/bin/env bash
# delta-rs 1.5.0 (conda-forge): once the log up to a checkpoint has expired and is cleaned up, time travel
# to an earlier time succeeds, and gives the oldest version that is left. That version has commits from
# after the time. `restore` to that time commits the same wrong state. The version's number is refused.
# The script shortens the log's retention from 30 days to a second.
# Guess: a time before the oldest version is refused, as its number is.
# Seen: "before the cleanup [0, 1], after [0, 1, 2, 3], restored [0, 1, 2, 3], by number refused".
# Needs micromamba.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
micromamba create -qy -p "$box/env" -c conda-forge deltalake=1.5.0 >/dev/null

env/bin/python3 - <<'END' | tee seen
import time
from datetime import datetime, timezone
from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, QueryBuilder, write_deltalake

def append(n, **options):
    write_deltalake("t", Table.from_pydict({"n": Array([n], DataType.int64())}), mode="append", **options)

def rows_after(method, target):
    table = DeltaTable("t")
    try:
        getattr(table, method)(target)
    except Exception:
        return "refused"
    return QueryBuilder().register("t", table).execute("SELECT n FROM t ORDER BY n").read_all()["n"].to_pylist()

append(0, configuration={"delta.logRetentionDuration": "interval 1 seconds"})
append(1)
time.sleep(0.2)
moment = datetime.now(timezone.utc)
time.sleep(0.2)
before = rows_after("load_as_version", moment)
append(2)
append(3)
DeltaTable("t").create_checkpoint()
time.sleep(1.5)
DeltaTable("t").cleanup_metadata()
append(4)
after, by_number = rows_after("load_as_version", moment), rows_after("load_as_version", 1)
print(f"before the cleanup {before}, after {after}, restored {rows_after('restore', moment)}, by number {by_number}")
END
grep -qxF 'before the cleanup [0, 1], after [0, 1, 2, 3], restored [0, 1, 2, 3], by number refused' seen ||
  { echo "this has changed"; exit 1; }
