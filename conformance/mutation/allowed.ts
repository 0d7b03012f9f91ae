/**
 * The survivors that somebody has examined and that may stay.
 *
 * @module
 */

export interface Allowance {
  readonly reason: string;
  /** Matched against `FILE:FUNCTION:NTH ORIGINAL → REPLACEMENT`. It must match a survivor. */
  readonly pattern: RegExp;
}

/** A change in any of these functions of `spec/`. */
function inSpec(change: RegExp, functions: string): RegExp {
  return new RegExp(`^spec/\\S+:(?:${functions.split(/\s+/).join("|")}):\\d+ ${change.source}$`);
}

/** Only the first of the patterns may refer back to a group: the groups of the others shift. */
function anyOf(...patterns: RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join("|"));
}

/** At most 20. */
export const ALLOWED: readonly Allowance[] = [
  {
    reason: "These only put a violation into words; tests do not pin every sentence.",
    pattern: inSpec(
      /.*/,
      `violation violation.filled violation.marked listNames missesQuorum formatSet introduceR
      describeEvent describeLoss wrongBackLink`,
    ),
  },
  {
    reason: "The condition chooses between two wordings of one violation.",
    pattern: inSpec(
      /(actual < target|as === of|(volumes\.restored\(as\)|blocker) === undefined|pages < used|now <= before) → .*/,
      `checkNearestPoint restoreMakesANewVolume.restore onlyUnboundClustersAreStopped.admin
      pageIsFreedWhenNobodyPointsAtIt.usage checkEpochRaise`,
    ),
  },
  {
    reason:
      "The guard is for the type checker: an ordering comparison with undefined is false anyway.",
    pattern: anyOf(
      inSpec(
        /[\w.]+ !== undefined → true/,
        `backtrackStaysInTheWindow.backtrack restoreTooEarly
        backupsDoNotRunAheadOfStaging.restorable isPreferred electableWithout lastRecordUpTo
        checkReadView collectionStaysBelowPgmrpl.collect vdlIsACplAtOrBelowVcl.vdl
        uncommittedChangesAreUndone.write isLateAck`,
      ),
      inSpec(
        /[\w.]+ !== undefined && [\w.]+ !== undefined → .*/,
        "backtrackStaysInTheWindow.backtrack isPreferred",
      ),
      inSpec(
        /(latest|lsn) === undefined → false/,
        "backupsDoNotRunAheadOfStaging.restorable cloneBeginsAsItsSourceWas.page annulledRangeOf",
      ),
      inSpec(/event\.(scn !== undefined|kind !== "rolled-back") → true/, "isLateEvent"),
      inSpec(/scn === undefined → false/, "failedCommitIsNeverSeen.commit-acked"),
      inSpec(/event\.kind === "ack" → true/, "annulledRangeOf invalidRangeOf"),
    ),
  },
  {
    reason: "The guard is for the type checker: looking up undefined finds nothing anyway.",
    pattern: anyOf(
      inSpec(
        /(snapshot|volume|page|seg|instance|txn) (=== undefined → false|!== undefined → true)/,
        `snapshotStaysWhatItWas.restore isFromSnapshot checkRestoredBlock
        pagesStayInTheirGroup.write clusterIsDeletedEmptyAndUnprotected.admin
        whoAnswersAReadHasItAll.read givenUpPointsAreNotRead.read replicaAppliesWholeMtrs.read
        lastApplied cachedPageFollowsTheLog.read blocksCanBeMadeFromFullSegments.read
        linksNameThePredecessor.write uncommittedChangesAreUndone.write
        cloneBeginsAsItsSourceWas.page cloneBeginsAsItsSourceWas.read clonesAreNotRewound.backtrack
        isLateRead checkRequestEpoch damagedBlocksAreFoundAndNotUsed.read
        ackLeavesNoLowerRecordBehind.write ackedCommitSurvives.write`,
      ),
      inSpec(
        /(event\.by|pg|client) (=== undefined → false|!== undefined → true)/,
        `isLateEvent isFromFormerWriter isFromOldMembership copiesRefuseOlderMemberships
        givenUpPointsAreNotRead.read durableCommitIsAcknowledged.end`,
      ),
      inSpec(
        /(clones === undefined \|\| )?volume === undefined → .*/,
        "checkOwnRecord deletionTakesNothingFromOthers.read clonesAreNotRewound.read",
      ),
      inSpec(/(clones .* \|\| )?lsn === undefined → (false|\(.*)/, "checkOwnRecord"),
      inSpec(/event\.kind === "gossip" \|\| .* → true/, "checkRequestEpoch"),
      inSpec(/instance && view → (true|instance \|\| view)/, "pointOfView"),
    ),
  },
  {
    reason: "Equal values were dealt with before, or give the same result on both branches.",
    pattern: anyOf(
      inSpec(
        /(target|keeps|at|lsn|one\.tier!) < (\S+) → \1 <= \2/,
        `checkNearestPoint checkWindow restoreMakesANewVolume.read checkInherited isPreferred
        checkReadInView`,
      ),
      inSpec(/at < vdl → at <= vdl/, "cloneBeginsAsItsSourceWas.clone"),
      inSpec(/lsn < last → lsn <= last/, "checkPageVersion"),
      inSpec(
        /(point|missing\.lsn|end) > \S+ → \S+ >= \S+/,
        "firstAbove firstOnNone electableWithout",
      ),
      inSpec(/plainLsn\(lsn\) <= \S+ → \S+ < \S+/, "keptDivergedRecord"),
    ),
  },
  {
    reason: "The guard is for the type checker: every view that these are asked of has clones.",
    pattern: /^spec\/clones\/invariants\.ts:\S+ (view\.)?clones === undefined → false$/,
  },
  {
    reason: "A record that stands in for an unknown one must say if it is a CPL, and nobody asks.",
    pattern: inSpec(/true → false/, "firstAbove unseenRecord lostByTruncation"),
  },
  {
    reason: "A shortcut: the code after it comes to the same result, only more slowly.",
    pattern: anyOf(
      inSpec(/!view\.mayHaveBranched && .* → false/, "invalidRangeOf"),
      inSpec(
        /(view\.terms === undefined → false|event !== view\.timely → true)/,
        "defineInvariant.check",
      ),
      inSpec(/(disjointQuorums|!meets)\(.* → false/, "checkReadsAfterChange"),
      inSpec(/prev === chain\.end → false/, "writtenOver"),
      inSpec(/record !== undefined && record\.pg .* → false/, "firstAbove"),
      inSpec(/missing !== chain\.lastForgotten && .* → false/, "firstOnNone"),
      inSpec(/!first\.acked && .* → false/, "firstUnreadable"),
      inSpec(/scl < end → (true|scl <= end)/, "checkFinalScls"),
      inSpec(/upto <= vdl → (false|upto < vdl)/, "firstRecordAbove"),
      inSpec(/failedEarly\.size === 0 → false/, "checkFailedEarly"),
      inSpec(/record === undefined → false/, "checkSurvivalByScls"),
    ),
  },
];
