/**
 * The finite world in which the rules are evaluated on one step of one actor.
 *
 * @module
 */
import type { ActorStep } from "../../checker/mod.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  knownEpoch,
  type PgId,
  type SegmentContext,
  type SegmentId,
} from "../../model/mod.ts";
import { heldBy } from "./actor_facts.ts";
import type { World } from "./evaluate.ts";
import type { FactSet } from "./fact_set.ts";
import type { QuorumKind, QuorumSets } from "./quorum_sets.ts";
import { range, type VolumeHistory } from "./volume_history.ts";

/** The segments, groups, membership epochs and quorums that concern one actor. */
export interface Horizon {
  readonly segments: readonly SegmentId[];
  readonly groups: readonly PgId[];
  readonly memberships: readonly Epoch[];
  /** The least quorums. No rule can tell a larger set from the least quorums in it. */
  readonly quorums: readonly ReadonlySet<SegmentId>[];
}

/** The members and the least quorums of some membership epochs. */
export function quorumsIn(
  epochs: readonly (QuorumSets | undefined)[],
  ...kinds: readonly QuorumKind[]
): Pick<Horizon, "segments" | "quorums"> {
  const known = epochs.filter((one) => one !== undefined);
  return {
    segments: [...new Set(known.flatMap(({ members }) => members))],
    quorums: known.flatMap((one) => kinds.flatMap((kind) => one.least(kind))),
  };
}

/**
 * The horizon of a step. A writer or a recovery may use only the quorums of the members that it
 * knows, and a group those of its last membership epochs.
 */
export function horizonOf({ actor, machine, after }: ActorStep, history: VolumeHistory): Horizon {
  const { members, start, membership = FIRST_EPOCH } = after.context;
  if (machine === "writer" || machine === "recovery") {
    const { groups } = history;
    const known = groups.map((g) => knownEpoch(members, g));
    const first = groups.map((g) => knownEpoch(start?.members ?? members, g));
    const epochs = groups.map((g, nth) => history.quorumsOf(g, known[nth]!));
    const kinds: QuorumKind[] = machine === "writer" ? ["writes"] : ["writes", "reads"];
    return {
      groups,
      memberships: [...new Set([...known, ...first])],
      ...quorumsIn(epochs, ...kinds),
    };
  }
  const g = history.groupOfActor(actor);
  const latest = history.latestMembership(g);
  if (machine === "membership") {
    const epochs = [latest - 1, latest].map((c) => history.quorumsOf(g, c));
    const memberships = range(FIRST_EPOCH, latest + 1);
    return { groups: [g], memberships, ...quorumsIn(epochs, "writes", "oldWrites", "reads") };
  }
  const memberships = range(FIRST_EPOCH, Math.max(latest, machine === "segment" ? membership : 0));
  return { groups: [g], memberships, segments: machine === "segment" ? [actor] : [], quorums: [] };
}

type Relations = Readonly<Record<string, (...values: never[]) => boolean>>;

/** The fixed relations. A set of segments is represented by its index in the horizon. */
function fixedRelations(history: VolumeHistory, { quorums }: Horizon): Relations {
  const isQuorum = (kind: QuorumKind) => (g: PgId, c: Epoch, w: number) =>
    history.quorumsOf(g, c)?.has(kind, quorums[w]!) ?? false;
  return {
    in: (n: SegmentId, w: number) => quorums[w]!.has(n),
    inGroup: (n: SegmentId, g: PgId) => history.groupOfActor(n) === g,
    stores: (g: PgId, x: number) => history.groupOf(x) === g,
    writes: isQuorum("writes"),
    oldWrites: isQuorum("oldWrites"),
    reads: isQuorum("reads"),
    needs: (x: number, y: number) => history.needs(x, y),
    withinLal: (x: number, v: number) => x - v <= history.lal,
    annuls: (e: number, x: number) => history.annuls(e, x),
    reserves: (e: number, x: number) => history.reserves(e, x),
    inherits: (e: number, x: number) => history.inherits(e, x),
    rewinds: (b: number, x: number) => history.rewinds(b, x),
  };
}

/** A segment at one moment. */
export interface SegmentState {
  readonly context: SegmentContext;
  readonly isLost: boolean;
}

/**
 * The state relations of some segments. All relations are false for other segments, so no rule can
 * depend on them.
 */
function stateRelations(segments: Readonly<Record<SegmentId, SegmentState>>): Relations {
  const held = new Map(Object.entries(segments).map(([n, one]) => [n, heldBy(one.context)]));
  return {
    rejects: (n: SegmentId, e: number) => n in segments && segments[n]!.context.epoch > e,
    knowsAtMost: (n: SegmentId, t: number) =>
      n in segments && segments[n]!.context.truncationEpoch <= t,
    holds: (n: SegmentId, x: number) => held.get(n)?.(x) ?? false,
    lost: (n: SegmentId) => segments[n]?.isLost ?? false,
    left: (n: SegmentId, c: number) => n in segments && segments[n]!.context.membership > c,
  };
}

/** The state before or after a step: the segments, and the facts that are known then. */
export interface Side {
  readonly segments: Readonly<Record<SegmentId, SegmentState>>;
  readonly facts: FactSet;
}

/** The world of a step from `before` to `after`. */
export function worldOf(
  history: VolumeHistory,
  horizon: Horizon,
  before: Side,
  after: Side,
): World {
  const fixed = fixedRelations(history, horizon);
  const states = [before, after].map((side) => stateRelations(side.segments));
  const added = after.facts.without(history.facts, before.facts);
  return {
    domains: {
      Segment: horizon.segments,
      Epoch: history.epochs,
      Lsn: history.lsns,
      Group: horizon.groups,
      Membership: horizon.memberships,
      Quorum: [...horizon.quorums.keys()],
    },
    isTrue(relation, values, isAfter) {
      const test = fixed[relation] ?? states[Number(isAfter)]![relation];
      if (test) return test(...values as never[]);
      return history.facts.has(relation, values) || before.facts.has(relation, values) ||
        isAfter && after.facts.has(relation, values);
    },
    added: (relation) => added.get(relation) ?? [],
  };
}
