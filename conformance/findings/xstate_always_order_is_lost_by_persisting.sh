#!/usr/bin/env bash
# XState 5.33.4: where the `always` transitions of two parallel regions become true together, the
# region whose state was entered first wins. One would guess the one that is written first, as in
# SCXML. That order is in neither `value` nor the persisted snapshot, so an actor that is restored
# from its own snapshot takes another transition than the live one. Seen: live bWins, restored
# aWins.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund xstate@5.33.4
cat >try.mjs <<'JS'
import { assign, createActor, createMachine } from "xstate";

const region = (name) => ({
  initial: "out",
  states: {
    out: { on: { [name]: "ready" } },
    ready: { always: { guard: ({ context }) => context.isOpen, target: `#m.${name}Wins` } },
  },
});
const machine = createMachine({
  id: "m",
  context: { isOpen: false },
  on: { open: { actions: assign({ isOpen: true }) } },
  initial: "race",
  states: {
    race: { type: "parallel", states: { a: region("a"), b: region("b") } },
    aWins: {},
    bWins: {},
  },
});
const live = createActor(machine).start();
for (const type of ["b", "a"]) live.send({ type });
const restored = createActor(machine, { snapshot: live.getPersistedSnapshot() }).start();
for (const actor of [live, restored]) actor.send({ type: "open" });
console.log(`live ${live.getSnapshot().value}, restored ${restored.getSnapshot().value}`);
JS
seen=$(node try.mjs)
echo "$seen"
[ "$seen" = 'live bWins, restored aWins' ] || { echo "this has changed"; exit 1; }
