/**
 * The fault machine, which tracks the segments and AZs that are down. A budget limits simultaneous
 * faults, but not the total number of faults. Source: S17 §2.1.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { guardsSay } from "../protocol/chart.ts";
import { type AzId, type NameSet, omit, type SegmentId, withNames } from "../protocol/terms.ts";

/** The machine of faults within a budget. */
export const faults = (budget: FaultBudget) =>
  rules(budget).createMachine({
    id: "faults",
    context: { azs: {}, copies: {} },
    on: {
      crash: { guard: "mayCrash", actions: "noteCrash" },
      restart: { guard: "mayRestart", actions: "noteRestart" },
      loseAz: { guard: "mayLoseAz", actions: "noteLoss" },
      regainAz: { guard: "isLost", actions: "noteReturn" },
    },
    meta: guardsSay({
      mayCrash: "Only a running segment crashes, within the fault budget (a bound of the model).",
      mayRestart: "A segment restarts if it has crashed and its AZ is up (a choice of the model).",
      mayLoseAz: "An AZ goes down only within the fault budget (a bound of the model).",
      isLost: "Only an AZ that is down comes back (a choice of the model).",
    }),
  });

/** The maximum number of simultaneous faults. */
export interface FaultBudget {
  /** The number of availability zones that may be down. */
  readonly azs: number;
  /** The number of segments that may be down outside the lost AZs. */
  readonly copies: number;
}

/** The AZs and segments that are down. */
export interface FaultsContext {
  /** Lost availability zones. */
  readonly azs: NameSet;
  /** Segments that crashed on their own. */
  readonly copies: NameSet;
}

/** The failure or return of a segment or an AZ. */
export type FaultEvent =
  | { readonly type: "crash" | "restart"; readonly segment: SegmentId; readonly az: AzId }
  | { readonly type: "loseAz" | "regainAz"; readonly az: AzId };

function rules(budget: FaultBudget) {
  return setup({
    types: { context: {} as FaultsContext, events: {} as FaultEvent },
    guards: {
      mayCrash: ({ context, event }) =>
        event.type === "crash" && !context.azs[event.az] && !context.copies[event.segment] &&
        Object.keys(context.copies).length < budget.copies,
      mayRestart: ({ context, event }) =>
        event.type === "restart" && context.copies[event.segment] === true &&
        !context.azs[event.az],
      mayLoseAz: ({ context, event }) =>
        event.type === "loseAz" && !context.azs[event.az] &&
        Object.keys(context.azs).length < budget.azs,
      isLost: ({ context, event }) => event.type === "regainAz" && context.azs[event.az] === true,
    },
    actions: {
      noteCrash: assign(({ context, event }) =>
        "segment" in event ? { copies: withNames(context.copies, event.segment) } : {}
      ),
      noteRestart: assign(({ context, event }) =>
        "segment" in event ? { copies: omit(context.copies, event.segment) } : {}
      ),
      noteLoss: assign(({ context, event }) => ({ azs: withNames(context.azs, event.az) })),
      noteReturn: assign(({ context, event }) => ({ azs: omit(context.azs, event.az) })),
    },
  });
}
