/**
 * Client histories for tests: a short notation, a random generator, and a brute-force checker.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { HistoryEvent, Scalar, Step } from "../mod.ts";

/**
 * Parses a history whose operations are separated by newlines or `;`. `x+1` appends, and `x=1,2`
 * reads. Either may be preceded by a volume, `replica`, `failed` or `unknown`. `A<` begins the
 * operation of process A, and `A>` ends it. The other operations are `mark v1 m1`, `backtrack v1
 * m1`, `clone v1 v2 [m1]` and `delete v1`.
 */
export function historyOf(text: string): HistoryEvent[] {
  const open = new Map<string, HistoryEvent>();
  return text.trim().split(/\s*[\n;]\s*/).flatMap((line) => {
    const [, process = "p", part, rest] = /^(?:(\w)([<>]) ?)?(.*)$/.exec(line)!;
    if (part === ">") return open.get(process)!;
    const words = rest!.split(" ");
    const type = words.find((word) => word === "failed" || word === "unknown") ?? "ok";
    const end: HistoryEvent = { type, process, ...fieldsOf(words) };
    const value = end.value?.map((step): Step => step[0] === "append" ? step : ["read", step[1]]);
    const begin: HistoryEvent = { ...end, type: "invoke", ...value && { value } };
    open.set(process, end);
    return part ? [begin] : [begin, end];
  });
}

function fieldsOf(words: readonly string[]): Partial<HistoryEvent> {
  const [volume, as] = words.filter((word) => /^v\d$/.test(word));
  const mark = words.find((word) => /^m\d$/.test(word));
  const f = words.find((word) => /^(mark|backtrack|clone|delete)$/.test(word));
  if (f) return { f, volume: volume!, ...as && { as }, ...mark && { mark } };
  const value = words.flatMap((word): Step[] => {
    const [, key, sign, list] = /^(\w+)([+=])(.*)$/.exec(word) ?? [];
    const values = list?.split(",").filter(Boolean).map(Number);
    return !values ? [] : [sign === "+" ? ["append", key!, values[0]!] : ["read", key!, values]];
  });
  return { value, ...volume && { volume }, ...words.includes("replica") && { replica: true } };
}

type State = Readonly<Record<Scalar, readonly Scalar[]>>;

/** The states that a branch has gone through, starting with the states of its ancestors. */
type Lineage = readonly State[];

/** An operation of a random history. A transaction or a fork point belongs to a numbered branch. */
export interface Drawn {
  readonly branch: number;
  readonly began: number;
  ended: number;
  outcome: "ok" | "failed" | "unknown";
  readonly replica?: boolean;
  steps: Step[];
  /** For a fork point: the branches that start there. */
  readonly starts?: number[];
}

function applied(state: State, steps: readonly Step[]): { state: State; steps: Step[] } {
  const done = steps.map((step): Step => {
    const list = state[step[1]] ?? [];
    if (step[0] === "append") state = { ...state, [step[1]]: [...list, step[2]] };
    return step[0] === "append" ? step : ["read", step[1], list];
  });
  return { state, steps: done };
}

/** Is there an order of the operations that explains every read? This tries all orders. */
export function isExplained(
  left: readonly Drawn[],
  lineages: Readonly<Record<number, Lineage>> = { 0: [{}] },
): boolean {
  const firstEnd = Math.min(
    ...left.map(({ outcome, ended }) => outcome === "ok" ? ended : Infinity),
  );
  return firstEnd === Infinity || left.some((next) => {
    const { branch, began, outcome, replica, steps, starts = [] } = next;
    const lineage = lineages[branch];
    if (began > firstEnd || outcome === "failed" || lineage === undefined) return false;
    const fits = (state: State) => `${applied(state, steps).steps.join("|")}` === steps.join("|");
    if (outcome === "ok" && !(replica ? lineage : lineage.slice(-1)).some(fits)) return false;
    const after = { ...lineages, [branch]: [...lineage, applied(lineage.at(-1)!, steps).state] };
    for (const child of starts) after[child] = lineage;
    return isExplained(left.filter((other) => other !== next), after);
  });
}

/**
 * A short random history of a store that makes an error in about `errorShare` of its operations.
 */
export function randomHistory(seed: number, errorShare: number) {
  const random = new Random(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random.fraction() * items.length)]!;
  const errs = () => random.fraction() < errorShare;
  const events: HistoryEvent[] = [];
  const operations: Drawn[] = [];
  const lineages: State[][] = [[{}]];
  const volumes: Record<string, number> = { v1: 0 };
  const marks: { name: string; volume: string; fork: Drawn; lineage: State[] }[] = [];
  /** What the open operations still have to do: take effect, then end. */
  const todo: (() => void)[][] = [];
  let values = 0;
  const open = (event: Partial<HistoryEvent>, one: Drawn, effect: () => void, end = () => {}) => {
    operations.push(one);
    const process = operations.length;
    events.push({ type: "invoke", process, ...event });
    todo.push([effect, () => {
      events.push({ ...event, type: one.outcome, process, value: one.steps });
      one.ended = events.length;
      end();
    }]);
  };
  const drawn = (volume: string): Drawn => (
    { branch: volumes[volume]!, began: events.length + 1, ended: 0, outcome: "ok", steps: [] }
  );
  const branchOff = (fork: Drawn, lineage: readonly State[], volume: string) => {
    volumes[volume] = lineages.length;
    lineages.push([...errs() ? pick(lineages) : lineage]);
    fork.starts!.push(volumes[volume]);
  };
  const transact = (volume: string, replica: boolean) => {
    const steps = Array.from(
      { length: pick([1, 2, 3]) },
      (): Step => {
        if (replica || pick([true, false])) return ["read", pick([1, 2])];
        values++;
        return ["append", pick([1, 2]), values];
      },
    );
    const outcome = pick(["ok", "ok", "ok", "ok", "unknown", "failed"] as const);
    const one = { ...drawn(volume), replica, steps, outcome };
    open({ volume, replica, value: steps }, one, () => {
      const lineage = lineages[one.branch]!;
      const result = applied(
        replica ? pick(lineage) : errs() ? pick(pick(lineages)) : lineage.at(-1)!,
        steps,
      );
      if (outcome === "ok") one.steps = result.steps;
      const commits = outcome === "unknown" ? pick([true, false]) : outcome === "ok" !== errs();
      if (commits && !replica) lineage.push(result.state);
    });
  };
  const fork = (volume: string, name: string, f: string) => {
    const one = { ...drawn(volume), starts: [] };
    let lineage: State[];
    const effect = () => {
      lineage = [...lineages[one.branch]!];
    };
    const end = () => {
      if (f === "mark") marks.push({ name, volume, fork: one, lineage });
      else branchOff(one, lineage, name);
    };
    open({ f, volume, [f === "mark" ? f : "as"]: name }, one, effect, end);
  };
  while (operations.length < 8 || todo.length > 0) {
    const volume = pick(Object.keys(volumes));
    const action = operations.length >= 8
      ? 0
      : pick([0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 3, 4, 5]);
    if (action === 0 && todo.length > 0) {
      const steps = pick(todo);
      steps.shift()!();
      if (steps.length === 0) todo.splice(todo.indexOf(steps), 1);
    }
    if (action === 1 || action === 2) transact(volume, action === 2);
    if (action === 3) fork(volume, `m${events.length}`, "mark");
    if (action === 4) fork(volume, `c${events.length}`, "clone");
    if (action !== 5 || marks.length === 0) continue;
    const mark = pick(marks);
    const event = { process: "operator", f: "backtrack", volume: mark.volume, mark: mark.name };
    events.push({ type: "invoke", ...event }, { type: "ok", ...event });
    branchOff(mark.fork, mark.lineage, mark.volume);
  }
  return { events, operations };
}
