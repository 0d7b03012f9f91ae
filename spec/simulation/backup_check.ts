/**
 * Checks the objects of simulated backups, which no trace shows: what is offered is there, and no archiver
 * harms the backup of another. `time_check.ts` checks the times, and `page_check.ts` compares the pages of
 * a restored volume with the log of its source.
 *
 * @module
 */
import { type BucketObjects, findManifest, nameOfKey } from "../../model/hosting/mod.ts";
import {
  type ArchiverContext,
  CLONER,
  endOf,
  isIn,
  type KeyOrder,
  type Lsn,
  type Manifest,
  type MessageOf,
  type ObjectKey,
  periodOf,
  type ProtocolStep,
  type Restorable,
  type RestoreContext,
  type SegmentContext,
  without,
} from "../../model/protocol/mod.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  inspect,
  type SimulatedBackup,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import type { BrokenProperty, SimulatedProperty } from "./properties.ts";

/** What the archivers of one backup have done and promised. Simulated operators use no name twice. */
class Promises {
  /** The names of the objects that were sent, and the actors that have started on the backup. */
  readonly written = new Set<string>();
  readonly archivers = new Set<string>();
  /** The LSNs that each snapshot was given, by the archiver or by its twin. */
  readonly named = new Map<string, Lsn[]>();
  /** The snapshots that are confirmed, and those that the operator has ever asked to delete. */
  readonly confirmed = new Set<string>();
  readonly deleted = new Set<string>();
  /** True once the archiver of a deleted volume has ended the backup, which then offers nothing. */
  hasEnded = false;
  /** The latest start of the retention that a manifest has had. */
  earliest = -Infinity;
  /** The objects at the first request for each listing. */
  readonly beforeListings = new Map<string, BucketObjects>();
}

/** Follows the archivers, the buckets and the restores of all volumes. */
export class BackupCheck implements ClusterObserver {
  /** The first broken promise. */
  wrong: BrokenProperty | undefined;
  /** The objects that each restore has had at its beginning. */
  readonly #beforeRestores = new WeakMap<SimulatedVolume, BucketObjects>();
  readonly #promises = new WeakMap<SimulatedBackup, Promises>();

  #of(backup: SimulatedBackup): Promises {
    return this.#promises.getOrInsertComputed(backup, () => new Promises());
  }

  #fail({ name }: SimulatedVolume, property: SimulatedProperty, why: string): void {
    this.wrong ??= { property, why: `in ${name}, ${why}` };
  }

  onEvent(event: ClusterEvent): void {
    if (event.type !== "bucket") return;
    const { volume, backup: { objects, harmed } } = event;
    const promises = this.#of(event.backup);
    const { confirmed, deleted, hasEnded } = promises;
    const newest = findManifest(objects);
    promises.earliest = Math.max(promises.earliest, newest?.earliest ?? -Infinity);
    if (harmed.size > 0) return;
    const lacking = newest && !hasEnded && lackingIn(objects, newest);
    if (lacking) this.#fail(volume, "announced-is-whole", `the bucket offers ${lacking}`);
    const gone = confirmed.difference(deleted).values().find((name) => !newest?.snapshots[name]);
    if (gone) this.#fail(volume, "confirmed-snapshots-stay", `the bucket no longer lists ${gone}`);
  }

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    const backup = volume.sessions.get(step.actor)?.backup;
    if (backup === undefined) return;
    if (step.actor === CLONER) return this.#checkRestore(volume, backup, step);
    this.#noteRequest(backup, step);
    this.#checkBacklog(volume, step);
    for (const message of step.sent) {
      if (message.type === "exit") this.#of(backup).hasEnded = true;
      if (message.type === "put") this.#checkPut(volume, backup, message.key);
      if (message.type === "leaveBackup") this.#checkLeaving(volume, backup, message);
      if (message.type === "restorable") this.#checkReport(volume, backup, message, step);
    }
  }

  #noteRequest(backup: SimulatedBackup, { actor, event, after, sent }: ProtocolStep): void {
    const { archivers, named, deleted, beforeListings } = this.#of(backup);
    const { published, life, term, attempt }: ArchiverContext = after.context;
    archivers.add(actor);
    if (event.type === "deleteSnapshot") deleted.add(event.name);
    if (event.type === "snapshot") {
      named.getOrInsert(event.name, []).push(published!.latest.lsn);
    }
    if (sent.some(({ type }) => type === "list")) {
      beforeListings.getOrInsert(`${life} ${term} ${attempt}`, backup.objects);
    }
  }

  #checkBacklog(volume: SimulatedVolume, { event, before, after }: ProtocolStep): void {
    if (event.type !== "backlog" || before.matches("idle")) return;
    const { length } = event.marks.filter(({ uptime }) => uptime >= after.context.heldSince);
    if (length <= volume.options.backup!.mostMarks) return;
    this.#fail(volume, "backlog-is-bounded", `${length} marks wait for the bucket`);
  }

  #checkPut(volume: SimulatedVolume, backup: SimulatedBackup, key: ObjectKey): void {
    const { written } = this.#of(backup);
    if (written.has(nameOfKey(key))) {
      this.#fail(volume, "key-written-once", `the key of attempt ${key.attempt} is written again`);
    }
    written.add(nameOfKey(key));
  }

  #checkLeaving(
    volume: SimulatedVolume,
    backup: SimulatedBackup,
    { why }: MessageOf<"leaveBackup">,
  ) {
    if (why === "rival" ? this.#of(backup).archivers.size > 1 : backup.harmed.size > 0) return;
    this.#fail(volume, "backup-is-kept", `the archiver leaves without a cause, and says "${why}"`);
  }

  /** An audit need not notice what has happened to the bucket since it began, nor any old damage. */
  #checkReport(
    volume: SimulatedVolume,
    backup: SimulatedBackup,
    { restorable }: MessageOf<"restorable">,
    { event, before }: ProtocolStep,
  ): void {
    const { confirmed, archivers, beforeListings } = this.#of(backup);
    const { life, term, attempt }: ArchiverContext = before.context;
    const isAudit = event.type === "listed";
    const earlier = beforeListings.get(`${life} ${term} ${attempt}`) ?? {};
    const lacking = isAudit && lackingIn({ ...earlier, ...backup.objects }, restorable);
    if (lacking) this.#fail(volume, "losses-are-noticed", `the archiver offers ${lacking}`);
    const hasLoss = restorable.lost.length > 0 ||
      Object.values(restorable.snapshots).some(({ isLost }) => isLost);
    if (hasLoss && backup.harmed.size === 0 && archivers.size === 1) {
      this.#fail(volume, "backup-is-kept", "the archiver reports a loss, and nothing is lost");
    }
    for (const [name, { key }] of Object.entries(restorable.snapshots)) {
      if (confirmed.has(name)) continue;
      confirmed.add(name);
      const intact = { ...intactIn(earlier), ...intactIn(backup.objects) };
      if (isAudit && hasAllOf(intact, manifestAt(intact, key))) continue;
      this.#fail(volume, "losses-are-noticed", `${name} is confirmed, and was not found whole`);
    }
  }

  #checkRestore(volume: SimulatedVolume, backup: SimulatedBackup, step: ProtocolStep): void {
    const context: RestoreContext = step.after.context;
    const { snapshot } = context.order.to;
    this.#beforeRestores.getOrInsert(volume, backup.objects);
    for (const message of step.sent) {
      if (message.type === "refused") this.#checkRefusal(volume, backup, message, context);
      if (message.type === "forked") this.#checkFilled(volume, context);
      if (message.type !== "provision" || snapshot === undefined) continue;
      if (this.#of(backup).named.get(snapshot)?.includes(message.point.at)) continue;
      const why = `${snapshot} is restored up to LSN ${message.point.at}, where it was not taken`;
      this.#fail(volume, "exact-restore", why);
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

  /** A restore may outlast the grace of its time, lose its snapshot to the operator, or need a harmed object. */
  #checkRefusal(
    volume: SimulatedVolume,
    backup: SimulatedBackup,
    { reason, restorable, object }: MessageOf<"refused">,
    { goal }: RestoreContext,
  ): void {
    if (reason === "silence" || reason === "target" && (restorable || !object)) return;
    const { objects, harmed } = backup;
    const before = Object.entries(this.#beforeRestores.get(volume)!);
    const spared = Object.fromEntries(
      before.filter(([name]) => name in objects && !harmed.has(name)),
    );
    if (reason === "target") {
      const isOlder = ({ key }: { key: ObjectKey }) =>
        key.kind === "manifest" && key.life === object!.key.life &&
        key.attempt < object!.key.attempt;
      if (!Object.values(spared).some(isOlder)) return;
      return this.#fail(volume, "harm-stays-local", "one damaged manifest refuses every restore");
    }
    if (!goal || goal.uptime < this.#of(backup).earliest - volume.options.backup!.grace) return;
    if (harmed.size === 0) {
      this.#fail(volume, "expiry-spares-restores", `uptime ${goal.uptime} lacks an object`);
    } else if (isWhole(spared, goal) && (!object || !harmed.has(nameOfKey(object.key)))) {
      this.#fail(volume, "harm-stays-local", `uptime ${goal.uptime} is whole, and is refused`);
    }
  }
}

const intactIn = (objects: BucketObjects): BucketObjects =>
  Object.fromEntries(Object.entries(objects).filter(([, { isDamaged }]) => !isDamaged));

/** Names an uptime or a snapshot that is offered as whole, and lacks an object. */
function lackingIn(objects: BucketObjects, { periods, lost, snapshots }: Restorable) {
  const edges = Object.values(objects).flatMap(({ key }) => [key.uptime - 1, key.uptime]);
  for (const period of periods.flatMap((one) => without(one, lost))) {
    const uptimes = new Set([period.from, period.to, ...edges.filter((one) => isIn(period, one))]);
    const lacking = uptimes.values().find((uptime) => !isWhole(objects, { ...period, uptime }));
    if (lacking !== undefined) return `uptime ${lacking}, which lacks an object`;
  }
  const [name] = Object.entries(snapshots)
    .find(([, { key, isLost }]) => !isLost && !hasAllOf(objects, manifestAt(objects, key))) ?? [];
  return name && `snapshot ${name}, which lacks an object`;
}

/** Does a backup have the manifest of an uptime, and all that it needs? */
function isWhole(objects: BucketObjects, goal: KeyOrder): boolean {
  const manifest = findManifest(objects, goal);
  return hasAllOf(objects, manifest) && isIn(periodOf(manifest!.marks), goal.uptime);
}

function manifestAt(objects: BucketObjects, key: ObjectKey): Manifest | undefined {
  const object = objects[nameOfKey(key)];
  return object && "manifest" in object ? object.manifest : undefined;
}

/** Does a backup have the parts of a manifest, and the manifests that it continues, with theirs? */
function hasAllOf(objects: BucketObjects, manifest: Manifest | undefined): boolean {
  if (!manifest?.parts.every(({ key }) => nameOfKey(key) in objects)) return false;
  return manifest.previous === undefined ||
    hasAllOf(objects, manifestAt(objects, manifest.previous));
}
