import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign } from "xstate";
import type { Untyped } from "../actors/observed_machine.ts";
import { replayLog } from "../actors/replay_log.ts";
import { verifyMachine } from "../actors/verify_machine.ts";
import { ModelError } from "../model_error.ts";
import { compareWithXState } from "../testing/random_machines.ts";
import { machineOf } from "../testing/user_machines.ts";

for (const kind of ["actors", "regions"] as const) {
  it(`many random machines with ${kind} do what they do in plain XState`, async () => {
    let compared = 0;
    for (let seed = 0; seed < 60; seed++) if (await compareWithXState(seed, kind)) compared++;
    assert(compared > 35, `only ${compared} were not refused`);
  });
}

function growing(value: Untyped, grow: (value: Untyped) => unknown) {
  const actions = assign({ value: ({ context }) => grow(context.value) });
  return machineOf({ context: { value }, on: { go: { actions } } });
}

const text = growing("", (text) => text + "x".repeat(100));

describe("a search stops by itself, and names", () => {
  const machines = {
    "a text that grows": text,
    "a number that is squared": growing(2n, (n) => n * n),
    "a value that is nested ever deeper": growing(null, (inner) => ({ inner })),
  };
  for (const [name, machine] of Object.entries(machines)) {
    it(name, () => assertEquals(verifyMachine(machine).growing, "context.value"));
  }

  it("the actor of a system whose list grows", () => {
    const actors = { one: growing([], (list) => [...list, 1]) };
    const moves = [{ name: "go", plan: () => [{ to: "one", event: { type: "go" } }] }];
    assertEquals(verifyMachine({ name: "s", actors, moves }).growing, "the state of one");
  });
});

it("a long log is replayed, unless its states do not fit in memory", () => {
  const log = Array.from({ length: 100_000 }, () => ({ event: { type: "go" } }));
  assertEquals(replayLog(growing(0, (n) => n + 1), log).verdict, "holds");
  assertThrows(() => replayLog(text, log), ModelError, "context.value grows");
});
