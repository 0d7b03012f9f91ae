"""An adapter for one Redis server on the testbed. Copy it for your store.

    deno task drive -- python3 docs/examples/redis_adapter.py [always|everysec]

The argument is Redis's `appendfsync`. With `everysec`, a power cut loses commits.
"""

import json
import socket
import sys
import threading

APPENDFSYNC = sys.argv[1] if len(sys.argv) > 1 else "always"


def hello(**_):
    return {
        "name": f"Redis with appendfsync {APPENDFSYNC}",
        "nodes": [{"name": "redis", "az": "az1"}],
        "capabilities": ["start"],  # The testbed supplies the nodes and all faults.
        "tolerates": {"down": "none", "wiped": "none"},
    }


def start(at, **_):
    flags = f"--bind {at['host']} --port {at['port']} --protected-mode no --appendonly yes"
    return {"command": ["redis-server", *flags.split(), "--appendfsync", APPENDFSYNC]}


def transact(at, operations, **_):
    steps = [f"RPUSH {key} {v[0]}" if v else f"LRANGE {key} 0 -1" for _, key, *v in operations]
    with socket.create_connection((at["host"], at["port"]), timeout=2) as link:
        link.sendall("\r\n".join(["MULTI", *steps, "EXEC", ""]).encode())
        replies = link.makefile()
        *_, results = [read_reply(replies) for _ in range(len(steps) + 2)]
    return {"reads": [result for result in results if isinstance(result, list)]}


def read_reply(replies):
    line = replies.readline()
    if line.startswith("$"):  # The length of a value, which is on the next line.
        line = ":" + replies.readline()
    if line.startswith("-") or not line.endswith("\n"):
        raise OSError(line or "the server closed the connection")
    if line.startswith("*"):
        return [read_reply(replies) for _ in range(int(line[1:]))]
    return int(line[1:]) if line.startswith(":") else line


def answer(request):
    handlers = {"hello": hello, "start": start, "reset": lambda **_: {}, "transact": transact}
    try:
        reply = {"outcome": "ok", **handlers[request["op"]](**request)}
    except OSError as error:  # The transaction may have taken effect, which "failed" would deny.
        reply = {"outcome": "unknown", "error": str(error)}
    sys.stdout.buffer.write(f"{json.dumps({'id': request['id'], **reply})}\n".encode())
    sys.stdout.buffer.flush()


for line in sys.stdin:  # Requests overlap, so each gets a thread.
    threading.Thread(target=answer, args=[json.loads(line)], daemon=True).start()
