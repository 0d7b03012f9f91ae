"""An adapter for NATS JetStream: one stream, replicated on three servers. Copy it for your store.

    deno task drive -- python3 docs/examples/nats_adapter.py [--memory]

It needs nats-server (on Debian: apt-get install nats-server). With --memory the stream is kept in
memory, and the suite finds that acknowledged messages get lost. A file stream passes the named
scenarios. On NATS 2.9.10 a few random runs fail even then, because of a real bug: see findings/.
"""

import base64
import contextlib
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import uuid

STORAGE = "memory" if "--memory" in sys.argv else "file"
NETWORK = f"127.{random.randrange(1, 255)}.{random.randrange(256)}"  # loopback, private to this run
HOSTS = {f"n{i}": f"{NETWORK}.{i}" for i in (1, 2, 3)}

data = tempfile.TemporaryDirectory(prefix="redoubt-nats-")
servers = {}  # the process of each node that runs
paused = set()
log_folder = None


@contextlib.contextmanager
def connect(node=None):
    """Connects to a node. Yields a function that sends a message and returns the answer."""
    in_service = [name for name in HOSTS if name in servers and name not in paused]
    host = HOSTS[node or random.choice(in_service or list(HOSTS))]
    inbox = f"_INBOX.{uuid.uuid4().hex}"
    with socket.create_connection((host, 4222), timeout=1) as link, link.makefile("rb") as lines:
        link.sendall(f'CONNECT {{"verbose": false}}\r\nSUB {inbox} 1\r\n'.encode())

        def ask(subject, message):
            text = json.dumps(message)
            link.sendall(f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
            for line in lines:
                if line.startswith(b"MSG"):
                    answer = json.loads(lines.readline())
                    if "error" in answer:
                        raise OSError(answer["error"]["description"])
                    return answer
            raise OSError("the server closed the connection")

        yield ask


# Each function below answers the request of its name. It returns the fields of the reply.


def hello(**_):
    return {
        "name": f"NATS JetStream, {STORAGE} stream",
        "nodes": [{"name": node, "az": f"az-{node}"} for node in HOSTS],
        "capabilities": ["writer", "crash", "restart", "pause", "heal"],
        "tolerates": {"down": "az", "wiped": "none"},
        "transactionSize": 1,
        "recoverySeconds": 40,
    }


def reset(logs, **_):
    global log_folder
    log_folder = logs
    for node in HOSTS:
        crash(node)
        shutil.rmtree(f"{data.name}/{node}", ignore_errors=True)
    for node in HOSTS:
        restart(node)
    stream = {"name": "lists", "subjects": ["list.*"], "num_replicas": 3, "storage": STORAGE}
    deadline = time.monotonic() + 40
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError), connect() as ask:
            ask("$JS.API.STREAM.CREATE.lists", stream)
            return {}
        time.sleep(0.1)
    raise RuntimeError(f"NATS did not start: see {logs}")


def transact(operations, node=None, **_):
    [(kind, key, *value)] = operations
    subject = f"list.{key}"
    with connect(node) as ask:
        # A message is a list of the values to append. A read publishes an empty list and reads up
        # to that message, because a deposed leader would answer a plain read with stale data.
        end = ask(subject, value)["seq"]
        if kind == "append":
            return {"reads": []}
        values, seq = [], 0
        while seq < end:
            query = {"seq": seq + 1, "next_by_subj": subject}
            message = ask("$JS.API.STREAM.MSG.GET.lists", query)["message"]
            values += json.loads(base64.b64decode(message["data"]))
            seq = message["seq"]
        return {"reads": [values]}


def writer(**_):
    with connect() as ask:
        leader = ask("$JS.API.STREAM.INFO.lists", {})["cluster"].get("leader")
    return {"node": leader} if leader else {"outcome": "failed", "error": "there is no leader"}


def crash(node, **_):
    paused.discard(node)
    if server := servers.pop(node, None):
        server.kill()
        server.wait()
    return {}


def restart(node, **_):
    if node not in servers:
        routes = ",".join(f"nats://{host}:6222" for host in HOSTS.values())
        servers[node] = subprocess.Popen(
            ["nats-server", "--jetstream", "--name", node, "--addr", HOSTS[node]]
            + ["--cluster_name", "redoubt", "--cluster", f"nats://{HOSTS[node]}:6222"]
            + ["--routes", routes, "--store_dir", f"{data.name}/{node}"]
            + ["--log", f"{log_folder}/{node}.log"],
            stdin=subprocess.DEVNULL,
            stdout=sys.stderr,  # stdout is for replies only
        )
    return {}


def pause(node, **_):
    paused.add(node)
    servers[node].send_signal(signal.SIGSTOP)
    os.waitpid(servers[node].pid, os.WUNTRACED)  # returns once the process has stopped
    return {}


def heal(node, **_):
    if node in paused:
        servers[node].send_signal(signal.SIGCONT)
        paused.remove(node)
    return {}


HANDLERS = {f.__name__: f for f in (hello, reset, transact, writer, crash, restart, pause, heal)}
output = threading.Lock()


def answer(request):
    try:
        reply = {"outcome": "ok", **HANDLERS[request["op"]](**request)}
    except OSError as error:
        # After a time-out or an error, the message may still be stored. "failed" would deny that.
        reply = {"outcome": "unknown", "error": str(error)}
    with output:
        print(json.dumps({"id": request["id"], **reply}), flush=True)


if shutil.which("nats-server") is None:
    sys.exit("found no nats-server: install it (on Debian: apt-get install nats-server)")
try:
    for line in sys.stdin:  # requests overlap, so each gets a thread
        threading.Thread(target=answer, args=[json.loads(line)], daemon=True).start()
finally:
    for node in HOSTS:
        crash(node)
    data.cleanup()
