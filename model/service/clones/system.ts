/**
 * A system made of a family of volumes: a volume, its clones, their clones, and the shared pages.
 *
 * @module
 */
import type { GlobalState } from "../../../checker/mod.ts";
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
import {
  type Lsn,
  NO_LSN,
  type PageId,
  type PhysicalId,
  type VolumeId,
} from "../../protocol/terms.ts";
import { branch, type BranchContext, mtrCount, nextToCoalesce } from "./branch.ts";
import { pages, type PagesContext, physicalName, rewoundPhysicalName } from "./pages.ts";

/** One volume of a family. */
export interface ClonePlan {
  /** The source volume of the clone. Absent for the first volume of the family. */
  readonly of?: VolumeId;
  /** The volume's mini-transactions, each given as the pages that its records change. */
  readonly workload: readonly (readonly PageId[])[];
  /** Whether the volume may be rewound once. A rewound volume is no longer written to or cloned. */
  readonly rewinds?: true;
}

/** The bounds of a family: a volume with all its direct and indirect clones. */
export interface CloneBounds {
  /** The possible volumes. Each clone is listed after its source. */
  readonly volumes: Readonly<Record<VolumeId, ClonePlan>>;
  /** The maximum number of clones that share pages at once. Any further clone is a full copy. */
  readonly sharing: number;
}

export const cloneScopes: Scopes<CloneBounds> = {
  clone: {
    summary: "Pages are shared and copied on write; the clone after the last that may share gets " +
      "copies; any volume is deleted.",
    bounds: {
      volumes: {
        v1: { workload: [["p1", "p2"], ["p1", "p2"]] },
        v2: { of: "v1", workload: [["p2"]] },
        v3: { of: "v1", workload: [] },
      },
      sharing: 1,
    },
  },
  "clone-of-clone": {
    summary: "A clone is cloned, and each of the three volumes is written to.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1"]] },
        v2: { of: "v1", workload: [["p1"]] },
        v3: { of: "v2", workload: [["p1"]] },
      },
      sharing: 2,
    },
  },
  "clone-of-clone-rewound": {
    summary: "A volume is rewound while only a clone of its deleted clone shares its page.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"]], rewinds: true },
        v2: { of: "v1", workload: [] },
        v3: { of: "v2", workload: [] },
      },
      sharing: 2,
    },
  },
  "clone-rewound": {
    summary: "A volume or its clone is rewound, also to a point before the clone was made.",
    bounds: {
      volumes: {
        v1: { workload: [["p1"], ["p1"]], rewinds: true },
        v2: { of: "v1", workload: [["p1"]], rewinds: true },
      },
      sharing: 1,
    },
  },
};

/** Describes the bounds in one line, for printing with results. */
export function describeCloneBounds(bounds: CloneBounds): string {
  const volumes = Object.entries(bounds.volumes).map(([volume, { of, workload }]) => {
    const written = `${plural(workload.flat().length, "record")} in ${workload.length} MTR`;
    return `${volume}${of === undefined ? "" : ` cloned from ${of}`} (${written})`;
  });
  return [
    `volumes ${volumes.join(", ")}`,
    plural(pagesOfVolumes(bounds).length, "page"),
    `${plural(bounds.sharing, "clone")} may share pages`,
    "any volume may be deleted",
    ...mayRewind(bounds) ? ["rewound once"] : [],
  ].join("; ");
}

/** May any volume be rewound? */
export function mayRewind({ volumes }: CloneBounds): boolean {
  return Object.values(volumes).some(({ rewinds }) => rewinds === true);
}

/** Every page that is written, sorted by name. */
function pagesOfVolumes({ volumes }: CloneBounds): PageId[] {
  return [...new Set(Object.values(volumes).flatMap(({ workload }) => workload.flat()))].sort();
}

export type CloneMachines = Machines<"branch" | "pages">;

/** The correct machines, for a family of these bounds. */
export function cloneMachines({ sharing }: CloneBounds): CloneMachines {
  return { branch, pages: pages(sharing) };
}

/** A family of volumes. */
export type CloneSystem = BoundedSystem<CloneBounds, CloneActionLabel>;

/** Builds a family of volumes from the correct machines, or from mutated machines. */
export function cloneSystem(
  name: string,
  bounds: CloneBounds,
  machines: CloneMachines = cloneMachines(bounds),
): CloneSystem {
  const branches = Object.keys(bounds.volumes).map((volume) => [volume, machines.branch] as const);
  return {
    name,
    bounds,
    actors: { ...Object.fromEntries(branches), pages: machines.pages },
    moves: cloneMoves(bounds),
  };
}

/** The context of a volume in a system state. */
export function branchIn(state: GlobalState, volume: VolumeId): BranchContext {
  return contextIn(state, volume);
}

/** The pages of the family in a system state. */
export const pageTableIn = (state: GlobalState): PagesContext => contextIn(state, "pages");

/** The label of a move in a family of volumes. */
export type CloneActionLabel =
  | {
    readonly action: "create" | "allocate" | "complete" | "apply" | "delete";
    readonly volume: VolumeId;
  }
  | { readonly action: "clone"; readonly of: VolumeId; readonly volume: VolumeId }
  | { readonly action: "read"; readonly volume: VolumeId; readonly page: PageId }
  | { readonly action: "rewind"; readonly volume: VolumeId; readonly to: Lsn }
  | { readonly action: "free"; readonly physical: PhysicalId };

/** A move of a family. */
export type CloneMove = LabelledMove<CloneActionLabel>;

function cloneMoves(bounds: CloneBounds): CloneMove[] {
  const pages = pagesOfVolumes(bounds);
  return [
    ...Object.entries(bounds.volumes).flatMap(([volume, plan]) => [
      ...lifeOf(volume, plan),
      ...rewindsOf(volume, plan, recordCount(bounds)),
      ...pages.map((page) => read(volume, page)),
    ]),
    ...physicalNames(bounds).map((physical) =>
      move(`${physical}.is.freed`, { action: "free", physical }, () => [
        to("pages", "free", { physical }),
      ])
    ),
  ];
}

/** A volume is created or cloned, written to, and deleted. */
function lifeOf(volume: VolumeId, { of, workload }: ClonePlan): CloneMove[] {
  const withPages = (action: "create" | "delete") =>
    move(`${volume}.is.${action}d`, { action, volume }, () => [
      to(volume, action, {}, { [action]: "pages" }),
    ]);
  return [
    of === undefined ? withPages("create") : clone(of, volume),
    move(`${volume}.allocates`, { action: "allocate", volume }, (state) => {
      const branch = branchIn(state, volume);
      const pages = branch.rewound ? undefined : workload[mtrCount(branch)];
      return pages && [to(volume, "allocate", { pages })];
    }),
    move(`${volume}.completes`, { action: "complete", volume }, () => [to(volume, "complete")]),
    move(`${volume}.applies`, { action: "apply", volume }, () => [
      to(volume, "apply", {}, { apply: "pages" }),
    ]),
    withPages("delete"),
  ];
}

/** A volume can be cloned once its pages are up to date with its VDL. */
function clone(of: VolumeId, volume: VolumeId): CloneMove {
  return move(`${volume}.clones.${of}`, { action: "clone", of, volume }, (state) => {
    const { vdl, rewound } = branchIn(state, of);
    if (vdl === NO_LSN || rewound) return undefined;
    return [to(of, "clone", {}, { fork: volume, clone: "pages" })];
  });
}

/** A volume is rewound to a CPL, or to before its first record. */
function rewindsOf(volume: VolumeId, { of, rewinds }: ClonePlan, records: number): CloneMove[] {
  if (!rewinds) return [];
  return Array.from({ length: records }, (_, lsn) => {
    const target: Lsn = BigInt(lsn);
    return move(
      `${volume}.goes.back.to.${lsn}`,
      { action: "rewind", volume, to: target },
      (state) => {
        const branch = branchIn(state, volume);
        const { log, vdl, fork, rewound } = branch;
        const cpls = log.filter(({ cpl }) => cpl).map((record) => record.lsn);
        const points = [of === undefined || fork === undefined ? NO_LSN : fork.at, ...cpls];
        const isReady = !rewound && target < vdl && nextToCoalesce(branch) === undefined;
        // A user may ask to rewind a clone to before its fork point. The clone rejects the request.
        const isAsked = points.includes(target) || fork !== undefined && target <= fork.at;
        return isReady && isAsked
          ? [to(volume, "rewind", { to: target }, { rewind: "pages" })]
          : undefined;
      },
    );
  });
}

/** A page is read as of VDL, once all records up to VDL are applied. */
function read(volume: VolumeId, page: PageId): CloneMove {
  return move(`${volume}.reads.${page}`, { action: "read", volume, page }, () => [
    to(volume, "read", { page }, { read: "pages" }),
  ]);
}

/** How many records are written to all volumes together. */
function recordCount({ volumes }: CloneBounds): number {
  return Object.values(volumes).flatMap(({ workload }) => workload.flat()).length;
}

/** Every name that a physical page can have. */
function physicalNames(bounds: CloneBounds): PhysicalId[] {
  const lsns = Array.from({ length: recordCount(bounds) }, (_, nth): Lsn => BigInt(nth + 1));
  return Object.entries(bounds.volumes).flatMap(([volume, { rewinds }]) =>
    pagesOfVolumes(bounds).flatMap((page) => [
      ...lsns.map((lsn) => physicalName(volume, page, lsn)),
      ...rewinds ? [NO_LSN, ...lsns].map((lsn) => rewoundPhysicalName(volume, page, lsn)) : [],
    ])
  );
}
