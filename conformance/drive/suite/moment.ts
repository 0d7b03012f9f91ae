/**
 * The state of a run at the moment of a violation: the steps that had begun, and the timeline.
 *
 * @module
 */
import type { NodeReport } from "../api/adapter.ts";
import type { Run } from "../run/run.ts";
import { actionSequenceOf, kindOf } from "../scenarios/known_failures.ts";
import { duringsIn, type Schedule } from "../schedule/step.ts";
import type { TimedStep } from "../schedule/episodes.ts";
import { excerptOfTimeline } from "./timeline/excerpt.ts";
import { timelineOf } from "./timeline/timeline.ts";
import type { Failure } from "./result.ts";

type Moment = Pick<
  Failure,
  "takenSteps" | "stepsBefore" | "actions" | "nodes" | "failedCall" | "timeline"
>;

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

/** The steps that had begun when a rule was violated, with what the run has shown of each. */
export function timedStepsOf(run: Run, rule: string): TimedStep[] {
  const { violation } = run.values!.invariants.find(({ id }) => id === rule) ?? {};
  const firstCited = (violation?.before[0] ?? violation)?.line ?? Infinity;
  return stepsBeforeViolation(run, rule).map((step, i) => {
    const { line, time, roles } = run.takenSteps[i]!;
    return {
      step,
      byRole: roles ? { ...step, on: roles } : step,
      seconds: (run.takenSteps[i + 1]?.time ?? time) - time,
      isAfterCitation: line > firstCited,
    };
  });
}

/** The parts of a failure that depend on when a rule was violated. */
export function momentOf(run: Run, rule: string): Moment {
  const { takenSteps, interceptedCalls: { trials } } = run;
  const before = stepsBeforeViolation(run, rule);
  // After several trials, any of their calls may be the cause.
  const hit = duringsIn(before).length === 1 ? trials[0]?.hit : undefined;
  const whole = timelineOf(run, rule);
  const withoutLog = (node: NodeReport): NodeReport => {
    const isOnTimeline = whole.entries.some((one) => one.kind === "log" && one.node === node.name);
    // The last lines of a server that has exited show the reason.
    return isOnTimeline && node.exit === undefined ? { ...node, log: [] } : node;
  };
  return {
    takenSteps,
    stepsBefore: before.length,
    actions: actionSequenceOf(before),
    nodes: run.nodes.map(withoutLog),
    timeline: excerptOfTimeline(whole),
    ...hit && { failedCall: hit },
  };
}
