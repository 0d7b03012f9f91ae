/**
 * Checks the backups of simulated volumes, which no trace shows. The pages of a restored volume are
 * compared with the log of its source by `page_check.ts`.
 *
 * @module
 */
import { type BucketObjects, findManifest } from "../../model/hosting/mod.ts";
import {
  ARCHIVER,
  type ArchiverContext,
  endOf,
  isIn,
  type Manifest,
  type MessageOf,
  type Period,
  periodOf,
  type ProtocolStep,
  type RestoreContext,
  type SegmentContext,
  type Time,
  type TimedMark,
  type VolumeContext,
} from "../../model/protocol/mod.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  inspect,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import { getOrAdd } from "../monitor/collections.ts";
import type { BrokenProperty, SimulatedProperty } from "./properties.ts";

/** What a volume has promised of its backups. */
interface Promised {
  readonly marks: TimedMark[];
  /** The attempts that the archiver has used. */
  readonly attempts: Set<number>;
  /** The time that each snapshot has had. Simulated operators use no name twice. */
  readonly snapshots: Map<string, Time>;
}

/** Follows the archivers, the buckets and the restores of all volumes. */
export class BackupCheck implements ClusterObserver {
  /** The first broken promise. */
  wrong: BrokenProperty | undefined;
  readonly #promised = new WeakMap<SimulatedVolume, Promised>();

  #of(volume: SimulatedVolume): Promised {
    return getOrAdd(
      this.#promised,
      volume,
      () => ({ marks: [], attempts: new Set(), snapshots: new Map() }),
    );
  }

  #fail({ name }: SimulatedVolume, property: SimulatedProperty, why: string): void {
    this.wrong ??= { property, why: `in ${name}, ${why}` };
  }

  onEvent(event: ClusterEvent): void {
    if (event.type === "bucket") {
      this.#checkAnnounced(event.volume, findManifest(event.volume.bucket));
    }
  }

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (volume.options.backup === undefined) return;
    if (step.machine === "volume") this.#noteMarks(volume, step);
    if (step.machine === "segment") this.#checkGc(volume, step);
    if (step.machine === "archiver") this.#checkArchiver(volume, step);
    if (step.machine === "restore") this.#checkRestore(volume, step);
  }

  #noteMarks(volume: SimulatedVolume, { before, after }: ProtocolStep): void {
    const [old = [], now = []] = [before, after].map(({ context }) =>
      (context as VolumeContext).backlog
    );
    const { marks } = this.#of(volume);
    for (const mark of now.slice(old.length)) {
      if (mark.time <= (marks.at(-1)?.time ?? 0)) {
        this.#fail(
          volume,
          "time-advances",
          `the mark at LSN ${mark.lsn} goes back to ${mark.time}`,
        );
      }
      marks.push(mark);
    }
  }

  #checkGc(volume: SimulatedVolume, { actor, event, after }: ProtocolStep): void {
    if (event.type !== "collect") return;
    const { heldSince } = inspect(volume).context<ArchiverContext>(ARCHIVER);
    const passed = this.#of(volume).marks
      .find(({ time, lsn }) => time >= heldSince && lsn < after.context.collected);
    if (passed === undefined) return;
    const why = `${actor} collects the log above LSN ${passed.lsn}, which is not archived`;
    this.#fail(volume, "gc-waits-for-backup", why);
  }

  #checkArchiver(volume: SimulatedVolume, { event, before, after, sent }: ProtocolStep): void {
    const { attempts, snapshots } = this.#of(volume);
    const now: ArchiverContext = after.context;
    if (event.type === "snapshot" && event.name in now.snapshots) {
      getOrAdd(snapshots, event.name, () => now.snapshots[event.name]!.time);
    }
    if (event.type === "backlog" && !before.matches("idle")) {
      const { length } = event.marks.filter(({ time }) => time >= now.heldSince);
      if (length > volume.options.backup!.mostMarks) {
        this.#fail(volume, "backlog-is-bounded", `${length} marks wait for the bucket`);
      }
    }
    for (const { key } of sent.filter((message) => message.type === "put")) {
      if (attempts.has(key.attempt)) {
        this.#fail(
          volume,
          "key-written-once",
          `the key of attempt ${key.attempt} is written again`,
        );
      }
      attempts.add(key.attempt);
    }
  }

  #checkAnnounced(volume: SimulatedVolume, newest: Manifest | undefined): void {
    if (newest === undefined || volume.hasLostObject) return;
    const { marks, snapshots } = this.#of(volume);
    const isOffered = (time: Time) => newest.periods.some((period) => isIn(period, time));
    const times = [
      ...newest.periods.flatMap(({ from, to }) => [from, to]),
      ...marks.flatMap(({ time }) => [time - 1, time]).filter(isOffered),
      ...Object.keys(newest.snapshots).map((name) => snapshots.get(name)!),
    ];
    const lacking = times.find((time) => !isWhole(volume.bucket, time));
    if (lacking === undefined) return;
    this.#fail(
      volume,
      "announced-is-whole",
      `the bucket offers time ${lacking}, and lacks an object`,
    );
  }

  #checkRestore(volume: SimulatedVolume, { after, sent }: ProtocolStep): void {
    const source = volume.restoredFrom!;
    const { order: { to }, restorable, time }: RestoreContext = after.context;
    for (const message of sent) {
      if (message.type === "refused") this.#checkRefusal(source, message, time);
      if (message.type === "forked") this.#checkFilled(volume, after.context);
      if (message.type !== "provision") continue;
      const { marks, snapshots } = this.#of(source);
      const { periods } = restorable!;
      const wanted = to.snapshot ? snapshots.get(to.snapshot)! : to.time ?? periods.at(-1)!.to;
      const { lsn } = marks.findLast((mark) => mark.time <= wanted) ?? {};
      if (lsn !== message.point.at) {
        const why =
          `time ${wanted} is restored up to LSN ${message.point.at}, and not up to ${lsn}`;
        this.#fail(source, "exact-restore", why);
      } else if (!to.snapshot && wanted < periods.at(-1)!.to - source.options.backup!.retention) {
        this.#fail(
          source,
          "exact-restore",
          `time ${wanted} is restored, which is past the retention`,
        );
      }
    }
  }

  /** A segment that is lost meanwhile has nothing. */
  #checkFilled(volume: SimulatedVolume, { filled, mark }: RestoreContext): void {
    const state = inspect(volume);
    const short = Object.keys(filled).filter((one) => state.is(one, "online")).find((one) =>
      state.context<SegmentContext>(one).scl < endOf(mark!, volume.segments.get(one)!)
    );
    if (short) this.#fail(volume, "exact-restore", `${short} counts as filled, and lacks a record`);
  }

  /** A restore may outlast the grace of its time, or lose its snapshot to the operator. */
  #checkRefusal(source: SimulatedVolume, { reason }: MessageOf<"refused">, time?: Time): void {
    if (reason !== "gap" && reason !== "object" || source.hasLostObject) return;
    const { periods: [{ from }] } = findManifest(source.bucket) as Manifest & { periods: [Period] };
    if (time! < from - source.options.backup!.grace) return;
    this.#fail(source, "expiry-spares-restores", `the restore to time ${time} lacks an object`);
  }
}

/** Does a bucket have the manifest of a time, and all that it needs? */
function isWhole(bucket: BucketObjects, time: Time): boolean {
  const manifest = findManifest(bucket, time);
  return manifest !== undefined && isIn(periodOf(manifest.marks), time) &&
    hasAllOf(bucket, manifest);
}

/** Does a bucket have the parts of a manifest, and the manifests that it continues, with theirs? */
function hasAllOf(bucket: BucketObjects, { parts, previous }: Manifest): boolean {
  if (!parts.every(({ key }) => key.attempt in bucket)) return false;
  if (previous === undefined) return true;
  const earlier = bucket[previous.attempt];
  return earlier !== undefined && "manifest" in earlier && hasAllOf(bucket, earlier.manifest);
}
