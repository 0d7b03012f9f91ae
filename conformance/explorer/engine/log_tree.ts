/**
 * The records and the commits of a cluster, as its writers make them. The records of all volumes form
 * one tree: a recovery, a backtrack and a clone each start a branch.
 *
 * @module
 */
import type { ActorStep } from "../../../checker/mod.ts";
import type { Lsn, RedoRecord, VolumeContext, WriterContext } from "../../../model/mod.ts";
import type { Tile } from "../stage.ts";

/** So many records and commits are remembered: the latest. */
const KEPT = 40;

export interface TreeRecord extends Tile {
  readonly record: RedoRecord;
  /** The volume, the actor and the volume epoch of its writer. */
  readonly volume: string;
  readonly writer: string;
  readonly epoch: number;
  /** The record before it; absent if there is none, or if that is forgotten. */
  parent: TreeRecord | undefined;
  /** True once the VDL of a writer has reached it. */
  isDurable: boolean;
  /** True once a client is told that the transaction which it commits is durable. */
  isAcknowledged: boolean;
}

/** The end of the log of one volume. */
interface Tip {
  readonly epoch: number;
  readonly record: TreeRecord | undefined;
}

/** A record and those before it, the latest first. */
export function ancestorsOf(last: TreeRecord | undefined): TreeRecord[] {
  const all = [];
  for (let one = last; one; one = one.parent) all.push(one);
  return all;
}

export class LogTree {
  /** In the order in which they were written. */
  readonly records: TreeRecord[] = [];
  /** For each volume, where the log of its latest writer ends. */
  readonly tips = new Map<string, Tip>();
  /** For each clone, the last record that it shares with its source. */
  readonly #forks = new Map<string, TreeRecord | undefined>();
  readonly #rewinds = new Map<string, NonNullable<VolumeContext["rewind"]>[]>();
  #transactions = 0;

  /** The records that the segments of a volume may have: its own, and those of its fork point. */
  recordsOf(volume: string): TreeRecord[] {
    const shared = ancestorsOf(this.#forks.get(volume));
    return this.records.filter((one) => one.volume === volume || shared.includes(one));
  }

  find(volume: string, lsn: Lsn | undefined): TreeRecord | undefined {
    return this.recordsOf(volume).findLast(({ record }) => record.lsn === lsn);
  }

  /** Has an operator asked to go back to before a record, since it was written? */
  isRewound({ volume, epoch, record }: TreeRecord): boolean {
    return (this.#rewinds.get(volume) ?? [])
      .some((rewind) => rewind.epoch > epoch && rewind.target < record.lsn);
  }

  fork(clone: string, source: string, at: Lsn): void {
    const record = this.find(source, at);
    this.#forks.set(clone, record);
    this.tips.set(clone, { epoch: 0, record });
  }

  /** Follows a step, and gives the commit records that it writes and those that it acknowledges. */
  follow(volume: string, step: ActorStep): Record<"requested" | "acknowledged", TreeRecord[]> {
    const { machine, event, before, after } = step;
    if (event.type === "backtrack") {
      this.#rewinds.set(volume, [...this.#rewinds.get(volume) ?? [], after.context.rewind]);
    }
    if (machine !== "writer") return { requested: [], acknowledged: [] };
    const [old, now]: [WriterContext, WriterContext] = [before.context, after.context];
    const isWriting = event.type === "allocate" || event.type === "undo";
    const written = isWriting ? this.#write(volume, step.actor, old, now) : [];
    if (event.type === "open" || isWriting) {
      const record = written.at(-1) ?? this.find(volume, now.start.vdl);
      const { epoch } = now.start;
      if (epoch >= (this.tips.get(volume)?.epoch ?? 0)) this.tips.set(volume, { epoch, record });
    }
    for (const one of ancestorsOf(this.find(volume, now.vdl))) one.isDurable = true;
    const acknowledged = now.acknowledged.slice(old.acknowledged.length).flatMap((txn) =>
      this.records.findLast((one) => one.volume === volume && one.record.commits === txn) ?? []
    );
    for (const one of acknowledged) one.isAcknowledged = true;
    return { requested: written.filter(({ record }) => record.commits), acknowledged };
  }

  #write(volume: string, writer: string, old: WriterContext, now: WriterContext): TreeRecord[] {
    const mtr = now.log.slice(old.log.length);
    const txn = mtr.map(({ commits, txn }) => commits ?? txn).find(Boolean);
    const hue = this.#transactions++;
    let parent = this.find(volume, old.log.at(-1)?.lsn ?? now.start.vdl);
    const written = mtr.map((record, nth) =>
      parent = {
        ...{ record, volume, writer, epoch: now.start.epoch, parent, hue },
        label: txn ? `${txn}${mtr.length > 1 ? "abcdefgh"[nth] : ""}` : `${record.lsn}`,
        ...{ isDurable: false, isAcknowledged: false },
      }
    );
    this.records.push(...written);
    for (const forgotten of this.records.splice(0, Math.max(0, this.records.length - KEPT))) {
      forgotten.parent = undefined;
    }
    return written;
  }
}
