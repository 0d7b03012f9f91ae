/**
 * The steps of a simulated cluster, and their effects. `step_text.ts` has their text form.
 *
 * @module
 */
import type { Change } from "../protocol/changes.ts";
import {
  ARCHIVER,
  controlPlaneAddress,
  FAILOVER_MONITOR,
  type RestoreOrder,
  type Timer,
  VOLUME,
  writerAddress,
} from "../protocol/messages.ts";
import {
  type AzId,
  type Epoch,
  type InstanceId,
  type Lsn,
  type PageId,
  type PgId,
  type SegmentId,
  type VolumeId,
} from "../protocol/terms.ts";
import { TWIN } from "./backups.ts";
import { groupOfPage, type SimulatedCluster } from "./cluster.ts";
import type { Envelope, SimulatedVolume } from "./volume.ts";

/** One step of a simulated cluster. */
export type ClusterStep =
  | { readonly do: "crash" | "restart"; readonly place: SegmentId | AzId }
  /** After `wipe`, the nodes return with empty disks. */
  | { readonly do: "destroy" | "wipe"; readonly nodes: readonly SegmentId[] }
  /**
   * `link` is one name, the names of one side of a partition joined by `+`, or `SENDER>RECEIVER`. The
   * receiver `storage` is every storage node.
   */
  | { readonly do: "cut" | "heal"; readonly link: string }
  /** `volume` may be deleted. `to` is a time, the name of a snapshot, or `latest`. */
  | { readonly do: "restore"; readonly volume: VolumeId; readonly to: string }
  | VolumeStep;

/** A step in one volume. */
type VolumeStep =
  & { readonly volume: VolumeId }
  & (
    /** `message` is the name of an envelope. */
    | {
      readonly do: "deliver" | "drop" | "duplicate" | "delay" | "resume";
      readonly message: string;
    }
    | { readonly do: "fire"; readonly actor: string; readonly timer: Timer }
    | { readonly do: "poll"; readonly node: SegmentId; readonly peer: SegmentId }
    | { readonly do: "commit"; readonly instance: InstanceId; readonly pages: readonly PageId[] }
    /** Without a source, the instance chooses a segment. `fetch` is a writer's read for no client. */
    | {
      readonly do: "read" | "fetch";
      readonly instance: InstanceId;
      readonly page: PageId;
      readonly source?: SegmentId | undefined;
    }
    | { readonly do: "evict"; readonly instance: InstanceId; readonly page: PageId }
    | { readonly do: "kill" | "mark"; readonly instance: InstanceId }
    | { readonly do: "fail-over" | "add-replica" | "clone" | "delete" }
    /** `epoch` is the volume epoch that the operator has seen. Default: that of the last mark. */
    | { readonly do: "backtrack"; readonly lsn: Lsn; readonly epoch?: Epoch | undefined }
    | { readonly do: "clone-at"; readonly lsn: Lsn }
    | BackupStep
    | { readonly do: "retain"; readonly marks: readonly Lsn[] }
    | { readonly do: "drain"; readonly group: PgId; readonly nodes: readonly SegmentId[] }
    | { readonly do: "narrow-window"; readonly instance: InstanceId; readonly lsn: Lsn }
    | ChangeStep
  );

/** A step in a volume with backups. */
type BackupStep =
  | { readonly do: "snapshot" | "delete-snapshot"; readonly snapshot: string }
  /** `actor` is the archiver or its twin. */
  | { readonly do: "audit" | "restart-archiver"; readonly actor: string }
  /** The bucket loses or damages the object of one attempt to write. */
  | { readonly do: "lose-object" | "damage-object"; readonly attempt: number }
  /** A twin starts from the last copy of the archiver's disk. Its own volume may then be deleted. */
  | { readonly do: "empty-bucket" | "copy-archiver" | "start-twin" | "retire-twin" }
  /** The segments go back to the last copy of their disks, and the volume's metadata does not. */
  | { readonly do: "copy-disks" | "roll-back-disks" }
  /** The wall clock gets an offset, or true time passes. Unit: milliseconds. */
  | { readonly do: "set-clock" | "wait"; readonly ms: number };

/** The time between two audits, as an archiver is told it. Unit: milliseconds. */
const AUDIT_MS = 5000;

/** The operator asks the control plane of a group for a change of members. */
type ChangeStep =
  & { readonly group: PgId }
  & (
    | { readonly do: "replace"; readonly nodes: readonly SegmentId[] }
    | { readonly do: "complete"; readonly node: SegmentId }
    | { readonly do: "give-up-az" | "take-az-back"; readonly az: AzId }
    | { readonly do: "reverse" | "reseal" }
  );

/** Executes a step. Returns false if the step is not possible now. */
export function takeStep(cluster: SimulatedCluster, step: ClusterStep): boolean {
  switch (step.do) {
    case "crash":
    case "restart":
      return cluster.setDown(step.place, step.do === "crash");
    case "destroy":
      return cluster.destroy(step.nodes);
    case "wipe":
      return cluster.wipe(step.nodes);
    case "cut":
      if (cluster.cuts.has(step.link)) return false;
      cluster.cuts.add(step.link);
      return true;
    case "heal":
      return cluster.cuts.delete(step.link);
    case "restore":
      return cluster.restore(step.volume, targetOf(step.to));
    default: {
      const volume = cluster.volumes.get(step.volume);
      return volume !== undefined && takeInVolume(cluster, volume, step);
    }
  }
}

function takeInVolume(
  cluster: SimulatedCluster,
  volume: SimulatedVolume,
  step: VolumeStep,
): boolean {
  const { inFlight, delayed } = volume;
  switch (step.do) {
    case "deliver":
      return takeOut(inFlight, step.message, (message) => cluster.deliver(message));
    case "drop":
      return takeOut(inFlight, step.message, () => {});
    case "delay":
      return takeOut(inFlight, step.message, (message) => delayed.push(message));
    case "resume":
      return takeOut(delayed, step.message, (message) => inFlight.push(message));
    case "duplicate": {
      const message = inFlight.find(({ name }) => name === step.message);
      if (message === undefined) return false;
      inFlight.push(message);
      return true;
    }
    case "fire":
      return cluster.fire(volume, step.actor, step.timer);
    case "poll":
      return cluster.poll(volume, step.node, step.peer);
    case "commit":
      return cluster.commit(volume, step.instance, step.pages);
    case "read":
      return cluster.read(volume, step.instance, step.page, step.source);
    case "fetch": {
      const { instance, page, source: segment } = step;
      const request = { page, pg: groupOfPage(page), ...segment && { segment } };
      return volume.instances.some((epoch) => writerAddress(epoch) === instance) &&
        cluster.give(volume, instance, { type: "tellRead", ...request });
    }
    case "evict":
      return cluster.give(volume, step.instance, { type: "evict", page: step.page });
    case "add-replica":
      return cluster.addReplica(volume);
    case "kill":
      return cluster.kill(volume, step.instance);
    case "fail-over":
      return cluster.give(volume, FAILOVER_MONITOR, { type: "failOver" });
    case "mark":
      return cluster.give(volume, step.instance, { type: "tellMark" });
    case "narrow-window":
      return cluster.give(volume, step.instance, { type: "tellWindow", vdl: step.lsn });
    case "retain":
      return cluster.give(volume, VOLUME, { type: "retain", marks: step.marks });
    case "backtrack": {
      const { lsn: target, epoch: seenEpoch = volume.clients.epochOfLastMark } = step;
      return cluster.give(volume, VOLUME, { type: "backtrack", target, seenEpoch });
    }
    case "drain":
      return cluster.give(volume, controlPlaneAddress(step.group), {
        type: "drain",
        segments: step.nodes,
      });
    case "clone":
      cluster.clone(volume);
      return true;
    case "clone-at":
      cluster.clone(volume, step.lsn);
      return true;
    case "delete":
      return cluster.give(volume, VOLUME, { type: "delete" });
    default: {
      if (!("group" in step)) {
        return volume.sessions.has(ARCHIVER) && takeOnBackup(cluster, volume, step);
      }
      const change = changeOf(step);
      return cluster.give(volume, controlPlaneAddress(step.group), { type: "change", change });
    }
  }
}

function takeOnBackup(
  cluster: SimulatedCluster,
  volume: SimulatedVolume,
  step: BackupStep,
): boolean {
  const { backup, copy, wallClock } = volume;
  switch (step.do) {
    case "snapshot":
      return [ARCHIVER, TWIN]
        .map((actor) => cluster.give(volume, actor, { type: "snapshot", name: step.snapshot }))
        .includes(true);
    case "delete-snapshot":
      return cluster.give(volume, ARCHIVER, { type: "deleteSnapshot", name: step.snapshot });
    case "audit":
      return cluster.give(volume, step.actor, { type: "audit", waited: AUDIT_MS });
    case "restart-archiver":
      return volume.actors.has(step.actor) && cluster.mount(volume, step.actor);
    case "lose-object":
      return backup.harm("lose", step.attempt);
    case "damage-object":
      return backup.harm("damage", step.attempt);
    case "empty-bucket":
      return backup.harm("lose");
    case "copy-archiver":
      volume.copy = { saved: volume.actors.save(ARCHIVER), backup };
      return true;
    case "start-twin":
      if (copy === undefined) return false;
      volume.addArchiver(TWIN, copy.backup, copy.saved);
      return cluster.mount(volume, TWIN);
    case "retire-twin":
      return cluster.give(volume, TWIN, { type: "retire" });
    case "copy-disks":
      volume.copiedDisks = new Map(
        volume.segments.keys().map((segment) => [segment, volume.actors.save(segment)]),
      );
      return true;
    case "roll-back-disks":
      return cluster.rollBack(volume);
    case "set-clock":
      wallClock.offset = step.ms;
      return true;
    case "wait":
      wallClock.now += Math.abs(step.ms);
      return true;
  }
}

/** Removes the oldest message with a name from a list, and passes it on. False if there is none. */
function takeOut(messages: Envelope[], name: string, use: (message: Envelope) => void): boolean {
  const index = messages.findIndex((message) => message.name === name);
  if (index < 0) return false;
  const [message] = messages.splice(index, 1);
  use(message!);
  return true;
}

function targetOf(word: string): RestoreOrder["to"] {
  if (word === "latest") return {};
  return /^-?\d/.test(word) ? { time: Number(word) } : { snapshot: word };
}

function changeOf(step: ChangeStep): Change {
  switch (step.do) {
    case "replace":
      return { kind: "replace", suspects: step.nodes };
    case "complete":
      return { kind: "complete", newcomer: step.node };
    case "give-up-az":
      return { kind: "giveUpAz", az: step.az };
    case "take-az-back":
      return { kind: "takeAzBack", az: step.az };
    default:
      return { kind: step.do };
  }
}
