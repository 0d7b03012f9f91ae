/**
 * The steps of a failure with real node names, as in its logs and its history.
 *
 * @module
 */
import type { Failure } from "../result.ts";

/** Turns the text of a set of nodes, such as `node2`, into what a report calls it. */
export type NameOfSet = (set: string) => string;

/** What a report adds to the names of some sets. */
const ROLES = new Map([["writer", " (the writer)"], ["all-but-writer", " (all but the writer)"]]);

/** Names the sets of the step at an index. Any other text is unchanged. */
export function namesInStep({ takenSteps }: Failure, index: number): NameOfSet {
  const sets = new Map(Object.entries(takenSteps?.[index]?.nodes ?? {}));
  return (set) => {
    const nodes = sets.get(set);
    return nodes === undefined ? set : nodes.join("+") + (ROLES.get(set) ?? "");
  };
}

/** The text of a step with names in place of its sets: `crash n2` for `crash node1`. */
export function withNames(step: string, nameOfSet: NameOfSet): string {
  return step.replace(/[^\s,]+/g, nameOfSet);
}

/** The steps of a failure that have begun, with the names of their nodes. */
export function namedSteps(failure: Failure): string[] {
  return failure.steps.slice(0, failure.takenSteps?.length)
    .map((step, i) => withNames(step, namesInStep(failure, i)));
}
