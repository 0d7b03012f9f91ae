/**
 * A clock, for the systems in which times matter: a model has no other time.
 *
 * @module
 */
import { assign, setup } from "xstate";

/** A time. Unit: whatever a system counts as one tick; a recorded trace has microseconds instead. */
export type Tick = number;

/** What a clock shows. */
export interface ClockContext {
  /** The time. */
  readonly now: Tick;
  /** The time that was marked last. */
  readonly since: Tick;
}

export type ClockEvent = { readonly type: "tick" | "mark" };

/** The machine of a clock that stops at its last tick. */
export const clock = (last: Tick) =>
  setup({
    types: { context: {} as ClockContext, events: {} as ClockEvent },
    guards: { hasTime: ({ context }) => context.now < last },
    actions: {
      advance: assign(({ context }) => ({ now: context.now + 1 })),
      markTime: assign(({ context }) => ({ since: context.now })),
    },
  }).createMachine({
    id: "clock",
    meta: {
      guards: {
        hasTime: "Time ends at the last tick of the scope (a bound of the model).",
      },
    },
    context: { now: 0, since: 0 },
    on: {
      tick: { guard: "hasTime", actions: "advance" },
      mark: { actions: "markTime" },
    },
  });
