/**
 * A family of volumes on one node: each writes, collects its log, and may be cloned, rewound or
 * deleted. All actors run the protocol's machines. A volume has one segment, and each operation is
 * one step, so that the search is about what the node's layers keep. `fork_system.ts` has the steps
 * within the making of a clone.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState, Machine, System } from "../checker/mod.ts";
import { clone } from "../protocol/clone.ts";
import { layers } from "../protocol/layers.ts";
import { inVolume, layersAddress } from "../protocol/messages.ts";
import type { Group } from "../protocol/quorum.ts";
import { recovery } from "../protocol/recovery.ts";
import { segment } from "../protocol/segment.ts";
import { lastApplied, type SegmentContext } from "../protocol/segment_state.ts";
import { type Lsn, NO_LSN, type PageId, type VolumeId } from "../protocol/terms.ts";
import { volume } from "../protocol/volume.ts";
import { writer } from "../protocol/writer.ts";
import { NEW_VOLUME, type WriterContext } from "../protocol/writer_state.ts";
import { contextIn, type Machines, plural, type Scopes } from "./bounded_system.ts";
import { give, type Routes } from "./deliveries.ts";

/** One volume of a family. */
export interface ClonePlan {
  /** The source of a clone. Absent for the first volume. */
  readonly of?: VolumeId;
  /** The volume's mini-transactions, each given as the pages that its records change. */
  readonly workload: readonly (readonly PageId[])[];
  /** The LSNs to which the operator may ask to rewind the volume, once. */
  readonly rewinds?: readonly Lsn[];
}

/** The bounds of a family: a volume with its direct and indirect clones. */
export interface CloneBounds {
  /** The volumes. Each clone is listed after its source. */
  readonly volumes: Readonly<Record<VolumeId, ClonePlan>>;
  /** The most clones that the family may have at once. */
  readonly limit: number;
}

/** The scopes of a family. */
export const cloneScopes: Scopes<CloneBounds> = {
  clone: {
    summary: "Pages are shared and copied on write, and either volume is deleted.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1", "p2"]] },
        v2: { of: "v1", workload: [["p2"]] },
      },
      limit: 1,
    },
  },
  "clone-limit": {
    summary: "A volume gets two clones, and a third is refused until one of them is deleted.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"]] },
        v2: { of: "v1", workload: [] },
        v3: { of: "v1", workload: [] },
        v4: { of: "v1", workload: [] },
      },
      limit: 2,
    },
  },
  "clone-of-clone": {
    summary: "A clone is cloned, and the first two volumes are written to.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1"]] },
        v2: { of: "v1", workload: [["p1"]] },
        v3: { of: "v2", workload: [] },
      },
      limit: 2,
    },
  },
  "clone-of-clone-rewound": {
    summary: "A volume is rewound while a clone of its clone shares the undone record.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1"]], rewinds: [1n] },
        v2: { of: "v1", workload: [] },
        v3: { of: "v2", workload: [] },
      },
      limit: 2,
    },
  },
  "clone-rewound": {
    summary: "A volume or its clone is rewound, also to a point before the clone was made.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1"]], rewinds: [1n] },
        v2: { of: "v1", workload: [["p1"]], rewinds: [1n] },
      },
      limit: 1,
    },
  },
};

/** Describes the bounds in one line, for printing with results. */
export function describeCloneBounds({ volumes, limit }: CloneBounds): string {
  const all = Object.entries(volumes).map(([name, { of, workload, rewinds }]) => {
    const written = `${plural(workload.flat().length, "record")} in ${workload.length} MTR`;
    const rewound = rewinds ? `, rewound to LSN ${rewinds.join(" or ")}` : "";
    return `${name}${of ? ` cloned from ${of}` : ""} (${written}${rewound})`;
  });
  return `volumes ${all.join(", ")}; one segment each; at most ${plural(limit, "clone")} at once`;
}

/** The only group of each volume. */
export const FAMILY_GROUP = "p1";

/** The only segment of each volume. */
export const FAMILY_SEGMENT = "a1";

/** The actor that all volumes share. */
export const FAMILY_LAYERS = layersAddress(FAMILY_SEGMENT);

function configOf(member: string) {
  const one = { count: 1, of: "all" } as const;
  const group: Group = {
    members: [{ segment: member, az: "A", kind: "full" }],
    write: one,
    read: one,
  };
  return { groups: { [FAMILY_GROUP]: group }, lal: 2n, hasColdLog: true, workload: [] };
}

/** The machines that a mutant may change. */
export type CloneMachines = Machines<"volume" | "clone" | "writer" | "segment" | "layers">;

/** The correct machines. */
export function cloneMachines(): CloneMachines {
  return { volume, clone, writer: writer(configOf(FAMILY_SEGMENT)), segment, layers };
}

/** The actors of a volume. The second recovery and the second writer are those of a backtrack. */
export function actorsOfVolume(name: VolumeId) {
  const own = (actor: string) => inVolume(name, actor);
  return {
    volume: own("volume"),
    clone: own("clone"),
    segment: own(FAMILY_SEGMENT),
    recoveries: [own("recovery"), own("newRecovery")],
    writers: [own("writer"), own("newWriter")],
  } as const;
}

/** Builds a family from the correct machines, or from mutated machines. */
export function cloneSystem(name: string, bounds: CloneBounds, machines: CloneMachines): System {
  const actors: Record<string, Machine> = { [FAMILY_LAYERS]: machines.layers };
  for (const own of Object.keys(bounds.volumes).map(actorsOfVolume)) {
    // A recovery knows a segment by the sender of its replies.
    const recovering = recovery(configOf(own.segment));
    for (const role of ["volume", "clone", "segment"] as const) actors[own[role]] = machines[role];
    for (const actor of own.recoveries) actors[actor] = recovering;
    for (const actor of own.writers) actors[actor] = machines.writer;
  }
  const moves = Object.entries(bounds.volumes).flatMap(([name, plan]) =>
    Object.entries({ ...creation(name, bounds), ...operations(name, plan, bounds) })
      .map(([verb, plan]) => ({ name: `${name}.${verb}`, plan }))
  );
  return { name, actors, moves };
}

/** Moves by the part of their names that follows the volume. */
type Moves = Record<string, (state: GlobalState) => Delivery[] | undefined>;

const isAvailable = (volume: LocalState): boolean => volume.matches("available");
const isOpen = (writer: LocalState): boolean => writer.matches("open");

/** The latest writer of a volume, if the volume exists. */
function writerOf(state: GlobalState, name: VolumeId): string | undefined {
  const { volume, writers } = actorsOfVolume(name);
  if (!state.part(volume, isAvailable)) return undefined;
  return writers.findLast((one) => state.part(one, isOpen));
}

/** A request starts the `nth` recovery of a volume, which runs until its writer is open. */
function recovered(name: VolumeId, nth: 0 | 1, request: Delivery): Delivery[] {
  const { volume, segment, recoveries, writers } = actorsOfVolume(name);
  const self = recoveries[nth];
  const routes: Routes = {
    start: self,
    tellFence: self,
    fence: segment,
    fenced: self,
    askForLog: self,
    report: segment,
    answer: self,
    compute: self,
    tellTruncation: self,
    truncate: segment,
    truncated: self,
  };
  return [
    { ...request, routes: { ...request.routes, ...routes } },
    give(self, { type: "open" }, { open: writers[nth], opened: volume }),
  ];
}

/** The first volume is created. A clone is made at the VDL of its source, or refused. */
function creation(name: VolumeId, { volumes, limit }: CloneBounds): Moves {
  const own = actorsOfVolume(name);
  const { of } = volumes[name]!;
  if (of === undefined) {
    const window = Object.values(volumes).some(({ rewinds }) => rewinds) && { keepFrom: NO_LSN };
    const home = {
      name: FAMILY_SEGMENT,
      pg: FAMILY_GROUP,
      kind: "full",
      hasColdLog: true,
    } as const;
    const disk = FAMILY_SEGMENT;
    const deliveries = [
      give(own.volume, { type: "create", plan: { groups: {} }, ...window }),
      ...Object.keys(volumes).map((one) =>
        give(actorsOfVolume(one).segment, { type: "mount", disk })
      ),
      give(own.segment, { type: "probe", home, disk }, { occupy: FAMILY_LAYERS }),
      give(own.writers[0], { type: "open", start: { ...NEW_VOLUME, ...window } }),
    ];
    return { "is.created": () => deliveries };
  }
  const source = actorsOfVolume(of);
  const orderIn = (state: GlobalState) => {
    const clones = Object.keys(volumes).filter((one) => volumes[one]!.of && writerOf(state, one));
    return { name, source: of, clones: clones.length, limit };
  };
  return {
    [`clones.${of}`](state) {
      const writer = writerOf(state, of);
      if (writer === undefined || contextIn<WriterContext>(state, writer).vdl === NO_LSN) return;
      const pin: Routes = { pin: source.volume, hold: writer, held: source.volume };
      const fork: Routes = { fork: source.segment, inherit: own.segment, share: FAMILY_LAYERS };
      const start: Routes = { unpin: source.volume, release: writer, forked: own.volume };
      return [
        give(
          own.clone,
          { type: "begin", order: orderIn(state) },
          { ...pin, pinned: own.clone, ...fork },
        ),
        ...recovered(name, 0, give(own.clone, { type: "forked", from: FAMILY_SEGMENT }, start)),
      ];
    },
    "is.refused"(state) {
      const order = orderIn(state);
      return order.clones < limit ? undefined : [give(own.clone, { type: "begin", order })];
    },
  };
}

/** What is done to a volume while it exists. */
function operations(name: VolumeId, plan: ClonePlan, { volumes }: CloneBounds): Moves {
  const { volume, segment, writers } = actorsOfVolume(name);
  const pg = FAMILY_GROUP;
  const onWriter =
    (
      deliveries: (
        writer: string,
        context: WriterContext,
        state: GlobalState,
      ) => Delivery[] | false,
    ) =>
    (state: GlobalState) => {
      const writer = writerOf(state, name);
      return writer && deliveries(writer, contextIn(state, writer), state) || undefined;
    };
  const store = (writer: string, lsn: Lsn) =>
    give(writer, { type: "tellRecord", lsn, pg, as: "store" }, { store: segment, ack: writer });
  const moves: Moves = {
    // A rewound volume takes no more writes. Only the first record of an MTR is stored at once.
    writes: onWriter((writer, { log, start, vdl }) => {
      const written = log.slice(start.records.length);
      const pages = plan.workload[written.filter(({ cpl }) => cpl).length];
      const last = written.at(-1)?.lsn;
      if (pages === undefined || writer !== writers[0] || (last ?? vdl) > vdl) return false;
      const mtr = pages.map((page) => ({ pg, page }));
      const first = (last ?? start.annulledUpto) + 1n;
      return [give(writer, { type: "submit", mtr }, { allocate: writer }), store(writer, first)];
    }),
    completes: onWriter((writer, { log, vcl }) =>
      log.some(({ lsn }) => lsn > vcl) && [store(writer, vcl + 1n)]
    ),
    collects: onWriter((writer, { vdl, start: { keepFrom = vdl } }, state) => {
      const copy = contextIn<SegmentContext>(state, segment);
      const narrow = give(
        writer,
        { type: "tellWindow", vdl },
        { narrowWindow: volume, keep: writer },
      );
      const build = give(segment, { type: "compact" }, { build: segment });
      return copy.collected < vdl && [
        ...keepFrom < vdl ? [narrow] : [],
        ...lastApplied(copy) < copy.scl ? [build] : [],
        give(writer, { type: "tellPgmrpl", pg }, { collect: segment, advance: FAMILY_LAYERS }),
      ];
    }),
    "is.deleted": onWriter(() => [
      give(volume, { type: "delete" }),
      give(FAMILY_LAYERS, { type: "vacate", from: segment }),
    ]),
  };
  for (const page of new Set(Object.values(volumes).flatMap(({ workload }) => workload.flat()))) {
    moves[`reads.${page}`] = onWriter((writer, { log, vdl }) =>
      log.every(({ lsn }) => lsn <= vdl) &&
      [give(writer, { type: "tellRead", page, pg }, { serve: segment, answer: writer })]
    );
  }
  for (const target of plan.rewinds ?? []) {
    moves[`goes.back.to.${target}`] = onWriter((writer, { vdl, start: { epoch } }) =>
      writer === writers[0] && target < vdl && [
        give(writer, { type: "tellMark", at: target }, { mark: volume }),
        ...recovered(
          name,
          1,
          give(
            volume,
            { type: "backtrack", target, seenEpoch: epoch },
            { seal: writer, sealed: volume },
          ),
        ),
      ]
    );
  }
  return moves;
}
