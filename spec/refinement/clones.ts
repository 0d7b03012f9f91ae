/**
 * The refinement mapping of the clone model: the events of its steps and states.
 *
 * @module
 */
import { type GlobalState, memoizeRule, type Transition } from "../../checker/mod.ts";
import { type Lsn, NO_LSN, type PhysicalId, type VolumeId } from "../../model/basics.ts";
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
  volumesPointingAt,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { type ObservableSystem, pageAnswerOf } from "./observable_system.ts";

/** The physical page that stores a page, and the last record applied to it. */
interface PagePointer {
  readonly physical: PhysicalId;
  readonly lsn: Lsn;
}

/** The group of every page: the model of clones has one group only. */
const ONLY_GROUP = "p0";

/** Whether a clone has its own copy of every page. */
function isFullCopy(state: GlobalState, volume: VolumeId): boolean {
  return pageTableIn(state).sources[volume] === undefined;
}

/** The physical page and the contents of each page of a volume. */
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

/**
 * The events that lead to a state. A volume writes nothing after a backtrack, so the events can be
 * ordered: clones, then backtracks, then the current page pointers.
 */
function historyOf({ volumes, sharing }: CloneBounds, state: GlobalState): TraceEvent[] {
  const table = pageTableIn(state);
  const names = Object.keys(volumes).filter((volume) => !state.local(volume).matches("absent"));
  const garbage = Object.keys(table.contents)
    .filter((physical) => volumesPointingAt(table, physical).length === 0)
    .map((physical): TraceEvent => {
      const [volume, page] = physical.split(".") as [VolumeId, string];
      return { kind: "page", page, physical, lsn: NO_LSN, volume };
    });
  return [
    { kind: "clone-limit", clones: sharing },
    ...names.flatMap((volume) => logEvents(state, volume)),
    ...names.flatMap((volume): TraceEvent[] => {
      const { rewound } = branchIn(state, volume);
      return rewound ? [{ kind: "backtrack", actual: rewound.to, volume }] : [];
    }),
    ...garbage,
    ...names.flatMap((volume) =>
      Object.entries(pagePointers(table, volume))
        .map(([page, pointer]) => ({ kind: "page", page, ...pointer, volume }) as const)
    ),
    ...names.filter((volume) => state.local(volume).matches("deleted"))
      .map((name) => ({ kind: "delete-volume", name }) as const),
  ];
}

/** The events of a volume's creation, and of its writes and announcements before any backtrack. */
function logEvents(state: GlobalState, volume: VolumeId): TraceEvent[] {
  const branch = branchIn(state, volume);
  const { fork, rewound } = branch;
  const { log, vdl } = rewound ?? branch;
  const start = fork?.at ?? NO_LSN;
  const full = isFullCopy(state, volume);
  return [
    ...fork
      ? [{ kind: "clone", of: fork.of, as: volume, at: start, ...full && { full } } as const]
      : [],
    ...writeEvents(log, volume),
    ...!rewound && branch.vcl > start ? [{ kind: "vcl", lsn: branch.vcl, volume } as const] : [],
    ...vdl > start ? [{ kind: "vdl", lsn: vdl, volume } as const] : [],
  ];
}

/** The event kinds that the clone model can produce. */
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

/** The event kinds that a clone system with these bounds can produce. */
function cloneEventKinds(bounds: CloneBounds): readonly EventKind[] {
  return mayRewind(bounds)
    ? CLONE_EVENT_KINDS
    : CLONE_EVENT_KINDS.filter((kind) => kind !== "backtrack");
}

/** The events of a step, in the order in which they become true. */
function cloneEvents({ bounds }: CloneSystem, step: Transition): TraceEvent[] {
  const { move, before, after } = step;
  const { label } = move as CloneMove;
  const old = pageTableIn(before);
  const now = pageTableIn(after);
  switch (label.action) {
    case "create":
      return [{ kind: "clone-limit", clones: bounds.sharing }];
    case "allocate": {
      const [written, all] = [before, after].map((state) => branchIn(state, label.volume).log);
      return writeEvents(all!.slice(written!.length), label.volume);
    }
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

/** The `write` events of whole mini-transactions, each named by its first LSN. */
function writeEvents(records: BranchContext["log"], volume: VolumeId): TraceEvent[] {
  let mtr = "";
  return records.map(({ lsn, prev, page, cpl }, i) => {
    if (i === 0 || records[i - 1]!.cpl) mtr = `m${lsn}`;
    return { kind: "write", lsn, pg: ONLY_GROUP, prev, page, mtr, ...cpl && { cpl }, volume };
  });
}

function pointEvents({ before, after }: Transition, volume: VolumeId): TraceEvent[] {
  const old = branchIn(before, volume);
  const { vcl, vdl } = branchIn(after, volume);
  return [
    { kind: "vcl", lsn: vcl, volume },
    ...vdl === old.vdl ? [] : [{ kind: "vdl", lsn: vdl, volume } as const],
  ];
}

type PagePointers = Readonly<Record<VolumeId, Readonly<Record<string, PagePointer>>>>;

/** The events for changes to page pointers, page contents, freed pages and billed storage. */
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

/** A family of clones as an observable system. */
export function observableClones(system: CloneSystem): CloneSystem & ObservableSystem {
  const history = memoizeRule((state) => historyOf(system.bounds, state));
  return {
    ...system,
    size: describeCloneBounds(system.bounds),
    eventKinds: cloneEventKinds(system.bounds),
    header: Object.entries(system.bounds.volumes).flatMap(([volume, { of }]) =>
      of === undefined ? [{ kind: "initial", lsn: NO_LSN, volume } as const] : []
    ),
    eventsOf: (step) => cloneEvents(system, step),
    summary: (state) => ({ history: () => history(state) }),
  };
}
