#!/usr/bin/env bash
# nats-server 2.9.10 (Debian 12): the replicas of a file stream diverge, and one of them lacks
# acknowledged messages for good. The leader is paused with publishes in its sockets. The other two
# servers elect a leader, acknowledge messages, and are killed. The old leader wakes up and logs its
# publishes. After the others restart, it stores these in place of the acknowledged messages.
# No disk is damaged. `drive` found this, and a similar loss with SIGKILL alone. The script uses none
# of Redoubt, and the nats-server on PATH.
# Seen, where acked-0 to acked-19 belong: "unacked unacked acked-0 unacked unacked unacked last ...".
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
cat >attempt.py <<'PYTHON'
import base64, json, os, random, signal, socket, subprocess, sys, time, uuid

network = f"127.78.{random.randrange(256)}"
hosts = {f"n{i}": f"{network}.{i}" for i in (1, 2, 3)}
servers = {}

def start(node):
    routes = ",".join(f"nats://{host}:6222" for host in hosts.values())
    servers[node] = subprocess.Popen(
        f"nats-server -js -n {node} -a {hosts[node]} -sd {node} -l {node}.log --cluster_name c "
        f"--cluster nats://{hosts[node]}:6222 --routes {routes}".split())

def ask(node, subject, body=""):
    """Repeats a request until it succeeds."""
    for _ in range(100):
        try:
            with socket.create_connection((hosts[node], 4222), timeout=1) as link:
                inbox = uuid.uuid4().hex
                link.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\n"
                             f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
                answer = json.loads(next(l for l in link.makefile() if l.startswith("{")))
                if "error" not in answer: return answer
        except OSError: pass
        time.sleep(0.2)
    sys.exit(f"no answer to {subject}")

def leader(via):
    while not (name := ask(via, "$JS.API.STREAM.INFO.s")["cluster"].get("leader")): time.sleep(0.2)
    return name

def read(via, seq):
    message = ask(via, "$JS.API.STREAM.MSG.GET.s", json.dumps({"seq": seq}))["message"]
    return base64.b64decode(message["data"]).decode()

try:
    for node in hosts: start(node)
    ask("n1", "$JS.API.STREAM.CREATE.s", '{"name":"s","num_replicas":3,"storage":"file"}')
    ask("n1", "s", "first")
    old = leader("n1")
    others = [node for node in hosts if node != old]
    links = [socket.create_connection((hosts[old], 4222)) for _ in range(5)]
    time.sleep(0.5)
    servers[old].send_signal(signal.SIGSTOP)
    os.waitpid(servers[old].pid, os.WUNTRACED)
    for link in links: link.sendall(b"CONNECT {}\r\nPUB s 7\r\nunacked\r\n")
    acked = [ask(others[0], "s", f"acked-{i}")["seq"] for i in range(20)]
    for node in others: servers[node].kill(); servers[node].wait()
    servers[old].send_signal(signal.SIGCONT)
    for node in others: start(node)
    ask(others[0], "s", "last")
    time.sleep(3)
    while leader(old) != old:
        ask(old, "$JS.API.STREAM.LEADER.STEPDOWN.s")
        time.sleep(1)
    seen = [read(old, seq) for seq in acked]
    print("the old leader has, at the acknowledged sequence numbers:", *seen)
    if seen == [f"acked-{i}" for i in range(20)]: sys.exit(1)
finally:
    for server in servers.values(): server.kill(); server.wait()
PYTHON

# It is a race, which about half of the attempts win.
for attempt in 1 2 3 4 5; do
  mkdir "$attempt"
  (cd "$attempt" && python3 ../attempt.py) && exit
done
echo "this has changed"
exit 1
