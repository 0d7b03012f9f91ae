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
    pattern: inSpec(
      /[\w.]+ !== undefined → true/,
      `backtrackStaysInTheWindow.backtrack restoreTooEarly
      backupsDoNotRunAheadOfStaging.restorable isPreferred electableWithout lastRecordUpTo
      checkReadView collectionStaysBelowPgmrpl.collect vdlIsACplAtOrBelowVcl.vdl
      uncommittedChangesAreUndone.write`,
    ),
  },
  {
    reason: "The guard is for the type checker: looking up an undefined name finds nothing anyway.",
    pattern: inSpec(
      /(snapshot|volume|page|seg|instance|txn) (=== undefined → false|!== undefined → true)/,
      `snapshotStaysWhatItWas.restore isFromSnapshot checkRestoredBlock
      pagesStayInTheirGroup.write clusterIsDeletedEmptyAndUnprotected.admin
      whoAnswersAReadHasItAll.read givenUpPointsAreNotRead.read replicaAppliesWholeMtrs.read
      lastApplied cachedPageFollowsTheLog.read blocksCanBeMadeFromFullSegments.read
      linksNameThePredecessor.write uncommittedChangesAreUndone.write`,
    ),
  },
  {
    reason: "Equal values were dealt with before, or the lower of two equal values is taken.",
    pattern: inSpec(
      /(target|keeps|at|lsn|relied|one\.tier!) < (\S+) → \1 <= \2/,
      `checkNearestPoint checkWindow restoreMakesANewVolume.read checkInherited isPreferred
      lostByTruncation checkReadInView`,
    ),
  },
];
