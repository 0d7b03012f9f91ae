import sqlite3

# The exceptions after which a request has certainly had no effect.
REJECTIONS = ()


class Connection:
    def __init__(self, folder):
        self.db = sqlite3.connect(f"{folder}/lists.db", isolation_level=None)
        self.db.execute("PRAGMA synchronous = EXTRA")
        self.db.execute("CREATE TABLE IF NOT EXISTS lists (key, value)")

    def append(self, volume, key, value):
        self.db.execute("INSERT INTO lists VALUES (?, ?)", (key, value))

    def read(self, volume, key):
        rows = self.db.execute("SELECT value FROM lists WHERE key = ? ORDER BY rowid", (key,))
        return [value for (value,) in rows]

    def vacuum(self, volume):
        self.db.execute("VACUUM")
