/**
 * A model with clones as an observer sees it, and the events that its steps show. Each volume has a
 * view of its own; all views know the clones.
 *
 * @module
 */
import type { GlobalState, Transition } from "../../checker/mod.ts";
import { NO_LSN, type VolumeId } from "../../model/basics.ts";
import {
  type BranchContext,
  branchIn,
  type CloneBounds,
  type CloneMove,
  type CloneSystem,
  describeCloneBounds,
  mayRewind,
  type PagesContext,
  pageTableIn,
  rootOf,
  volumesPointingAt,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { type BranchFacts, NO_BRANCHES } from "../backtrack/view.ts";
import { NO_BACKUPS } from "../backup/view.ts";
import { type ObservableSystem, pageAnswerOf, withPagePredecessors } from "../observable_system.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import { NO_POINTS } from "../writer/view.ts";
import { PageVersions } from "./page_versions.ts";
import type { ClonedVolumeFacts, CloneFamilyFacts, PagePointer } from "./view.ts";

/** The group of every page: the model of clones has one group only. */
const ONLY_GROUP = "p0";

/** Has a clone a copy of each page? */
function isFullCopy(state: GlobalState, volume: VolumeId): boolean {
  return pageTableIn(state).sources[volume] === undefined;
}

/** What the pages of a volume point at, and hold. */
function pagePointers(
  { pointers, contents }: PagesContext,
  volume: VolumeId,
): Record<string, PagePointer> {
  return Object.fromEntries(
    Object.entries(pointers[volume] ?? {}).map(([page, physical]) => {
      return [page, { physical, lsn: contents[physical]?.at(-1) ?? NO_LSN }];
    }),
  );
}

/** The view of a state, of one volume or of none. */
function cloneViewSource(system: CloneSystem, state: GlobalState, volume?: VolumeId): ViewSource {
  const families = () => cloneFacts(system, state);
  const config = () => ({ groups: {}, declared: cloneEventKinds(system.bounds) });
  if (volume === undefined) return { ...EMPTY_SOURCE, config, clones: families };
  return {
    ...EMPTY_SOURCE,
    config,
    clones: families,
    log() {
      const { log, rewound } = branchIn(state, volume);
      const records = log.map((record) => ({ ...record, pg: ONLY_GROUP }));
      if (rewound === undefined) return { records };
      const undone = withPagePredecessors(rewound.log)
        .filter(({ lsn }) => lsn > rewound.to)
        .map((record) => ({ ...record, pg: ONLY_GROUP }));
      return { records, undone, annulled: rewound.log.at(-1)!.lsn };
    },
    branches: () => branchFacts(branchIn(state, volume)),
    backups: () => ({
      ...NO_BACKUPS,
      start: branchIn(state, volume).rewound?.log.at(-1)?.lsn ?? NO_LSN,
    }),
    points() {
      const { fork, vcl, vdl, rewound } = branchIn(state, volume);
      const announced = (point: bigint) => point === fork?.at && !rewound ? NO_LSN : point;
      return { ...NO_POINTS, vcl: announced(vcl), vdl: announced(vdl) };
    },
  };
}

function cloneFacts({ bounds }: CloneSystem, state: GlobalState): CloneFamilyFacts {
  const table = pageTableIn(state);
  const volumes = Object.keys(bounds.volumes).flatMap((volume) => {
    const lineage = clonedVolumeFacts(state, table, volume);
    return lineage === undefined ? [] : [[volume, lineage] as const];
  });
  const garbage = Object.keys(table.contents)
    .filter((physical) => volumesPointingAt(table, physical).length === 0)
    .map((physical) => [physical, rootOf(table, physical.split(".")[0]!)]);
  return {
    volumes: Object.fromEntries(volumes),
    garbage: Object.fromEntries(garbage),
    ...isFirstVolumeCreated(state, bounds) && { limit: bounds.sharing },
  };
}

function isFirstVolumeCreated(state: GlobalState, { volumes }: CloneSystem["bounds"]): boolean {
  return Object.entries(volumes)
    .some(([volume, { of }]) => of === undefined && !state.local(volume).matches("absent"));
}

/** A volume that a trace has named. */
function clonedVolumeFacts(
  state: GlobalState,
  table: PagesContext,
  volume: VolumeId,
): ClonedVolumeFacts | undefined {
  const branch = branchIn(state, volume);
  const isDeleted = state.local(volume).matches("deleted");
  const { fork, log, vdl } = branch;
  const isKnown = fork !== undefined || log.length > 0 || branch.rewound !== undefined;
  if (!isKnown && !isDeleted) return undefined;
  return {
    ...fork && { fork: { of: fork.of, at: fork.at, full: isFullCopy(state, volume) } },
    ...isKnown && { above: fork?.at ?? NO_LSN },
    isWhole: isKnown,
    vdl,
    written: pageVersions(branch),
    inherited: fork?.pages ?? {},
    pointers: pagePointers(table, volume),
    isDeleted,
    ...branch.rewound && { isRewound: true },
  };
}

/** What was undone in a volume that was rewound. */
function branchFacts({ rewound }: BranchContext): BranchFacts {
  if (rewound === undefined) return NO_BRANCHES;
  const from = rewound.to;
  const to = rewound.log.at(-1)!.lsn;
  return {
    ...NO_BRANCHES,
    lastBacktrack: { direction: "back", to: from, highest: to },
    undone: { from, to, isWhole: true },
  };
}

function pageVersions({ log, vdl, rewound }: BranchContext): ClonedVolumeFacts["written"] {
  const all = rewound?.log ?? log;
  const pages = [...new Set(all.map(({ page }) => page))];
  return Object.fromEntries(pages.map((page) => {
    const lsns = all.filter((record) => record.page === page).map(({ lsn }) => lsn);
    const versions = new PageVersions(lsns);
    const left = rewound === undefined ? versions : versions.pruned(rewound.vdl).cut(rewound.to);
    return [page, left.facts(vdl)];
  }));
}

/** The kinds of events that its transitions can show. */
export const CLONE_EVENT_KINDS: readonly EventKind[] = [
  "clone-limit",
  "write",
  "vcl",
  "vdl",
  "read",
  "clone",
  "page",
  "free",
  "usage",
  "delete-volume",
  "backtrack",
  "end",
];

/** What a step can show in a family of these bounds. */
function cloneEventKinds(bounds: CloneBounds): readonly EventKind[] {
  return mayRewind(bounds)
    ? CLONE_EVENT_KINDS
    : CLONE_EVENT_KINDS.filter((kind) => kind !== "backtrack");
}

/** The events of a step, in the order in which they become true. */
function cloneEvents({ bounds }: CloneSystem, step: Transition): TraceEvent[] {
  const { move, before, after } = step;
  const { label } = move as CloneMove;
  const [old, now] = [pageTableIn(before), pageTableIn(after)];
  switch (label.action) {
    case "create":
      return [{ kind: "clone-limit", clones: bounds.sharing }];
    case "allocate":
      return writeEvents(step, label.volume);
    case "complete":
      return pointEvents(step, label.volume);
    case "read": {
      const { volume, page } = label;
      const { lsn } = pageAnswerOf({ move, before, after });
      return [{ kind: "read", page, at: branchIn(after, volume).vdl, lsn, volume }];
    }
    case "clone": {
      const { of, volume } = label;
      const full = isFullCopy(after, volume);
      const { at } = branchIn(after, volume).fork!;
      const given = full ? {} : { [volume]: pagePointers(old, of) };
      return [
        { kind: "clone", of, as: volume, at, ...full && { full } },
        ...pageEvents(old, now, given),
      ];
    }
    case "rewind": {
      const { volume, to } = label;
      return [
        { kind: "backtrack", target: to, actual: to, volume },
        ...pageEvents(old, now),
      ];
    }
    case "delete":
      return [{ kind: "delete-volume", name: label.volume }, ...pageEvents(old, now)];
    case "apply":
    case "free":
      return pageEvents(old, now);
  }
}

function writeEvents({ before, after }: Transition, volume: VolumeId): TraceEvent[] {
  const fresh = branchIn(after, volume).log.slice(branchIn(before, volume).log.length);
  const mtr = `m${fresh[0]?.lsn}`;
  return fresh.map(({ lsn, prev, page, cpl }) => ({
    kind: "write",
    lsn,
    pg: ONLY_GROUP,
    prev,
    page,
    mtr,
    ...cpl && { cpl },
    volume,
  }));
}

function pointEvents({ before, after }: Transition, volume: VolumeId): TraceEvent[] {
  const [old, { vcl, vdl }] = [branchIn(before, volume), branchIn(after, volume)];
  return [
    { kind: "vcl", lsn: vcl, volume },
    ...vdl === old.vdl ? [] : [{ kind: "vdl", lsn: vdl, volume } as const],
  ];
}

type PagePointers = Readonly<Record<VolumeId, Readonly<Record<string, PagePointer>>>>;

/** What pages point at and hold, what is free, and what is charged for it, as far as it changed. */
function pageEvents(old: PagesContext, now: PagesContext, given: PagePointers = {}): TraceEvent[] {
  const before = (volume: VolumeId) => given[volume] ?? pagePointers(old, volume);
  const moved = Object.keys(now.pointers).flatMap((volume) =>
    Object.entries(pagePointers(now, volume))
      .filter(([page, { physical, lsn }]) => {
        const known = before(volume)[page];
        return known?.physical !== physical || known.lsn !== lsn;
      })
      .map(([page, pointer]) => ({ kind: "page", page, ...pointer, volume }) as const)
  );
  const freed = Object.keys(old.contents).filter((physical) => !(physical in now.contents));
  const roots = new Set([...Object.keys(old.charged), ...Object.keys(now.charged)]);
  const charged = [...roots].filter((root) => (old.charged[root] ?? 0) !== (now.charged[root] ?? 0))
    .map((of) => ({ kind: "usage", of, pages: now.charged[of] ?? 0 }) as const);
  return [
    ...moved,
    ...freed.map((physical) => ({ kind: "free", physical }) as const),
    ...charged,
  ];
}

/** How a family is seen: each volume has a view of its own, and all know the family. */
export function observableClones(system: CloneSystem): CloneSystem & ObservableSystem {
  return {
    ...system,
    size: describeCloneBounds(system.bounds),
    eventKinds: cloneEventKinds(system.bounds),
    volumes: Object.keys(system.bounds.volumes),
    eventsOf: (step) => cloneEvents(system, step),
    viewSource: (state, volume) => cloneViewSource(system, state, volume),
  };
}
