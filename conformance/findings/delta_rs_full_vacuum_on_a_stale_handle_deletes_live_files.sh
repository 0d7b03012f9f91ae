#!/usr/bin/env bash
# delta-rs 1.5.0: a full vacuum takes the live files from the version that its handle has loaded. It
# deletes the files of later commits once they are older than the retention, and reports no error.
# The retention here is the default of a week; the script dates the files back in place of waiting.
# Guess: the vacuum looks at the latest version, or fails with a conflict when it commits.
# Seen: "refreshed: 0 deleted, read [1, 2]", then "stale: 1 deleted, not found".
# Needs micromamba.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
micromamba create -qy -p "$PWD/env" -c conda-forge deltalake=1.5.0 >/dev/null

env/bin/python - <<'END' | tee output
import os
import time
from pathlib import Path

from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, QueryBuilder, write_deltalake


def append(path, n):
    write_deltalake(path, Table.from_pydict({"n": Array([n], DataType.int64())}), mode="append")


def read(path):
    try:
        rows = QueryBuilder().register("t", DeltaTable(path)).execute("SELECT n FROM t").read_all()
        return f"read {sorted(rows['n'].to_pylist())}"
    except Exception as error:
        return "not found" if "not found" in str(error) else error


for path in ("refreshed", "stale"):
    append(path, 1)
    handle = DeltaTable(path)
    append(path, 2)
    eight_days_ago = time.time() - 8 * 86400
    for file in Path(path).glob("*.parquet"):
        os.utime(file, (eight_days_ago, eight_days_ago))
    if path == "refreshed":
        handle.update_incremental()
    deleted = handle.vacuum(dry_run=False, full=True)
    print(f"{path}: {len(deleted)} deleted, {read(path)}")
END
grep -qxF 'refreshed: 0 deleted, read [1, 2]' output
grep -qxF 'stale: 1 deleted, not found' output
