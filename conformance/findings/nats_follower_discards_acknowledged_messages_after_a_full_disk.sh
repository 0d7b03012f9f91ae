#!/usr/bin/env bash
# nats-server 2.15.1, `sync_interval: always`, three replicas: a follower whose disk was full for a
# moment deletes its Raft log, and with it a message that only it and the leader have.
# Guess: a server whose disk is full takes no further part, and keeps what it has acknowledged.
# A follower fails to copy a message from its Raft log to the stream. It also leads the metadata
# group, so it runs for two more seconds, and acknowledges the next message while the third server
# is down. That message does not follow the last one in its stream, so the follower deletes its Raft
# log and fetches it again. All servers are killed before it has finished. The follower and the third
# server return first, and elect a leader without the message.
# Seen: "without a full disk: the message is kept" and "after a full disk: the message is lost".
# The script uses none of Redoubt. It needs root, and mounts only in namespaces of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  mkdir -p "$box/lists/partial"
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$')
  echo "deb $mirror sid main" >"$box/sources"
  apt=(apt-get -qq -o "Dir::Etc::SourceList=$box/sources" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$box/lists" -o "Dir::Cache=$box" -o APT::Sandbox::User=root)
  (cd "$box" && "${apt[@]}" update && "${apt[@]}" download nats-server=2.15.1-1 && dpkg -x ./*.deb .)
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$1/usr/sbin:$1/usr/bin:$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up
cat >attempt.py <<'PYTHON'
import base64, glob, json, os, socket, subprocess, sys, time, urllib.request, uuid

servers = {}

def start(n):
    routes = [f"nats://127.0.0.1:622{peer}" for peer in (1, 2, 3)]
    with open(f"n{n}.conf", "w") as file:
        json.dump({"server_name": f"n{n}", "listen": f"127.0.0.1:422{n}", "log_file": f"n{n}.log",
                   "http": f"127.0.0.1:822{n}",
                   "jetstream": {"store_dir": f"n{n}", "sync_interval": "always"},
                   "cluster": {"name": "c", "listen": f"127.0.0.1:622{n}", "routes": routes}}, file)
    servers[n] = subprocess.Popen(["nats-server", "-c", f"n{n}.conf"])

def kill(*numbers):
    for n in numbers: servers[n].kill()
    for n in numbers: servers[n].wait()

def send(n, subject, body):
    """Sends a message through a server, and returns the connection on which the answer arrives."""
    link = socket.create_connection(("127.0.0.1", 4220 + n), timeout=1)
    inbox = uuid.uuid4().hex
    link.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\nPUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
    return link

def ask(n, subject, body=""):
    """Sends a request through a server until it succeeds."""
    for _ in range(150):
        try:
            with send(n, subject, body) as link:
                answer = json.loads(next((l for l in link.makefile() if l[0] == "{"), '{"error":0}'))
                if "error" not in answer: return answer
        except OSError: pass
        time.sleep(0.2)
    sys.exit(f"no answer to {subject}")

def wait_for(condition):
    deadline = time.time() + 3
    while not condition() and time.time() < deadline: time.sleep(0.0002)

def has_logged(n, text):
    return text in open(f"n{n}.log").read()

def raft_log_bytes(n):
    return sum(map(os.path.getsize, glob.glob(f"n{n}/jetstream/$SYS/_js_/S-*/msgs/*.blk")))

for n in 1, 2, 3:
    subprocess.run(f"mkdir n{n} && mount -t tmpfs -o size=64M disk n{n}", shell=True, check=True)
    start(n)
ask(1, "$JS.API.STREAM.CREATE.s", '{"name":"s","num_replicas":3}')
follower = int(json.load(urllib.request.urlopen("http://127.0.0.1:8221/jsz"))["meta_cluster"]["leader"][1])
leader, third = sorted({1, 2, 3} - {follower})
while ask(1, "$JS.API.STREAM.INFO.s")["cluster"].get("leader") != f"n{leader}":
    ask(1, "$JS.API.STREAM.LEADER.STEPDOWN.s", json.dumps({"placement": {"preferred": f"n{leader}"}}))
    time.sleep(0.5)
# A long log takes a while to fetch.
for _ in range(3000): ask(leader, "s", "x" * 1000)
time.sleep(2)
kill(third)

is_full = sys.argv[1] == "after"
ballast = f"n{follower}/ballast"
# The large message is compressed in the Raft log, where it fits. In the stream it does not.
with open(ballast, "w") as file:
    disk = os.statvfs(ballast)
    if is_full: os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - 50_000)
ask(leader, "s", "x" * 100_000)
wait_for(lambda: has_logged(follower, "no space left"))
os.remove(ballast)

seq = ask(leader, "s", "acknowledged")["seq"]
wait_for(lambda: has_logged(follower, "Resetting stream cluster state"))
wait_for(lambda: raft_log_bytes(follower) > 10_000)
kill(follower, leader)
print(f"the Raft logs hold {raft_log_bytes(leader)} bytes on the leader, {raft_log_bytes(follower)} on the follower")
if is_full and not 10_000 < raft_log_bytes(follower) < 3_000_000: sys.exit("the kill missed the fetch")
start(follower); start(third)
ask(third, "s", "later")
start(leader)
while ask(leader, "s", "later")["seq"] < seq: pass
stored = base64.b64decode(ask(leader, "$JS.API.STREAM.MSG.GET.s", json.dumps({"seq": seq}))["message"]["data"])
print(f"{sys.argv[1]} a full disk: the message is {'kept' if stored == b'acknowledged' else 'lost'}")
PYTHON

# The kill can miss the fetch, so there are up to three attempts.
for when in without after after after; do
  cd "$(mktemp -d -p "$1")"
  unshare --mount --pid --fork python3 ../attempt.py "$when" | tee -a ../seen
  if grep -q "is lost" ../seen; then break; fi
done
grep -q "without.*is kept" ../seen && grep -q "after.*is lost" ../seen && exit
echo "this has changed"
exit 1
