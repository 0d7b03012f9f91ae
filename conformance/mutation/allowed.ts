/**
 * Surviving mutants that have been reviewed and accepted.
 *
 * @module
 */

export interface Allowance {
  readonly reason: string;
  /**
   * Matched against `FILE:FUNCTION:NTH ORIGINAL → REPLACEMENT`. Must match at least one survivor.
   */
  readonly pattern: RegExp;
}

/** Builds a pattern for mutants of `model/`. Each file maps to `FUNCTION:NTH,NTH` entries. */
function inModel(files: Readonly<Record<string, string>>): RegExp {
  const names = Object.entries(files).flatMap(([file, functions]) =>
    functions.split(/\s+/).map((one) => `${file}:${one.replace(":", ":(?:").replaceAll(",", "|")})`)
  );
  return new RegExp(`^model/(?:${names.join("|").replaceAll(".", "\\.")}) `);
}

/** The accepted survivors. A test limits the list to 20 entries. */
export const ALLOWED: readonly Allowance[] = [
  {
    reason:
      "The scope has one more fault, record, tick or request, and every invariant still holds.",
    pattern: inModel({
      "clock.ts": "clock.hasTime:3",
      "clones/system.ts": "clone:2,3,4",
      "cluster/failover_candidates.ts": "instanceEndpointsOf:2",
      "faults/faults.ts": "faults.mayCrash:1,3,12,13 faults.mayLoseAz:1,3,9,10",
      "growth/system.ts": "growthMoves:5",
      "lifecycle/lifecycle.ts": "lifecycle.isClone:1",
      "lifecycle/system.ts": "instanceMoves:8",
      "membership/membership_moves.ts": "TransitionMoves.askedFor:4,5",
      "neighbours/keys.ts": "resource.isEncrypted:1",
      "segment/segment_moves.ts": "damageBlock.plan:1,3 isDamaged:2",
    }),
  },
  {
    reason:
      "A client, an operator or a monitor acts where the scope does not let it, as real ones may.",
    pattern: inModel({
      "backup/system.ts": "takeSnapshot:2",
      "clones/system.ts": "rewindsOf:19",
      "cluster/cluster.ts": "cluster.hasNoReader:1",
      "cluster/cluster_moves.ts": "withClusterPart:2,7,10",
      "cluster/failover_candidates.ts": "readerWithManagedCache:1,2",
      "growth/engine.ts": "engine.hasSeen:1,3,4",
      "lifecycle/system.ts": "instanceMoves:10",
      "membership/membership_moves.ts": "TransitionMoves:2,3,7,8,12,46",
      "reads/reader.ts": "reader.hasNoView:1 reader.isAllRead:6 withSeen.left:2",
      "replica/replica.ts": "replica.isNew:4,5,8",
    }),
  },
  {
    reason: "Steps are merged, or a node or a message is earlier or later than the scope has it.",
    pattern: inModel({
      "backup/system.ts": "stage:3",
      "cluster/cluster_moves.ts": "lose:15",
      "membership/membership.ts": "membership.isLatest:1,3",
      "membership/member_messages.ts": "truncationFromPeers.isBehind:2,4",
      "membership/membership_moves.ts": "isMemberAt:2,5,7,8 membershipMoves:2",
      "membership/membership_state.ts": "proposalOf:1,2,3",
      "neighbours/mysql.ts": "applier.isDrained:1",
      "recovery/recovery.ts": "recovery.hasBegun:1,3,4",
      "recovery/recovery_moves.ts": "startMoves.start:9 startMoves.backtrack:7",
      "segment/messages.ts": "withLatestOffers.isCollected:3",
      "segment/segment.ts": "segment.isSuspected:1,3",
      "segment/segment_moves.ts": "collectLog.plan:22",
      "writer/writer_state.ts": "mtrAfter:2 previousIncarnations:1",
    }),
  },
  {
    reason: "A segment that is no member is sent records or epochs, too; no quorum counts it.",
    pattern: inModel({
      "membership/member_messages.ts": "onlyToKnownMember.isMember:2 knowsAsMember:4",
      "membership/membership_moves.ts": "isMemberAt:1,3,6",
      "segment/segment_locations.ts": "segmentLocations:5",
    }),
  },
  {
    reason:
      "Only which segments count as interchangeable changes; the counts of the ledger pin that.",
    pattern: inModel({
      "membership/membership_moves.ts":
        "interchangeableSegments.named:1,2,3 interchangeableSegments:2,5,6,8,11,12,13",
      "system.ts": "segmentSymmetries.inAz:1,2,4",
    }),
  },
  {
    reason: "A request that was handled already is handled again, and changes nothing that counts.",
    pattern: inModel({
      "backup/system.ts": "collect:2,4",
      "cluster/cluster.ts": "cluster.isOtherTier:1,3,6",
      "growth/engine.ts": "engine.isNewer:1,3,6,7",
      "lifecycle/lifecycle.ts": "lifecycle.isOtherProtection:1,3,6",
      "membership/member_messages.ts": "truncationFromPeers.isBehind:1,3",
      "membership/membership_moves.ts": "replacementRequests.to:1",
      "neighbours/journal.ts": "acceptor.isNews:1,3",
      "neighbours/mysql.ts": "primary.hasWaiting:1,3",
      "neighbours/postgres.ts": "server.hasUnflushed:1,3 server.hasChanged:1,3",
      "recovery/recovery.ts": "recovery.isUnanswered:1,3,6",
      "writer/writer.ts": "writer.isNewMembership:1,3,6,7",
    }),
  },
  {
    reason: "Another rule refuses the same: the window of a backup, or the epoch of a truncation.",
    pattern: inModel({
      "backup/archive.ts": "archive.hasWindow:1,3",
      "segment/segment.ts": "segment.knowsPeerTruncation:1,3,4",
    }),
  },
  {
    reason:
      "More is waited for, written back or kept than is needed, and the run still gets to its " +
      "end.",
    pattern: inModel({
      "membership/membership_state.ts": "hasRecord:13,16 isHydrated:5",
      "neighbours/logical.ts": "restartPoint.isCommitted:1,3",
      "neighbours/postgres.ts": "heap.isDead:8,9",
      "recovery/recovery_state.ts": "recordsHeldBySegment:3,6,9 recoverFrom.records:7,8",
      "segment/messages.ts": "acksOf:3,5",
      "writer/writer_state.ts": "knownAfterAck:9,12,14",
    }),
  },
  {
    reason: "Only a name, or the order of a list, is another.",
    pattern: inModel({
      "cluster/failover_candidates.ts": "candidates:1 customEndpointTargets:7",
      "neighbours/writers.ts": "writerOf:1,2",
      "quorum/volume.ts": "layoutOf:15",
      "replica/replica_moves.ts": "replicaMoves.views:1",
    }),
  },
  {
    reason:
      "A record that is written back while it waits in the update queue is kept twice. Blocks " +
      "apply it once; a page that is made on demand would not, and the model shows only the " +
      "last LSN of a page.",
    pattern: inModel({
      "segment/segment.ts": "segment.isMissing:1,3",
    }),
  },
  {
    reason: "A real fault: members change before the new ones are fenced, and the old writer " +
      "acknowledges what is then annulled. The scopes that are searched here do not show it, " +
      "so a test of that path catches it.",
    pattern: inModel({
      "membership/membership_state.ts": "isFencedAmong.isAware:5 withEntry:3",
    }),
  },
  {
    reason: "A real fault: a recovery counts a newcomer that is not hydrated. The scope that " +
      "shows it is too large to be searched here, and catches `newcomer-read-before-hydration`.",
    pattern: inModel({
      "membership/membership_state.ts": "isHydrated:1 isReadable:1 isReadable.ready:1",
    }),
  },
  {
    reason:
      "A real fault of a neighbour: a client that commits during a flush is never answered. " +
      "No liveness is asked of the neighbours.",
    pattern: inModel({
      "neighbours/postgres.ts": "server.waiting:2",
    }),
  },
];
