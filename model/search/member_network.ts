/**
 * The network of a group whose members change: only members are sent records, and acknowledgements
 * of an older membership epoch may arrive late.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeByName } from "../checker/mod.ts";
import { move } from "./bounded_system.ts";
import { allMembers, type KnownMembers } from "../protocol/configuration.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  membershipStamp,
  type SegmentId,
} from "../protocol/terms.ts";
import type { Bounds, MembershipBounds } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import { isMemberAt, membershipEpochOf } from "./membership_moves.ts";
import {
  ackEvent,
  deliverAck,
  deliverGossip,
  deliverRecord,
  epochOfWriter,
  sentOn,
} from "./network.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** A record of the first writer arrives, from the writer or from a peer, and is acknowledged. */
export function memberPipeline(
  location: SegmentLocation,
  lsn: Lsn,
  { transitions, steps }: MembershipBounds,
): StorageMove[] {
  const { segment, peers } = location;
  const epochs = Array.from({ length: transitions }, (_, nth) => FIRST_EPOCH + nth);
  return [
    onlyToKnownMember(deliverRecord(location, lsn, "store"), location, "writer"),
    ...peers.map((peer) => onlyToMember(deliverGossip(location, peer, lsn), segment, peer)),
    deliverAck(location, lsn),
    ...steps === "apart" ? epochs.map((epoch) => ackFromPastEpoch(epoch, location, lsn)) : [],
  ];
}

/** A record of the post-recovery writer arrives, from that writer or from a peer. */
export function newWriterMemberPipeline(location: SegmentLocation, lsn: Lsn): StorageMove[] {
  const { segment, peers } = location;
  return [
    onlyToKnownMember(deliverRecord(location, lsn, "store", "newWriter"), location, "newWriter"),
    ...peers.map((peer) => onlyToMember(deliverGossip(location, peer, lsn), segment, peer)),
  ];
}

/**
 * A segment learns what is annulled from a peer. After a change of members, segments reject the
 * requests of a recovery that has ended, so a segment that missed the truncation has no other
 * source.
 */
export function truncationFromPeers({ segment, peers }: SegmentLocation): StorageMove[] {
  return peers.map((peer) => {
    const pass = [give(peer, { type: "tellTruncation" }, { truncate: segment })];
    const isBehind = (state: GlobalState) =>
      state.part(segment, truncationEpochOf) < state.part(peer, truncationEpochOf);
    const name = `${segment}.truncates.like.${peer}`;
    const one = move(
      name,
      { action: "truncate", segment },
      (state) => isBehind(state) ? pass : undefined,
    );
    return onlyToMember(one, segment, peer);
  });
}

/** The volume epoch whose truncation a segment knows. */
export const truncationEpochOf = ({ context }: LocalState): Epoch => context.truncationEpoch;

/** Restricts a move of a writer or a recovery to segments that the sender knows as members. */
export function onlyToKnownMember(
  move: StorageMove,
  { segment, isNewcomer }: SegmentLocation,
  from: string,
): StorageMove {
  const isMember = (state: GlobalState) => state.part(from, knowsAsMember(segment)) ?? !isNewcomer;
  return { ...move, plan: (state) => isMember(state) ? move.plan(state) : undefined };
}

/** Checks whether an instance knows a segment as a member. Undefined before the first change. */
const knowsAsMember = memoizeByName((segment) => ({ context }: LocalState): boolean | undefined => {
  const [known] = Object.values(context.members as KnownMembers);
  return known && allMembers(known.configuration)[segment] === true;
});

/** Restricts a move of a segment to receivers that are members in the sender's membership epoch. */
function onlyToMember(move: StorageMove, segment: SegmentId, from: string): StorageMove {
  return {
    ...move,
    plan(state) {
      const epoch = state.part(from, membershipEpochOf);
      return state.part("membership", isMemberAt(`${segment} ${epoch}`))
        ? move.plan(state)
        : undefined;
    },
  };
}

/** An acknowledgement from one of the segment's earlier membership epochs arrives late. */
function ackFromPastEpoch(epoch: Epoch, { segment, pg }: SegmentLocation, lsn: Lsn): StorageMove {
  const sent = sentOn(`${lsn}`);
  const { membership } = membershipStamp(epoch);
  return {
    name: `${segment}.acks.${lsn}.of.membership.${epoch}`,
    label: { action: "ack", segment, pg, lsn },
    plan(state) {
      if (state.part(segment, membershipEpochOf) === epoch) return undefined;
      const volumeEpoch = state.part("writer", epochOfWriter);
      const ack = state.part(segment, sent)
        .find((ack) => ack.membership === membership && ack.epoch === volumeEpoch);
      return ack && [give("writer", ackEvent(segment, pg, ack))];
    },
  };
}

// A baseline replaces records that peers have garbage-collected. The baseline holds a peer's blocks
// as of some LSN, and the log continues above that LSN. Source: S17 §2.2 (repair), S18 §4.2. The
// choice of LSN is derived.

/** Can a segment fall behind garbage collection for good, as a newcomer or a tail can? */
export function hasBaselines({ background, membership, volume }: Bounds): boolean {
  const hasTails = Object.values(volume.groups).some((shape) => shape.hasTails);
  return background !== false && (membership !== undefined || hasTails);
}

/** The moves that transfer baselines within the first group. Only full segments can send one. */
export function hydrationMoves(
  locations: readonly SegmentLocation[],
  { workload, membership }: Bounds,
): StorageMove[] {
  const own = locations.filter(({ pg }) => pg === locations[0]!.pg);
  const lsns = workload.flat().map((_, index) => BigInt(index + 1));
  return own.flatMap((location) =>
    own.filter((peer) => peer !== location && peer.kind === "full").flatMap(({ segment: from }) =>
      lsns.map((lsn) => takeBaseline(location, from, lsn))
        .map((one) => membership ? onlyToMember(one, location.segment, from) : one)
    )
  );
}

/**
 * A segment requests a baseline as of some LSN, and rejects a baseline that the peer cannot build.
 */
function takeBaseline({ segment, pg }: SegmentLocation, from: SegmentId, upto: Lsn): StorageMove {
  const routes: Routes = {
    fetchPgmrpl: "writer",
    pgmrpl: segment,
    fetchBaseline: from,
    hydrate: segment,
  };
  return move(
    `${segment}.takes.a.baseline.at.${upto}.from.${from}`,
    { action: "hydrate", segment, from },
    () => [give(segment, { type: "askForBaseline", upto, pg }, routes)],
  );
}
