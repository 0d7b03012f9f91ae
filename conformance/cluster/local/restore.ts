/**
 * Makes the folder of a new cluster from a bucket: starts its processes, has them restore one volume, and
 * stops them.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  isIn,
  type RestoreOrder,
  type TimedMark,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import { Interrupted } from "../../cli/processes.ts";
import { BackupObjects, volumeOfBackup } from "../backup/bucket.ts";
import { type BackupOffer, offerLines, refusalText } from "../backup/refusal.ts";
import type { RestoreProgress } from "../control/backups.ts";
import type { OperatorRequests } from "../control/requests.ts";
import type { BackupPlace } from "../directory.ts";
import { Refusal } from "../net/network.ts";
import { REAL_PLATFORM } from "../platform/real.ts";
import { ClusterFolder } from "./folder.ts";
import { FIRST_VOLUME, listBucket, LocalCluster, type LocalOptions } from "./local_cluster.ts";

/** What to restore. */
export interface RestoreOptions extends Pick<LocalOptions, "say"> {
  /** `s3://BUCKET/PREFIX`, or the absolute path of a folder. */
  readonly bucket: string;
  /** The name of a volume, or that of its backups. Default: the first volume. */
  readonly volume?: string | undefined;
  readonly to: RestoreOrder["to"];
  /** Called with the share of the work that is done, from 0 to 1. */
  readonly onProgress?: (share: number) => void;
  readonly signal?: AbortSignal;
}

const POLL_MS = 100;

/** The segments of a volume that must be filled: a write quorum of each of two groups. */
const NEEDED_SEGMENTS = 8;

/**
 * Restores a volume as the first volume of a new cluster, which is left stopped. Returns the mark that it
 * has reached. Only reads the bucket.
 *
 * @param dir A folder that is empty or absent, or in which an earlier restore was killed.
 * @throws {Refusal} If the restore cannot be exact. The folder is then as it was, or empty.
 */
export async function restoreCluster(dir: string, options: RestoreOptions): Promise<TimedMark> {
  const folder = new ClusterFolder(dir);
  folder.assertTakesRestore();
  if (folder.contains(options.bucket)) {
    throw new Refusal(`${options.bucket} is inside ${dir}, which the restore would empty`);
  }
  const from = await backupsIn(options);
  const undo = await folder.beginRestore();
  let mark: TimedMark;
  try {
    await using cluster = await LocalCluster.start(dir, {
      ...options,
      bucket: undefined,
      isEmpty: true,
    });
    await cluster.started();
    mark = await restoreVolume(cluster, { from, as: FIRST_VOLUME, to: options.to }, options);
  } catch (error) {
    await undo();
    throw error;
  }
  folder.endRestore();
  return mark;
}

/**
 * The backups of a volume in a bucket. Two volumes have one name if one was deleted or restored, and the
 * target must then be in only one.
 */
async function backupsIn({ bucket, volume = FIRST_VOLUME, to }: RestoreOptions) {
  const all = await offersIn(bucket);
  const named = all.filter(({ name }) => name === volume || volumeOfBackup(name) === volume);
  const fitting = named.length === 1 ? named : named.filter((offer) => hasTarget(offer, to));
  if (fitting.length === 1) return { bucket, name: fitting[0]!.name };
  const problem = named.length === 0 ? `no volume ${volume}` : `several volumes named ${volume}`;
  throw new Refusal(
    [`${bucket} has ${problem}; give --volume with one of these:`, ...offerLines(all)].join("\n  "),
  );
}

function hasTarget({ restorable }: BackupOffer, { snapshot, time }: RestoreOrder["to"]): boolean {
  if (restorable === undefined) return true;
  if (snapshot !== undefined) return Object.hasOwn(restorable.snapshots, snapshot);
  return time === undefined || restorable.periods.some((period) => isIn(period, time));
}

/** What the last manifest of each volume in a bucket offers. Throws a {@link Refusal} if there is none. */
export async function offersIn(bucket: string): Promise<BackupOffer[]> {
  const names = await listBucket(bucket);
  if (!names.some(volumeOfBackup)) {
    const others = names.length > 0 ? `, but it has ${names.slice(0, 10).join(", ")}` : "";
    throw new Refusal(`${bucket} has no backups${others}`);
  }
  const store = REAL_PLATFORM.openBucket(bucket);
  return await Promise.all(
    names.filter(volumeOfBackup).map(async (name) => {
      const { event } = await new BackupObjects(store, name).serve({ type: "find" })
        .catch(({ message }: Error) => Promise.reject(new Refusal(message)));
      return { name, restorable: "manifest" in event ? event.manifest : undefined };
    }),
  );
}

/**
 * Restores backups as the volume `as` of a running cluster, and returns the mark that it has reached.
 *
 * @throws {Refusal} If the restore cannot be exact.
 */
export async function restoreVolume(
  cluster: LocalCluster,
  { from, as, to }: OperatorRequests["restore"] & { readonly from: BackupPlace },
  { onProgress, signal }: Pick<RestoreOptions, "onProgress" | "signal"> = {},
): Promise<TimedMark> {
  const id = await cluster.ask<VolumeId>({ verb: "restore", from, as, to });
  while (!signal?.aborted) {
    const { shares, end, error } = await cluster.ask<RestoreProgress>({
      verb: "restoreStatus",
      id,
    });
    if (end?.type === "restored") return end.mark;
    if (end?.type === "refused") throw new Refusal(refusalText(end, { from, to, error }));
    const fullest = Object.values(shares).sort((a, b) => b - a).slice(0, NEEDED_SEGMENTS);
    onProgress?.(fullest.reduce((sum, share) => sum + share, 0) / NEEDED_SEGMENTS);
    await sleep(POLL_MS);
  }
  throw new Interrupted("interrupted");
}
