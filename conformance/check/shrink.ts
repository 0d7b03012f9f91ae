/**
 * A smaller trace with the same first violation, found by delta debugging.
 *
 * @module
 */
import { DeltaDebugger } from "../../model/checker/delta_debugger.ts";
import {
  type FirstViolation,
  type Invariant,
  isFalse,
  Monitor,
  type Violation,
} from "../../spec/mod.ts";
import { HEADER_KINDS, type Located, TraceError, TraceValidator } from "../../traces/mod.ts";

/** A shrunk trace. */
export interface ShrunkTrace {
  /** The remaining lines, with their original numbers. */
  readonly lines: readonly Located[];
  readonly found: FirstViolation;
  /** False if the work limit was reached, so that more lines may be removable. */
  readonly isMinimal: boolean;
}

/** The work limit of shrinking, in lines fed to the monitor: about half a minute. */
const MAX_WORK = 5_000_000;

/** The limit on cascading removals. Each round checks all lines, so long cascades are abandoned. */
const MAX_ROUNDS = 4;

/**
 * Removes every line after the header that the first violation does not need. Returns `undefined`
 * if there is no violation. The same line must remain the first violation, with the same
 * explanation; otherwise removing a `store` line, for example, could create a new violation.
 */
export function shrink(
  lines: readonly Located[],
  invariants: readonly Invariant[],
): ShrunkTrace | undefined {
  const monitor = new Monitor(invariants);
  for (const located of lines) monitor.take(located);
  monitor.finish();
  const [found] = monitor.violations;
  if (found === undefined) return undefined;
  const blamed = lines.find(({ line }) => line === found.line)!;
  const bodyStart = lines.findIndex(({ event }) => !HEADER_KINDS.has(event.kind));
  // `initial` lines are removable, because a trace without them may start mid-run.
  const isFixed = (located: Located, i: number) =>
    located === blamed || (bodyStart < 0 || i < bodyStart) && located.event.kind !== "initial";
  const fixed = lines.filter(isFixed);
  const whole = (kept: readonly Located[]) => [...fixed, ...kept].sort((a, b) => a.line - b.line);
  let work = 0;
  // A line that is wrong only because its cause was removed must be removed with its cause.
  const failingPart = (candidate: readonly Located[]) => {
    let kept = candidate;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      work += kept.length;
      const earlier = violationsBefore(found, whole(kept), invariants);
      if (earlier === undefined || fixed.some(({ line }) => earlier.has(line))) return undefined;
      if (earlier.size === 0) return kept;
      kept = kept.filter(({ line }) => !earlier.has(line));
    }
  };
  const search = new DeltaDebugger(lines.filter((located, i) => !isFixed(located, i)));
  for (const candidate of search.candidates()) {
    if (work >= MAX_WORK) break;
    const failing = failingPart(candidate);
    if (failing) search.keep(failing);
  }
  return { lines: whole(search.shortest), found, isMinimal: search.isMinimal };
}

/**
 * Returns the numbers of the lines that violate an invariant before `target` is reproduced. Returns
 * `undefined` if `target` is not reproduced, or if the lines are not a valid trace.
 */
function violationsBefore(
  target: FirstViolation,
  lines: readonly Located[],
  invariants: readonly Invariant[],
): ReadonlySet<number> | undefined {
  const earlier = new Set<number>();
  let recurs = false;
  const validator = new TraceValidator("trace");
  const monitor = new Monitor(invariants, {
    onFinding(invariant, finding, { line }) {
      if (recurs || !isFalse(finding)) return;
      recurs = line === target.line && invariant === target.invariant &&
        (finding === false ||
          [true, false].some((isHex) =>
            argumentOf(finding.printed(isHex)) === argumentOf(target.violation)
          ));
      if (!recurs) earlier.add(line);
    },
  });
  try {
    for (const located of lines) {
      validator.take(located);
      monitor.take(located);
    }
    validator.finish();
    monitor.finish();
  } catch (error) {
    if (error instanceof TraceError) return undefined;
    throw error;
  }
  return recurs ? earlier : undefined;
}

/** Returns a key that is equal for violations with the same explanation. */
function argumentOf({ reason, why, given }: Violation): string {
  return [reason, why, ...given].join("\n");
}
