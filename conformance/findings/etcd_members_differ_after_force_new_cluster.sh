#!/usr/bin/env bash
# Guess: a member that is added after `--force-new-cluster` gets all that the surviving member has.
# In fact: the survivor cuts its log at the saved commit index, which lacks the last acknowledged write,
# but keeps that write in its backend file. A new member is built from the log, so it never gets the
# write. Both are healthy, and their linearizable reads differ from then on. All settings are the defaults.
# etcd 3.4.23 (Debian 12). Seen, after `put a`, `put b`, SIGKILL, the recovery and `put c`:
#   survivor: a b c, new member: a c
set -eu
box=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$box"' EXIT
cd "$box"
apt-get download -qq 'etcd-server=3.4.23-*' 'etcd-client=3.4.23-*' 2>/dev/null
for deb in *.deb; do dpkg -x "$deb" .; done
peer() { echo "m$1=http://127.0.78.$1:23800"; }
start() {
  local client=http://127.0.78.$1:23790 peer=http://127.0.78.$1:23800
  usr/bin/etcd --name "m$1" --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" "${@:2}" 2>>log &
}
ctl() { usr/bin/etcdctl --endpoints "127.0.78.$1:23790" --command-timeout 60s "${@:2}"; }
keys() { ctl "$1" get "" --prefix --keys-only | xargs; }

for member in 1 2 3; do start $member --initial-cluster "$(peer 1),$(peer 2),$(peer 3)"; done
ctl 1 put a 1 >/dev/null
sleep 2
ctl 1 put b 2 >/dev/null
sleep 1
{ kill -9 $(jobs -p); wait; } 2>/dev/null

start 1 --force-new-cluster
keys 1 >/dev/null
rm -r m2.etcd
ctl 1 member add m2 --peer-urls http://127.0.78.2:23800 >/dev/null
start 2 --initial-cluster "$(peer 1),$(peer 2)" --initial-cluster-state existing
keys 2 >/dev/null
ctl 1 put c 3 >/dev/null
seen="survivor: $(keys 1), new member: $(keys 2)"
echo "$seen"
[ "$seen" = "survivor: a b c, new member: a c" ]
