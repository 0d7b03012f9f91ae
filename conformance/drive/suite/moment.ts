/**
 * The state of a run at the moment of a violation: the steps that had begun, and the logs of the nodes.
 *
 * @module
 */
import type { NodeReport } from "../api/adapter.ts";
import type { Run } from "../run/run.ts";
import { actionSequenceOf, kindOf } from "../scenarios/known_failures.ts";
import { duringsIn, type Schedule } from "../schedule/step.ts";
import type { Failure } from "./result.ts";

type Moment = Pick<Failure, "takenSteps" | "stepsBefore" | "actions" | "nodes" | "failedCall">;

/** A rule of the protocol cites a line of the trace, and so has no place in the history. */
function lineCitedBy({ values }: Run, rule: string): number | undefined {
  return values!.invariants.find(({ id }) => id === rule)?.violation?.line;
}

/** The steps of a run that had begun when a rule was violated. */
export function stepsBeforeViolation(run: Run, rule: string): Schedule {
  // A stall cites the last progress, which may lie before its cause. No step follows a stall.
  const until = kindOf(rule) === "stall" ? Infinity : lineCitedBy(run, rule) ?? Infinity;
  return run.plan.steps.slice(0, run.takenSteps.filter(({ line }) => line <= until).length);
}

/** The parts of a failure that depend on when a rule was violated. */
export function momentOf(run: Run, rule: string): Moment {
  const { takenSteps, history: { logs }, sightings: { trials } } = run;
  const cited = lineCitedBy(run, rule);
  const isStall = kindOf(rule) === "stall";
  const before = stepsBeforeViolation(run, rule);
  // After several trials, any of their calls may be the cause.
  const hit = duringsIn(before).length === 1 ? trials[0]?.hit : undefined;
  const withLog = (node: NodeReport): NodeReport => {
    // The last lines of a server that has exited show the reason.
    if (node.exit !== undefined) return node;
    const line = cited ?? run.endOfSchedule;
    const log = isStall ? logs?.linesFrom(node.name, line) : logs?.linesUpTo(node.name, line);
    return { ...node, ...log && { log } };
  };
  return {
    takenSteps,
    stepsBefore: before.length,
    actions: actionSequenceOf(before),
    nodes: run.nodes.map(withLog),
    ...hit && { failedCall: hit },
  };
}
