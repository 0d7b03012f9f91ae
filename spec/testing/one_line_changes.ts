/**
 * Mutates single lines of a trace. If an invariant holds and no such mutation can violate it, the
 * invariant holds vacuously.
 *
 * @module
 */
import type { Member, QuorumRule } from "../../model/basics.ts";
import { allFieldsOf, type Field, type TraceEvent } from "../../traces/events.ts";
import { TraceError, TraceValidator } from "../../traces/mod.ts";
import { type Invariant, Monitor, type Verdict } from "../monitor/mod.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Groups of fields that hold the same kind of name, so their values can be swapped. */
const NAMES_OF_ONE_KIND = [["seg", "node", "from", "instance", "by"], ["of", "as", "volume"]];

/** The invariants that hold on a trace and would hold after any change of one line. */
export function unbreakable(
  events: readonly TraceEvent[],
  asked: readonly Invariant[],
): Invariant[] {
  const having = (
    verdict: Verdict["verdict"],
    changed: readonly TraceEvent[],
    some: readonly Invariant[],
  ) => {
    const validator = new TraceValidator("trace");
    const monitor = new Monitor(some);
    try {
      changed.forEach((event, i) => {
        validator.take({ event, line: i + 1, text: "" });
        monitor.take({ event, line: i + 1, text: "" });
      });
    } catch (error) {
      if (error instanceof TraceError) return [];
      throw error;
    }
    return monitor.finish().filter((found) => found.verdict === verdict)
      .map(({ invariant }) => invariant);
  };
  let left = having("holds", events, asked);
  const lines = new Set(
    events.map(({ kind }, i) => ({ kind, changes: changesOfLine(events, i) }))
      .filter(({ kind }) => kind !== "trace" && kind !== "declares").reverse(),
  );
  while (left.length > 0 && lines.size > 0) {
    // Alternate between lines, starting with the kinds that the remaining invariants check.
    const likely = [...lines].filter(({ kind }) => left.some(({ checks }) => kind in checks));
    for (const line of likely.length > 0 ? likely : lines) {
      const { done, value: changed } = line.changes.next();
      if (done) lines.delete(line);
      const broken = done ? [] : having("violated", changed, left);
      left = left.filter((invariant) => !broken.includes(invariant));
      if (left.length === 0) break;
    }
  }
  return left;
}

/**
 * Variants of a trace in which line `i` is deleted, duplicated, swapped with the next, or edited.
 */
function* changesOfLine(events: readonly TraceEvent[], i: number): Generator<TraceEvent[], void> {
  const event = events[i]!;
  yield events.toSpliced(i, 1);
  yield events.toSpliced(i, 0, event);
  yield [...events, event];
  if (i + 1 < events.length) yield events.toSpliced(i, 2, events[i + 1]!, event);
  for (const other of likeEvents(event, events)) {
    yield events.with(i, other);
    yield events.toSpliced(i + 1, 0, other);
  }
}

/** Variants of an event with one field changed. */
function* likeEvents(event: TraceEvent, events: readonly TraceEvent[]): Generator<TraceEvent> {
  for (const field of allFieldsOf(event.kind)) {
    const { [field.name]: value, ...others } = { ...event } as Fields;
    if (field.optional && value !== undefined) yield others as unknown as TraceEvent;
    for (const other of new Set(otherValues(field, value, events))) {
      if (other !== value) yield { ...event, [field.name]: other } as TraceEvent;
    }
  }
}

/** Alternative values for a field: values from other lines, and values close to the original. */
function otherValues(field: Field, value: unknown, events: readonly TraceEvent[]): unknown[] {
  const { type, name, words } = field;
  const valuesInTrace = (names: readonly string[]) =>
    events.flatMap((event) => {
      const fields: Fields = { ...event };
      return names.flatMap((each) => fields[each] === undefined ? [] : [fields[each]]);
    });
  switch (type) {
    case "flag":
      return value ? [] : [true];
    case "oneOf":
      return [...words];
    case "lsn":
    case "micros": {
      const near = typeof value === "bigint" ? [value + 1n, value + 100n, value - 1n] : [];
      return [...near, ...events.flatMap((event) => Object.values(event)), 0n]
        .filter((lsn) => typeof lsn === "bigint" && lsn >= 0n);
    }
    case "number":
      return typeof value === "number"
        ? [value + 1, Math.max(0, value - 1)]
        : valuesInTrace([name]);
    case "name": {
      const sameKind = NAMES_OF_ONE_KIND.find((names) => names.includes(name)) ?? [name];
      return [...valuesInTrace(sameKind), ...sameKind.includes("seg") ? segmentsIn(events) : []];
    }
    case "names":
      return [
        ...withoutOne(value as string[] ?? []),
        ...valuesInTrace(["instance"]).map((one) => [one]),
      ];
    case "members":
      return [...likeMembers(value as Member[]), ...valuesInTrace([name])];
    case "quorum":
      return [...likeRules(value as QuorumRule), ...valuesInTrace([name])];
    case "text":
      return valuesInTrace([name]);
  }
}

function segmentsIn(events: readonly TraceEvent[]): string[] {
  return events.flatMap((event) =>
    event.kind === "group" ? event.members.map(({ segment }) => segment) : []
  );
}

function withoutOne<T>(list: readonly T[]): T[][] {
  return list.length < 2 ? [] : list.map((_, i) => list.toSpliced(i, 1));
}

/**
 * Variants of a member list: a member is dropped, duplicated, or moved to the first member's AZ.
 */
function likeMembers(members: readonly Member[]): Member[][] {
  const [first] = members as [Member];
  return [
    ...withoutOne(members),
    ...members.flatMap((member, i) => [
      members.with(i, first),
      members.with(i, { ...member, ...first.az !== undefined && { az: first.az } }),
    ]),
  ];
}

/**
 * Variants of a quorum rule: a changed threshold, one operand alone, or AND and OR swapped.
 */
function likeRules(rule: QuorumRule): QuorumRule[] {
  if ("count" in rule) {
    return [1, rule.count + 1, Math.max(0, rule.count - 1)].map((count) => ({ ...rule, count }));
  }
  const [parts, join, other] = "and" in rule
    ? [rule.and, (and: QuorumRule[]) => ({ and }), { or: rule.and }]
    : [rule.or, (or: QuorumRule[]) => ({ or }), { and: rule.or }];
  return [
    other,
    ...parts,
    ...parts.flatMap((part, i) => likeRules(part).map((changed) => join(parts.with(i, changed)))),
  ];
}
