/**
 * How an invariant is defined: its statement, its source in the papers, an example, and one check
 * for each kind of event that it is about.
 *
 * @module
 */
import type { Lsn, PgId, SegmentId } from "../model/basics.ts";
import type { EventKind, EventOf, TraceEvent } from "../traces/mod.ts";
import { isLateEvent } from "./history.ts";
import { lsnText, withLsnsAsWritten } from "./lsn_text.ts";
import { hasLsn, nameRecords } from "./recovery/record_names.ts";
import { checkReadings } from "./recovery/readings.ts";
import type { View } from "./view.ts";
import type { LogRecord } from "./writer/log.ts";

/** The statement of an invariant, and its source in the papers. */
export interface InvariantStatement {
  /** The statement in a few words, with hyphens. */
  readonly id: string;
  /** Letter and number in the catalogue, such as `L3`. */
  readonly code: string;
  /** The statement, in one positive sentence. */
  readonly statement: string;
  /** Paper and section. */
  readonly source: string;
}

/** An invariant over views and events, the same for an explored model and for a recorded trace. */
export interface Invariant extends InvariantStatement {
  /** What a trace must show; otherwise the invariant cannot be judged on it. */
  readonly needs: Needs;
  /** True if the invariant applies only to logs that never reuse an LSN. */
  readonly assumesNewLsns?: true;
  /** The kinds of events that it checks. */
  readonly on: readonly EventKind[];
  /** A short trace on which the invariant is checked and no invariant is violated. */
  readonly validTrace: string;
  /** A shortest trace that violates it: on the last line, and not before. */
  readonly violatingTrace: string;
  /** May this event happen now? `view` is all that was seen before the event. */
  check(view: View, event: TraceEvent): Finding;
  /** A specific reason why the trace never exercised the invariant, if there is one. */
  readonly whyUnjudged?: (view: View) => string | undefined;
  /** Why it cannot be said to hold at the end of a trace, however many checks were passed. */
  readonly whyInDoubt?: (view: View) => string | undefined;
}

/**
 * Kinds of events: one of each inner list must be visible in a trace. `[["store", "scl"],
 * ["commit-acked"]]` reads: stores or SCL reports, and commit acknowledgements.
 */
export type Needs = readonly (readonly EventKind[])[];

/** How many conditions of the invariant the event met (0: it is not about this event), or a violation. */
export type Finding = number | Violation;

/** Why an event violates an invariant: an argument that ends in a contradiction. */
export interface Violation {
  /** One sentence: what is wrong, with names and numbers. */
  readonly why: string;
  /** What is given: each line names a fact of the view or of the event. */
  readonly given: readonly string[];
  /** What follows from it, line by line, down to the contradiction. */
  readonly so: readonly string[];
  /** The field of the event that is wrong, for the caret under the line. */
  readonly field?: string;
  /** True if it is one whatever the terms of the records are. */
  readonly needsNoTerms?: true;
}

/** The description of an invariant, for {@link defineInvariant}. */
export interface InvariantDefinition
  extends
    InvariantStatement,
    Pick<Invariant, "needs" | "assumesNewLsns" | "whyUnjudged" | "whyInDoubt"> {
  /**
   * Both example traces in one: lines that begin with ✓ stand in the valid trace only, lines that
   * begin with ✗ in the violating one only.
   */
  readonly example: string;
  /** Also checked on events that come too late to change anything: on all, or on one kind. */
  readonly seesLateEvents?: true | EventKind;
  /** A violation that needs no terms, for traces in which they are guessed or cannot be told. */
  readonly withoutTerms?: (view: View, recorded: TraceEvent) => Violation | undefined;
}

/** For each kind of event that an invariant is about: may it happen now? */
export type EventChecks = {
  readonly [K in EventKind]?: (view: View, event: EventOf<K>) => Finding;
};

/** An invariant with one check for each kind of event. */
export function defineInvariant(
  { example, seesLateEvents, withoutTerms, ...definition }: InvariantDefinition,
  checks: EventChecks,
): Invariant {
  const on = Object.keys(checks) as EventKind[];
  // `check` runs for every event and makes no closure, which would cost an allocation on each call.
  const checkInEachReading = (view: View, event: TraceEvent) =>
    checkReadings(view, definition.code, (each) => check(each, event, true));
  const check = (view: View, recorded: TraceEvent, inOneReading = false): Finding => {
    if (withoutTerms && !inOneReading && (view.reading || view.terms?.guesses.ofLeader)) {
      const found = withoutTerms(view, recorded);
      if (found !== undefined) return { ...withLsnsOf(view, found), needsNoTerms: true };
    }
    if (view.reading !== undefined && !inOneReading) {
      if (view.reading.isAbandoned && on.some(hasLsn)) return 0;
      return checkInEachReading(view, recorded);
    }
    const event = view.terms === undefined ? recorded : nameRecords(view, recorded);
    const isAsked = event === view.timely || seesLateEvents === true ||
      seesLateEvents === event.kind;
    if (!isAsked && isLateEvent(view, event)) return 0;
    const finding = (checks[event.kind as keyof EventChecks] as Invariant["check"])(view, event);
    if (typeof finding === "number") return finding;
    const asksOfRecoveries = definition.needs.some((kinds) => kinds.includes("recovery"));
    if (definition.assumesNewLsns && asksOfRecoveries && view.terms?.explains(event)) return 0;
    return withLsnsOf(view, finding);
  };
  return {
    ...definition,
    on,
    validTrace: exampleWithout("✗", example),
    violatingTrace: exampleWithout("✓", example),
    check,
  };
}

function withLsnsOf(view: View, found: Violation): Violation {
  const say = (sentence: string) => withLsnsAsWritten(sentence, view);
  return { ...found, why: say(found.why), given: found.given.map(say), so: found.so.map(say) };
}

function exampleWithout(mark: string, example: string): string {
  const lines = example.trim().split("\n").map((line) => line.trim());
  const kept = lines.filter((line) => !line.startsWith(mark)).map((line) =>
    line.replace(/^[✓✗] /, "")
  );
  return ["trace version=1 clock=order", ...kept, ""].join("\n");
}

/** One check for several kinds of events. */
export function checkAll<K extends EventKind>(
  kinds: readonly K[],
  check: (view: View, event: EventOf<K>) => Finding,
): EventChecks {
  return Object.fromEntries(kinds.map((kind) => [kind, check]));
}

/** Fields that hold a time, whose values must not be formatted as LSNs. */
const TIMES: readonly (string | undefined)[] = ["time", "earliest", "latest", "t"];

type TextValue = string | number | bigint | false | undefined;

/**
 * A violation, written as it is printed. The first line says what is wrong, each `given:` names a
 * fact, each `so:` a consequence, the last of which contradicts the facts. Other lines go on with
 * the one above; a line whose text is `false` is left out. `field` is the field to blame.
 */
export function violation(
  field?: string,
): (text: TemplateStringsArray, ...values: readonly TextValue[]) => Violation {
  return (text, ...values) => {
    const filled = String.raw(
      { raw: text },
      ...values.map((value, i) => {
        if (typeof value !== "bigint") return value === false ? "" : value;
        return TIMES.includes(field) || text[i]!.endsWith("time ") ? value : lsnText(value);
      }),
    );
    const [why, ...lines] = filled.trim().split(/\n\s*(?=given: |so: )/)
      .map((line) => line.replace(/\s*\n\s*/g, " "));
    const marked = (mark: string) =>
      lines.filter((line) => line.startsWith(mark)).map((line) => line.slice(mark.length))
        .filter((line) => line !== "");
    const so = marked("so: ");
    return {
      why: why!,
      given: marked("given: "),
      so: [...so.slice(0, -1), `${so.at(-1)}: a contradiction`],
      ...field === undefined ? {} : { field },
    };
  };
}

/** Do these kinds show all that is needed? */
export function needsAreMet(needs: Needs, kinds: readonly EventKind[]): boolean {
  return needs.every((any) => any.some((kind) => kinds.includes(kind)));
}

// Phrases and arguments that several invariants share.

/** Longer lists are abbreviated. */
const MAX_NAMES = 16;

/** `a1, a2 and b1`, or `none`: of segments or of any other names. */
export function listNames(names: readonly string[]): string {
  const last = names.length > MAX_NAMES ? `${names.length - MAX_NAMES + 1} more` : names.at(-1);
  if (last === undefined) return "none";
  const others = names.slice(0, Math.min(names.length, MAX_NAMES) - 1);
  return others.length === 0 ? last : `${others.join(", ")} and ${last}`;
}

/** `only a1 and b1`, or `no segment`. */
export function onlyNames(names: readonly SegmentId[]): string {
  return names.length === 0 ? "no segment" : `only ${listNames(names)}`;
}

/** `on a1 and b1 only`, or `on no segment`. */
export function onlyOn(names: readonly SegmentId[]): string {
  return names.length === 0 ? "on no segment" : `on ${listNames(names)} only`;
}

/** `a1 and b1 do not meet the write rule of p0`. */
export function missesQuorum(
  names: readonly SegmentId[],
  pg: PgId,
  which: "read" | "write" = "write",
): string {
  const rule = `meet the ${which} rule of ${pg}`;
  if (names.length === 0) return `no segment is there to ${rule}`;
  return names.length === 1
    ? `${names[0]} alone does not ${rule}`
    : `${listNames(names)} do not ${rule}`;
}

/** `{a1, a2, b1}`. */
export function formatSet(names: readonly SegmentId[]): string {
  return `{${names.length > MAX_NAMES ? listNames(names) : names.join(", ")}}`;
}

/** `R is LSN 3, a record of group p0`. */
export function introduceR({ lsn, pg, commits }: LogRecord): string {
  const what = commits === undefined ? "a record" : `the commit record of ${commits}`;
  return `R is LSN ${lsn}, ${what} of group ${pg}`;
}

/** What happens to a record or a page, or which point is announced. */
type EventInWords = EventOf<
  | "receive"
  | "store"
  | "gossip"
  | "baseline"
  | "coalesce"
  | "stage"
  | "scl"
  | "ack"
  | "pgcl"
  | "vcl"
  | "vdl"
  | "read"
>;

/** `a1 stores LSN 3`, `VDL 3 is announced` and so on. */
export function describeEvent(event: EventInWords): string {
  switch (event.kind) {
    case "ack":
      return `${event.seg} acknowledges LSN ${event.lsn} with SCL ${event.scl}`;
    case "pgcl":
      return `PGCL ${event.lsn} of group ${event.pg} is announced`;
    case "vcl":
    case "vdl":
      return `${event.kind.toUpperCase()} ${event.lsn} is announced`;
    case "scl":
      return `${event.seg} reports SCL ${event.lsn}`;
    case "gossip":
      return `${event.seg} fetches LSN ${event.lsn} from ${event.from}`;
    case "baseline":
      return `${event.seg} takes a baseline from ${event.from}`;
    case "coalesce":
      return `${event.seg} applies LSN ${event.lsn}`;
    case "stage":
      return `${event.seg} stages its log up to LSN ${event.upto}`;
    case "read": {
      const { page, seg, lsn } = event;
      const from = seg === undefined ? "" : ` from ${seg}`;
      return `page ${page} is read${from}${lsn === undefined ? "" : ` with LSN ${lsn}`}`;
    }
    default:
      return `${event.seg} ${event.kind}s LSN ${event.lsn}`;
  }
}

/** The volume is cut, read or restored at an LSN that ends no mini-transaction. */
export function noCpl(what: string, lsn: Lsn, field: string): Violation {
  return violation(field)`
    ${what}, which is no CPL
    given: no mini-transaction ends at LSN ${lsn}
    so: only where a mini-transaction ends is the volume consistent`;
}

/** Is an epoch raised by one? `name` is what it is the epoch of, such as `the geometry`. */
export function checkEpochRaise(
  name: string,
  { field, before, now }: { readonly field: string; readonly before: number; readonly now: number },
): Finding {
  if (now === before + 1) return 1;
  const fault = now <= before
    ? `who raises ${now} has not seen epoch ${before}, and overwrites what changed in it`
    : `an epoch between them is missing, and with it a change that nobody was told of`;
  return violation(field)`
    The epoch of ${name} goes from ${before} to ${now}
    given: epoch ${before} was raised on an earlier line, and this line raises epoch ${now}
    so: each change raises the epoch by one
    so: ${fault}`;
}

/** A request to a segment, and the epoch in which it was sent. */
interface EpochRequest {
  readonly event: EventOf<"receive" | "store" | "gossip" | "baseline" | "read">;
  readonly of: "volume" | "membership";
  readonly epoch: number | undefined;
}

/** Checks that neither the segment nor the peer that it asks has a newer epoch than the request. */
export function checkRequestEpoch(
  { event, of, epoch }: EpochRequest,
  installed: (segment: SegmentId) => number,
): Finding {
  const { seg } = event;
  if (seg === undefined || epoch === undefined) return 0;
  const segments = event.kind === "gossip" || event.kind === "baseline" ? [seg, event.from] : [seg];
  const fencing = segments.find((segment) => installed(segment) > epoch);
  if (fencing === undefined) return segments.some((segment) => installed(segment) > 0) ? 1 : 0;
  const newer = installed(fencing);
  return violation(of === "volume" ? "vepoch" : "mepoch")`
    ${
    describeEvent(event)
  } on a request of ${of} epoch ${epoch}, after ${fencing} installed ${newer}
    given: ${fencing} has installed ${of} epoch ${newer}
    given: the request is of ${of} epoch ${epoch}
    so: a segment of epoch ${newer} refuses what was sent in an older one, since whoever started
      epoch ${newer} has asked the segments already, and does not look for more
    so: ${fencing} takes it all the same`;
}
