/**
 * The moves of a reader: page requests, replies from segments, and reads in a read view.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState } from "../checker/mod.ts";
import { move } from "./bounded_system.ts";
import { knownEpoch } from "../protocol/configuration.ts";
import {
  type Lsn,
  membershipStamp,
  type PageId,
  type PgId,
  type RedoRecord,
} from "../protocol/terms.ts";
import {
  lastLsnOf,
  nextCompensation,
  type WriterContext,
  type WriterStart,
} from "../protocol/writer_state.ts";
import type { Bounds, ReadBounds } from "./bounds.ts";
import type { Routes } from "./deliveries.ts";
import type { ActionLabel, StorageMove } from "./labels.ts";
import { epochOfWriter, type WriterRole } from "./network.ts";
import type { ReaderContext, ReaderEvent } from "./reader.ts";
import type { SegmentLocation } from "./segment_locations.ts";

export function readerIn(state: GlobalState): ReaderContext {
  return state.local("reader").context;
}

/** The writer instance that reads: the first writer, or the writer that opens after a recovery. */
export function readingWriter(state: GlobalState, { recovery }: Bounds): WriterRole {
  return recovery && !state.part("newWriter", isClosed) ? "newWriter" : "writer";
}

/** The group's last record at or below the lowest read point that the reader announced. */
export function lowestReadPoint(state: GlobalState, bounds: Bounds, pg: PgId): Lsn {
  const lowest = state.part("reader", lowestOf);
  return lastLsnUpTo(state, bounds, pg, lowest);
}

/** Every move of a reader, and the answers of segments. */
export function readMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
  reads: ReadBounds,
): StorageMove[] {
  const pages = Object.keys(reads.pages);
  /** The reader is part of the writer instance, and so knows the writer's VDL. */
  const step = (name: string, label: ActionLabel, eventAt: (vdl: Lsn) => ReaderEvent) =>
    move(`reader.${name}`, label, (state) => toReader(eventAt(vdlIn(state, bounds))));
  return [
    step("opens.a.view", { action: "view" }, (vdl) => ({ type: "openView", pages, vdl })),
    move("reader.closes.its.view", { action: "view" }, () => toReader({ type: "closeView" })),
    ...pages.flatMap((page) => [
      ask(bounds, page, reads.pages[page]!),
      step(`reads.${page}`, { action: "look", page }, (vdl) => ({ type: "look", page, vdl })),
      step(`drops.${page}`, { action: "evict", page }, (vdl) => ({ type: "evict", page, vdl })),
    ]),
    step(
      "announces.its.lowest.read.point",
      { action: "announce" },
      (vdl) => ({ type: "announce", vdl }),
    ),
    ...locations.flatMap((location) => serveMoves(location, bounds, reads)),
  ];
}

/** Extends a move with the reader's part: opening, applying changes to pages, or closing. */
export function withReader(move: StorageMove, bounds: Bounds, reads: ReadBounds): StorageMove {
  const joining = readerPart(move, bounds, reads);
  return joining === undefined ? move : {
    ...move,
    plan(state) {
      const plan = move.plan(state);
      return plan && [...plan, ...joining(state, plan)];
    },
  };
}

type ReaderPart = (state: GlobalState, plan: readonly Delivery[]) => Delivery[];

function readerPart(
  { label }: StorageMove,
  { recovery }: Bounds,
  reads: ReadBounds,
): ReaderPart | undefined {
  // The pages of a new volume are empty, so they need not be read.
  const empty = Object.fromEntries(Object.keys(reads.pages).map((page) => [page, []]));
  if (label.action === "create") return () => toReader({ type: "open", cache: empty });
  if (label.action === "allocate" || label.action === "undo") {
    const recordsOf = label.action === "undo" ? compensationOf : batchOf;
    return (state, [delivery]) =>
      toReader({ type: "apply", records: state.part(delivery!.to, recordsOf) });
  }
  if (label.action !== "recover") return undefined;
  const isDead = recovery?.writer === "dead";
  if (label.step === "start") return isDead ? () => toReader({ type: "close" }) : undefined;
  if (label.step !== "open") return undefined;
  // A crashed writer restarts with its surviving cache. A different instance starts with an empty
  // cache.
  return (state) =>
    toReader(
      isDead
        ? { type: "reopen", vdl: state.part("recovery", recoveredVdl) }
        : { type: "open", cache: {} },
    );
}

function ask(bounds: Bounds, page: PageId, pg: PgId): StorageMove {
  return {
    name: `reader.asks.for.${page}`,
    label: { action: "ask", page },
    plan(state) {
      const vdl = vdlIn(state, bounds);
      const needs = lastLsnUpTo(state, bounds, pg, vdl);
      return toReader({ type: "ask", page, vdl, needs });
    },
  };
}

/** A segment answers with a page. */
function serveMoves(
  { segment, pg, kind }: SegmentLocation,
  bounds: Bounds,
  reads: ReadBounds,
): StorageMove[] {
  if (kind === "tail") return [];
  const pages = Object.keys(reads.pages).filter((page) => reads.pages[page] === pg);
  return pages.map((page) => ({
    name: `${segment}.serves.${page}`,
    label: { action: "serve", segment, page },
    plan(state) {
      const writer = readingWriter(state, bounds);
      const epoch = state.part(writer, epochOfWriter);
      const stamp = membershipStamp(knownEpoch(state.part(writer, membersOf), pg));
      const routes: Routes = { serve: segment, answer: "reader" };
      return toReader({ type: "tellRequest", page, epoch, ...stamp }, routes);
    },
  }));
}

function toReader(event: ReaderEvent, routes?: Routes): Delivery[] {
  return [{ to: "reader", event: { ...event }, ...routes && { routes } }];
}

function vdlIn(state: GlobalState, bounds: Bounds): Lsn {
  return state.part(readingWriter(state, bounds), vdlOf);
}

/** The last record of a group at or below a point. */
function lastLsnUpTo(state: GlobalState, bounds: Bounds, pg: PgId, point: Lsn): Lsn {
  const by = readingWriter(state, bounds);
  return lastLsnOf(state.part(by, logOf), pg, state.part(by, collectedOf), point);
}

type Writer = { readonly context: WriterContext };

const isClosed = (writer: LocalState): boolean => writer.matches("closed");
const vdlOf = ({ context }: Writer): Lsn => context.vdl;
const logOf = ({ context }: Writer): readonly RedoRecord[] => context.log;
const collectedOf = ({ context }: Writer): WriterStart["collected"] => context.start.collected;
const membersOf = ({ context }: Writer): WriterContext["members"] => context.members;
const batchOf = ({ context }: Writer): readonly RedoRecord[] => context.batch;
const compensationOf = ({ context }: Writer): readonly RedoRecord[] => nextCompensation(context);
const recoveredVdl = ({ context }: LocalState): Lsn => context.recovered.vdl;
/** The lowest read point of a reader, as last announced. */
export const lowestOf = ({ context }: LocalState): Lsn => context.lowest;
