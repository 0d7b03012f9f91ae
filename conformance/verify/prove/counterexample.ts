/**
 * Shows what goes wrong if one rule is dropped from the proof: a short run in sentences, and tables
 * of the segments and epochs at the step that breaks the invariant.
 *
 * @module
 */
import {
  type Breach,
  runIn,
  runScript,
  simplestRunScript,
  type SmallRun,
  type Statement,
  THEOREMS,
  type Value,
  type World,
  worldWithout,
} from "../../../spec/proof/mod.ts";
import { indented, labelled, type Page, wrap } from "../../cli/terminal.ts";
import type { Solver } from "./z3.ts";

/** The longest run to search: enough for a write, two recoveries and a second write. */
export const MAX_STEPS = 9;

/**
 * Drops `rule`, and returns a shortest run that violates the first theorem to fail. Returns
 * undefined if no run of at most {@link MAX_STEPS} steps is found.
 */
export async function runWithout(rule: string, solver: Solver): Promise<SmallRun | undefined> {
  for (const theorem of THEOREMS) {
    const isFalseAfter = async (steps: number) =>
      (await solver.satisfy(runScript(theorem.formula, steps, rule))).answer === "sat";
    if (!await isFalseAfter(MAX_STEPS)) continue;
    let steps = 1;
    while (steps < MAX_STEPS) {
      if (await isFalseAfter(steps)) break;
      steps++;
    }
    const model = await solver.optimize(simplestRunScript(theorem.formula, steps, rule));
    return model && runIn(model, steps, rule, theorem);
  }
  return undefined;
}

/** The state before a step, or after it. */
class State {
  readonly #world: World;
  readonly #isAfter: boolean;

  constructor(world: World, isAfter: boolean) {
    this.#world = world;
    this.#isAfter = isAfter;
  }

  is(relation: string, ...values: Value[]): boolean {
    return this.#world.isTrue(relation, values, this.#isAfter);
  }

  /** Returns the LSNs that satisfy a relation as its last argument. */
  lsns(relation: string, ...first: Value[]): Value[] {
    return this.#world.domains.Lsn.filter((x) => x !== 0 && this.is(relation, ...first, x));
  }

  /** Returns the epochs that satisfy a relation as its last argument. */
  epochs(relation: string, ...first: Value[]): Value[] {
    return this.#world.domains.Epoch.filter((e) => this.is(relation, ...first, e));
  }

  /** Returns the membership epochs that satisfy a relation as its last argument. */
  memberships(relation: string, ...first: Value[]): Value[] {
    return this.#world.domains.Membership.filter((c) => this.is(relation, ...first, c));
  }
}

const list = (values: readonly Value[]) => values.join(" ") || "none";

function segmentRow(state: State, n: Value): Record<string, string> {
  return {
    segment: `${n}`,
    "in epoch": `${state.epochs("rejects", n).length + 1}`,
    "truncation of epoch": `${state.epochs("knowsAtMost", n)[0]}`,
    "LSNs on disk": ["destroyed", "discarded"].find((loss) => state.is(loss, n)) ??
      list(state.lsns("covers", n).filter((x) => !state.is("skips", n, x))),
  };
}

function epochRow(state: State, e: Value): Record<string, string> {
  const isDecided = state.is("decided", e);
  return {
    epoch: `${e}`,
    stage: state.is("opened", e) ? "open" : isDecided ? "recovered" : "not yet",
    "LSNs annulled": list(isDecided ? state.lsns("annuls", e) : []),
    written: list(state.lsns("wrote", e)),
    durable: list(state.lsns("durable", e)),
    committed: list(state.lsns("acked", e)),
  };
}

/** Yields the facts about a segment, each worded as the event that makes it true. */
function* segmentFacts(state: State, n: Value, epochs: readonly Value[]): Iterable<string> {
  yield `${n} enters epoch ${state.epochs("rejects", n).length + 1}`;
  yield `${n} applies the truncation of epoch ${state.epochs("knowsAtMost", n)[0]}`;
  for (const x of [1, 2, 3]) yield `${n} ${state.is("covers", n, x) ? "stores" : "drops"} LSN ${x}`;
  yield `${n} enters membership epoch ${state.memberships("left", n).length + 1}`;
  for (const c of state.memberships("caughtUp", "g", n)) {
    yield `${n} counts as caught up in membership epoch ${c}`;
  }
  for (const c of state.memberships("released", n)) {
    yield `${n} is told in membership epoch ${c} to erase its disk`;
  }
  for (const x of state.lsns("skips", n)) yield `${n} moves its GC point past LSN ${x}`;
  if (state.is("destroyed", n)) yield `the disk of ${n} is destroyed`;
  if (state.is("discarded", n)) yield `${n} erases its disk`;
  for (const e of epochs) {
    for (const t of state.epochs("reported", n, e)) {
      const had = list(state.lsns("had", n, e));
      yield `${n} reports epoch ${e}, the truncation of epoch ${t}, and LSNs: ${had}`;
    }
    for (const x of state.lsns("leftOut", n, e)) yield `a clone of ${n} does not get LSN ${x}`;
  }
}

const lackText = (lsns: readonly Value[]) =>
  lsns.length > 0 ? `, and that it lacks LSN ${list(lsns)}` : "";

/** Yields the messages of a segment that have the stamp `c` and concern epoch `e`. */
function* messageFacts(state: State, n: Value, c: Value, e: Value): Iterable<string> {
  if (state.is("confirmedFence", n, c, e)) yield `${n} confirms the fence of epoch ${e}`;
  for (const t of state.epochs("answered", n, c, e)) {
    const without = lackText(state.lsns("lacked", n, c, e, t));
    yield `${n} tells recovery ${e} that its last truncation is of epoch ${t}${without}`;
  }
  for (const t of state.epochs("entered", n, c, e)) {
    const without = lackText(state.lsns("enteredWithout", n, c, t));
    yield `${n} reports on entering that it has epoch ${e} and truncation ${t}${without}`;
  }
  if (state.is("truncated", n, c, e)) yield `${n} confirms the truncation of epoch ${e}`;
  for (const x of state.lsns("voted", n, c, e)) yield `${n} votes for LSN ${x} in epoch ${e}`;
}

function recoveryText(state: State, e: Value): string {
  const [rewound] = state.lsns("rewinds", e);
  const inherited = state.lsns("inherits", e);
  return [
    `recovery ${e} annuls LSN ${list(state.lsns("annuls", e))}`.replace("LSN none", "nothing"),
    `lets its writer start at LSN ${state.lsns("reserves", e).length + 1}`,
    ...rewound ? [`was asked for a backtrack to LSN ${Number(rewound) - 1}`] : [],
    ...inherited.length > 0 ? [`takes LSN ${list(inherited)} for garbage-collected`] : [],
  ].join("; it ");
}

function* epochFacts(state: State, e: Value): Iterable<string> {
  if (state.is("decided", e)) yield recoveryText(state, e);
  if (state.is("opened", e)) yield `the volume opens in epoch ${e}`;
  for (const x of state.lsns("omitted", e)) yield `writer ${e} starts without LSN ${x}`;
  for (const x of state.lsns("durable", e)) yield `LSN ${x} counts as durable in epoch ${e}`;
  for (const x of state.lsns("acked", e)) yield `writer ${e} acknowledges the commit at LSN ${x}`;
}

/** What happens in a step, a sentence each. */
function eventsIn(world: World): string[] {
  const { Segment, Epoch, Membership } = world.domains;
  const messagesOf = (state: State, n: Value, c: Value) =>
    Epoch.flatMap((e) => [...messageFacts(state, n, c, e)])
      .map((text) => Membership.length > 1 ? `${text} (membership epoch ${c})` : text);
  const factsOf = (isAfter: boolean) => {
    const state = new State(world, isAfter);
    return new Set([
      ...Epoch.flatMap((e) => state.lsns("wrote", e).map((x) => `writer ${e} writes LSN ${x}`)),
      ...Segment.flatMap((n) => [...segmentFacts(state, n, Epoch)]),
      ...Segment.flatMap((n) => Membership.flatMap((c) => messagesOf(state, n, c))),
      ...state.memberships("proposed", "g").map((c) => `membership epoch ${c} is proposed`),
      ...state.memberships("adopted", "g").map((c) => `membership epoch ${c} is adopted`),
      ...state.lsns("skippable").map((x) => `a writer allows tails to drop LSN ${x}`),
      ...Epoch.flatMap((e) => [...epochFacts(state, e)]),
    ]);
  };
  return [...factsOf(true).difference(factsOf(false))];
}

/** The rows of a table over one step. A cell that the step changes reads `old → new`. */
function tableOf(world: World, sort: "Segment" | "Epoch", rowOf: typeof epochRow) {
  return world.domains[sort].map((value) => {
    const before = rowOf(new State(world, false), value);
    const after = rowOf(new State(world, true), value);
    const cell = (name: string) => [...new Set([before[name], after[name]])].join(" → ");
    return Object.fromEntries(Object.keys(before).map((name) => [name, cell(name)]));
  });
}

/** Converts a run to JSON. The tables show the step that breaks the invariant, else the theorem. */
export function runToJson({ steps, invariant, theorem }: SmallRun) {
  const world = steps[(invariant ?? theorem).step - 1]!;
  const segments = tableOf(world, "Segment", segmentRow);
  const epochs = tableOf(world, "Epoch", epochRow);
  return { steps: steps.map(eventsIn), invariant, segments, epochs, theorem };
}

function tableLines(rows: readonly Record<string, string>[]): string[] {
  const cells = [Object.keys(rows[0]!), ...rows.map(Object.values)];
  const widths = cells[0]!.map((_, i) => Math.max(...cells.map((row) => row[i].length)));
  return cells.map((row) =>
    `  ${row.map((cell, i) => cell.padEnd(widths[i]!)).join("  ")}`.trimEnd()
  );
}

const NOUNS: Readonly<Record<string, string>> = {
  n: "segment",
  x: "LSN",
  y: "LSN",
  v: "LSN",
  r: "read quorum",
  m: "segment",
  g: "group",
  c: "membership epoch",
  d: "membership epoch",
  k: "membership epoch",
  w: "write quorum",
};

function breachLines(title: string, { name, says, step, values }: Breach, page: Page): string[] {
  const about = Object.entries(values).map(([letter, value]) =>
    `${NOUNS[letter] ?? "epoch"} ${value}`
  );
  return [
    `${page.style.bad(title)}  ${name}, after step ${step}`,
    ...indented(says, page),
    ...labelled("False for", [...new Set(about)].join(", "), page),
  ];
}

/** Formats the counterexample that exists without the rule `dropped`. */
export function runLines(dropped: Statement, run: SmallRun, page: Page): string[] {
  const { steps, invariant, segments, epochs, theorem } = runToJson(run);
  return [
    page.style.strong(`Without ${dropped.name}`),
    ...indented(dropped.says, page),
    "",
    ...wrap(
      `A run that obeys all other rules, on ${worldWithout(dropped.name).says}:`,
      page.width,
    ),
    ...steps.flatMap((events, nth) => labelled(`Step ${nth + 1}`, events, page)),
    "",
    ...invariant ? [...breachLines("NOT INDUCTIVE", invariant, page), ""] : [],
    `  That step, with an arrow for each change:`,
    "",
    ...[...tableLines(segments), "", ...tableLines(epochs), ""],
    ...breachLines("FALSE", theorem, page),
  ];
}
