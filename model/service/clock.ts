/**
 * A discrete clock, the only source of time in the systems that model time.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { guardsSay } from "../protocol/chart.ts";

/** The machine of a clock that stops at its last tick. */
export const clock = (last: Tick) =>
  rules(last).createMachine({
    id: "clock",
    context: { now: 0, since: 0 },
    on: {
      tick: { guard: "hasTime", actions: "advance" },
      mark: { actions: "markTime" },
    },
    meta: guardsSay({
      hasTime: "Time ends at the last tick of the scope (a bound of the model).",
    }),
  });

/**
 * A point in time. Unit: ticks, whose length depends on the system. Recorded traces use
 * microseconds.
 */
export type Tick = number;

/** The state of a clock. */
export interface ClockContext {
  /** The current time. */
  readonly now: Tick;
  /** The time of the most recent `mark` event. */
  readonly since: Tick;
}

export type ClockEvent = { readonly type: "tick" | "mark" };

function rules(last: Tick) {
  return setup({
    types: { context: {} as ClockContext, events: {} as ClockEvent },
    guards: { hasTime: ({ context }) => context.now < last },
    actions: {
      advance: assign(({ context }) => ({ now: context.now + 1 })),
      markTime: assign(({ context }) => ({ since: context.now })),
    },
  });
}
