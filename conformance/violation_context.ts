/**
 * What an argument needs beside the violation itself: the lines around it, and the facts that the
 * event changed.
 *
 * @module
 */
import type { Lsn } from "../model/basics.ts";
import {
  type Invariant,
  lsnText,
  nameRecords,
  type TraceChecker,
  type View,
  withLsnsAsWritten,
} from "../spec/mod.ts";
import type { EventKind, EventOf, Located, TraceEvent } from "../traces/mod.ts";
import type { FactChange, ReportedViolation, TraceLine } from "./report.ts";

/** The line of a violation with its neighbours, and what its event changed. */
export type ViolationContext = Pick<
  ReportedViolation,
  "line" | "text" | "before" | "after" | "changed"
>;

/** An invariant that the event at hand violates for the first time; the event is not applied yet. */
interface PendingViolation {
  readonly code: string;
  readonly view: View;
  /** The event, its records named as the view names them. */
  readonly named: TraceEvent;
  readonly before: readonly Fact[];
}

const LINES_BEFORE = 2;

/** Follows a trace while it is judged, and keeps the context of the first violation of each invariant. */
export class ViolationContexts {
  /** The same invariants, followed: a {@link TraceChecker} must ask these. */
  readonly invariants: readonly Invariant[];
  readonly #found = new Map<string, ViolationContext>();
  #pending: PendingViolation[] = [];
  /** Was an LSN seen, and so how the trace writes them? */
  #isFormKnown = false;
  /** The last lines of the batches before. */
  #tail: readonly Located[] = [];
  /** Lists that the first line of the next batch belongs to. */
  #waiting: TraceLine[][] = [];

  constructor(invariants: readonly Invariant[]) {
    this.invariants = invariants.map(({ check, ...invariant }) => ({
      ...invariant,
      check: (view, event) => {
        const finding = check(view, event);
        if (typeof finding !== "number" && !this.#found.has(invariant.code)) {
          const named = nameRecords(view, event);
          const before = factsAbout(view, named);
          this.#pending.push({ code: invariant.code, view, named, before });
        }
        return finding;
      },
    }));
  }

  /** Has `checker` judge the next lines. */
  judge(batch: readonly Located[], checker: TraceChecker): void {
    const [first] = batch;
    if (first === undefined) return;
    for (const after of this.#waiting.splice(0)) after.push(asTraceLine(first));
    for (let at = 0; at < batch.length; at++) {
      const { event, line } = batch[at]!;
      if (!this.#isFormKnown) this.#learnForm(batch[at]!, checker);
      checker.take(event, line);
      if (this.#pending.length > 0) this.#keep(batch, at);
    }
    this.#tail = [...this.#tail, ...batch.slice(-LINES_BEFORE)].slice(-LINES_BEFORE);
  }

  /** The context of the first violation of the invariant with this code. */
  of(code: string): ViolationContext {
    return this.#found.get(code)!;
  }

  /** Sees how the trace writes LSNs, by the first line that has one. */
  #learnForm({ event, text }: Located, { view }: TraceChecker): void {
    if (!Object.values(event).some((value) => typeof value === "bigint" && value > 0n)) return;
    view.writesHexLsns = hasHexLsns(text);
    this.#isFormKnown = view.writesHexLsns || "lsn" in event;
  }

  #keep(batch: readonly Located[], at: number): void {
    const before = [...this.#tail, ...batch.slice(Math.max(0, at - LINES_BEFORE), at)]
      .slice(-LINES_BEFORE).map(asTraceLine);
    const after = batch.slice(at + 1, at + 2).map(asTraceLine);
    if (after.length === 0) this.#waiting.push(after);
    const located = batch[at]!;
    for (const { code, view, named, before: facts } of this.#pending.splice(0)) {
      const changed = changedFacts(facts, factsAbout(view, named));
      this.#found.set(code, { ...asTraceLine(located), before, after, changed });
    }
  }
}

/** Does a line write an LSN as PostgreSQL does, such as `0/15232A8`? */
export function hasHexLsns(line: string): boolean {
  return /[="][0-9A-F]{1,8}\/[0-9A-F]{1,8}(?=["\s]|$)/i.test(line);
}

function asTraceLine({ line, text }: Located): TraceLine {
  return { line, text };
}

// What an event changes in what is known: the facts it is about, before and after it.

/** One fact, as it stands now. */
export interface Fact {
  /** What it is a fact of, such as `a1`. */
  readonly of: string;
  /** Its name, such as `SCL`. */
  readonly fact: string;
  /** Its value in words. */
  readonly is: string;
}

/** The facts that `event` is about, as `view` has them. */
export function factsAbout(view: View, event: TraceEvent): Fact[] {
  const facts = FACTS_BY_EVENT as Record<
    string,
    ((view: View, event: TraceEvent) => Fact[]) | undefined
  >;
  const say = (text: string) => withLsnsAsWritten(text, view);
  return (facts[event.kind]?.(view, event) ?? [])
    .map(({ of, fact, is }) => ({ of: say(of), fact: say(fact), is: say(is) }));
}

/** The facts that changed. Both lists name the same facts in the same order. */
export function changedFacts(before: readonly Fact[], after: readonly Fact[]): FactChange[] {
  return before.flatMap(({ of, fact, is }, i) => {
    const to = after[i]!.is;
    return is === to ? [] : [{ of, fact, from: is, to }];
  });
}

type FactsByEvent = { readonly [K in EventKind]?: (view: View, event: EventOf<K>) => Fact[] };

function fact(of: string, name: string, value: Lsn | number | string | undefined): Fact {
  if (typeof value === "bigint") return { of, fact: name, is: lsnText(value) };
  return { of, fact: name, is: value === undefined ? "unknown" : `${value}` };
}

/** Where a record is on one copy. */
function recordFacts(
  view: View,
  { seg, lsn }: { readonly seg: string; readonly lsn: Lsn },
): Fact[] {
  const copy = view.segment(seg);
  const where = copy.held.has(lsn) ? "durable" : copy.incoming.has(lsn) ? "in memory" : "absent";
  const holders = view.holders({ pg: view.config.groupOf(seg)?.pg ?? "", lsn });
  return [
    fact(seg, `LSN ${lsn}`, where),
    fact(`LSN ${lsn}`, "durable on", holders.join(", ") || "no copy"),
    fact(seg, "complete up to", view.chainEnd(seg)),
  ];
}

function commitFacts({ commits }: View, { txn }: { readonly txn: string }): Fact[] {
  const state = commits.isAcked(txn)
    ? "acknowledged"
    : commits.isAsync(txn)
    ? "done, durable or not"
    : commits.isFailed(txn)
    ? "failed"
    : commits.isRequested(txn)
    ? "waits"
    : "not asked for";
  return [fact(txn, "commit", state)];
}

function reachability({ faults, config }: View, name: string): Fact {
  const member = config.groupOf(name)?.members.find(({ segment }) => segment === name);
  return fact(name, "is", faults.isDown(name, member?.az) ? "out of reach" : "in reach");
}

function reachabilityInAz(view: View, { az }: { readonly az: string }): Fact[] {
  return view.config.segmentsIn(az).map((copy) => reachability(view, copy));
}

const FACTS_BY_EVENT: FactsByEvent = {
  write: ({ log }, { pg }) => [
    fact("log", "last LSN", log.highest),
    fact(pg, "last record", log.chain(pg)?.end ?? "none"),
  ],
  receive: recordFacts,
  store: recordFacts,
  gossip: recordFacts,
  ack: (view, { seg, lsn }) => [
    fact("writer", `knows LSN ${lsn} on ${seg}`, view.acks.of(seg).has(lsn) ? "yes" : "no"),
  ],
  baseline: (view, { seg }) => [fact(seg, "complete up to", view.chainEnd(seg))],
  coalesce: (view, { seg, lsn }) => [
    fact(seg, `LSN ${lsn} applied`, view.segment(seg).applied.has(lsn) ? "yes" : "no"),
  ],
  stage: (view, { seg }) => [fact(seg, "staged up to", view.segment(seg).staged)],
  collect: (view, { seg }) => [fact(seg, "collected up to", view.segment(seg).collected)],
  scl: (view, { seg }) => [fact(seg, "SCL", view.segment(seg).scl)],
  pgcl: ({ points }, { pg }) => [fact(pg, "PGCL", points.pgcl(pg))],
  vcl: ({ points }) => [fact("volume", "VCL", points.vcl)],
  vdl: ({ points }) => [fact("volume", "VDL", points.vdl)],
  pgmrpl: ({ points }, { pg, instance }) => [
    fact(instance ?? pg, `PGMRPL of ${pg}`, points.pgmrplOf(pg, instance)),
  ],
  "commit-requested": commitFacts,
  "commit-acked": commitFacts,
  "commit-failed": commitFacts,
  "commit-unknown": commitFacts,
  crash: (view, event) => [reachability(view, event.node)],
  restart: (view, event) => [reachability(view, event.node)],
  freeze: (view, event) => [reachability(view, event.node)],
  thaw: (view, event) => [reachability(view, event.node)],
  "az-down": reachabilityInAz,
  "az-up": reachabilityInAz,
  "disk-loss": (view, { node }) => [fact(node, "complete up to", view.chainEnd(node))],
  recovery: ({ points, log }) => [
    fact("volume", "VDL", points.vdl),
    fact("log", "last LSN", log.last?.lsn ?? log.floor),
  ],
};
