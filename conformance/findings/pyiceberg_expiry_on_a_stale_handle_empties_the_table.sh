#!/usr/bin/env bash
# PyIceberg 0.11.1: one handle rolls a table back, and a handle that was loaded before then expires
# old snapshots. The expiry protects only the heads that its own handle knows, and its commit has no
# requirement on them. It removes the current snapshot and the branch `main`, with no error.
# Guess: the expiry keeps the current snapshot, or fails with a conflict as a stale append does.
# Seen: "after the rollback: [1]", then "after the expiry: [], branches: []".
# Needs micromamba.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
micromamba create -qy -p "$PWD/env" -c conda-forge pyiceberg=0.11.1 pyarrow sqlalchemy >/dev/null

env/bin/python - <<'END' | tee output
import os
from datetime import datetime, timezone

import pyarrow
from pyiceberg.catalog.sql import SqlCatalog

catalog = SqlCatalog("db", uri="sqlite:///catalog", warehouse=f"file://{os.getcwd()}")
catalog.create_namespace("db")
table = catalog.create_table("db.t", pyarrow.schema([("n", pyarrow.int64())]))
table.append(pyarrow.table({"n": [1]}))
first = table.current_snapshot().snapshot_id
table.append(pyarrow.table({"n": [2]}))

stale = catalog.load_table("db.t")
table.manage_snapshots().rollback_to_snapshot(first).commit()
print("after the rollback:", table.refresh().scan().to_arrow()["n"].to_pylist())
stale.maintenance.expire_snapshots().older_than(datetime.now(timezone.utc)).commit()
rows = table.refresh().scan().to_arrow()["n"].to_pylist()
print(f"after the expiry: {rows}, branches: {list(table.refs())}")
END
grep -qxF 'after the rollback: [1]' output
grep -qxF 'after the expiry: [], branches: []' output
