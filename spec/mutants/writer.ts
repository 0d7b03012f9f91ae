/**
 * Mutants of the writer: bugs in LSN allocation, durability tracking and commit acknowledgement.
 *
 * @module
 */
import { assign, enqueueActions } from "xstate";
import {
  type Bounds,
  CLIENT,
  type Emitted,
  fullMembers,
  hasQuorum,
  holders,
  knownAfterAck,
  knownGroup,
  type Lsn,
  maxLsn,
  meets,
  type MessageOf,
  minLsn,
  nextMtr,
  NO_LSN,
  type PendingCommit,
  pgclOfEachGroup,
  pgmrplOf,
  vdlOf,
  withEntry,
  type WriterContext,
} from "../../model/basics.ts";
import { emit, newWriterConfig, writerConfig } from "../../model/mod.ts";
import { configOf, type Replacement, type StorageMutant } from "./mutant.ts";
import { type Rule } from "../designs/design.ts";

const committed = ({ txn, scn }: PendingCommit): Emitted => (
  { type: "committed", txn, scn, address: [CLIENT] }
);

/**
 * The rules of a writer that acknowledges any waiting commit that passes a test, and not only the
 * oldest commit.
 */
function acknowledgingWhere(passes: (context: WriterContext, scn: Lsn, bounds: Bounds) => boolean) {
  const first = (context: WriterContext, bounds: Bounds) =>
    context.commitQueue.find(({ scn }) => passes(context, scn, bounds));
  const guard: Rule = {
    rule: "writer.isAtOrBelowVdl",
    replacementFor: (bounds: Bounds) => ({ context }: { context: WriterContext }) =>
      first(context, bounds) !== undefined,
    also: {
      rule: "writer.tellClient",
      replacementFor: (bounds: Bounds) =>
        emit(({ context }) => committed(first(context as WriterContext, bounds)!)),
    },
  };
  return {
    rule: "writer.acknowledgeCommit",
    also: guard,
    replacementFor: (bounds: Bounds): Replacement<StorageMutant, "writer.acknowledgeCommit"> =>
      assign(({ context }) => {
        const commit = first(context, bounds)!;
        const commitQueue = context.commitQueue.filter((other) => other !== commit);
        return { commitQueue, acknowledged: [...context.acknowledged, commit.txn] };
      }),
  } as const;
}

export const writerMutants: readonly StorageMutant[] = [
  // LSN allocation, and the starting state of a writer after a recovery.
  {
    name: "lal-ignored",
    summary: "LSNs are allocated however far VDL is behind.",
    scope: "mtr",
    caughtBy: "L6",
    rule: "writer.isWithinLal",
    replacement: () => true,
  },
  {
    name: "lal-record-by-record",
    summary: "An MTR is allocated record by record, and LAL stops it halfway.",
    scope: "long-mtr",
    caughtBy: "C4",
    rule: "writer.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({ batch: nextMtr(context, writerConfig(bounds)).slice(0, 1) })),
  },
  {
    name: "cpl-on-every-record",
    summary: "Every record is marked as a CPL, not only the last of its MTR.",
    scope: "mtr",
    caughtBy: "L10",
    rule: "writer.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({
        batch: nextMtr(context, writerConfig(bounds)).map((record) => ({ ...record, cpl: true })),
      })),
  },
  {
    name: "lsn-given-twice",
    summary: "Every MTR starts again at LSN 1.",
    scope: "tiny",
    caughtBy: "L1",
    rule: "writer.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({
        batch: nextMtr(context, writerConfig(bounds)).map((record, i) => ({
          ...record,
          lsn: BigInt(i + 1),
        })),
      })),
  },
  {
    name: "back-link-across-groups",
    summary: "The back-link names the record before it in the volume, not in its group.",
    scope: "two-groups",
    caughtBy: "L7b",
    rule: "writer.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({
        batch: nextMtr(context, writerConfig(bounds)).map((record, i, batch) => ({
          ...record,
          prev: [...context.log, ...batch.slice(0, i)].at(-1)?.lsn ?? NO_LSN,
        })),
      })),
  },
  {
    name: "annulled-lsns-reused",
    summary: "The writer after a recovery allocates the LSNs right above VDL, which are annulled.",
    scope: "recovery",
    caughtBy: "L1",
    rule: "newWriter.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({
        batch: nextMtr(context, newWriterConfig(bounds)).map((record, i) => ({
          ...record,
          lsn: context.start.vdl + BigInt(i + 1),
        })),
      })),
  },
  {
    name: "link-into-the-annulled",
    summary: "The first record after a recovery links to an LSN that is annulled.",
    scope: "recovery",
    caughtBy: "L7b",
    rule: "newWriter.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context }) => ({
        batch: nextMtr(context, newWriterConfig(bounds)).map((record) =>
          record.prev === context.start.vdl ? { ...record, prev: record.prev + 1n } : record
        ),
      })),
  },
  {
    name: "link-to-nothing",
    summary: "The first record after a recovery has no back-link, where the log was collected.",
    scope: "recovery-collected",
    caughtBy: "L7a",
    rule: "newWriter.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context: { log, start } }) => ({
        batch: nextMtr({ log, start: { ...start, collected: {} } }, newWriterConfig(bounds)),
      })),
  },
  {
    name: "collected-commit-done-again",
    summary: "The writer after a recovery repeats a commit whose record was collected.",
    scope: "recovery-collected",
    caughtBy: "C9",
    rule: "newWriter.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context: { log, start } }) => ({
        batch: nextMtr({ log, start: { ...start, inBlocks: [] } }, newWriterConfig(bounds)),
      })),
  },
  {
    name: "undo-skipped",
    summary: "The writer after a recovery undoes nothing.",
    scope: "undo-alone",
    caughtBy: "U1c",
    rule: "newWriter.hasCompensation",
    replacement: () => false,
  },

  // Acks, and the PGCL, VCL and VDL that are derived from them.
  {
    name: "duplicate-ack-counts-twice",
    summary: "A second acknowledgement of one segment is counted as that of another.",
    scope: "tiny",
    caughtBy: "Q3",
    namesCopies: true,
    rule: "writer.countAck",
    replacementFor(bounds) {
      const config = configOf(bounds);
      return assign(({ context, event }) => {
        if (event.type !== "ack") return {};
        const counted = holders(context, event.lsn);
        const free = knownGroup(config, context.members, event.pg).members.find(({ segment }) =>
          !counted.includes(segment)
        )
          ?.segment;
        const segment = counted.includes(event.segment) ? free : event.segment;
        if (segment === undefined) return {};
        const held = knownAfterAck(context, { ...event, segment });
        return { acks: withEntry(context.acks, segment, held) };
      });
    },
  },
  {
    name: "ack-of-an-older-membership",
    summary: "The writer counts an acknowledgement of a membership epoch that it has left.",
    scope: "replacement",
    caughtBy: "Q3",
    rule: "writer.isOfThisMembership",
    replacement: () => true,
  },
  {
    name: "members-never-learned",
    summary: "A writer that is refused for its membership does not ask who the members are now.",
    scope: "repair",
    caughtBy: "C4",
    rule: "writer.learnMembership",
    replacement: () => {},
  },
  {
    name: "acks-outlive-membership",
    summary: "A writer that learns new members counts its earlier acknowledgements against them.",
    scope: "recovery-joint-alive",
    caughtBy: "D1a",
    rule: "writer.forgetAcks",
    replacement: enqueueActions(({ enqueue }) => {
      enqueue("advancePgcl");
      enqueue("advanceVcl");
      enqueue("advanceVdl");
    }),
  },
  {
    name: "ack-at-three",
    summary: "Three acknowledgements of six are taken for a write quorum.",
    scope: "small",
    caughtBy: "D1b",
    rule: "writer.advancePgcl",
    replacementFor(bounds) {
      const config = configOf(bounds);
      return assign(({ context }) => ({
        pgcl: pgclOfEachGroup(context, config, ({ lsn }) => holders(context, lsn).length >= 3),
      }));
    },
  },
  {
    name: "ack-of-a-replaced-copy",
    summary: "The writer still counts a segment after another has taken its place.",
    scope: "repair",
    caughtBy: "Q3",
    rule: "writer.advancePgcl",
    replacementFor(bounds) {
      const config = configOf(bounds);
      return assign(({ context }) => ({
        pgcl: pgclOfEachGroup(
          context,
          config,
          (record) =>
            context.members[record.pg]?.configuration.memberships.length === 1
              ? holders(context, record.lsn).length >= 2
              : hasQuorum(context, config, record),
        ),
      }));
    },
  },
  {
    name: "quorum-of-the-first-group",
    summary: "The write rule of the first group is applied to every group.",
    scope: "unequal-groups",
    caughtBy: "D1b",
    rule: "writer.advancePgcl",
    replacementFor(bounds) {
      const config = configOf(bounds);
      const { write } = Object.values(config.groups)[0]!;
      return assign(({ context }) => ({
        pgcl: pgclOfEachGroup(
          context,
          config,
          ({ lsn, pg }) => meets(write, holders(context, lsn), config.groups[pg]!.members),
        ),
      }));
    },
  },
  {
    name: "three-tails-are-enough",
    summary: "The writer takes three tail segments for a write quorum.",
    scope: "full-tail",
    caughtBy: "G3",
    rule: "writer.advancePgcl",
    replacementFor(bounds) {
      const config = configOf(bounds);
      const tails = Object.values(config.groups).flatMap(({ members }) =>
        members.filter(({ kind }) => kind === "tail").map(({ segment }) => segment)
      );
      return assign(({ context }) => ({
        pgcl: pgclOfEachGroup(context, config, (record) =>
          hasQuorum(context, config, record) ||
          tails.every((copy) => context.acks[copy]?.includes(record.lsn))),
      }));
    },
  },
  {
    name: "vcl-is-the-greatest-pgcl",
    summary: "VCL is the greatest PGCL of the volume.",
    scope: "two-groups",
    caughtBy: "L4",
    rule: "writer.advanceVcl",
    replacement: assign(({ context }) => ({ vcl: maxLsn(NO_LSN, ...Object.values(context.pgcl)) })),
  },
  {
    name: "vcl-is-the-least-pgcl",
    summary: "VCL is the least PGCL of the volume: it stands still while one group is idle.",
    scope: "two-of-three-each",
    caughtBy: "C4",
    rule: "writer.advanceVcl",
    replacement: assign(({ context }) => ({ vcl: minLsn(...Object.values(context.pgcl)) })),
  },
  {
    name: "vcl-skips-a-hole",
    summary: "VCL is the highest record that has a quorum, whatever is missing below it.",
    scope: "tiny",
    caughtBy: "L4",
    rule: "writer.advanceVcl",
    replacementFor(bounds) {
      const config = configOf(bounds);
      return assign(({ context }) => {
        const durable = context.log.filter((record) => hasQuorum(context, config, record));
        return { vcl: maxLsn(NO_LSN, ...durable.map(({ lsn }) => lsn)) };
      });
    },
  },
  {
    name: "vdl-is-vcl",
    summary: "VDL is VCL, be it a CPL or not.",
    scope: "mtr",
    caughtBy: "L5a",
    rule: "writer.advanceVdl",
    replacement: assign(({ context }) => ({ vdl: context.vcl })),
  },
  {
    name: "vdl-is-the-next-cpl",
    summary: "VDL is the first CPL at or above VCL, not the last one at or below it.",
    scope: "mtr",
    caughtBy: "L5b",
    rule: "writer.advanceVdl",
    replacement: assign(({ context: { log, vcl, vdl } }) => ({
      vdl: vcl === NO_LSN ? NO_LSN : log.find(({ lsn, cpl }) => cpl && lsn >= vcl)?.lsn ?? vdl,
    })),
  },
  {
    name: "vdl-of-the-last-ack",
    summary:
      "VDL is computed from the record acknowledged last, so a late acknowledgement takes it back.",
    scope: "tiny",
    caughtBy: "L8",
    rule: "writer.advanceVdl",
    replacement: assign(({ context: { log, vcl }, event }) =>
      event.type === "ack" ? { vdl: vdlOf(log, minLsn(vcl, event.lsn)) } : {}
    ),
  },
  {
    name: "pgmrpl-of-the-last-replica-heard",
    summary: "A writer keeps the read point of the replica that it heard last, not the lowest.",
    scope: "replica-pair",
    caughtBy: "G1",
    rule: "writer.gatherReadPoint",
    replacement: assign(({ context: { replicaReadPoints, vdl }, event }) => {
      if (event.type !== "join" && event.type !== "hear") return {};
      const last = event.type === "hear" ? event.readPoint : vdl;
      const replicas = [...Object.keys(replicaReadPoints), event.from].sort();
      return { replicaReadPoints: Object.fromEntries(replicas.map((id) => [id, last])) };
    }),
  },
  {
    name: "all-replicas-forgotten",
    summary: "When one replica is gone, a writer forgets the read points of all.",
    scope: "replica-pair",
    caughtBy: "G1",
    rule: "writer.forgetReader",
    replacement: assign({ replicaReadPoints: {} }),
  },
  {
    name: "replica-taken-for-current",
    summary:
      "A writer that hears of a replica takes its own VDL for the read point of the replica.",
    scope: "replica-behind",
    caughtBy: "G1",
    rule: "writer.gatherReadPoint",
    replacement: assign(({ context: { replicaReadPoints, vdl }, event }) =>
      "from" in event ? { replicaReadPoints: withEntry(replicaReadPoints, event.from, vdl) } : {}
    ),
  },
  {
    name: "pgmrpl-of-replicas-alone",
    summary: "A writer that has replicas leaves its own reads out of PGMRPL.",
    scope: "replica-beside-reads",
    caughtBy: "G1",
    rule: "writer.sendPgmrpl",
    replacementFor: (bounds) =>
      emit(({ context, event }) => {
        const { pg, readPoint } = event as MessageOf<"tellPgmrpl">;
        const isAlone = Object.keys(context.replicaReadPoints).length === 0;
        const pgmrpl = pgmrplOf(context, pg, isAlone ? readPoint : context.vdl);
        const address = fullMembers(context, configOf(bounds), pg);
        return { type: "collect", pgmrpl, epoch: context.start.epoch, address };
      }),
  },
  {
    name: "pgmrpl-without-replicas",
    summary: "A writer does not ask its replicas for their read points.",
    scope: "replica-collect",
    caughtBy: "G1",
    rule: "writer.gatherReadPoint",
    replacement: () => {},
  },

  // Commits.
  {
    name: "fire-and-forget",
    summary: "A commit is acknowledged when its record is written, before any segment has it.",
    scope: "tiny",
    caughtBy: "C1",
    rule: "writer.queueCommits",
    replacement: enqueueActions(({ context: { batch }, enqueue }) => {
      for (const { commits: txn, lsn: scn } of batch) {
        if (txn === undefined) continue;
        enqueue.emit(committed({ txn, scn }));
        enqueue.assign(({ context }) => ({ acknowledged: [...context.acknowledged, txn] }));
      }
    }),
  },
  {
    name: "own-record-only",
    summary:
      "A commit is acknowledged when its own record has a quorum, a lower LSN missing or not.",
    scope: "tiny",
    caughtBy: "C2",
    ...acknowledgingWhere((context, scn, bounds) =>
      context.log.some((record) =>
        record.lsn === scn && hasQuorum(context, configOf(bounds), record)
      )
    ),
  },
  {
    name: "own-group-only",
    summary: "A commit looks at the PGCL of its own group only.",
    scope: "two-groups",
    caughtBy: "C2",
    ...acknowledgingWhere(({ log, pgcl }, scn) =>
      log.some(({ lsn, pg }) => lsn === scn && scn <= pgcl[pg]!)
    ),
  },
  {
    name: "commit-by-vcl",
    summary: "A commit is tested against VCL, though its record need not be a CPL.",
    scope: "mtr",
    caughtBy: "C1",
    rule: "writer.isAtOrBelowVdl",
    replacement: ({ context: { commitQueue, vcl } }) => commitQueue[0]!.scn <= vcl,
  },
  {
    name: "strictly-below-vdl",
    summary: "A commit waits until its SCN is below VDL, not at it: the last one waits for ever.",
    scope: "tiny",
    caughtBy: "C4",
    rule: "writer.isAtOrBelowVdl",
    replacement: ({ context: { commitQueue, vdl } }) => commitQueue[0]!.scn < vdl,
  },
  {
    name: "acknowledged-again",
    summary: "A commit stays on the queue until it has been acknowledged a second time.",
    scope: "tiny",
    caughtBy: "C3",
    rule: "writer.acknowledgeCommit",
    replacement: assign(({ context: { commitQueue, acknowledged } }) => {
      const { txn } = commitQueue[0]!;
      const left = acknowledged.includes(txn) ? commitQueue.slice(1) : commitQueue;
      return { commitQueue: left, acknowledged: [...acknowledged, txn] };
    }),
  },
  {
    name: "commit-waits-for-replicas",
    summary: "A commit is acknowledged only once every replica has its records, too.",
    scope: "replica-lag",
    caughtBy: "C4",
    liveness: true,
    rule: "writer.isAtOrBelowVdl",
    replacement: ({ context: { commitQueue, vdl, replicaReadPoints } }) =>
      commitQueue[0]!.scn <= minLsn(vdl, ...Object.values(replicaReadPoints)),
  },
];
