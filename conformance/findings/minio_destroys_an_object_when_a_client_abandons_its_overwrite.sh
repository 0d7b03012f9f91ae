#!/usr/bin/env bash
# MinIO 2025-01-20, three nodes with two drives each, and no fault: a client that disconnects during
# the overwrite of an object can destroy that object. Neither the old nor the new version is left.
# Guess: an abandoned PUT is undone even if all drives have taken it, and the undo loses the object.
# If the request is cancelled while the drives rename the new version into place, MinIO tells each
# drive to go back to the old one. The handler for the drives of other nodes drops that option
# (`DeleteVersionHandler`), and deletes the object. A slow or unreachable node widens the window.
# Seen: "destroyed of 80 objects: 0 before the overwrites, 6 after them". The last number varies.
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
copies_of() { ls ./[123][ab]/bucket/"$1"/xl.meta 2>/dev/null | wc -l; }
# Objects that are not found, and are on fewer than the three drives that a read needs.
count_destroyed() {
  for key in $(seq 80); do
    if [ "$(copies_of "$key")" -lt 3 ] && [ "$(get "$key")" = NoSuchKey ]; then echo "$key"; fi
  done | wc -l
}

start 1; start 2; start 3
until_whole
s3 1 "" -f -X PUT >/dev/null
for key in $(seq 80); do s3 1 "/$key" -f -X PUT -d old >/dev/null; done
before=$(count_destroyed)
# The client's timeout follows the time that a PUT takes, so that it often strikes near the end.
ms=20
for attempt in $(seq 400); do
  key=$((attempt % 80 + 1))
  [ "$(copies_of $key)" = 6 ] || continue
  if s3 1 "/$key" -X PUT -d new -m "${ms}e-3" >/dev/null; then
    ms=$((ms * 2 / 3 + 1))
  else
    ms=$((ms + 1))
  fi
done
sleep 3
after=$(count_destroyed)
echo "destroyed of 80 objects: $before before the overwrites, $after after them"
[ "$before" = 0 ] && [ "$after" -gt 0 ] || { echo "this has changed"; exit 1; }
