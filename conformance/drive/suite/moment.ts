/**
 * The state of a run at the moment of a violation: the steps that had begun, and the logs of the nodes.
 *
 * @module
 */
import type { NodeReport } from "../api/adapter.ts";
import type { Run } from "../run/run.ts";
import { actionSequenceOf, kindOf } from "../schedule/known_failures.ts";
import { lastDuringIn } from "../schedule/step.ts";
import type { Failure } from "./result.ts";

type Moment = Pick<Failure, "takenSteps" | "stepsBefore" | "actions" | "nodes" | "failedCall">;

/** The parts of a failure that depend on when a rule was violated. */
export function momentOf(run: Run, rule: string): Moment {
  const { takenSteps, history: { logs }, sightings: { hit } } = run;
  // A rule of the protocol cites a line of the trace, and so has no place in the history.
  const cited = run.values!.invariants.find(({ id }) => id === rule)?.violation?.line;
  const isStall = kindOf(rule) === "stall";
  // A stall cites the last progress, which may lie before its cause. No step follows a stall.
  const until = isStall ? Infinity : cited ?? Infinity;
  const stepsBefore = takenSteps.filter(({ line }) => line <= until).length;
  const before = run.plan.steps.slice(0, stepsBefore);
  const withLog = (node: NodeReport): NodeReport => {
    // The last lines of a server that has exited show the reason.
    if (node.exit !== undefined) return node;
    const line = cited ?? run.endOfSchedule;
    const log = isStall ? logs?.linesFrom(node.name, line) : logs?.linesUpTo(node.name, line);
    return { ...node, ...log && { log } };
  };
  return {
    takenSteps,
    stepsBefore,
    actions: actionSequenceOf(before),
    nodes: run.nodes.map(withLog),
    ...hit && lastDuringIn(before) && { failedCall: hit },
  };
}
