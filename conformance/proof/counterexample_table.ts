/**
 * A counterexample to induction as tables of segments, epochs and records.
 *
 * @module
 */
import type { Value, World } from "../../spec/proof/mod.ts";

/** One row of a table before the step or after it: a text for each column, empty for nothing. */
type Row = Readonly<Record<string, string>>;

/** The state before or after the step. */
export interface StateTables {
  readonly segments: readonly Row[];
  readonly epochs: readonly Row[];
  /** What segments have said, a sentence each. */
  readonly messages: readonly string[];
}

/** Reads one side of a step. */
class Reader {
  readonly #world: World;
  readonly #isAfter: boolean;

  constructor(world: World, isAfter: boolean) {
    this.#world = world;
    this.#isAfter = isAfter;
  }

  is(relation: string, ...values: Value[]): boolean {
    return this.#world.isTrue(relation, values, this.#isAfter);
  }

  /** The LSNs of which a relation is true, as its last value. */
  lsns(relation: string, ...first: Value[]): string {
    return this.#world.domains.Lsn.filter((x) => x !== 0 && this.is(relation, ...first, x)).join(
      " ",
    );
  }

  /** The epochs likewise. */
  epochs(relation: string, ...first: Value[]): Value[] {
    return this.#world.domains.Epoch.filter((e) => this.is(relation, ...first, e));
  }
}

function segmentRow(state: Reader, n: Value): Row {
  return {
    segment: `${n}`,
    epoch: `${state.epochs("rejects", n).length + 1}`,
    "knows truncation": `${state.epochs("knowsAtMost", n)[0]}`,
    "holds LSNs": state.lsns("holds", n),
    disk: state.is("lost", n) ? "lost" : "",
  };
}

function epochRow(state: Reader, e: Value): Row {
  const rewound = state.lsns("rewinds", e);
  return {
    epoch: `${e}`,
    stage: state.is("opened", e) ? "open" : state.is("decided", e) ? "decided" : "",
    "builds on": state.epochs("buildsOn", e).join(" "),
    "backtrack to": rewound && `${parseInt(rewound) - 1}`,
    annuls: state.lsns("annuls", e),
    reserves: state.lsns("reserves", e),
    inherits: state.lsns("inherits", e),
    wrote: state.lsns("wrote", e),
    durable: state.lsns("durable", e),
    acked: state.lsns("acked", e),
  };
}

function messagesOf(state: Reader, n: Value, e: Value, epochs: readonly Value[]): string[] {
  const [voted, leftOut] = [state.lsns("voted", n, e), state.lsns("leftOut", n, e)];
  const answers = epochs.flatMap((t) => {
    const lacked = state.lsns("lacked", n, e, t);
    const answer = `${n} answered recovery ${e} with truncation ${t}`;
    return lacked
      ? [`${answer}, without LSN ${lacked}`]
      : state.is("answered", n, e, t)
      ? [answer]
      : [];
  });
  return [
    ...answers,
    ...e !== 1 && state.is("truncated", n, e) ? [`${n} confirmed truncation ${e}`] : [],
    ...voted ? [`${n} voted for LSN ${voted} in epoch ${e}`] : [],
    ...leftOut ? [`${n} was cloned in epoch ${e}, without LSN ${leftOut}`] : [],
  ];
}

/** The tables of the state before the step, or after it. */
export function stateTables(world: World, isAfter: boolean): StateTables {
  const [state, { Segment, Epoch }] = [new Reader(world, isAfter), world.domains];
  return {
    segments: Segment.map((n) => segmentRow(state, n)),
    epochs: Epoch.map((e) => epochRow(state, e)),
    messages: Epoch.flatMap((e) => Segment.flatMap((n) => messagesOf(state, n, e, Epoch))),
  };
}

/** One table for both sides, without its empty columns. A cell that changes reads `old → new`. */
export function tableLines(before: readonly Row[], after: readonly Row[]): string[] {
  const names = Object.keys(before[0]!)
    .filter((name) => [...before, ...after].some((row) => row[name] !== ""));
  const cells = before.map((row, i) =>
    names.map((name) => [...new Set([row[name] || "-", after[i]![name] || "-"])].join(" → "))
  );
  const widths = names.map((name, i) =>
    Math.max(name.length, ...cells.map((row) => row[i]!.length))
  );
  return [names, ...cells]
    .map((row) => row.map((cell, i) => cell.padEnd(widths[i]!)).join("  ").trimEnd());
}
