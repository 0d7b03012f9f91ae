"""The volume is a Delta table, and a mark is a version, whose number is kept beside the table."""

import time
from pathlib import Path

from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, Field, QueryBuilder, Schema, write_deltalake
from deltalake.exceptions import CommitFailedError

REJECTIONS = (CommitFailedError,)

SETTINGS = {
    # The default is a week, in which a vacuum would delete nothing. No call overlaps with a vacuum.
    "delta.deletedFileRetentionDuration": "interval 0 seconds",
    # Few runs reach the default of 100 commits, and each read replays the log since the checkpoint.
    "delta.checkpointInterval": "10",
}


class Connection:
    """One handle of the table. Appends and maintenance do not refresh it first."""

    def __init__(self, folder):
        self.marks = Path(folder, "marks")
        self.marks.mkdir(exist_ok=True)
        schema = Schema([Field("key", "long"), Field("value", "string"), Field("time", "long")])
        self.table = DeltaTable.create(f"{folder}/lists", schema, "ignore", configuration=SETTINGS)

    def append(self, volume, key, value):
        columns = {
            "key": Array([key], DataType.int64()),
            "value": Array([value], DataType.string()),
            "time": Array([time.monotonic_ns()], DataType.int64()),
        }
        write_deltalake(self.table, Table.from_pydict(columns), mode="append")

    def read(self, volume, key):
        self.table.update_incremental()
        query = QueryBuilder().register("lists", self.table)
        rows = query.execute(f"SELECT value FROM lists WHERE key = {key} ORDER BY time")
        return rows.read_all()["value"].to_pylist()

    def mark(self, volume, mark):
        self.table.update_incremental()
        (self.marks / mark).unlink(missing_ok=True)
        (self.marks / mark).symlink_to(str(self.table.version()))

    def backtrack(self, volume, mark):
        self.table.update_incremental()
        self.table.restore(int((self.marks / mark).readlink().name))

    def marked_versions(self):
        return sorted(int(mark.readlink().name) for mark in self.marks.iterdir())

    def compact(self, volume):
        self.table.optimize.compact()

    def z_order(self, volume):
        self.table.optimize.z_order(["key"])

    def vacuum(self, volume):
        self.table.vacuum(dry_run=False, keep_versions=self.marked_versions())

    def vacuum_full(self, volume):
        self.table.vacuum(dry_run=False, keep_versions=self.marked_versions(), full=True)

    def checkpoint(self, volume):
        self.table.create_checkpoint()

    def compact_log(self, volume):
        self.table.compact_logs(0, self.table.version())

    def clean_log(self, volume):
        self.table.cleanup_metadata()

    def repair(self, volume):
        self.table.repair()
