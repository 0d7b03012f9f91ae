"""A writer without data, for ceph.ts. A volume is an RBD image, and a list is one block of it.
Nobody tells a writer that it was replaced: only Ceph's blocklist fences it."""

import json, socketserver, sys, threading
from contextlib import suppress

import rados, rbd

BLOCK = 2048
terms = []  # Old terms are kept, because closing a fenced handle can block.
promotion = threading.Lock()


class Term:
    """What a writer holds from one promotion on. Its requests take turns, and can be repeated."""

    def __init__(self):
        client = rados.Rados(conffile="ceph.conf")
        client.connect()
        self.pool, self.turn, self.images = client.open_ioctx("rbd"), threading.Lock(), {}
        for volume in rbd.RBD().list(self.pool):
            with suppress(rbd.ImageNotFound):  # An interrupted clone may have only a name.
                self.take(volume)

    def take(self, volume):
        image = self.images[volume] = rbd.Image(self.pool, volume)
        for owner in list(image.lock_get_owners()):
            image.lock_break(rbd.RBD_LOCK_MODE_EXCLUSIVE, owner["owner"])
        image.lock_acquire(rbd.RBD_LOCK_MODE_EXCLUSIVE)

    def transact(self, image, operation, **_):
        kind, key, *value = operation
        values = json.loads(image.read(key * BLOCK, BLOCK).rstrip(b"\0") or "[]")
        if kind == "read":
            # RBD answers reads of unallocated blocks locally. This request fails if the writer is fenced.
            self.pool.stat("rbd_directory")
            return [values]
        block = json.dumps(values + value[-1:]).encode().ljust(BLOCK, b"\0")
        assert len(block) == BLOCK, "the list is too long"
        image.write(block, key * BLOCK)
        image.flush()

    def mark(self, image, mark, **_):
        with suppress(rbd.ImageNotFound):
            image.remove_snap(mark)
        image.create_snap(mark)

    def backtrack(self, image, mark, **_):
        image.rollback_to_snap(mark)

    def clone(self, image, volume, mark=None, **request):
        with suppress(rbd.ImageNotFound):
            self.delete(None, request["as"])
        if mark is None:
            self.mark(image, "for-clones")
        rbd.RBD().clone(self.pool, volume, mark or "for-clones", self.pool, request["as"], order=12)
        self.take(request["as"])

    def delete(self, _, volume, **__):
        if volume in self.images:
            self.images.pop(volume).close()
        rbd.RBD().trash_move(self.pool, volume)

    def flatten(self, image, **_):
        if image.overlap():
            image.flatten()

    def sparsify(self, image, **_):
        image.sparsify(4096)


def answer(op, **request):
    if op == "promote":
        with promotion:
            terms.append(Term())
        return {}
    term = terms[-1] if terms else None
    if not term or not term.turn.acquire(timeout=1 if op == "transact" else 15):
        return {"error": "busy" if term else "not the writer", "isRejected": True}
    try:
        return {"result": getattr(term, op)(term.images.get(request["volume"]), **request)}
    finally:
        term.turn.release()


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            reply = answer(**json.loads(self.rfile.readline()))
        except Exception as error:
            reply = {"error": f"{type(error).__name__}: {error}"}
        self.wfile.write(json.dumps(reply).encode())


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
