#!/usr/bin/env bash
# nats-server 2.15.1, `sync_interval: always`, three replicas, ext4: one failed sync on one server
# loses messages that are acknowledged later, when all disks work again.
# Guess: a message is safe once two servers have synced it.
# The sync of a Raft log entry fails on n1. Linux keeps the block in its cache, and never writes it.
# The restarted n1 reads the entry from the cache, and appends after it. n1 and n3 acknowledge ten
# messages while n2 is down. After a power cut, n1 finds a hole in its log and drops all that follows.
# n1 and n2 return first, and elect a leader without the ten messages.
# Seen: "without a failed sync: 10 of 10 kept"; then "the Raft log of n1: 993 zero bytes before the
# cut, 4275 after" (the counts vary) and "after a failed sync: 0 of 10 kept".
# The script uses none of Redoubt. It needs root, nbdkit and libnbd-bin, and mounts only in namespaces of its own.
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
import base64, glob, json, socket, subprocess, sys, time, uuid

servers = {}
sh = lambda script: subprocess.run(script, shell=True, check=True)

def start(n):
    routes = [f"nats://127.0.0.1:622{peer}" for peer in (1, 2, 3)]
    with open(f"n{n}.conf", "w") as file:
        json.dump({"server_name": f"n{n}", "listen": f"127.0.0.1:422{n}", "log_file": f"n{n}.log",
                   "jetstream": {"store_dir": f"n{n}", "sync_interval": "always"},
                   "cluster": {"name": "c", "listen": f"127.0.0.1:622{n}", "routes": routes}}, file)
    servers[n] = subprocess.Popen(["nats-server", "-c", f"n{n}.conf"])

def kill(*numbers):
    for n in numbers: servers[n].kill()
    for n in numbers: servers[n].wait()

def ask(subject, body="", tries=150):
    """Sends a request through n1 until it succeeds."""
    for _ in range(tries):
        try:
            with socket.create_connection(("127.0.0.1", 4221), timeout=1) as link:
                inbox = uuid.uuid4().hex
                link.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\n"
                             f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
                answer = json.loads(next((l for l in link.makefile() if l[0] == "{"), '{"error":0}'))
                if "error" not in answer: return answer
        except OSError: pass
        time.sleep(0.2)
    if tries > 1: sys.exit(f"no answer to {subject}")

def publish(text, **options):
    return ask("s", text.ljust(4096), **options)  # Each message reaches a new block.

def read(seq):
    message = ask("$JS.API.STREAM.MSG.GET.s", json.dumps({"seq": seq}))["message"]
    return base64.b64decode(message["data"]).decode().strip()

def raft_log():
    return b"".join(open(f, "rb").read() for f in glob.glob("n1/jetstream/$SYS/_js_/S-*/msgs/*.blk"))

sh("mkdir n1 && mount -o loop,commit=600 fuse/device n1")
sh("losetup --direct-io=on $(findmnt -no SOURCE n1)")
for n in 1, 2, 3: start(n)
ask("$JS.API.STREAM.CREATE.s", '{"name":"s","num_replicas":3}')
while ask("$JS.API.STREAM.INFO.s")["cluster"].get("leader") != "n3":
    ask("$JS.API.STREAM.LEADER.STEPDOWN.s", '{"placement":{"preferred":"n3"}}')
    time.sleep(0.5)
# Wait until n1 is idle, so that the next message is the only write that fails.
for text in "first", "second", "third":
    publish(text)
    while text.encode() not in raft_log(): time.sleep(0.1)
    time.sleep(1)
if sys.argv[1] == "after": sh("touch fail")
publish("during", tries=1)
time.sleep(1)
kill(1); sh("rm -f fail"); start(1)
kill(2)
acked = {publish(f"acked-{i}")["seq"]: f"acked-{i}" for i in range(10)}
kill(1, 3)
cached = raft_log()
# The power cut: only what has reached the device is kept.
sh("cp --sparse=always disk cut && umount n1 && mount -o loop cut n1")
print(f"the Raft log of n1: {cached.count(0)} zero bytes before the cut, {raft_log().count(0)} after")
start(1); start(2)
publish("last")
start(3)
while publish("last")["seq"] < max(acked): pass
kept = sum(read(seq) == text for seq, text in acked.items())
print(f"{sys.argv[1]} a failed sync: {kept} of 10 kept")
PYTHON

for when in without after; do
  mkdir -p "$1/$when/fuse" && cd "$1/$when"
  truncate -s 256M disk && mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 disk
  # The disk of n1. Its writes fail while the file `fail` exists.
  nbdfuse fuse/device --command nbdkit -s --log=null --filter=error file disk \
    error-pwrite=EIO error-pwrite-rate=100% "error-pwrite-file=$PWD/fail" 2>nbd.log &
  until [ -e fuse/device ]; do kill -0 $! && sleep 0.05 || exit; done
  # Mount it where nbdfuse cannot be the last process, whose exit would wait for its own answers.
  unshare --mount --pid --fork python3 ../attempt.py "$when" | tee -a ../seen
done
grep -q "without.*: 10 of" ../seen && grep -q "after.*: 0 of" ../seen && exit
echo "this has changed"
exit 1
