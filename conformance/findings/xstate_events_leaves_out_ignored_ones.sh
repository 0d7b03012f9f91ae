#!/usr/bin/env bash
# XState 5.33.4: `machine.events` leaves out an event that every state mentions only to ignore it
# (`on: { refund: {} }`), though such an entry has an effect: it keeps states further out from hearing
# the event. Who lists the alphabet of a machine, to generate tests or to find events that nobody sends,
# misses it. Seen: ["pay"], for a machine whose chart names "pay" and "refund".
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund xstate@5.33.4
cat >try.mjs <<'JS'
import { createMachine } from "xstate";

const machine = createMachine({
  initial: "open",
  states: { open: { on: { pay: "paid", refund: {} } }, paid: { on: { refund: {} } } },
});
console.log(JSON.stringify(machine.events));
JS
seen=$(node try.mjs)
echo "$seen"
[ "$seen" = '["pay"]' ] || { echo "this has changed"; exit 1; }
