#!/usr/bin/env bash
# Valkey 9.1.0 (conda-forge), `appendfsync always`: if the one `stat` of `appendonlydir` fails with EIO at
# the start, the server takes the folder for absent. It starts without a key, and writes a new manifest
# over the old one. If the log was ever rewritten, the next healthy start lacks the keys too. Their
# file is still in the folder, but no manifest names it.
# Guess: the server refuses to start.
# Seen: no key after the faulty start, and none after a healthy one. The control keeps its key.
# Needs micromamba and Debian's strace.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
micromamba create -qy -p "$box/env" -c conda-forge valkey-server=9.1.0 >/dev/null
PATH=$box/env/bin:$PATH
cd "$box"

# ask COMMAND [PREFIX...]: starts a server, prints its answer to a command, and stops it without a save.
ask() {
  local command=$1
  shift
  "$@" valkey-server --port 0 --unixsocket "$box/socket" --dir data --save "" \
    --appendonly yes --appendfsync always >>log 2>&1 &
  for _ in $(seq 200); do valkey-cli -s socket ping 2>/dev/null | grep -q PONG && break; sleep 0.1; done
  valkey-cli -s socket $command
  while valkey-cli -s socket info | grep -q aof_rewrite_in_progress:1; do sleep 0.1; done
  valkey-cli -s socket shutdown nosave
  wait
}

mkdir data
ask "set key value" >/dev/null
ask bgrewriteaof >/dev/null
control=$(ask dbsize)
faulty=$(ask dbsize strace -f -o calls -P appendonlydir -e inject=%%stat:error=EIO:when=1)
healthy=$(ask dbsize)
echo "keys: $control in the control, $faulty after the failed stat, $healthy after a healthy start"
[ "$(grep -c INJECTED calls) $control $faulty $healthy" = "1 1 0 0" ] || { echo "this has changed"; exit 1; }
ls data/appendonlydir/*.2.base.rdb >/dev/null
