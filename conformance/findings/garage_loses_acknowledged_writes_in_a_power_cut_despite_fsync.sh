#!/usr/bin/env bash
# Garage 2.2.0 with `metadata_fsync` and `data_fsync`, on SQLite: a power cut undoes acknowledged PUTs.
# Guess: `metadata_fsync` selects `synchronous = NORMAL`, with which SQLite syncs its WAL only at a
# checkpoint. Garage's manual names that pragma. It promises no more than an intact database.
# Seen: "before the cut: 11 objects, after: 1". The script itself has synced the first object.
# The script uses none of Redoubt. It needs root and Debian's e2fsprogs, and mounts only in a namespace
# of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge garage=2.2.0 >/dev/null
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up

key=GK$(printf %024d 1)
secret=$(printf %064d 2)
cat >garage.toml <<TOML
metadata_dir = "$PWD/disk/meta"
data_dir = "$PWD/disk/data"
db_engine = "sqlite"
metadata_fsync = true
data_fsync = true
replication_factor = 1
rpc_bind_addr = "127.0.0.1:3901"
rpc_public_addr = "127.0.0.1:3901"
rpc_secret = "$secret"
[s3_api]
api_bind_addr = "127.0.0.1:3900"
s3_region = "garage"
TOML
garage() { env/bin/garage -c garage.toml "$@" 2>>log; }
start() {
  env/bin/garage -c garage.toml server 2>>log &
  timeout 60 sh -c 'until curl -so /dev/null 127.0.0.1:3900; do sleep 0.2; done'
}
s3() {
  curl -sf -m 60 --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD "http://127.0.0.1:3900/bucket$1" "${@:2}"
}
count() { s3 "" | grep -o '<Key>' | wc -l; }

truncate -s 512M image; mkfs.ext4 -q image; mkdir disk; mount -o loop image disk
start
{
  garage layout assign "$(garage node id --quiet | cut -c1-16)" -z one -c 1G
  garage layout apply --version 1
  garage key import --yes "$key" "$secret"
  garage bucket create bucket
  garage bucket allow bucket --read --write --key "$key"
} >/dev/null
s3 /synced -X PUT -d value
sync -f disk
for n in {1..10}; do s3 "/$n" -X PUT -d value; done
seen="before the cut: $(count) objects"
{ kill -9 $!; wait || true; } 2>/dev/null
# A copy of the mounted image has only what has reached the device, as after a power cut.
cp image cut
umount disk; mount -o loop cut disk
start
seen="$seen, after: $(count)"
echo "$seen"
[ "$seen" = "before the cut: 11 objects, after: 1" ] || { echo "this has changed"; exit 1; }
