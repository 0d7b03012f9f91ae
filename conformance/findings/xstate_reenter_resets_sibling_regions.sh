#!/usr/bin/env bash
# XState 5.33.4: in a parallel machine, a transition of one region to its own child with `reenter: true`
# resets the other regions, too. One would guess that a region leaves its siblings alone. It follows from
# SCXML: the region is left and entered again, and what is left is the nearest state around it that is
# not parallel, here the whole machine. Seen: {"a":"one","b":"one"}, where b was in "two" before.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund xstate@5.33.4
cat >try.mjs <<'JS'
import { createMachine, initialTransition, transition } from "xstate";

const machine = createMachine({
  type: "parallel",
  states: {
    a: { initial: "one", states: { one: {} }, on: { again: { target: ".one", reenter: true } } },
    b: { initial: "one", states: { one: { on: { go: "two" } }, two: {} } },
  },
});
let [state] = initialTransition(machine);
for (const type of ["go", "again"]) [state] = transition(machine, state, { type });
console.log(JSON.stringify(state.value));
JS
seen=$(node try.mjs)
echo "$seen"
[ "$seen" = '{"a":"one","b":"one"}' ] || { echo "this has changed"; exit 1; }
