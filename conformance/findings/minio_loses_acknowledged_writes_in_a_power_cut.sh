#!/usr/bin/env bash
# MinIO 2025-01-20, one server with six drives on XFS: a power cut undoes a PUT that was acknowledged.
# Guess: MinIO syncs the new file, but not the folder into which it renames that file.
# The missing sync is reported in https://github.com/minio/minio/issues/18304.
# Seen: "before the cut: new, after: old".
# The script uses none of Redoubt. It needs root and Debian's xfsprogs, and mounts only in a namespace
# of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up

start() {
  env -i HOME="$PWD" MINIO_BROWSER=off MINIO_UPDATE=off \
    env/bin/minio server --address 127.0.0.1:9000 "$PWD/drive{1...6}" >>log 2>&1 &
  timeout 120 sh -c "until curl -sf 127.0.0.1:9000/minio/health/cluster; do sleep 0.2; done"
}
s3() {
  curl -sf -m 60 --aws-sigv4 aws:amz:us-east-1:s3 -u minioadmin:minioadmin \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD "http://127.0.0.1:9000/bucket$1" "${@:2}"
}

for n in {1..6}; do
  truncate -s 1G image$n; mkfs.xfs -q image$n; mkdir drive$n; mount -o loop image$n drive$n
done
start
s3 "" -X PUT
s3 /key -X PUT -d old
# The server's own writes at its start could flush the journal later.
sleep 5
for n in {1..6}; do sync -f drive$n; done
s3 /key -X PUT -d new
seen="before the cut: $(s3 /key)"
{ kill -9 $!; wait || true; } 2>/dev/null
# A copy of a mounted image has only what has reached the device, as after a power cut.
for n in {1..6}; do cp image$n cut$n; done
for n in {1..6}; do umount drive$n; mount -o loop,nouuid cut$n drive$n; done
start
seen="$seen, after: $(s3 /key)"
echo "$seen"
[ "$seen" = "before the cut: new, after: old" ] || { echo "this has changed"; exit 1; }
