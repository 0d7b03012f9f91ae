#!/usr/bin/env bash
# nats-server 2.15.1, a stream with three replicas, no faults: a purge keeps a message that was
# published, committed and acknowledged before the purge took effect, and removes the older ones.
# Guess: a purge takes effect at its place in the Raft log, and removes all that comes before it.
# The leader limits a purge to the last message that it has stored when the request arrives. A message
# that is still being replicated lies beyond that limit, though it comes first in the log. So a client
# can see the old messages together with the new one, and then the new one alone.
# Seen: "the purge kept a message that was acknowledged before it in 72 of 200 rounds" (it varies).
# The script uses none of Redoubt.
set -eu
box=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$box"' EXIT
cd "$box"
mkdir -p lists/partial
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$')
echo "deb $mirror sid main" >sources
apt=(apt-get -qq -o "Dir::Etc::SourceList=$box/sources" -o Dir::Etc::SourceParts=-
  -o "Dir::State::Lists=$box/lists" -o "Dir::Cache=$box" -o APT::Sandbox::User=root)
"${apt[@]}" update && "${apt[@]}" download nats-server=2.15.1-1 && dpkg -x ./*.deb .

network=127.79.$((RANDOM % 256))
routes=nats://$network.1:6222,nats://$network.2:6222,nats://$network.3:6222
for n in 1 2 3; do
  usr/*bin/nats-server -js -n "$network.$n" -a "$network.$n" -sd "n$n" -l "n$n.log" \
    --cluster_name c --cluster "nats://$network.$n:6222" --routes "$routes" &
done

python3 - "$network.1" <<'PYTHON'
import json, socket, sys, time, uuid

def ask(host, *requests):
    """Sends requests together on one connection. Returns the answers in the order of their arrival."""
    with socket.create_connection((host, 4222), timeout=2) as link:
        inbox = uuid.uuid4().hex
        sent = "".join(f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n" for subject, body in requests)
        link.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\n{sent}".encode())
        answers = (json.loads(line) for line in link.makefile() if line.startswith("{"))
        return [next(answers) for _ in requests]

def create(host):
    """Creates the stream, and returns its leader."""
    for _ in range(100):
        try:
            [answer] = ask(host, ("$JS.API.STREAM.CREATE.s", '{"name":"s","num_replicas":3}'))
            return answer["cluster"]["leader"]
        except (OSError, KeyError): time.sleep(0.2)
    sys.exit("the stream could not be created")

leader, kept = create(sys.argv[1]), 0
for _ in range(200):
    ask(leader, ("s", "old"))
    first, _ = ask(leader, ("s", "new"), ("$JS.API.STREAM.PURGE.s", '{"filter":"s"}'))
    [info] = ask(leader, ("$JS.API.STREAM.INFO.s", "{}"))
    kept += "seq" in first and (info["state"]["first_seq"], info["state"]["messages"]) == (first["seq"], 1)
print(f"the purge kept a message that was acknowledged before it in {kept} of 200 rounds")
if kept == 0: sys.exit("this has changed")
PYTHON
