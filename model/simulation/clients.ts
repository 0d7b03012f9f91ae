/**
 * What the clients and the operator of a volume know: only what the machines have told them.
 *
 * @module
 */
import { NOTHING_RESTORABLE, type Restorable } from "../protocol/archive.ts";
import type { GroupStatus } from "../protocol/changes.ts";
import { allMembers } from "../protocol/configuration.ts";
import { type Address, ARCHIVER, type Message } from "../protocol/messages.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  type InstanceId,
  type Lsn,
  type PgId,
  type RedoRecord,
  type SegmentId,
} from "../protocol/terms.ts";

/** The clients and the operator of one volume. */
export class Clients {
  /** How many commits were acknowledged. */
  commits = 0;
  /** The records that a writer has allocated last. */
  allocated: readonly RedoRecord[] = [];
  /** The writers that have rejected a transaction, and have acknowledged none since. */
  readonly busy = new Set<InstanceId>();
  /** The targets of a backtrack, oldest first. */
  marks: readonly Lsn[] = [];
  /** The targets of a forward backtrack, oldest first. */
  undoneMarks: readonly Lsn[] = [];
  /** The volume epoch in which those marks were listed. */
  epoch: Epoch = FIRST_EPOCH;
  /** The volume epoch in which a mark was set last. */
  epochOfLastMark: Epoch = FIRST_EPOCH;
  /** Every mark that the volume has ever had. */
  readonly everMarked = new Set<Lsn>();
  /** What the archiver has said last of its bucket. */
  restorable: Restorable = NOTHING_RESTORABLE;
  /** The latest uptime that the archiver's last audit has seen. */
  audited = 0;
  /** The read view that is open on each replica. */
  readonly views = new Map<InstanceId, string>();
  readonly #statuses = new Map<PgId, GroupStatus>();
  readonly #members = new Map<PgId, readonly SegmentId[]>();

  /** Takes a message of an actor. */
  onMessage(from: Address, message: Message): void {
    switch (message.type) {
      case "allocated":
        this.allocated = message.records;
        break;
      case "status":
        this.#noteStatus(from, message.status);
        break;
      case "committed":
        this.commits++;
        this.busy.delete(from);
        break;
      case "marked":
        this.epochOfLastMark = message.epoch;
        this.everMarked.add(message.point);
        break;
      case "restorable":
        if (from !== ARCHIVER) break;
        this.restorable = message.restorable;
        this.audited = message.audited;
        break;
      case "marks":
        this.epoch = message.epoch;
        this.marks = message.marks;
        this.undoneMarks = message.undoneMarks;
    }
  }

  #noteStatus(pg: PgId, status: GroupStatus): void {
    this.#statuses.set(pg, status);
    this.#members.set(pg, Object.keys(allMembers(status.configuration)));
  }

  /** What a group has said last about its members. Absent until the group has started. */
  statusOf(pg: PgId): GroupStatus | undefined {
    return this.#statuses.get(pg);
  }

  /** The members of a group. Empty until the group has started. */
  membersOf(pg: PgId): readonly SegmentId[] {
    return this.#members.get(pg) ?? [];
  }
}
