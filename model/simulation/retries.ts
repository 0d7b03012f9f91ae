/**
 * The retry timers of the simulated cluster. Messages can be lost, so every actor resends its
 * unanswered requests. A timer chooses only the event and the receivers, and the actor's chart
 * decides what is sent. A timer inspects the receiver only to skip a message that would have no
 * effect.
 *
 * Each function returns false if there was nothing to do.
 *
 * @module
 */
import type { Delivery } from "../../checker/mod.ts";
import { to } from "../search/bounded_system.ts";
import {
  allMembers,
  knownEpoch,
  knownGroup,
  type KnownMembers,
} from "../protocol/configuration.ts";
import type { MembershipContext } from "../protocol/membership.ts";
import type { RecoveryContext } from "../protocol/recovery_state.ts";
import type { ReplicaContext } from "../protocol/replica.ts";
import { holds, keptRecords, nextToApply, type SegmentContext } from "../protocol/segment_state.ts";
import { isHidden, type Lsn, minLsn, type PgId, type SegmentId } from "../protocol/terms.ts";
import { holders, pgmrplOf } from "../protocol/writer_state.ts";
import { type Envelope, instanceOf, type SimulatedVolume } from "./volume.ts";

/** The members of a group, as far as a writer or a recovery has learned them. */
export function knownMembers(volume: SimulatedVolume, actor: string, pg: PgId): SegmentId[] {
  const { members } = volume.context<{ members: KnownMembers }>(actor);
  const group = knownGroup(
    { groups: volume.options.groups, placement: volume.placement },
    members,
    pg,
  );
  return group.members.map(({ segment }) => segment);
}

/** Makes an attempt for every item, without stopping early. True if any attempt did something. */
const any = <T>(items: readonly T[], attempt: (item: T) => boolean) =>
  items.map(attempt).includes(true);

/** A writer sends its records above an LSN to the members that have not acknowledged them. */
export function sendRecords(volume: SimulatedVolume, writer: string, after?: bigint): boolean {
  const context = volume.writer(writer);
  const waiting = context?.log.filter(({ lsn, pg }) => lsn > (after ?? context.pgcl[pg]!)) ?? [];
  return any(waiting, ({ lsn, pg }) => {
    const known = holders(context!, lsn);
    const lacking = knownMembers(volume, writer, pg).filter((segment) => !known.includes(segment));
    const as = volume.options.hasQueues ? "receive" : "store";
    return volume.give(to(writer, "tellRecord", { lsn, pg, as }, { [as]: lacking }));
  });
}

/** An instance whose requests are rejected asks the metadata service for the members. */
export function askForMembers(volume: SimulatedVolume, actor: string, pg: PgId): boolean {
  const known = volume.actors.local(actor)?.context.members;
  return known !== undefined &&
    knownEpoch(known, pg) < volume.context<MembershipContext>(pg).epoch &&
    volume.give(to(pg, "tellMembers", {}, { learn: actor }));
}

/**
 * Delivers a message. If the message completes a membership transition, the membership announces
 * the transition. If the message completes a recovery's quorum, the recovery proceeds at once.
 */
export function arrive(volume: SimulatedVolume, message: Envelope): void {
  const { to: actor } = message;
  const stage = volume.actors.local(actor)?.value;
  volume.deliver(message);
  if (message.event.type === "entered" && volume.give(to(actor, "adopt"))) {
    volume.give(
      to(actor, "tellMembers", {}, {
        learn: volume.instances.map((one) => volume.activeActor(one)),
      }),
    );
  }
  if (!actor.startsWith("recovery")) return;
  if (message.event.type === "answer") volume.give(to(actor, "compute"));
  if (message.event.type === "truncated") {
    volume.call(to(actor, "open", {}, { open: instanceOf(actor) }));
  }
  if (volume.actors.local(actor)?.value !== stage) pursueRecovery(volume, actor);
}

/** A recovery asks the segments that have not answered. */
export function pursueRecovery(volume: SimulatedVolume, actor: string): boolean {
  const state = volume.actors.local(actor);
  if (state === undefined || state.matches("open")) return false;
  const context: RecoveryContext = state.context;
  const { epoch } = context;
  const ask = (type: string, request: string, reply: string, answered: object) =>
    any(volume.groups, (pg) => {
      const silent = knownMembers(volume, actor, pg).filter((segment) => !(segment in answered));
      return volume.give(to(actor, type, { epoch, pg }, { [request]: silent, [reply]: actor }));
    });
  if (state.matches("fencing")) return ask("tellFence", "fence", "fenced", context.fenced);
  if (state.matches("repairing")) return writeBack(volume, actor, context);
  if (state.matches("collecting")) return ask("askForLog", "report", "answer", context.answers);
  return ask("tellTruncation", "truncate", "truncated", context.truncatedSegments);
}

/**
 * A waiting recovery fences the segments that it missed, and repeats its requests. The originally
 * fenced quorum may have gone down, and only a fenced segment replies or accepts written-back
 * records.
 */
export function retryRecovery(volume: SimulatedVolume, actor: string): boolean {
  const state = volume.actors.local(actor);
  const isPastFencing = state?.matches("collecting") || state?.matches("repairing");
  for (const pg of isPastFencing ? volume.groups : []) {
    const { epoch }: RecoveryContext = state!.context;
    const fence = knownMembers(volume, actor, pg)
      .filter((one) => volume.actors.local(one)?.context.epoch < epoch);
    if (fence.length > 0) volume.give(to(actor, "tellFence", { epoch, pg }, { fence }));
  }
  return pursueRecovery(volume, actor);
}

function writeBack(volume: SimulatedVolume, actor: string, context: RecoveryContext): boolean {
  return any(context.recovered.records, ({ lsn, pg }) => {
    const members = knownMembers(volume, actor, pg);
    const lacking = members.filter((one) => !context.recordsBySegment[one]?.includes(lsn));
    const routes = { writeBack: lacking, writtenBack: actor };
    return lacking.length > 0 &&
      volume.give(to(actor, "tellRecord", { lsn, segment: lacking[0] }, routes));
  });
}

/**
 * What a segment has that a peer lacks: a truncation, or else a baseline, or else records. Each is
 * an event that makes the segment send, or an offer that the segment has already sent.
 */
export function newsFor(volume: SimulatedVolume, from: SegmentId, peer: SegmentId): Delivery[] {
  const own = volume.context<SegmentContext>(from);
  const other = volume.context<SegmentContext>(peer);
  if (own.truncationEpoch > other.truncationEpoch) {
    return [to(from, "tellTruncation", {}, { truncate: peer })];
  }
  if (own.collected > other.scl && volume.isFull(from)) {
    return [to(from, "tellBaseline", {}, { hydrate: peer })];
  }
  const offers = own.sentRecords.filter(({ record: { lsn } }) =>
    lsn > other.scl && !holds(other, lsn)
  );
  return [
    ...offers.map((offer) => to(peer, "gossip", { from, ...offer })),
    ...lackingHidden(own, other).map((lsn) => to(from, "tellUndone", { lsn }, { hide: peer })),
  ];
}

/** The records of a segment that a peer should keep hidden, and lacks. */
function lackingHidden(own: SegmentContext, { annulled, hidden }: SegmentContext): Lsn[] {
  if (!annulled.some((range) => range.hidden)) return [];
  return keptRecords(own).map(({ lsn }) => lsn)
    .filter((lsn) => isHidden(annulled, lsn) && !hidden.some((record) => record.lsn === lsn));
}

/** A segment sends a peer what the peer lacks. */
export function gossip(volume: SimulatedVolume, from: SegmentId, peer: SegmentId): boolean {
  if (from === peer || !volume.is(from, "online") || !volume.is(peer, "online")) return false;
  volume.drainQueues(peer);
  const news = newsFor(volume, from, peer);
  for (const one of news) {
    if (one.to === from) volume.give(one);
    else volume.post(from, one);
  }
  return news.length > 0;
}

/** A segment applies its records to blocks, stages its log, and drops its obsolete messages. */
export function coalesce(volume: SimulatedVolume, segment: SegmentId): boolean {
  if (!volume.is(segment, "online") || !volume.isFull(segment)) return false;
  // A mutant may apply the same record for ever.
  const most = volume.context<SegmentContext>(segment).hotLog.length;
  let count = 0;
  while (count < most && nextToApply(volume.context(segment)) !== undefined) {
    const isTaken = volume.give(to(segment, "coalesce"));
    if (!isTaken) break;
    count++;
  }
  return count > 0 && any(["stage", "expire"], (type) => volume.give(to(segment, type)));
}

/**
 * A writer tells the full segments how far to garbage-collect, and prunes its own log accordingly.
 *
 * In a group with tail segments, the writer waits until every full segment has the records. A tail
 * that falls behind the GC point skips those records, and so cannot give them to a full segment.
 */
export function collect(volume: SimulatedVolume, writer: string): boolean {
  const context = volume.writer(writer);
  if (context === undefined) return false;
  for (const pg of volume.groups) {
    const members = knownMembers(volume, writer, pg);
    const full = members.filter((one) => volume.isFull(one));
    const isReady = (one: SegmentId) =>
      volume.actors.local(one)?.context.scl >= pgmrplOf(context, pg);
    if (full.length < members.length && !full.every(isReady)) continue;
    volume.give(to(writer, "tellPgmrpl", { pg }, { collect: full }));
  }
  return volume.give(to(writer, "trim"));
}

/**
 * A group's membership machine advances its transition, or informs a member of the last transition.
 */
export function pursueChange(volume: SimulatedVolume, pg: PgId): boolean {
  const { proposal, entered, caughtUp, configuration, epoch } = volume.context<MembershipContext>(
    pg,
  );
  const tell = (membership: number, enter: readonly SegmentId[]) =>
    enter.length > 0 && volume.give(to(pg, "tellEpoch", { membership }, { enter, entered: pg }));
  if (proposal !== null) {
    const memberships = [...configuration.memberships, ...proposal.configuration.memberships];
    const members = Object.keys(allMembers({ memberships }));
    return tell(proposal.epoch, members.filter((one) => !entered[one]));
  }
  const isBehind = (one: SegmentId) =>
    volume.is(one, "online") && volume.context<SegmentContext>(one).membership < epoch;
  const hasTold = tell(epoch, volume.membersOf(pg).filter(isBehind));
  if (configuration.memberships.length === 1) return hasTold;
  const last = configuration.memberships.slice(-1);
  if (volume.give(to(pg, "propose", { seenEpoch: epoch, to: last }))) return true;
  return any(
    Object.keys(last[0]!).filter((one) => !caughtUp[one]),
    (one) => volume.give(to(pg, "askForReport", {}, { describe: one, reported: pg, fence: one })),
  );
}

/** A replica joins the newest writer, if that writer has replaced the replica's own. */
function follow(volume: SimulatedVolume, replica: string): boolean {
  const writer = volume.writers.at(-1);
  const { epoch } = volume.context<ReplicaContext>(replica);
  return writer !== undefined && volume.writer(writer)!.start.epoch > epoch &&
    volume.call(to(replica, "open", {}, { join: writer, attach: replica }));
}

/**
 * A replica learns of a new writer or of new members. Otherwise its writer streams the log to it,
 * and receives its read point.
 */
export function stream(volume: SimulatedVolume, replica: string): boolean {
  if (!volume.is(replica, "attached")) return false;
  if (follow(volume, replica)) return true;
  const hasAsked = any(volume.groups, (pg) => askForMembers(volume, replica, pg));
  const { epoch, received, vdl: known } = volume.context<ReplicaContext>(replica);
  const writer = `w${epoch}`;
  const vdl = minLsn(volume.writer(writer)?.vdl ?? known, received);
  const hasSent = volume.give(to(writer, "tellMtr", { after: received }, { stream: replica }));
  return vdl <= known ? hasSent || hasAsked : any([
    to(writer, "tellVdl", { vdl }, { learn: replica }),
    to(replica, "report", {}, { hear: writer }),
  ], (delivery) => volume.give(delivery));
}
