"""Runs the requests of drivers_live_test.ts with psycopg2 or psycopg 3: client.py DRIVER URL"""
import datetime
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

DRIVER, URL = sys.argv[1:]

if DRIVER == "psycopg2":
    from psycopg2 import Error
    from psycopg2.pool import ThreadedConnectionPool

    pool = ThreadedConnectionPool(4, 4, URL)

    @contextmanager
    def connection():
        one = pool.getconn()
        try:
            yield one
        finally:
            pool.putconn(one)
else:
    from psycopg import Error
    from psycopg_pool import ConnectionPool

    connection = ConnectionPool(URL, min_size=4).connection

READERS = {
    "null": lambda _: None,
    "int": int,
    "long": int,
    "float": float,
    "bool": lambda text: text == "true",
    "text": str,
    "blob": bytes.fromhex,
    "date": datetime.date.fromisoformat,
    "instant": datetime.datetime.fromisoformat,
}


def shown(value):
    if value is None:
        return "null:"
    if isinstance(value, bool):
        return f"bool:{str(value).lower()}"
    if isinstance(value, (bytes, memoryview)):
        return f"blob:{value.hex()}"
    if isinstance(value, datetime.datetime):
        return f"instant:{round(value.timestamp() * 1000)}"
    if isinstance(value, datetime.date):
        return f"date:{value}"
    return f"{'text' if isinstance(value, str) else 'number'}:{value}"


def run(times, sql, values, end="commit"):
    rows = []
    with connection() as one:
        for _ in range(times):
            cursor = one.cursor()
            cursor.execute(sql.replace("?", "%s"), values)
            rows += cursor.fetchall() if cursor.description else []
        getattr(one, end)()
    return [shown(cell) for row in rows for cell in row]


for line in sys.stdin:
    verb, times, sql, *arguments = line.rstrip("\n").split("\t")
    values = [READERS[kind](text) for kind, text in (one.split(":", 1) for one in arguments)]
    try:
        if verb == "parallel":
            with ThreadPoolExecutor(4) as threads:
                answer = sum(threads.map(lambda _: run(1, sql, values), range(int(times))), [])
        else:
            answer = run(int(times), sql, values, "rollback" if verb == "rollback" else "commit")
    except Error as error:
        answer = [f"error:{getattr(error, 'pgcode', None) or getattr(error, 'sqlstate', None)}"]
    print("\t".join(answer), flush=True)
