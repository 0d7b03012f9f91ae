/**
 * A view as plain data in one canonical form, so that two views can be compared.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { type GlobalState, memoizeRule, type Transition } from "../../checker/mod.ts";
import { type Lsn, NO_LSN, type SegmentId } from "../../model/basics.ts";
import { type TraceEvent } from "../../traces/mod.ts";
import type { ObservableSystem } from "../observable_system.ts";
import { viewAfterEvents } from "../properties.ts";
import type { RecordSet, RecordSetFacts } from "../segment/record_set.ts";
import type { SegmentView } from "../segment/view.ts";
import type { View } from "../view.ts";
import type { LogRecord } from "../writer/log.ts";

/** Plain data: what JSON can hold. */
export type PlainData =
  | string
  | number
  | boolean
  | null
  | readonly PlainData[]
  | { readonly [name: string]: PlainData };

/**
 * All that a view knows of these copies and of everything else, sorted, LSNs as decimal text. What
 * was never seen is left out, and so is all that follows from the rest.
 *
 * @param copies The copies to look at, besides those that the view has touched and those that are
 * members of a group.
 */
export function dumpView(view: View, copies: readonly SegmentId[] = []): PlainData {
  return toPlainData(factsOf(view, copies));
}

function factsOf(view: View, copies: readonly SegmentId[]): object {
  const { config, log, points, commits, transactions, faults, recoveries } = view;
  const { instances, cluster, replicas, readViews } = view;
  const { backups, volumes, lifecycle } = view;
  const members = config.groups.flatMap((group) => group.members.map(({ segment }) => segment));
  const segments = [...new Set([...copies, ...members, ...view.segments.keys()])].sort();
  return {
    config: {
      groups: Object.fromEntries(
        config.groups.map(({ pg, members, write, read, azsAtMost }) => [
          pg,
          { members, write, read, azsAtMost, since: config.since(pg) },
        ]),
      ),
      lal: config.lal,
      sizeLimit: config.sizeLimit,
      declares: config.declared && [...config.declared].sort(),
    },
    log: recordsFrom(log.first),
    undone: recordsFrom(log.undone?.first),
    points: points.facts(),
    commits: {
      open: Object.fromEntries(commits.open),
      acked: commits.facts().acked.toSorted(),
      failed: commits.facts().failed.toSorted(),
    },
    transactions: transactions.facts(),
    copies: Object.fromEntries(segments.map((id) => [id, copyFacts(view, id, view.segment(id))])),
    acks: Object.fromEntries(segments.map((id) => [id, extentFacts(view, id, view.acks.of(id))])),
    faults: faults.facts(),
    recoveries: recoveries.facts(),
    instances: instances.facts(),
    families: view.clones?.facts(),
    readViews: readViews.facts(),
    cluster: cluster.facts(),
    replicas: replicas.facts(),
    geometry: view.geometry.facts(),
    backups: backups.facts(),
    branches: view.branches.facts(),
    volumes: volumes.facts(),
    life: lifecycle.facts(),
    neighbours: view.neighbours,
  };
}

function recordsFrom(first: LogRecord | undefined) {
  const records = [];
  for (let at = first; at !== undefined; at = at.vnext) {
    const { lsn, pg, prev, cpl, commits, pprev } = at;
    records.push({ lsn, pg, prev, cpl, commits, pprev });
  }
  return records;
}

function copyFacts(view: View, id: SegmentId, copy: SegmentView) {
  const { scl, incoming, staged, collected, knownAnnulments, damaged } = copy;
  return {
    held: extentFacts(view, id, copy.held),
    had: copy.lostRecords && extentFacts(view, id, copy.lostRecords),
    left: Object.fromEntries(
      [...copy.epochHistory.of(copy.held)].map((
        [epoch, held],
      ) => [epoch, extentFacts(view, id, held)]),
    ),
    scl,
    incoming: [...incoming].sort(compareLsns),
    applied: extentFacts(view, id, copy.applied),
    staged,
    collected,
    learned: knownAnnulments,
    damaged: [...damaged].sort(),
  };
}

function extentFacts(view: View, id: SegmentId, extent: RecordSet): RecordSetFacts {
  // What is no member any more, or not yet, can have had the records of the one group there is only.
  const [only, ...others] = view.log.chains.values();
  return extent.facts(view.chainOf(id) ?? (others.length === 0 ? only : undefined));
}

function compareLsns(one: Lsn, other: Lsn): number {
  return one < other ? -1 : 1;
}

/** Plain data with sorted names, without what is undefined, empty or `NO_LSN`. */
function toPlainData(value: unknown): PlainData {
  if (typeof value === "bigint") return `${value}`;
  if (Array.isArray(value)) return value.map(toPlainData);
  if (typeof value !== "object" || value === null) return value as PlainData;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, part]) => [name, isUnset(part) ? undefined : toPlainData(part)] as const)
      .filter(([, part]) => part !== undefined && !isEmpty(part))
      .sort(([one], [other]) => one < other ? -1 : 1),
  ) as PlainData;
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === NO_LSN;
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.keys(value).length === 0;
}

/** Do two values give the same plain data? Much quicker than making it. */
function isSame(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  const a = (isUnset(one) ? NOTHING : one) as Record<string, unknown>;
  const b = (isUnset(other) ? NOTHING : other) as Record<string, unknown>;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((part, at) => isSame(part, b[at]));
  }
  // Mostly both have the same names in the same order, and values by position are quicker to get.
  const [names, others] = [Object.keys(a), Object.keys(b)];
  if (isSame(names, others)) return isSame(Object.values(a), Object.values(b));
  return [...names, ...others].every((name) => isSame(a[name], b[name]));
}

const NOTHING: readonly unknown[] = [];

/**
 * An assertion about the steps of a system: the events of a step are of declared kinds and, applied to
 * the view before it, give the view of the state after it.
 */
export function refinementCheck(system: ObservableSystem): (transition: Transition) => void {
  const volumes = [undefined, ...system.volumes ?? []];
  // Copies that are no members yet, or not any more, are looked at, too.
  const copies = Object.keys(system.actors).filter((actor) => /^[a-e]\d$/.test(actor));
  const dump = (state: GlobalState, events: readonly TraceEvent[]) =>
    volumes.map((volume) => factsOf(viewAfterEvents(system, state, volume, events), copies));
  // Many steps lead to one state, and many show no event.
  const viewOf = memoizeRule((state) => dump(state, []));
  const declared = new Set<string>(system.eventKinds);
  return (transition) => {
    const { move, before, after } = transition;
    const events = system.eventsOf(transition);
    for (const { kind } of events) assert(declared.has(kind), `${kind} is not declared`);
    const [applied, mapped] = [
      events.length === 0 ? viewOf(before) : dump(before, events),
      viewOf(after),
    ];
    if (!isSame(applied, mapped)) {
      assertEquals(toPlainData(applied), toPlainData(mapped), move.name);
    }
  };
}
