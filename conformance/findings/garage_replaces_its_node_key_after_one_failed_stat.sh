#!/usr/bin/env bash
# Garage 2.2.0 (conda-forge): if the one `stat` of `node_key` fails with EIO at the start, the server takes
# the file for absent, and writes a new key over it. The key is the node's identity, and has no other copy.
# The layout still names the old node, so the server has no role, and serves none of its objects. A
# healthy restart does not help: an operator must put the new node in the old one's place.
# Guess: the server refuses to start.
# Seen: "GET: 200 in the control, 503 after the failed stat, 503 after a healthy start", and a new key.
# Needs user namespaces, micromamba, curl, ip and Debian's strace.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge garage=2.2.0 >/dev/null
  unshare --map-root-user --net --pid --fork --kill-child --mount-proc bash "$0" "$box"
  exit
fi
PATH=$1/env/bin:$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up

key=GK$(printf %024d 1)
secret=$(printf %064d 2)
export GARAGE_CONFIG_FILE=garage.toml
cat >garage.toml <<TOML
metadata_dir = "$PWD/meta"
data_dir = "$PWD/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:3901"
rpc_public_addr = "127.0.0.1:3901"
rpc_secret = "$secret"
[s3_api]
api_bind_addr = "127.0.0.1:3900"
s3_region = "garage"
TOML
s3() {
  curl -s -m 60 -o /dev/null -w '%{http_code}' --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD http://127.0.0.1:3900/bucket/object "$@"
}
# start [PREFIX...]: starts a server, which notes its process id, and waits until it answers.
start() {
  "$@" sh -c 'echo $$ >pid; exec garage server' 2>>log &
  until garage status >/dev/null 2>&1 && s3 >/dev/null; do sleep 0.1; done
}
stop() { kill "$(cat pid)"; wait; }

start
{
  garage layout assign -z a -c 1G "$(garage node id -q | cut -d@ -f1)"
  garage layout apply --version 1
  garage key import --yes "$key" "$secret"
  garage bucket create bucket
  garage bucket allow bucket --read --write --key "$key"
} >>log 2>&1
s3 -T garage.toml >/dev/null
stop
cp meta/node_key old_key

start; control=$(s3); stop
start strace -f -o calls -P "$PWD/meta/node_key" -e inject=%%stat:error=EIO:when=1; faulty=$(s3); stop
start; healthy=$(s3); stop
echo "GET: $control in the control, $faulty after the failed stat, $healthy after a healthy start"
! cmp -s old_key meta/node_key && [ "$control $faulty $healthy" = "200 503 503" ] ||
  { echo "this has changed"; exit 1; }
