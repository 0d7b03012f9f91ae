/**
 * How an invariant is defined: one sentence, and a check for each kind of event that can break it.
 *
 * @module
 */
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import type { Facts } from "./facts.ts";
import type { Finding, Unknown } from "./truth.ts";

/** The name and the statement of an invariant. */
export interface InvariantStatement {
  /** The name of the invariant: a few words joined by hyphens. */
  readonly id: string;
  /** The short code of the invariant, such as `L3` or `D1a`. */
  readonly code: string;
  /** The statement, in one sentence. */
  readonly statement: string;
  /** Where the statement comes from: paper and section. */
  readonly source: string;
}

/** A rule that is checked on every line of a trace and on every step of the model. */
export interface Invariant extends InvariantStatement {
  /** The check for each kind of event that triggers the invariant. */
  readonly checks: EventChecks;
  /** What stays unknown if the trace stops here, because only a later line could decide it. */
  readonly pending?: (facts: Facts) => Unknown | undefined;
}

/** A check for each kind of event: whether the event is allowed, given the facts before it. */
export type EventChecks = {
  readonly [K in EventKind]?: (facts: Facts, event: EventOf<K>) => Finding;
};

/** A check of an event of any kind. */
export type Check = (facts: Facts, event: TraceEvent) => Finding;

/** The description of an invariant. */
export interface InvariantDefinition {
  /** The name of the invariant: a few words joined by hyphens. */
  readonly id: string;
  /** The short code of the invariant. Default: the id. */
  readonly code?: string;
  /** The statement, in one sentence. */
  readonly statement: string;
  /** Where the statement comes from. */
  readonly source?: string;
}

/**
 * Defines an invariant.
 *
 * @param checks Each returns `true`, `false` or a violation, an unknown fact, or `undefined` if the
 * event does not trigger the invariant.
 * @param pending See {@link Invariant.pending}.
 */
export function defineInvariant(
  { id, code = id, statement, source = "" }: InvariantDefinition,
  checks: EventChecks,
  pending?: Invariant["pending"],
): Invariant {
  return { id, code, statement, source, checks, ...pending && { pending } };
}

/** Uses one check for several kinds of events. */
export function onEach<K extends EventKind>(
  kinds: readonly K[],
  check: (facts: Facts, event: EventOf<K>) => Finding,
): EventChecks {
  return Object.fromEntries(kinds.map((kind) => [kind, check]));
}

/** Does an invariant have a name or a code, in any case? `D1` also means D1a, D1b and so on. */
export function isNamed({ id, code }: Pick<Invariant, "id" | "code">, name: string): boolean {
  return [id, code, code.replace(/(?<=\d)[a-z]$/, "")]
    .some((known) => known.toLowerCase() === name.toLowerCase());
}
