/**
 * The refinement mapping of recoveries: the events of their steps.
 *
 * @module
 */
import { type ActionLabel, FIRST_EPOCH } from "../../model/basics.ts";
import { membershipEpochOf, membershipIn, recoveryIn } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { instanceNameOf, takeoverEvents } from "./cluster.ts";
import { writerNoticeEvents } from "./membership.ts";
import type { StorageStep } from "./observable_system.ts";
import { cacheAfterRecoveryEvents } from "./reads.ts";
import { pointEvents, withPoints } from "./writer.ts";
import { backtrackEvents } from "./backtrack.ts";

type RecoveryStep = Extract<ActionLabel, { readonly action: "recover" }>["step"];

/** The events for the transactions whose last remaining change the step undid. */
export function rollbackEvents({ before, after }: StorageStep): TraceEvent[] {
  const left = recoveryIn(after).inFlight.map(({ txn }) => txn);
  return recoveryIn(before).inFlight.filter(({ txn }) => !left.includes(txn))
    .map(({ txn }) => ({ kind: "rolled-back", txn }) as const);
}

/**
 * The events of a recovery step: the new epoch at the start, a crash, or the recovered points and
 * annulled range when the volume opens.
 */
export function recoveryEvents(step: StorageStep, did: RecoveryStep): TraceEvent[] {
  const { system: { bounds }, before, after } = step;
  const { epoch: vepoch, recovered, sentTruncations } = recoveryIn(after);
  const instance = instanceNameOf(step.system, before, "newWriter");
  if (did === "start") {
    const dies = bounds.recovery!.writer === "dead" && vepoch === FIRST_EPOCH + 1;
    const raised: TraceEvent = { kind: "volume-epoch", vepoch, instance };
    // In a cluster, earlier events show the loss of the writer and the return of an instance.
    if (bounds.cluster) return [raised];
    const isBack = recoveryIn(before).lastEpochAsked > FIRST_EPOCH;
    return [
      ...dies ? [{ kind: "crash", node: "writer" } as const] : [],
      ...isBack ? [{ kind: "restart", node: instance } as const] : [],
      ...backtrackEvents(step),
      raised,
      ...withPoints(step, writerNoticeEvents(step)),
    ];
  }
  if (did === "crash") return [{ kind: "crash", node: instance }];
  const range = sentTruncations.at(-1)?.ranges.at(-1);
  if (did !== "open" || range === undefined) return [];
  const { vcl, vdl } = recovered;
  return [
    { kind: "recovery", vepoch, ...respondersOf(step), vcl, vdl, ...range },
    ...backtrackEvents(step),
    ...cacheAfterRecoveryEvents(step, instance),
    ...takeoverEvents(step, vepoch),
    ...pointEvents(step).filter(({ kind }) => kind === "pgmrpl"),
  ];
}

/**
 * The segments that answered a recovery. The monitor compares responders with the current members,
 * so they are not recorded if the members changed after the last request of the recovery.
 */
function respondersOf({ system, after }: StorageStep): { readonly responders?: string[] } {
  const isOutdated = system.bounds.membership !== undefined &&
    after.part("recovery", membershipEpochOf) < membershipIn(after).epoch;
  return isOutdated
    ? {}
    : { responders: Object.keys(recoveryIn(after).recovered.responders).sort() };
}
