#!/usr/bin/env bash
# XState 5.33.4: a delayed event is raised twice with one id, then that id is cancelled. One would
# guess that the second replaces the first, or that both are cancelled. Only the second is: the
# first still arrives. Seen: [1].
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund xstate@5.33.4
cat >try.mjs <<'JS'
import { cancel, createActor, createMachine, raise, SimulatedClock } from "xstate";

const arrived = [];
const machine = createMachine({
  on: {
    arm: { actions: raise(({ event }) => ({ type: "ring", n: event.n }), { delay: 10, id: "bell" }) },
    disarm: { actions: cancel("bell") },
    ring: { actions: ({ event }) => arrived.push(event.n) },
  },
});
const clock = new SimulatedClock();
const actor = createActor(machine, { clock }).start();
for (const n of [1, 2]) actor.send({ type: "arm", n });
actor.send({ type: "disarm" });
clock.increment(100);
console.log(JSON.stringify(arrived));
JS
seen=$(node try.mjs)
echo "$seen"
[ "$seen" = '[1]' ] || { echo "this has changed"; exit 1; }
