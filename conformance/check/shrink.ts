/**
 * A smaller trace with the same first violation, found by delta debugging.
 *
 * @module
 */
import {
  type FirstViolation,
  type Invariant,
  isFalse,
  Monitor,
  type Violation,
} from "../../spec/mod.ts";
import { HEADER_KINDS, type Located, TraceError, TraceValidator } from "../../traces/mod.ts";

/** A shrunk trace. */
export interface Shrunk {
  /** The remaining lines, with their original numbers. */
  readonly lines: readonly Located[];
  readonly found: FirstViolation;
  /** False if the work limit was reached, so that more lines may be removable. */
  readonly isMinimal: boolean;
}

/** The work limit of shrinking, in lines fed to the monitor: about half a minute. */
const MAX_WORK = 5_000_000;

/**
 * Removes every line after the header that the first violation does not need. Returns `undefined`
 * if there is no violation. The same line must remain the first violation, with the same
 * explanation; otherwise removing a `store` line, for example, could create a new violation.
 */
export function shrink(
  lines: readonly Located[],
  invariants: readonly Invariant[],
): Shrunk | undefined {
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
  const stillFails = (kept: readonly Located[]) => {
    work += kept.length;
    const earlier = violationsBefore(found, whole(kept), invariants);
    if (earlier === undefined) return undefined;
    // A line that is wrong only because its cause was removed must be removed with it.
    const rest = kept.filter(({ line }) => !earlier.has(line));
    return rest.length === kept.length - earlier.size ? rest : undefined;
  };
  const removable = lines.filter((located, i) => !isFixed(located, i));
  const kept = minimize(removable, stillFails, () => work < MAX_WORK);
  return { lines: whole(kept), found, isMinimal: work < MAX_WORK };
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

/**
 * Tests a candidate. Returns `items` if the failure still occurs, a subset to test instead, or
 * `undefined` if the failure is gone.
 */
export type StillFails<T> = (items: readonly T[]) => readonly T[] | undefined;

/**
 * Reduces failing items until no single item can be removed, or until `keepGoing` is false. Source:
 * Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002.
 */
export function minimize<T>(
  items: readonly T[],
  fails: StillFails<T>,
  keepGoing = () => true,
): readonly T[] {
  let kept = items;
  for (let size = kept.length; kept.length > 0 && keepGoing(); size = Math.ceil(size / 2)) {
    const before = kept.length;
    for (let from = 0; from < kept.length && keepGoing();) {
      const fewer = untilStable(kept.toSpliced(from, size), fails);
      if (fewer === undefined) from += size;
      else kept = fewer;
    }
    if (size === 1 && kept.length === before) break;
  }
  return kept;
}

/**
 * The limit on cascading removals. Each round retests all items, so long cascades are abandoned.
 */
const MAX_ROUNDS = 4;

function untilStable<T>(items: readonly T[], fails: StillFails<T>): readonly T[] | undefined {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const fewer = fails(items);
    if (fewer === undefined || fewer.length === items.length) return fewer;
    items = fewer;
  }
}
