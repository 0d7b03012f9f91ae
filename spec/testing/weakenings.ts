/**
 * Weaker recordings of the same run. The monitor may decide less on them, but must never decide the
 * opposite.
 *
 * @module
 */
import {
  type EventKind,
  HEADER_KINDS,
  locate,
  type Located,
  print,
  recorderOf,
  TraceError,
  type TraceEvent,
  TraceValidator,
} from "../../traces/mod.ts";
import { invariants } from "../invariants/catalogue.ts";
import { and, type Finding, isFalse, Monitor, Violation } from "../monitor/mod.ts";
import type { RandomChoices } from "./simulators/run.ts";

/** A way to record less. Each remaining line keeps its number. */
export interface Weakening {
  readonly name: string;
  /** True if the weakening drops the start of the trace, and so may hide a violation. */
  readonly isCut?: true;
  /** The event kind that the weakening omits, or `order` if it replaces one clock by wall clocks. */
  readonly loses?: EventKind | "order";
  apply(lines: readonly Located[]): Located[];
}

/**
 * The event kinds of a store's internal steps. Operator actions are excluded, because an undeclared
 * operator action is assumed not to have happened.
 */
const INTERNAL_KINDS: ReadonlySet<EventKind> = new Set<EventKind>([
  ...[
    "write",
    "ship",
    "receive",
    "store",
    "gossip",
    "ack",
    "coalesce",
    "stage",
    "archive",
    "collect",
  ] as const,
  ...["scl", "pgcl", "vcl", "vdl", "pgmrpl", "replica-vdl", "apply", "cache", "read-view"] as const,
  ...["begin", "commit-requested", "commit-unknown", "commit-noted", "rolled-back"] as const,
  ...["volume-epoch", "membership-epoch", "geometry-epoch", "truncate", "fence"] as const,
  ...["start", "recovery", "open", "promote", "crash", "restart", "page", "free"] as const,
]);

function mapEvents(
  lines: readonly Located[],
  change: (event: TraceEvent, line: number) => TraceEvent | undefined,
): Located[] {
  return lines.flatMap((located) => {
    const event = change(located.event, located.line);
    return event === undefined ? [] : [{ ...located, event }];
  });
}

/**
 * Stops recording one event kind. `gossip` and `baseline` are special cases of `store`, and
 * `promote` of `open`; a special case that is removed alone is recorded as the general kind.
 */
function withoutKind(kind: EventKind, declared: readonly string[]): Weakening {
  const removed: readonly string[] = kind === "store" ? [kind, "gossip", "baseline"] : [kind];
  const change = (event: TraceEvent): TraceEvent | undefined => {
    if (event.kind === "gossip" && kind === "gossip" && declared.includes("store")) {
      const { from: _, hidden, ...fields } = event;
      return hidden ? undefined : { ...fields, kind: "store" };
    }
    if (event.kind === "promote" && kind === "promote" && declared.includes("open")) {
      const { asked: _, ...fields } = event;
      return { ...fields, kind: "open", role: "writer" };
    }
    if (event.kind !== "declares") return removed.includes(event.kind) ? undefined : event;
    // Without `store`, `scl` lines would promise to be exact unless they are declared as polled.
    const { polled: sampled = [], ...fields } = event;
    const kinds = event.kinds.filter((one) => !removed.includes(one));
    const polled = kinds.filter((one) =>
      sampled.includes(one) || one === "scl" && kind === "store"
    );
    return { ...fields, kinds, ...polled.length > 0 && { polled } };
  };
  return { name: `without ${kind}`, loses: kind, apply: (lines) => mapEvents(lines, change) };
}

/** Starts the recording at a later line. The header is kept, with the groups as of that line. */
function startingAt(first: number): Weakening {
  const apply = (lines: readonly Located[]) => {
    const keyOf = (event: TraceEvent, line: number) =>
      event.kind === "group" ? `${event.volume} ${event.pg}` : line;
    const header = lines
      .filter(({ event, line }) => line < first && HEADER_KINDS.has(event.kind))
      .filter(({ event }) => event.kind !== "initial")
      .map((located) => [keyOf(located.event, located.line), located] as const);
    return [...new Map(header).values(), ...lines.filter(({ line }) => line >= first)];
  };
  return { name: `starting at line ${first}`, isCut: true, apply };
}

/** The time between two lines of a trace that had no wall clocks. Unit: microseconds. */
const TICK = 100;

/** Increases the clock error by `micros`. A single clock becomes a wall clock on each node. */
function widenedBy(micros: number): Weakening {
  const change = (event: TraceEvent, line: number): TraceEvent =>
    event.kind === "trace"
      ? { ...event, clock: "wall", error: (event.error ?? 0n) + BigInt(micros) }
      : { t: BigInt(line * TICK), ...event };
  const apply = (lines: readonly Located[]) => {
    const first = lines.find(({ event }) => !HEADER_KINDS.has(event.kind))!.line;
    const isUntimed = ({ kind }: TraceEvent, line: number) =>
      kind === "end" || line < first && kind !== "trace";
    return mapEvents(lines, (event, line) => isUntimed(event, line) ? event : change(event, line));
  };
  return { name: `with ${micros} µs more clock error`, loses: "order", apply };
}

/**
 * Gives each node a wall clock with a random offset. The monitor sorts lines by time, so it takes
 * the lines of different nodes in another order than they happened.
 */
export function skewedBy(random: RandomChoices): Weakening {
  const error = 3 * TICK;
  const offsets = new Map<string, bigint>();
  const skew = (event: TraceEvent): TraceEvent => {
    if (event.t === undefined || event.kind === "trace") return event;
    const offset = offsets.getOrInsertComputed(
      recorderOf(event),
      () => BigInt(random.below(error)),
    );
    return { ...event, t: event.t + offset };
  };
  const apply = (lines: readonly Located[]) => mapEvents(widenedBy(error).apply(lines), skew);
  return { name: "with skewed clocks", loses: "order", apply };
}

/** One weakening for each internal kind that a trace declares. */
export function omissionsOf(lines: readonly Located[]): Weakening[] {
  const declared = lines.flatMap(({ event }) => event.kind === "declares" ? event.kinds : []);
  return [...INTERNAL_KINDS].filter((kind) => declared.includes(kind) && declared.length > 1)
    .map((kind) => withoutKind(kind, declared));
}

/** Whether some volume's first record from this line on has `prev=0`, which claims an empty log. */
function startsEmpty(lines: readonly Located[], first: number): boolean {
  const writes = lines.flatMap(({ event, line }) =>
    event.kind === "write" && line >= first ? [event] : []
  );
  return Map.groupBy(writes, ({ volume }) => volume).values()
    .some(([write]) => (write!.vprev ?? write!.prev) === 0n);
}

/** The findings by invariant code and line; `undefined` if the monitor rejects the lines. */
function findingsOn(lines: readonly Located[]): Map<string, Map<number, Finding>> | undefined {
  const findings = new Map(invariants.map(({ code }) => [code, new Map<number, Finding>()]));
  const validator = new TraceValidator("trace");
  const monitor = new Monitor(invariants, {
    onFinding({ code }, finding, { line }) {
      const byLine = findings.get(code)!;
      byLine.set(line, and(byLine.get(line), finding));
    },
  });
  try {
    for (const line of lines) {
      validator.take(line);
      monitor.take(line);
    }
    monitor.finish();
  } catch (error) {
    if (error instanceof TraceError) return undefined;
    throw error;
  }
  return findings;
}

function violatedLines(findings: ReadonlyMap<number, Finding>): number[] {
  return [...findings.keys()].filter((line) => isFalse(findings.get(line)));
}

/** A verdict on a weaker recording that contradicts the verdict on the full one. */
export interface Reversal {
  readonly code: string;
  readonly line: number;
  /** The argument of the violation, on whichever recording has it. */
  readonly why: string;
  readonly turnsInto: "holds" | "violated";
}

/** A trace, and the findings on it that weaker recordings are compared with. */
export class FullRecording {
  readonly lines: readonly Located[];
  readonly #findings: ReturnType<typeof findingsOn>;

  constructor(trace: string) {
    this.lines = locate(trace);
    this.#findings = findingsOn(this.lines);
  }

  /** The weakenings of the trace, by family. */
  get weakenings(): Record<"kinds" | "cuts" | "clocks", Weakening[]> {
    const { lines } = this;
    const events = lines.map(({ event }) => event);
    const body = lines.filter(({ event }) => !HEADER_KINDS.has(event.kind)).map(({ line }) => line);
    const isWall = events.some((event) => event.kind === "trace" && event.clock === "wall");
    const canWiden = body.length > 0 && (isWall || events.every(({ t }) => t === undefined));
    // Do not cut after a violation, or with wall clocks, where line numbers do not order events.
    const lastCut = isWall ? 0 : this.#firstViolation;
    return {
      kinds: omissionsOf(lines),
      cuts: body.filter((line, i) => line <= lastCut && (i === 0 || !startsEmpty(lines, line))).map(
        startingAt,
      ),
      clocks: canWiden ? [1.5, 6, 50].map((ticks) => widenedBy(ticks * TICK)) : [],
    };
  }

  /** The first line that violates any invariant; `Infinity` if none does. */
  get #firstViolation(): number {
    return Math.min(...[...this.#findings?.values() ?? []].flatMap(violatedLines));
  }

  /**
   * The verdicts that a weakening reverses, each at a line that both recordings have. Empty if the
   * monitor rejects the weaker recording as ambiguous.
   */
  reversalsBy(weakening: Weakening): Reversal[] {
    if (this.#findings === undefined) return [];
    const cause = this.#firstViolation;
    return [...findingsOn(weakening.apply(this.lines)) ?? []].flatMap(([code, weak]) => {
      const full = this.#findings!.get(code)!;
      const [first] = violatedLines(full);
      // After a violation, a weaker recording may blame its effects on another invariant.
      const line = first ??
        violatedLines(weak).find((one) =>
          cause === Infinity || one < cause && full.get(one) === true
        );
      if (line === undefined) return [];
      const holds = weak.has(line) && weak.values().every((finding) => finding === true);
      if (first !== undefined && (!holds || weakening.isCut)) return [];
      const finding = (holds ? full : weak).get(line);
      const why = finding instanceof Violation ? finding.why : "";
      return [{ code, line, why, turnsInto: holds ? "holds" as const : "violated" as const }];
    });
  }

  /** Throws, with the weaker recording in the message, if a weakening reverses a finding. */
  assertNoReversal(weakenings: readonly Weakening[], name: string): void {
    for (const weakening of weakenings) {
      const [reversal] = this.reversalsBy(weakening);
      if (reversal === undefined) continue;
      const { code, line, why, turnsInto } = reversal;
      throw new Error([
        `${name}, ${weakening.name}: ${code} turns into "${turnsInto}" on line ${line}: ${why}`,
        ...weakening.apply(this.lines).map(({ line, event }) => `${line}: ${print(event)}`),
      ].join("\n"));
    }
  }
}
