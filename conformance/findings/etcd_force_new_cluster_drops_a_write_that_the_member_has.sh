#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12): `--force-new-cluster` drops an acknowledged write although the member has it
# in its WAL. It keeps entries only up to the commit index in the WAL, and that is written with the next
# entry, so it lags by one write. A plain restart of the same data keeps the write. The backend file
# hides the loss once it is flushed, by default after 100 ms; the flag below only widens that window.
# Seen, after `put a`, `put b` and SIGKILL: "restarted: a b, forced: a".
set -eu
box=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$box"' EXIT
cd "$box"
apt-get download -qq 'etcd-server=3.4.23-*' 'etcd-client=3.4.23-*' 2>/dev/null
for deb in *.deb; do dpkg -x "$deb" .; done
start() {
  local client=http://127.0.77.$1:23790 peer=http://127.0.77.$1:23800
  usr/bin/etcd --name "m$1" --backend-batch-interval 1h \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --initial-cluster m1=http://127.0.77.1:23800,m2=http://127.0.77.2:23800,m3=http://127.0.77.3:23800 \
    "${@:2}" 2>>log &
}
stop() { { kill -9 $(jobs -p); wait; } 2>/dev/null; }
ctl() { usr/bin/etcdctl --endpoints 127.0.77.1:23790 --command-timeout 60s "$@"; }
keys() { ctl get '' --prefix --keys-only | xargs; }

start 1; start 2; start 3
ctl put a 1 >/dev/null
ctl put b 1 >/dev/null
sleep 2
stop
cp -a m1.etcd copy
start 1; start 2; start 3
seen="restarted: $(keys)"
stop
start 1 --data-dir copy --force-new-cluster
seen="$seen, forced: $(keys)"
stop
echo "$seen"
[ "$seen" = "restarted: a b, forced: a" ] || { echo "this has changed"; exit 1; }
