"""A volume is a branch of one Iceberg table, and a mark is a snapshot, as in time travel."""

import shutil
import time
from pathlib import Path

import pyarrow
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.exceptions import CommitFailedException

# A ValueError comes before the commit, as when another handle has expired the same snapshot.
REJECTIONS = (CommitFailedException, ValueError)
SCHEMA = pyarrow.schema([("key", "int64"), ("value", "string"), ("time", "int64")])
# Without merging, a read opens one manifest for each earlier append.
PROPERTIES = {"commit.manifest-merge.enabled": "true", "commit.manifest.min-count-to-merge": "10"}


class Connection:
    """One handle of the table. Appends and maintenance do not refresh it first."""

    def __init__(self, folder):
        self.marks = Path(folder, "marks")
        catalog = SqlCatalog("db", uri=f"sqlite:///{folder}/catalog", warehouse=f"file://{folder}")
        catalog.create_namespace_if_not_exists("db")
        self.table = catalog.create_table_if_not_exists("db.lists", SCHEMA, properties=PROPERTIES)
        if self.table.refs().keys() <= {"main"}:
            self.append("main", -1, "")
            self.set_branch("v1", self.head("main"))

    def head(self, volume):
        return self.table.refresh().refs()[volume].snapshot_id

    def set_branch(self, volume, snapshot):
        self.table.manage_snapshots().create_branch(snapshot, volume).commit()

    def append(self, volume, key, value):
        row = {"key": key, "value": value, "time": time.monotonic_ns()}
        self.table.append(pyarrow.Table.from_pylist([row], SCHEMA), branch=volume)

    def read(self, volume, key):
        rows = self.table.scan(f"key = {key}", snapshot_id=self.head(volume)).to_arrow()
        return rows.sort_by("time")["value"].to_pylist()

    def mark(self, volume, mark):
        (self.marks / volume).mkdir(parents=True, exist_ok=True)
        (self.marks / volume / mark).unlink(missing_ok=True)
        (self.marks / volume / mark).symlink_to(str(self.head(volume)))

    def marked(self, pattern):
        return [int(mark.readlink().name) for mark in self.marks.glob(pattern)]

    def backtrack(self, volume, mark):
        self.table.refresh()
        self.set_branch(volume, *self.marked(f"{volume}/{mark}"))

    def clone(self, volume, clone, mark=None):
        head = self.head(volume)
        self.set_branch(clone, *(self.marked(f"{volume}/{mark}") if mark else [head]))

    def delete(self, volume):
        self.table.manage_snapshots().remove_branch(volume).commit()
        shutil.rmtree(self.marks / volume, ignore_errors=True)

    def expire(self, volume):
        """Expires the snapshots that no mark and, as far as this handle knows, no branch names."""
        kept = {*self.marked("*/*"), *(ref.snapshot_id for ref in self.table.refs().values())}
        old = {snapshot.snapshot_id for snapshot in self.table.snapshots()} - kept
        self.table.maintenance.expire_snapshots().by_ids(old).commit()

    def rewrite(self, volume):
        """PyIceberg has no compaction, so this overwrites a branch with its own rows."""
        rows = self.table.scan().use_ref(volume).to_arrow()
        self.table.overwrite(rows, branch=volume)
