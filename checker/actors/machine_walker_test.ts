import { assertEquals, assertThrows } from "@std/assert";
import { assign, createMachine, fromPromise, sendTo, type SnapshotFrom } from "xstate";
import { ModelError } from "../model_error.ts";
import { MachineWalker } from "./machine_walker.ts";
import { replayLog } from "./replay_log.ts";
import { verifyMachine } from "./verify_machine.ts";

const counter = createMachine({
  context: { n: 0 },
  on: {
    one: { actions: assign({ n: ({ context }) => context.n + 1 }) },
    two: { actions: assign({ n: ({ context }) => context.n + 2 }) },
  },
});
const below = (most: number) => (state: unknown) =>
  (state as SnapshotFrom<typeof counter>).context.n < most;

Deno.test("a walk checks its own path, and names the step that cannot happen", () => {
  const walker = new MachineWalker(counter, {
    always: { small: below(3), finite: below(9) },
    sometimes: { negative: below(0) },
  }, "counter");
  assertEquals(
    walker.walk(["one", "two", "one"]).properties.map(({ verdict, run }) => [verdict, run?.path]),
    [["violated", ["one", "two"]], ["holds", undefined], ["unknown", undefined]],
  );
  assertThrows(
    () => walker.walk(["one", "six"]),
    ModelError,
    "Step 2, six, cannot happen there; possible: one, two",
  );
});

Deno.test("a search in slices counts as verifyMachine does, whatever was walked before", () => {
  const walker = new MachineWalker(counter, { within: below(6) }, "counter");
  walker.walk(["two", "two", "two"]);
  while (walker.advance(1));
  const { states, transitions } = verifyMachine(counter, { within: below(6) });
  assertEquals([walker.states, walker.transitions, walker.levels], [states, transitions, [
    1,
    2,
    2,
    1,
  ]]);
  assertEquals(walker.pathTo(5), ["one", "two", "two"]);
  assertEquals(walker.neighbours(4), {
    parent: 2,
    next: [{ move: "one", to: 5 }, { move: "two", to: -1 }],
  });
});

Deno.test("the walk of a log has the moves that it leaves out, and no move for an echo", () => {
  const machine = createMachine({
    invoke: { id: "bell", src: createMachine({}) },
    initial: "loading",
    states: {
      loading: {
        invoke: {
          id: "load",
          src: fromPromise(() => Promise.resolve()),
          onDone: "ready",
          onError: "failed",
        },
      },
      ready: { on: { go: { actions: sendTo("bell", { type: "ring" }) } } },
      failed: { on: { go: "loading" } },
    },
  });
  const log = ["xstate.init", "go", "go", "ring"].map((type, i) => ({
    event: { type },
    ...i === 1 && { state: "loading" },
  }));
  const { run } = new MachineWalker(machine, {}, "page").walkLog(log, replayLog(machine, log));
  assertEquals(run.path, ["", "load.error", "go", "load.done", "go", ""]);
});
