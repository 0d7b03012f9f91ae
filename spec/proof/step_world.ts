/**
 * The finite world in which the rules are evaluated on one step of one actor.
 *
 * @module
 */
import type { LocalState } from "../../model/checker/mod.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  knownEpoch,
  type PgId,
  type ProtocolStep,
  type SegmentContext,
  type SegmentId,
} from "../../model/mod.ts";
import { coveredBy, skippedBy } from "./actor_facts.ts";
import { type Bits, hasBit } from "./bits.ts";
import type { Value, World } from "./evaluate.ts";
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
export function horizonOf(
  { actor, machine, after }: ProtocolStep,
  history: VolumeHistory,
): Horizon {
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

/** What gives the fixed relations their meaning. A set of segments is an index into `quorums`. */
interface Setting {
  readonly history: VolumeHistory;
  readonly quorums: Horizon["quorums"];
}

const isQuorum =
  (kind: QuorumKind) => ({ history, quorums }: Setting, g: PgId, c: Epoch, w: number) =>
    history.quorumsOf(g, c)?.has(kind, quorums[w]!) ?? false;

const FIXED_RELATIONS = new Map<string, (setting: Setting, ...values: never[]) => boolean>([
  ["in", ({ quorums }, n: SegmentId, w: number) => quorums[w]!.has(n)],
  ["inGroup", ({ history }, n: SegmentId, g: PgId) => history.groupOfActor(n) === g],
  [
    "member",
    ({ history }, g: PgId, c: Epoch, n: SegmentId) =>
      history.quorumsOf(g, c)?.members.includes(n) ?? false,
  ],
  ["full", ({ history }, n: SegmentId) => history.isFull(n)],
  ["stores", ({ history }, g: PgId, x: number) => history.groupOf(x) === g],
  ["writes", isQuorum("writes")],
  ["oldWrites", isQuorum("oldWrites")],
  ["reads", isQuorum("reads")],
  ["needs", ({ history }, x: number, y: number) => history.needs(x, y)],
  ["withinLal", ({ history }, x: number, v: number) => x - v <= history.lal],
  ["annuls", ({ history }, e: Epoch, x: number) => history.annuls(e, x)],
  ["reserves", ({ history }, e: Epoch, x: number) => history.reserves(e, x)],
  ["inherits", ({ history }, e: Epoch, x: number) => history.inherits(e, x)],
  ["rewinds", ({ history }, b: Epoch, x: number) => history.rewinds(b, x)],
]);

/** A segment at one moment. */
export interface SegmentState
  extends Pick<SegmentContext, "epoch" | "truncationEpoch" | "membership"> {
  readonly covered: Bits;
  readonly skipped: Bits;
  readonly isDestroyed: boolean;
  readonly isDiscarded: boolean;
}

/** All that the rules can read of a segment. */
export function segmentState(
  n: SegmentId,
  { context, value }: LocalState,
  history: VolumeHistory,
  isDestroyed = value === "destroyed",
): SegmentState {
  const { epoch, truncationEpoch, membership }: SegmentContext = context;
  return {
    epoch,
    truncationEpoch,
    membership,
    covered: coveredBy(context, history.foreignTo(n)),
    skipped: skippedBy(context, history.isFull(n)),
    isDestroyed,
    isDiscarded: value === "retired",
  };
}

/**
 * The relations on the state of a segment. All are false for a segment that does not act, so no rule
 * can depend on that segment.
 */
const STATE_RELATIONS = new Map<string, (segment: SegmentState, value: number) => boolean>([
  ["rejects", ({ epoch }, e) => epoch > e],
  ["knowsAtMost", ({ truncationEpoch }, t) => truncationEpoch <= t],
  ["covers", ({ covered }, x) => hasBit(covered, x)],
  ["skips", ({ skipped }, x) => hasBit(skipped, x)],
  ["destroyed", ({ isDestroyed }) => isDestroyed],
  ["discarded", ({ isDiscarded }) => isDiscarded],
  ["left", ({ membership }, c) => membership > c],
]);

/** The state before or after a step: the segments, and the facts that are known then. */
export interface Side {
  readonly segments: Readonly<Record<SegmentId, SegmentState>>;
  readonly facts: FactSet;
}

/** The two sides of a step, and the facts that the step adds, by relation. */
export interface Change {
  readonly before: Side;
  readonly after: Side;
  readonly added: ReadonlyMap<string, readonly Value[][]>;
}

/** The change of a moment in which nothing happens. */
export const standstill = (side: Side): Change => ({ before: side, after: side, added: new Map() });

/** The world of a step. */
export function worldOf(history: VolumeHistory, horizon: Horizon, change: Change): World {
  const { before, after, added } = change;
  const setting = { history, quorums: horizon.quorums };
  return {
    domains: {
      Segment: horizon.segments,
      Epoch: history.epochsFrom(FIRST_EPOCH),
      Lsn: history.lsns,
      Group: horizon.groups,
      Membership: horizon.memberships,
      Quorum: [...horizon.quorums.keys()],
    },
    isTrue(relation, values, isAfter) {
      const a = values[0] as never;
      const b = values[1] as never;
      const ofState = STATE_RELATIONS.get(relation);
      if (ofState) {
        const segment = (isAfter ? after : before).segments[a];
        return segment !== undefined && ofState(segment, b);
      }
      const fixed = FIXED_RELATIONS.get(relation);
      if (fixed) return fixed(setting, a, b, values[2] as never);
      return before.facts.has(relation, values) || isAfter && after.facts.has(relation, values) ||
        history.facts.has(relation, values);
    },
    added: (relation) => added.get(relation) ?? [],
  };
}
