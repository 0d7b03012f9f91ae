#!/usr/bin/env bash
# MinIO 2025-01-20, three nodes with two drives each: while one node is down, a GET of an acknowledged
# object answers 404, and a PUT with `If-None-Match: *` then replaces that object for good. A DELETE
# succeeds without deleting anything.
# Guess: the GET answers 404 where 503 is due, and the conditional PUT believes it.
# An object is overwritten while node 3 is down. Node 3 returns, and node 1 goes down before anything
# has healed the object. Two drives now have each version, and a read needs three. MinIO takes metadata
# without a quorum for an object that cannot be recovered, although the drives of node 1 are only away.
# Seen: "one node down: GET NoSuchKey, conditional PUT 200, DELETE 204; all up: second, third, second".
# The script uses none of Redoubt. It needs root, for a network namespace of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
  unshare --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$1/env/bin:$PATH:/usr/sbin:/sbin
cd "$1"
# In a container, MinIO does not take a loopback address for its own.
host=192.0.2.1
ip link set lo up
ip address add $host dev lo

start() {
  env -i HOME="$PWD" MINIO_CI_CD=1 MINIO_BROWSER=off MINIO_UPDATE=off env/bin/minio server \
    --address "$host:900$1" "http://$host:900"{1"$PWD"/1,2"$PWD"/2,3"$PWD"/3}{a,b} >>log 2>&1 &
  pids[$1]=$!
}
stop() { { kill -9 "${pids[$1]}"; wait "${pids[$1]}" || true; } 2>/dev/null; }
# Sends a request through a node, and prints the status. The body is left in the file `body`.
s3() {
  curl -s -m 60 -o body -w '%{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 -u minioadmin:minioadmin \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD "http://$host:900$1/bucket$2" "${@:3}"
}
get() { if [ "$(s3 2 "/$1")" = 200 ]; then cat body; else grep -oP '<Code>\K\w+' body; fi; }
# With `maintenance`, a node answers 200 only if the other nodes have a write quorum without it.
until_whole() {
  for n in 1 2 3; do
    timeout 120 sh -c "until curl -sf '$host:900$n/minio/health/cluster?maintenance=true'; do sleep 0.2; done"
  done
}

start 1; start 2; start 3
until_whole
s3 1 "" -f -X PUT >/dev/null
for key in read guarded deleted; do s3 1 /$key -f -X PUT -d first >/dev/null; done
stop 3
for key in read guarded deleted; do s3 1 /$key -f -X PUT -d second >/dev/null; done
# Node 1 has a list of the objects to heal, in memory.
stop 1; start 1; start 3
until_whole
stop 1
seen="one node down: GET $(get read), conditional PUT $(s3 2 /guarded -X PUT -H 'If-None-Match: *' -d third)"
seen="$seen, DELETE $(s3 2 /deleted -X DELETE)"
start 1
until_whole
seen="$seen; all up: $(get read), $(get guarded), $(get deleted)"
echo "$seen"
expected="one node down: GET NoSuchKey, conditional PUT 200, DELETE 204; all up: second, third, second"
[ "$seen" = "$expected" ] || { echo "this has changed"; exit 1; }
