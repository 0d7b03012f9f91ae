/**
 * Resolves the LSNs of a log with terms to records, which are identified by term and LSN. It goes
 * by the epochs in events, by the truncations of each segment, and by the order of lines.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type SegmentId, type TxnId } from "../../model/basics.ts";
import { allFieldsOf, type EventOf, KINDS, type TraceEvent } from "../../traces/mod.ts";
import { isFromFormerWriter } from "../history.ts";
import type { View } from "../view.ts";
import { chooseRecord } from "./readings.ts";
import { LSN_BITS, plainLsn, termBits, type Terms } from "./terms.ts";

/** The fields of each kind that hold an LSN. */
const LSN_FIELDS: ReadonlyMap<string, readonly string[]> = new Map(
  KINDS.filter((kind) => kind !== "lal").map((kind) => [
    kind,
    allFieldsOf(kind).filter(({ type }) => type === "lsn").map(({ name }) => name),
  ]),
);

/** Do events of this kind name a record? */
export function hasLsn(kind: string): boolean {
  return (LSN_FIELDS.get(kind)?.length ?? 0) > 0;
}

/** The event with each LSN qualified by its term; unchanged if the log has no terms. */
export function nameRecords<E extends TraceEvent>(view: View, event: E): E {
  const { terms } = view;
  if (!terms?.areUsed) return event;
  if (view.named?.event === event) return view.named.as as E;
  const named: Record<string, unknown> = { ...event };
  const nameIn = namerOf(view, terms, event);
  for (const field of LSN_FIELDS.get(event.kind) ?? []) {
    if (named[field] !== undefined) named[field] = nameIn(named[field] as Lsn, field);
  }
  view.named = { event, as: named as unknown as TraceEvent };
  return named as unknown as E;
}

type Namer = (lsn: Lsn, field: string) => Lsn;

function namerOf(view: View, terms: Terms, event: TraceEvent): Namer {
  const inPresentLog: Namer = (lsn) => terms.nameOf(lsn);
  switch (event.kind) {
    case "write": {
      const { election } = terms;
      if (election !== undefined) {
        const { vepoch, from } = election;
        return (lsn, field) =>
          field === "lsn"
            ? termBits(vepoch) | lsn
            : lsn === plainLsn(from)
            ? from
            : inPresentLog(lsn, field);
      }
      return oldWriterNamer(view, terms, event) ?? inPresentLog;
    }
    case "recovery":
      return (lsn, field) =>
        field === "to" ? terms.nameOf(lsn) : lastOfLeader(view, terms, { ...event, from: lsn });
    case "truncate":
      return inPresentLog;
    case "commit-requested":
    case "commit-acked":
    case "commit-noted":
      return (lsn) => recordOf(event, view, terms, lsn);
    case "pgcl":
    case "vcl":
    case "vdl":
      return (lsn) => {
        const name = likeliestRecord(view, terms, lsn);
        if (terms.leader !== "replaced") return name;
        return recordOfNewLeader(view, `point ${terms.takeovers}`, name);
      };
    default:
      return "seg" in event && event.seg !== undefined
        ? (lsn) => recordOn(event.seg!, event, view, terms, lsn)
        : (lsn) => recordOfOldReader(view, event, lsn) ?? likeliestRecord(view, terms, lsn);
  }
}

/** A deposed leader reads pages of its own log, until it follows the present one. */
export function recordOfOldReader(view: View, event: TraceEvent, lsn: Lsn): Lsn | undefined {
  if (event.kind !== "read") return undefined;
  const terms = view.terms!;
  const { instance = event.by } = event;
  const isBehind = instance !== undefined && !mayHaveCaughtUp(view, instance, event);
  const { vepoch = isBehind ? terms.formerEpochOf(instance, false) : undefined } = event;
  return terms.absentAt(lsn).find((name) => name === terms.nameIn(vepoch ?? terms.vepoch, lsn));
}

/** Has a node started again, or is it a segment that may have got the present log, which its answer fits? */
function mayHaveCaughtUp(view: View, node: string, { page, at, lsn }: EventOf<"read">): boolean {
  if (view.cluster.replicas.has(node)) return true;
  if (!view.config.wasSegment(node)) return view.faults.starting.has(node);
  const record = view.log.record(view.terms!.nameOf(plainLsn(lsn ?? at)));
  const fits = record !== undefined && (lsn === undefined || (record.page ?? page) === page);
  return fits && (!view.isVisible("store") || view.holds(node, record.lsn));
}

/** May the `vepoch` of a line be the term of an old record that the present leader passes on? */
export function isTermOfRecord({ terms }: View, event: TraceEvent): boolean {
  const { vepoch, lsn } = event as Partial<EventOf<"store">>;
  return terms?.areUsed === true && vepoch! < terms.vepoch && lsn !== undefined &&
    event.kind !== "read" && !terms.isAbsent(lsn);
}

/** The record of the present leader with an LSN, or else the last that was set aside. */
export function likeliestRecord(view: View, terms: Terms, lsn: Lsn): Lsn {
  return isInLog(view, terms.nameOf(lsn)) ? terms.nameOf(lsn) : anyNameOf(terms, lsn);
}

/** Does the present leader have the record? */
export function isInLog({ log, terms }: View, name: Lsn): boolean {
  // An LSN that holds its term is given once, however old it is.
  if (name <= log.floor) return !terms?.areInLsns || terms.absentAt(plainLsn(name)).length === 0;
  return log.record(name) !== undefined;
}

/** Is it the name of a record, whether the present leader has it or not? */
export function isWritten(view: View, name: Lsn): boolean {
  const terms = view.terms!;
  return terms.isAbsent(name) ? terms.absent(name) !== undefined : isInLog(view, name);
}

function anyNameOf(terms: Terms, lsn: Lsn): Lsn {
  return terms.absentAt(lsn).at(-1) ?? terms.nameOf(lsn);
}

/**
 * Resolves the LSNs of a deposed writer that does not know it yet; undefined for the current one.
 */
function oldWriterNamer(view: View, terms: Terms, event: EventOf<"write">): Namer | undefined {
  const { lsn, prev } = event;
  const isFormer = isFromFormerWriter(view, event);
  if (!terms.areInLsns && event.vepoch !== undefined) {
    return (lsn) => terms.nameIn(event.vepoch!, lsn);
  }
  const vepoch = event.by === undefined ? undefined : terms.formerEpochOf(event.by, isFormer);
  if (!terms.areInLsns && vepoch !== undefined) return (lsn) => terms.nameIn(vepoch, lsn);
  const before = terms.absentAt(prev).at(-1);
  const isOld = isFormer || terms.areInLsns && termIn(lsn) < presentTerm(view) ||
    before !== undefined && prev < lsn && !isInLog(view, terms.nameOf(prev));
  if (!isOld) return undefined;
  const last = before ?? terms.nameOf(prev);
  const term = terms.areInLsns ? termIn(lsn) << LSN_BITS : last - plainLsn(last);
  return (lsn, field) => field === "lsn" ? term | lsn : anyNameOf(terms, lsn);
}

/**
 * The last record of a new leader: that of the node that reports the election, or else that of a
 * voter, most likely the one with the latest term.
 */
function lastOfLeader(view: View, terms: Terms, event: EventOf<"recovery">): Lsn {
  const { from, by = "" } = event;
  const responders = view.config.wasSegment(by) ? [by] : event.responders;
  const here = terms.nameOf(from);
  const names = [...isInLog(view, here) ? [here] : [], ...terms.absentAt(from)];
  const held = heldAt(view, from, responders);
  const latest =
    (held.length > 0 ? held : names).reduce((one, other) => maxLsn(one, other), NO_LSN) || here;
  if (view.reading?.assumesLatest) return latest;
  if (view.config.wasSegment(by)) {
    if (!view.areHoldersVisible() || held.length > 0 && areDisksShown(view)) return latest;
    const since = held.length === 0
      ? names
      : names.filter((name) => name > latest && mayHaveFollowed(view, by, name, event.vepoch));
    return chooseRecord(view, `leader ${event.vepoch}`, latest, since);
  }
  return chooseRecord(view, `recovery ${event.vepoch}`, latest, held);
}

/** May a segment have been sent a record before it was elected? Not if it never entered its term. */
function mayHaveFollowed(view: View, segment: SegmentId, name: Lsn, elected: number): boolean {
  const entered = view.terms!.lastEpochsOf.get(segment);
  return entered?.some((vepoch) => vepoch >= name >> LSN_BITS && vepoch < elected) ?? true;
}

/** Does the trace tell what each segment has now? Acks do not: they may still be on their way. */
export function areDisksShown(view: View): boolean {
  return view.isVisible("store") || view.isVisible("scl");
}

/** The commit record of a transaction with this LSN; where none is marked, that of who speaks of it. */
function recordOf(
  { txn, by = "" }: { readonly txn: TxnId; readonly by?: string },
  { log }: View,
  terms: Terms,
  lsn: Lsn,
): Lsn {
  const here = terms.nameOf(lsn);
  if (log.record(here)?.commits === txn) return here;
  const names = terms.absentAt(lsn);
  const own = terms.nameIn(terms.formerEpochOf(by, false) ?? terms.vepoch, lsn);
  return names.findLast((name) => terms.absent(name)!.record.commits === txn) ??
    (names.includes(own) ? own : here);
}

/** A leader that has not written yet may have a record that its predecessor lacked. */
function recordOfNewLeader(view: View, question: string, likeliest: Lsn): Lsn {
  if (view.isVisible("recovery") || view.terms!.absentAt(plainLsn(likeliest)).length === 0) {
    return likeliest;
  }
  const held = heldAt(view, plainLsn(likeliest), [...view.config.segments]);
  return chooseRecord(view, question, likeliest, held);
}

/** The record with this LSN that a line about a segment means. */
function recordOn(
  segment: SegmentId,
  event: TraceEvent,
  view: View,
  terms: Terms,
  lsn: Lsn,
): Lsn {
  const here = terms.nameOf(lsn);
  const names = terms.absentAt(lsn);
  const own = names.findLast((name) => terms.absent(name)!.holders.has(segment));
  const likeliest = isInLog(view, here) ? here : own ?? names.at(-1) ?? here;
  if (terms.areInLsns) return likeliest;
  const fromNewLeader = (question: string) => {
    const chosen = recordOfNewLeader(view, question, likeliest);
    return chosen === here ? here : terms.continuing(segment, lsn) ?? chosen;
  };
  const { vepoch } = event as Partial<EventOf<"store">>;
  if (vepoch !== undefined) {
    if (vepoch <= terms.vepoch) {
      const name = terms.nameIn(vepoch, lsn);
      // Of a leader that never wrote, it is not known which log it had.
      return terms.hasBegun(vepoch) || isWritten(view, name) ? name : own ?? names.at(-1) ?? name;
    }
    const { writer = "", vepoch: opened } = view.instances;
    const isWriterKnown = vepoch === opened && view.config.wasSegment(writer);
    return heldAt(view, lsn, isWriterKnown ? [writer] : [])[0] ?? fromNewLeader(`in ${vepoch}`);
  }
  // Where stores are recorded, one of them would have replaced the record.
  if (own !== undefined && event.kind === "scl" && view.isVisible("store")) return own;
  const old = recordOfLateSegment(view, segment, lsn, own);
  if (old !== undefined) return old;
  if (names.length > 0 && likeliest === here && view.points.epoch(`volume on ${segment}`) === 0) {
    terms.guesses.ofSegments.add(segment);
  }
  return terms.leader === "replaced"
    ? fromNewLeader(`on ${segment} ${terms.takeovers}`)
    : likeliest;
}

/**
 * The record with this LSN of a segment that is shown not to follow the present leader yet. `own` is
 * the absent one that it holds.
 */
function recordOfLateSegment(
  view: View,
  segment: SegmentId,
  lsn: Lsn,
  own: Lsn | undefined,
): Lsn | undefined {
  const terms = view.terms!;
  const { partitioned } = view.faults;
  const isCutOff = partitioned.has(segment) && !partitioned.has(view.lastWriteBy ?? segment);
  // A segment whose truncations are recorded still has every record that it did not truncate.
  if (own !== undefined && (terms.tellTruncations || isCutOff)) return own;
  const names = terms.absentAt(lsn);
  const installed = view.points.epoch(`volume on ${segment}`);
  const isInFirstEpoch = installed === 0 && view.isVisible("volume-epoch");
  const isBehind = terms.tellTruncations || isInFirstEpoch;
  const next = isBehind && names.length > 0 ? terms.continuing(segment, lsn) : undefined;
  if (next) return next;
  if (installed > 0 && installed < terms.vepoch) return terms.nameIn(installed, lsn);
  // A deposed leader that has entered no later epoch reports its own log.
  const led = isCutOff || view.isVisible("volume-epoch") ? terms.epochOf(segment) : undefined;
  const written = led !== undefined && installed <= led ? terms.nameIn(led, lsn) : undefined;
  const known = names.find((name) => name === written);
  if (known !== undefined || !isInFirstEpoch) return known;
  if (own !== undefined || isInLog(view, terms.nameOf(lsn))) return own;
  return names.find((name) => name >> LSN_BITS <= 1n);
}

/** The records with an LSN that any of these segments holds: the present one, then the latest. */
export function heldAt(view: View, lsn: Lsn, segments: readonly SegmentId[]): Lsn[] {
  const terms = view.terms!;
  const here = terms.nameOf(lsn);
  const isHeld = isInLog(view, here) && segments.some((segment) => view.holds(segment, here));
  const absent = terms.absentAt(lsn)
    .filter((name) => segments.some((segment) => terms.absent(name)!.holders.has(segment)));
  return [...isHeld ? [here] : [], ...absent.reverse()];
}

/** The lower half of an LSN such as `3/2`. */
export const MAX_INDEX = 2n ** 32n - 1n;

/** The term in the upper half of an LSN such as `3/2`. */
export function termIn(lsn: Lsn): bigint {
  return plainLsn(lsn) >> 32n;
}

/** The term in the LSNs of the present leader. */
export function presentTerm({ recoveries, log, terms }: View): bigint {
  const last = termIn(log.last?.lsn ?? log.floor);
  const elected = terms?.firstTerm ?? BigInt(recoveries.vepoch);
  return last > elected ? last : elected;
}
