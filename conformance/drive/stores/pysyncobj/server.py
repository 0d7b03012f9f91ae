"""Lists that PySyncObj replicates, behind HTTP.

Usage: server.py HOST PORT OWN_ADDRESS OTHER_ADDRESS...
"""
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from pysyncobj import SyncObj, SyncObjConf, replicated

# The short periods only make a run cheaper.
SETTINGS = SyncObjConf(
    journalFile="journal", fullDumpFile="dump", connectionRetryTime=0.5, autoTickPeriod=0.02
)


class Lists(SyncObj):
    def __init__(self, own, others):
        super().__init__(own, others, SETTINGS)
        self.by_key = {}

    @replicated
    def transact(self, operations):
        reads = []
        for kind, key, *value in operations:
            values = self.by_key.setdefault(key, [])
            if kind == "read":
                reads.append(list(values))
            else:
                values.extend(value)
        return reads


host, port, own, *others = sys.argv[1:]
lists = Lists(own, others)

REQUESTS = {
    "/transact": lambda operations: lists.transact(operations, sync=True, timeout=2),
    "/compact": lambda _: lists.forceLogCompaction(),
    "/leader": lambda _: str(lists.getStatus()["leader"]),
}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        argument = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            status, answer = 200, REQUESTS[self.path](argument)
        except Exception as error:
            status, answer = 500, repr(getattr(error, "errorCode", error))
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        """A line for each request would hide PySyncObj's own lines."""


class Server(ThreadingHTTPServer):
    def handle_error(self, *_):
        """A client that has given up is no error."""


Server((host, int(port)), Handler).serve_forever()
