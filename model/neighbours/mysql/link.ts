/**
 * The instances and disks through which a write of mirrored MySQL passes. Source: S17 §3.1 (Figure
 * 2).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { show, typed } from "../design.ts";

/**
 * A link in a mirroring chain. A link accepts a write, forwards the write to each downstream link
 * in turn, and only then acknowledges the write.
 */
export const link = rules().createMachine({
  id: "link",
  initial: "idle",
  context: { write: {}, passed: 0 },
  on: ignoring("write store pass done report"),
  states: {
    idle: {
      on: {
        write: { target: "holding", actions: "take" },
        store: { target: "holding", actions: ["take", "showWrite"] },
      },
    },
    holding: {
      on: {
        pass: { guard: "isItsTurn", target: "waiting", actions: "sendOn" },
        report: { guard: "isPassedOn", target: "idle", actions: ["sendDone", "forget"] },
      },
    },
    waiting: { on: { done: { target: "holding", actions: "count" } } },
  },
  meta: guardsSay({
    isItsTurn: "The standby gets a write only after the local mirror has it (S17 §3.1).",
    isPassedOn: "A write is done only when every link behind has it: 4 of 4 (S17 §3.1).",
  }),
});

function rules() {
  return setup({
    // `as`: the event for the next link, `store` for a disk or `write` for an instance. `turn`: in
    // `pass`, the index of the receiving downstream link; in `report`, the number of downstream
    // links.
    types: typed<{ write: object; passed: number }, { write: object; turn: number; as: string }>(),
    guards: {
      isItsTurn: ({ context, event }) => context.passed === event.turn,
      isPassedOn: ({ context, event }) => context.passed === event.turn,
    },
    actions: {
      take: assign(({ event: { write } }) => ({ write })),
      showWrite: show("disk-write", ({ event }) => event.write),
      sendOn: emit(({ context: { write }, event }) => ({ type: event.as, write })),
      count: assign(({ context }) => ({ passed: context.passed + 1 })),
      sendDone: emit({ type: "done" }),
      forget: assign({ write: {}, passed: 0 }),
    },
  });
}
