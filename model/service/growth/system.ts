/**
 * A system made of a growing volume, a writer instance and a reader instance.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type BoundedSystem,
  contextIn,
  type LabelledMove,
  type Machines,
  move,
  plural,
  type Scopes,
  to,
} from "../../search/bounded_system.ts";
import { type Epoch, FIRST_EPOCH, type PageId } from "../../protocol/terms.ts";
import { engine, type EngineContext } from "./engine.ts";
import { geometry, type GeometryContext } from "./geometry.ts";

/** The size of a volume that grows. */
export interface GrowthBounds {
  /** The pages that may be written, in volume order. */
  readonly pages: readonly PageId[];
  /** The number of pages in a group. A real group holds 10 GB. */
  readonly pagesPerGroup: number;
  /** The initial number of groups. */
  readonly groups: number;
  /** The maximum number of groups. In a real volume, 6,400 groups hold 64 TB. */
  readonly limit: number;
  /** Number of records that are written. */
  readonly records: number;
}

/** The scopes in which a volume grows. */
export const growthScopes: Scopes<GrowthBounds> = {
  growth: {
    summary: "A volume gets a second group while it is written, and is full then.",
    bounds: { pages: ["a", "b", "c", "d", "e"], pagesPerGroup: 2, groups: 1, limit: 2, records: 2 },
  },
  "growth-twice": {
    summary: "A volume grows twice, and not every instance hears of it at once.",
    bounds: { pages: ["a", "b", "c"], pagesPerGroup: 1, groups: 1, limit: 3, records: 2 },
  },
};

/** Describes the bounds in one line, for printing with results. */
export function describeGrowth(bounds: GrowthBounds): string {
  const { pages, pagesPerGroup, groups, limit, records } = bounds;
  return [
    `${plural(groups, "group")} at first, ${limit} at most, ${pagesPerGroup} pages in each`,
    `${plural(records, "record")} of ${plural(pages.length, "page")}`,
    "a writer that crashes, a replica",
  ].join("; ");
}

export type GrowthMachines = Machines<"geometry" | "engine">;

/** The correct machines, for a volume of these bounds. */
export function growthMachines(bounds: GrowthBounds): GrowthMachines {
  return { geometry: geometry(bounds), engine: engine(bounds.pagesPerGroup) };
}

/** A volume that grows. */
export type GrowthSystem = BoundedSystem<GrowthBounds, GrowthActionLabel>;

/** Builds a growing volume from the correct machines, or from mutated machines. */
export function growthSystem(
  name: string,
  bounds: GrowthBounds,
  { geometry, engine }: GrowthMachines = growthMachines(bounds),
): GrowthSystem {
  return {
    name,
    bounds,
    actors: { geometry, writer: engine, replica: engine },
    moves: growthMoves(bounds),
  };
}

/** The two instances of the growth model: a writer and a reader. */
export type GrowthInstance = "writer" | "replica";

export const geometryIn = (state: GlobalState): GeometryContext => contextIn(state, "geometry");

/** The context of an instance in a system state. */
export function engineIn(state: GlobalState, instance: GrowthInstance): EngineContext {
  return contextIn(state, instance);
}

/** Was the volume created? */
export function isCreated(state: GlobalState): boolean {
  return !state.part("geometry", isAbsent);
}

const isFull = (geometry: LocalState): boolean => geometry.matches("full");
const isAbsent = (geometry: LocalState): boolean => geometry.matches("absent");

/** The label of a move in the growth model. */
export type GrowthActionLabel =
  | { readonly action: "create" | "grow" | "refuse" | "crash" }
  | { readonly action: "open" | "learn"; readonly instance: GrowthInstance }
  | { readonly action: "write"; readonly page: PageId }
  | { readonly action: "read"; readonly page: PageId; readonly instance: GrowthInstance };

/** A move of a volume that grows. */
export type GrowthMove = LabelledMove<GrowthActionLabel>;

function growthMoves({ pages, groups, limit, records }: GrowthBounds): GrowthMove[] {
  const epochs = Array.from({ length: limit - groups + 1 }, (_, nth) => FIRST_EPOCH + nth);
  return [
    move("volume.creates", { action: "create" }, () => [to("geometry", "create")]),
    ...epochs.map(grow),
    move("writer.is.refused.more", { action: "refuse" }, (state) => {
      const { epoch: seenEpoch } = engineIn(state, "writer");
      return state.part("geometry", isFull)
        ? [to("writer", "askForGroup", { seenEpoch }, { grow: "geometry", refuse: "writer" })]
        : undefined;
    }),
    move("writer.crashes", { action: "crash" }, () => [to("writer", "crash")]),
    ...(["writer", "replica"] as const).flatMap((instance) => [
      tellGeometry("open", instance),
      tellGeometry("learn", instance),
      ...pages.map((page, nth) =>
        move(
          `${instance}.reads.${page}`,
          { action: "read", page, instance },
          () => [to(instance, "read", { page, nth })],
        )
      ),
    ]),
    ...pages.map((page, nth) =>
      move(
        `writer.writes.${page}`,
        { action: "write", page },
        (state) =>
          engineIn(state, "writer").log.length < records
            ? [to("writer", "write", { page, nth })]
            : undefined,
      )
    ),
  ];
}

/** The writer's request for a new group arrives, possibly late or duplicated. */
function grow(seenEpoch: Epoch): GrowthMove {
  return move(
    `volume.grows.at.epoch.${seenEpoch}`,
    { action: "grow" },
    (state) =>
      state.part("geometry", isFull)
        ? undefined
        : [to("writer", "askForGroup", { seenEpoch }, { grow: "geometry" })],
  );
}

function tellGeometry(action: "open" | "learn", instance: GrowthInstance): GrowthMove {
  return move(
    `${instance}.${action}s`,
    { action, instance },
    () => [to("geometry", "tellGeometry", { as: action }, { [action]: instance })],
  );
}
