#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12), one member with the default settings: if the first `stat` of `member/snap/db`
# fails with EIO at the start, etcd opens the intact file, reports it as missing, deletes it, and exits.
# It means to remove an empty file that it has just created. The log can rebuild the database only
# while it reaches back to the first write, so any member that has taken a snapshot has lost its keys.
# Guess: etcd refuses to start, and leaves its files alone.
# Seen: "database file (data/member/snap/db) of the backend is missing", and then the file is gone.
# Needs Debian's strace.
set -eu
box=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$box"' EXIT
cd "$box"
apt-get -qq -o APT::Sandbox::User=root download etcd-{server,client}='3.4.23-*'
for package in *.deb; do dpkg -x "$package" .; done
PATH=$box/usr/bin:$PATH

url=http://127.0.0.1:23791
# etcd takes the version of its cluster from a snapshot, by default one in 100,000 writes.
etcd=(etcd --data-dir data --snapshot-count 10 --listen-client-urls $url --advertise-client-urls $url
  --listen-peer-urls http://127.0.0.1:23801)
ctl() { etcdctl --endpoints $url --dial-timeout 30s --command-timeout 30s "$@"; }
stop() { kill $!; wait $! || true; }

"${etcd[@]}" 2>log &
for n in $(seq 30); do ctl put key "$n" >/dev/null; done
stop
"${etcd[@]}" 2>log &
echo "the control reads $(ctl get key --print-value-only)"
stop
test -s data/member/snap/db

timeout 30 strace -f -o calls -P data/member/snap/db -e inject=newfstatat:error=EIO:when=1 \
  "${etcd[@]}" 2>log || true
grep -o 'database file .* is missing' log
echo "files after the failed stat: $(ls data/member/snap | xargs)"
[ "$(grep -c INJECTED calls)" = 1 ] && [ ! -e data/member/snap/db ] || { echo "this has changed"; exit 1; }
