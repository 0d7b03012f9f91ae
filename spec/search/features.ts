/**
 * Features of the storage model: situations whose combinations can hide bugs. A scope has a feature
 * only if a search reached that situation, regardless of what its bounds allow.
 *
 * @module
 */
import { keyOf } from "../../checker/mod.ts";
import type { RecoveryContext, WriterContext } from "../../model/basics.ts";
import type { ReplicaContext, VolumeContext } from "../../model/mod.ts";

/** A feature occurs when its action changes a context and the new context passes the test. */
export type Feature = readonly [action: string, test?: (context: never) => boolean];

const areSeveral = (values: readonly unknown[]) => new Set(values).size > 1;

/** The features by name. */
export const features: Readonly<Record<string, Feature>> = {
  "unequal quorums": [
    "volume.placeGroups",
    ({ groups }: VolumeContext) =>
      Object.values(groups).some(({ read, write }) => keyOf(read) !== keyOf(write)),
  ],
  "tail segments": [
    "volume.placeGroups",
    ({ groups }: VolumeContext) =>
      Object.values(groups).some(({ members }) =>
        Object.values(members).some(({ kind }) => kind === "tail")
      ),
  ],
  "two groups written": [
    "writer.allocateBatch",
    ({ log }: WriterContext) => areSeveral(log.map(({ pg }) => pg)),
  ],
  "MTR of two records": [
    "writer.allocateBatch",
    ({ log }: WriterContext) => log.some(({ cpl }) => !cpl),
  ],
  "two commits": [
    "writer.allocateBatch",
    ({ log }: WriterContext) => areSeveral(log.flatMap(({ commits }) => commits ?? [])),
  ],
  "copy down": ["faults.noteCrash"],
  "AZ down": ["faults.noteLoss"],
  "queue lost": ["segment.loseIncoming"],
  "log collected": ["segment.dropCollected"],
  "block repaired": ["segment.repairBlock"],
  "write-back": ["segment.keepWrittenBack"],
  "record annulled": ["segment.dropAnnulled"],
  "two recoveries": [
    "recovery.noteFinished",
    ({ finished }: RecoveryContext) => finished.length > 1,
  ],
  "undo": ["writer.allocateCompensation"],
  "failover": ["cluster.takeOver"],
  "members change": ["membership.adopt"],
  "writer reads": ["reader.keepPage"],
  "replica reads": ["replica.keepPage"],
  "two replicas apart": [
    "writer.gatherReadPoint",
    ({ replicaReadPoints }: WriterContext) => areSeveral(Object.values(replicaReadPoints)),
  ],
  "two views apart": [
    "replica.anchorView",
    ({ views }: ReplicaContext) => areSeveral(Object.values(views)),
  ],
};
