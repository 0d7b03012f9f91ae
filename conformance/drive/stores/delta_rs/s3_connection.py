"""The volume is a Delta table on S3, and a mark is a version, whose number is kept on the node."""

from pathlib import Path

from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, Field, QueryBuilder, Schema, write_deltalake
from deltalake.exceptions import CommitFailedError


class CompactionConflict(Exception):
    """A compaction has met another commit. Whatever became of it, the lists are unchanged."""


# After a lost answer, even a CommitFailedError leaves the outcome of an append unknown.
REJECTIONS = (CompactionConflict,)


class Connection:
    """One handle of the table."""

    def __init__(self, folder, bucket):
        self.marks = Path(folder)
        schema = Schema([Field("key", "long"), Field("value", "string"), Field("place", "long")])
        self.table = DeltaTable.create(
            f"{bucket['url']}/lists",
            schema,
            "ignore",
            # With the default of a checkpoint every 100 commits, each call replays a long log.
            configuration={"delta.checkpointInterval": "10"},
            storage_options=bucket["variables"],
        )

    def read(self, volume, key):
        self.table.update_incremental()
        query = QueryBuilder().register("lists", self.table)
        rows = query.execute(f"SELECT value FROM lists WHERE key = {key} ORDER BY place")
        return rows.read_all()["value"].to_pylist()

    def append(self, volume, key, value):
        """Replaces the rows of the key, so that two appends to one key conflict."""
        values = [*self.read(volume, key), value]
        columns = {
            "key": Array([key] * len(values), DataType.int64()),
            "value": Array(values, DataType.string()),
            "place": Array(list(range(len(values))), DataType.int64()),
        }
        write_deltalake(self.table, Table.from_pydict(columns), mode="overwrite", predicate=f"key = {key}")

    def mark(self, volume, mark):
        self.table.update_incremental()
        (self.marks / mark).unlink(missing_ok=True)
        (self.marks / mark).symlink_to(str(self.table.version()))

    def backtrack(self, volume, mark):
        self.table.update_incremental()
        self.table.restore(int((self.marks / mark).readlink().name))

    def compact(self, volume):
        try:
            self.table.optimize.compact()
        except CommitFailedError as error:
            raise CompactionConflict(error) from error

    def checkpoint(self, volume):
        self.table.create_checkpoint()
