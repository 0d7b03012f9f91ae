/**
 * A source volume and its clone, both on the storage machines. The source writes and collects its
 * log while the clone pins a point, forks the segments, recovers, and commits.
 *
 * The actors of the source are `writer`, and those whose names begin with `source/`. The clone has
 * the others. A record is stored and acknowledged in one step, and segments do not gossip.
 *
 * @module
 */
import type {
  Delivery,
  GlobalState,
  LocalState,
  Machine,
  Move,
  Renaming,
  System,
} from "../checker/mod.ts";
import { clone, forkRequests } from "../protocol/clone.ts";
import { AZS } from "../protocol/layout.ts";
import { CLONER, inVolume, type Message } from "../protocol/messages.ts";
import { segment } from "../protocol/segment.ts";
import { FIRST_EPOCH, type Lsn, type VolumeId } from "../protocol/terms.ts";
import { lossy } from "./bounded_system.ts";
import { type Bounds, isLeftOut, tiny } from "./bounds.ts";
import { OUTBOXES, trimLog, withOutboxes } from "./cold_log_moves.ts";
import { give, type Routes } from "./deliveries.ts";
import type { WriterRole } from "./network.ts";
import { requestMoves } from "./recovery_moves.ts";
import { type SegmentLocation, segmentLocations } from "./segment_locations.ts";
import { collectLog, lsnsReaching } from "./segment_moves.ts";
import { segmentSymmetries } from "./symmetry.ts";
import { type StorageMachines, storageMachines, writerConfig } from "./system.ts";
import { newWriterLsns } from "./writer_moves.ts";

/** The name of the volume that is cloned. */
export const FORK_SOURCE: VolumeId = "source";

/** The name of the new volume. */
export const FORK_CLONE: VolumeId = "clone";

/** The bounds of a source of one group. `recovery` is the first recovery of the clone. */
export interface ForkBounds extends Bounds {
  /** The fork point. The clone is ordered while the VDL of the source is at this LSN. */
  readonly forkAt: Lsn;
}

/** The machines of a source and its clone. */
export type ForkMachines = StorageMachines & { readonly clone: Machine };

/** The scopes of a source and its clone. */
export const forkScopes = {
  fork: {
    summary: "A clone is made while its source writes and collects, then recovers and commits.",
    bounds: {
      ...tiny,
      lal: 2n,
      background: "merged",
      forkAt: 1n,
      recovery: {
        attempts: 1,
        writer: "alive",
        absent: ["a1"],
        workload: [[{ pg: "p1", commits: "T3" }]],
      },
    },
  },
  "cold-fork": {
    summary: "A clone shares the cold log of its source, and a disk is destroyed.",
    bounds: {
      ...tiny,
      hasColdLog: true,
      lal: 2n,
      background: "merged",
      destroyed: [["c1"]],
      leftOut: ["c1.forks", "c1.starts", "c1.stores"],
      forkAt: 1n,
      recovery: {
        attempts: 1,
        writer: "alive",
        absent: ["c1"],
        workload: [[{ pg: "p1", commits: "T3" }]],
      },
    },
  },
} satisfies Record<string, { readonly summary: string; readonly bounds: ForkBounds }>;

/** The correct machines. Segments start `empty`, and answer repeated requests. */
export function forkMachines(bounds: ForkBounds): ForkMachines {
  return { ...storageMachines(bounds), segment, clone };
}

/** Builds a source and its clone from the correct machines, or from mutated machines. */
export function forkSystem(name: string, bounds: ForkBounds, machines: ForkMachines): System {
  const locations = segmentLocations(bounds);
  const { segment: _, ...others } = machines;
  const actors: Record<string, Machine> = { ...others, [SOURCE_METADATA]: machines.volume };
  if (bounds.hasColdLog) Object.assign(actors, OUTBOXES);
  const copy = machines.segment;
  for (const { segment } of locations) {
    actors[segment] = copy;
    actors[inVolume(FORK_SOURCE, segment)] = copy;
  }
  const moves = [
    ...sourceMoves(locations, bounds),
    ...pinMoves(bounds),
    ...locations.flatMap((location) => forkMoves(location, bounds)),
    ...cloneMoves(locations, bounds),
    ...(bounds.destroyed ?? []).map(destroyDisks),
  ].filter(({ name }) => !isLeftOut(bounds, name));
  return {
    name,
    actors,
    moves: moves.map((one) => withOutboxes(one, bounds)),
    symmetry: segmentSymmetries(bounds).map(inBothVolumes),
    sets: Object.values(writerConfig(bounds).groups).map(({ members }) => members),
  };
}

/** Renames the segments of the source like those of the clone. */
function inBothVolumes(renaming: Renaming): Renaming {
  const ofSource = Object.entries(renaming).filter(([name]) => !AZS.includes(name))
    .map((pair) => pair.map((segment) => inVolume(FORK_SOURCE, segment)));
  return { ...renaming, ...Object.fromEntries(ofSource) };
}

const SOURCE_METADATA = inVolume(FORK_SOURCE, "volume");

const always = (name: string, ...deliveries: Delivery[]): Move => (
  { name, plan: () => deliveries }
);

function onlyIf(isDue: (state: GlobalState) => boolean, { name, plan }: Move): Move {
  return { name, plan: (state) => isDue(state) ? plan(state) : undefined };
}

/** The segments of the source and of the clone that have one name are on one disk. */
const mount = (actor: string, { segment: disk }: SegmentLocation) =>
  give(actor, { type: "mount", disk });

/** The first probe of the control plane, which takes an empty segment online. */
function probe(
  actor: string,
  { segment: name, pg, kind }: SegmentLocation,
  { hasColdLog }: Bounds,
) {
  const home = { name, pg, kind, ...hasColdLog && { hasColdLog } };
  return give(actor, { type: "probe", home, disk: name });
}

/** Disks are destroyed, each with a segment of the source and one of the clone. */
function destroyDisks(disks: readonly string[]): Move {
  const losses = disks.flatMap((one) => [one, inVolume(FORK_SOURCE, one)])
    .map((actor) => give(actor, { type: "destroy" }));
  const loss = always(`disks.${disks.join(".")}.are.destroyed`, ...losses);
  return { ...onlyIf((state) => state.part(SOURCE_METADATA, isAvailable), loss), fault: true };
}

function store(by: WriterRole, { segment, pg }: SegmentLocation, lsn: Lsn): Move {
  const request = give(
    by,
    { type: "tellRecord", lsn, pg, as: "store" },
    { store: segment, ack: by },
  );
  return always(`${segment}.stores.${lsn}`, request);
}

function sourceMoves(locations: readonly SegmentLocation[], bounds: ForkBounds): Move[] {
  const creation = [
    give(SOURCE_METADATA, { type: "create", plan: bounds.volume }),
    give("writer", { type: "open" }),
    ...locations.flatMap((location) => {
      const source = inVolume(FORK_SOURCE, location.segment);
      return [
        mount(location.segment, location),
        mount(source, location),
        probe(source, location, bounds),
      ];
    }),
  ];
  const own = (one: SegmentLocation) => ({ ...one, segment: inVolume(FORK_SOURCE, one.segment) });
  return [
    always("source.creates", ...creation),
    always("writer.allocates", give("writer", { type: "allocate" })),
    ...bounds.hasColdLog ? [trimLog("writer", bounds)] : [],
    ...locations.flatMap((location) => [
      ...lsnsReaching(location, bounds).map((lsn) => store("writer", own(location), lsn)),
      collectLog(own(location), bounds, "writer"),
    ]).map((one) => ({ ...one, name: one.name.replace("/", ".") })),
  ];
}

/** The source pins the fork point, and repeats it until the clone answers `unpin`. */
function pinMoves({ forkAt: at }: ForkBounds): Move[] {
  const order = { name: FORK_CLONE, source: FORK_SOURCE, at };
  const pin: Routes = { pin: SOURCE_METADATA, hold: "writer", held: SOURCE_METADATA };
  const repeat: Routes = { pinned: CLONER, unpin: SOURCE_METADATA, release: "writer" };
  return [
    always("clone.begins", give(CLONER, { type: "begin", order }, pin)),
    always("clone.hears.of.the.pin", give(SOURCE_METADATA, { type: "probe" }, repeat)),
    { ...always("clone.times.out", give(CLONER, { type: "timeout" })), fault: true },
  ];
}

/**
 * A request to fork arrives, however late and however often. The answer of the clone's segment may
 * be lost. A segment that has not forked when the volume starts may start empty.
 */
function forkMoves(location: SegmentLocation, bounds: Bounds): Move[] {
  const { segment } = location;
  const fork = (name: string, answer: Routes): Move => ({
    name: `${segment}.${name}`,
    plan(state) {
      const request = state.part(CLONER, forkRequestOf);
      const routes: Routes = { inherit: segment, ...answer };
      return request &&
        [lossy(give(inVolume(FORK_SOURCE, segment), request, routes))];
    },
  });
  return [
    fork("forks", { forked: CLONER }),
    fork("forks.unheard", {}),
    onlyIf(hasStarted, always(`${segment}.starts.empty`, probe(segment, location, bounds))),
  ];
}

function forkRequestOf({ context }: LocalState): Message | undefined {
  if (context.point === null) return undefined;
  const { address: _, ...request } = forkRequests(context)[0]!;
  return request;
}

const hasStarted = (state: GlobalState): boolean => state.part("volume", isAvailable);
const isAvailable = (volume: LocalState): boolean => volume.matches("available");

/** The clone's volume starts, is recovered, and commits. */
function cloneMoves(locations: readonly SegmentLocation[], bounds: ForkBounds): Move[] {
  const lsns = newWriterLsns(bounds, () => true);
  return [
    always(
      "clone.starts",
      give(CLONER, { type: "resend" }, { forked: "volume", start: "recovery" }),
    ),
    ...requestMoves(locations, bounds, bounds.recovery!),
    always("recovery.computes", give("recovery", { type: "compute" })),
    always(
      "recovery.opens",
      give("recovery", { type: "open" }, { open: "newWriter" }),
      give("volume", { type: "opened", epoch: FIRST_EPOCH + 1 }, { opened: CLONER }),
    ),
    always("newWriter.allocates", give("newWriter", { type: "allocate" })),
    ...locations.flatMap((location) => lsns.map((lsn) => store("newWriter", location, lsn))),
  ];
}
