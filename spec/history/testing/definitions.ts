/**
 * The consistency levels by their definitions: a search of all orders of a small history.
 *
 * @module
 */
import { isWrite, type Level, listOf, type Scalar, type Step, valueOf } from "../mod.ts";

/** The lists of a volume. */
export type State = Readonly<Record<Scalar, readonly Scalar[]>>;

/** The states that a branch has gone through: those of its ancestors up to the fork point first. */
type Lineage = readonly State[];

/** A transaction or a fork point of a small history, on a numbered branch. */
export interface Drawn {
  readonly branch: number;
  readonly began: number;
  ended: number;
  outcome: "ok" | "failed" | "unknown";
  /** For a read on a replica: its node, or the empty string if it is not named. */
  readonly replica?: string | undefined;
  steps: readonly Step[];
  /** For a fork point: the branches that start there. */
  readonly starts?: number[];
}

/** Runs steps on a state, and returns the new state and the steps with their results. */
export function applied(state: State, steps: readonly Step[]): { state: State; steps: Step[] } {
  const done = steps.map((step): Step => {
    const list = state[step[1]] ?? [];
    const value = valueOf(step);
    // A delete of nothing is no write, and so conflicts with none.
    if (value !== undefined) state = { ...state, [step[1]]: [...list, value] };
    else if (step[0] === "delete" && list.length > 0) state = { ...state, [step[1]]: [] };
    return withList(step, list);
  });
  return { state, steps: done };
}

/** A step that has read a list. */
function withList(step: Step, list: readonly Scalar[]): Step {
  if (step[0] === "append") return step;
  return step[0] === "overwrite" ? [step[0], step[1], step[2], list] : [step[0], step[1], list];
}

/** Is there an execution at a level in which every read returns what the history says? */
export function isExplained(operations: readonly Drawn[], level: Level): boolean {
  const relevant = operations.filter(({ outcome, starts }) =>
    outcome !== "failed" && starts?.length !== 0
  );
  const start = { 0: [{}] };
  if (level !== "serializable") return hasCommitOrder(relevant, level, start, new Map());
  const transactions = relevant.filter(({ replica, starts }) => replica === undefined && !starts);
  const branches = Map.groupBy(transactions, ({ branch }) => branch).values();
  return branches.every((own) => hasSerialOrder(withoutInherited(own), {})) &&
    isExplained(operations, "snapshot-isolation");
}

/** Has a step changed its key? A delete that has found nothing has only read. */
export function isChange(step: Step): boolean {
  return isWrite(step) && !(step[0] === "delete" && step[2]?.length === 0);
}

const fits = (state: State, steps: readonly Step[]) =>
  applied(state, steps).steps.join("|") === steps.join("|");

function hasSerialOrder(left: readonly Drawn[], state: State): boolean {
  return left.every(({ outcome }) => outcome !== "ok") ||
    left.some((next) =>
      (next.outcome !== "ok" || fits(state, next.steps)) &&
      hasSerialOrder(left.filter((other) => other !== next), applied(state, next.steps).state)
    );
}

/** The transactions of one branch, as if the branch had started empty. */
function withoutInherited(transactions: readonly Drawn[]): Drawn[] {
  const own = transactions.flatMap(({ steps }) => steps.map(valueOf));
  const stripped = (step: Step) =>
    withList(step, listOf(step)?.filter((one) => own.includes(one)) ?? []);
  return transactions.map((one) => ({ ...one, steps: one.steps.map(stripped) }));
}

const isOnSameReplica = (one: Drawn, other: Drawn) =>
  Boolean(one.replica) && one.replica === other.replica && one.branch === other.branch;

function mustPrecede(one: Drawn, other: Drawn, level: Level): boolean {
  if (one.outcome !== "ok" || one.ended > other.began) return false;
  if (level === "strict-serializable" || isOnSameReplica(one, other)) return true;
  return other.replica === undefined && one.branch === other.branch &&
    Boolean(one.starts ?? other.starts);
}

/** @param shown For each replica read so far, the index of the latest state that it has shown. */
function hasCommitOrder(
  left: readonly Drawn[],
  level: Level,
  lineages: Readonly<Record<number, Lineage>>,
  shown: ReadonlyMap<Drawn, number>,
): boolean {
  return left.every(({ outcome }) => outcome !== "ok") || left.some((next) => {
    const states = lineages[next.branch];
    if (states === undefined || left.some((one) => mustPrecede(one, next, level))) return false;
    const earlier = [...shown].filter(([one]) =>
      isOnSameReplica(one, next) && one.ended < next.began
    );
    const oldest = next.replica !== undefined
      ? Math.max(0, ...earlier.map(([, index]) => index))
      : level === "strict-serializable"
      ? states.length - 1
      : 0;
    const index = next.outcome === "ok" ? stateRead(next.steps, states, oldest, level) : 0;
    if (index < 0) return false;
    const after = { ...lineages };
    const changes = next.outcome === "ok" ? next.steps.filter(isChange) : next.steps;
    after[next.branch] = [...states, applied(states.at(-1)!, changes).state];
    for (const child of next.starts ?? []) after[child] = states;
    const rest = left.filter((other) => other !== next);
    return hasCommitOrder(rest, level, after, new Map([...shown, [next, index]]));
  });
}

/**
 * The index of the first state from `oldest` on that explains the reads of a transaction which
 * commits after all `states`, or -1. At read committed, each read has a state of its own. An overwrite
 * or a delete reads the latest state at every level: the checker leaves any other case unknown.
 */
function stateRead(steps: readonly Step[], states: readonly State[], oldest: number, level: Level) {
  const latest = states.at(-1)!;
  const first = (steps: readonly Step[]) =>
    states.findIndex((state, i) =>
      i >= oldest && fits(state, steps) &&
      steps.filter(isChange).every(([, key]) => state[key] === latest[key])
    );
  if (level !== "read-committed") return first(steps);
  const indices = steps.map((step, i) => {
    const own = steps.slice(0, i).filter((one) => isChange(one) && one[1] === step[1]);
    return first([...own, step]);
  });
  return indices.includes(-1) ? -1 : Math.max(oldest, ...indices);
}
