/**
 * The moves of writers: allocation, undo, and the messages between the post-recovery writer and
 * segments.
 *
 * @module
 */
import type { LocalState } from "../checker/mod.ts";
import { move } from "./bounded_system.ts";
import { type Lsn, NO_LSN, type PgId } from "../protocol/terms.ts";
import { NEW_VOLUME, type WorkloadRecord } from "../protocol/writer_state.ts";
import type { Bounds } from "./bounds.ts";
import { give } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import { newWriterMemberPipeline } from "./member_network.ts";
import { deliverAck, deliverGossip, deliverRecord } from "./network.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** The volume is created, and its first writer allocates LSNs for mini-transactions. */
export function writerMoves({ volume, lal, recovery }: Bounds): StorageMove[] {
  const window = recovery?.backtrackTo === undefined ? undefined : { keepFrom: NO_LSN };
  const create = [
    give("volume", { type: "create", plan: volume, ...window }),
    give("writer", { type: "open", ...window && { start: { ...NEW_VOLUME, ...window } } }),
  ];
  return [
    {
      name: "volume.creates",
      label: { action: "create", lal },
      plan: (state) => state.local("volume").matches("absent") ? create : undefined,
    },
    {
      name: "writer.allocates",
      label: { action: "allocate" },
      plan: () => [give("writer", { type: "allocate" })],
    },
  ];
}

/**
 * The moves of the post-recovery writer, whose LSNs are above every range that a recovery may
 * annul.
 *
 * @throws {RangeError} If LAL is so small that an LSN could belong to either writer.
 */
export function newWriterMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
): StorageMove[] {
  const lsns = (pg: PgId) => newWriterLsnsOfGroup(bounds, pg);
  return [
    whileOpen(
      move(
        "newWriter.allocates",
        { action: "allocate" },
        () => [give("newWriter", { type: "allocate" })],
      ),
    ),
    ...undoMoves(bounds),
    ...locations.flatMap((location) =>
      lsns(location.pg).flatMap((lsn) => [
        ...bounds.membership ? newWriterMemberPipeline(location, lsn) : [
          deliverRecord(location, lsn, "store", "newWriter"),
          ...location.peers.map((peer) => deliverGossip(location, peer, lsn)),
        ],
        whileOpen(deliverAck(location, lsn, "newWriter")),
      ])
    ),
  ];
}

/** The post-recovery writer undoes changes, in a workload with transactions. */
function undoMoves({ workload }: Bounds): StorageMove[] {
  if (workload.flat().every(({ txn }) => txn === undefined)) return [];
  const undo = give("newWriter", { type: "undo" }, { undone: "recovery" });
  return [move("newWriter.undoes", { action: "undo" }, () => [undo])];
}

const isOpen = (recovery: LocalState): boolean => recovery.matches("open");

/**
 * Restricts a move to states in which the volume is open. A crashed instance must recover first.
 */
function whileOpen({ plan, ...move }: StorageMove): StorageMove {
  return { ...move, plan: (state) => state.part("recovery", isOpen) ? plan(state) : undefined };
}

/**
 * The LSNs that the next writer may allocate to the records of a group. Move names contain these
 * LSNs.
 */
function newWriterLsnsOfGroup(bounds: Bounds, pg: PgId): Lsn[] {
  const first = bounds.workload.flat();
  const lsns = newWriterLsns(bounds, (draft) => draft.pg === pg);
  const shared = lsns.find((lsn) => first[Number(lsn) - 1]?.pg === pg);
  if (shared === undefined) return lsns;
  throw new RangeError(
    `LAL ${bounds.lal} is too small for a recovery: LSN ${shared} of group ${pg} may be a record ` +
      `of the first writer, or of the next. ${first.length}, the records of the first, is enough`,
  );
}

/** Every LSN that the post-recovery writer may allocate to a record that satisfies `isOne`. */
export function newWriterLsns(
  { workload, lal, recovery }: Bounds,
  isOne: (draft: WorkloadRecord) => boolean,
): Lsn[] {
  const { attempts, workload: next } = recovery!;
  const vdls = [0n, ...workload.flat().map((_, index) => BigInt(index + 1))];
  const lsns = vdls.flatMap((vdl) => {
    const undone = workload.flat().slice(0, Number(vdl)).filter(({ txn }) => txn !== undefined);
    // Compensation records may be interleaved, so any of these LSNs may belong to any record.
    const drafts = [...next.flat(), ...undone];
    const own = drafts.flatMap((draft, index) =>
      undone.length > 0 || isOne(draft) ? [BigInt(index + 1)] : []
    );
    return possibleAnnulmentEnds(vdl, attempts, { lal, most: drafts.length })
      .flatMap((end) => own.map((place) => end + place));
  });
  return [...new Set(lsns)].sort((a, b) => Number(a - b));
}

/**
 * Each LSN at which an annulled range may end after up to `attempts` recoveries: LAL above VDL, or
 * LAL above the records of a later writer, which writes at most `most` records.
 */
function possibleAnnulmentEnds(
  vdl: Lsn,
  attempts: number,
  { lal, most }: { readonly lal: Lsn; readonly most: number },
): Lsn[] {
  const ends = [vdl + lal];
  let last = ends;
  for (let nth = 1; nth < attempts; nth++) {
    last = last.flatMap((end) =>
      Array.from({ length: most + 1 }, (_, written) => end + BigInt(written) + lal)
    );
    ends.push(...last);
  }
  return ends;
}
