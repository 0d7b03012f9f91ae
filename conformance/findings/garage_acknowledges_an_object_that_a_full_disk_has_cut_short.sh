#!/usr/bin/env bash
# Garage 2.2.0 with `data_fsync`: a PUT succeeds although the disk of `data_dir` is full, and replaces
# the old object by one that cannot be read. Garage writes a block with Tokio's `File`, which reports the
# error of a write only to the next write or flush. Garage calls neither, and renames the short file.
# Guess: the PUT fails, and the old object stays.
# Seen: "PUT on a full disk: 200", and then "GET with space again: fails".
# Needs user namespaces, micromamba, curl and ip.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge garage=2.2.0 >/dev/null
  unshare --map-root-user --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up
mkdir disk
mount -t tmpfs -o size=4m finding disk

key=GK$(printf %024d 1)
secret=$(printf %064d 2)
cat >garage.toml <<TOML
metadata_dir = "$PWD/meta"
data_dir = "$PWD/disk"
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
s3() {
  curl -sf -m 60 --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD http://127.0.0.1:3900/bucket/object "$@"
}
put() { head -c 50000 /dev/urandom >sent; s3 -T sent -w '%{http_code}' || true; }
get() { if s3 -o got && cmp -s sent got; then echo works; else echo fails; fi; }

garage server &
timeout 60 sh -c 'until curl -so /dev/null 127.0.0.1:3900; do sleep 0.2; done'
{
  garage layout assign "$(garage node id --quiet | cut -c1-16)" -z one -c 1G
  garage layout apply --version 1
  garage key import --yes "$key" "$secret"
  garage bucket create bucket
  garage bucket allow bucket --read --write --key "$key"
} >/dev/null
{
  echo "PUT: $(put), GET: $(get)"
  cat /dev/zero >disk/ballast 2>/dev/null || true
  echo "PUT on a full disk: $(put)"
  rm disk/ballast
  echo "GET with space again: $(get)"
} | tee output
diff - output <<'END'
PUT: 200, GET: works
PUT on a full disk: 200
GET with space again: fails
END
