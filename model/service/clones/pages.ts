/**
 * The physical pages of a family of volumes: which volume points at which page, and which pages are
 * shared, copied on write, or freed. Source: User Guide (Cloning a volume). That a page is free
 * when no volume points at the page is derived.
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay } from "../../protocol/chart.ts";
import {
  type Lsn,
  NO_LSN,
  omit,
  type PageAnswer,
  type PageId,
  type PhysicalId,
  type VolumeId,
} from "../../protocol/terms.ts";

/** The page table machine. In each family, up to `sharing` clones share pages. */
export const pages = (sharing: number) =>
  rules(sharing).createMachine({
    id: "pages",
    context: { pointers: {}, contents: {}, sources: {}, charged: {} },
    on: {
      create: { actions: ["beginTable", "charge"] },
      apply: [
        { guard: "isNew", actions: ["allocate", "point", "change", "charge"] },
        { guard: "isShared", actions: ["allocate", "point", "change", "charge"] },
        { actions: "change" },
      ],
      clone: [
        { guard: "mayShare", actions: ["sharePointers", "joinFamily", "charge"] },
        { actions: ["copyPages", "charge"] },
      ],
      read: { actions: "showPage" },
      rewind: { actions: ["rewindPages", "charge"] },
      delete: { actions: ["dropPointers", "charge"] },
      free: { guard: "isUnreferenced", actions: "forgetPage" },
    },
    meta: guardsSay({
      isNew: "The volume must not have the page yet (a choice of the model).",
      isShared: "A page that volumes share is copied on write (User Guide: Cloning a volume).",
      mayShare:
        "A limited number of clones share pages; any further clone is a full copy (User Guide: Cloning a volume).",
      isUnreferenced: "A page is freed only when no volume points to it (a choice of the model).",
    }),
  });

/** The physical page of each page of a volume. */
export type Pointers = Readonly<Record<PageId, PhysicalId>>;

/**
 * The pages of all volumes. A family is a volume with the clones that share its pages. A clone that
 * is a full copy starts a new family.
 */
export interface PageTable {
  /** The pointers of each volume that exists. */
  readonly pointers: Readonly<Record<VolumeId, Pointers>>;
  /** The LSNs that are applied to each physical page, in order. */
  readonly contents: Readonly<Record<PhysicalId, readonly Lsn[]>>;
  /**
   * The volume that each clone shares pages with. Excludes full copies, and includes deleted
   * clones.
   */
  readonly sources: Readonly<Record<VolumeId, VolumeId>>;
}

/** The page table, and the number of pages that each family is charged for. */
export interface PagesContext extends PageTable {
  /** How many physical pages each family is charged for, by its first volume. */
  readonly charged: Readonly<Record<VolumeId, number>>;
}

export type PagesEvent =
  | { readonly type: "create" | "delete"; readonly from: VolumeId }
  | { readonly type: "clone"; readonly of: VolumeId; readonly from: VolumeId }
  | { readonly type: "apply"; readonly from: VolumeId; readonly page: PageId; readonly lsn: Lsn }
  | { readonly type: "read"; readonly from: VolumeId; readonly page: PageId }
  | { readonly type: "rewind"; readonly from: VolumeId; readonly to: Lsn }
  | { readonly type: "free"; readonly physical: PhysicalId };

function rules(sharing: number) {
  return setup({
    types: {
      context: {} as PagesContext,
      events: {} as PagesEvent,
      emitted: {} as PageAnswer,
    },
    guards: {
      isNew: ({ context, event }) => targetOf(context, event) === undefined,
      isShared: ({ context, event }) =>
        volumesPointingAt(context, targetOf(context, event)!).length > 1,
      mayShare: ({ context, event }) =>
        event.type === "clone" &&
        cloneCount(context, rootOf(context, event.of)) < sharing,
      isUnreferenced: ({ context, event }) =>
        event.type === "free" && context.contents[event.physical] !== undefined &&
        volumesPointingAt(context, event.physical).length === 0,
    },
    actions: {
      beginTable: assign(({ context: { pointers }, event }) =>
        event.type === "create" ? { pointers: { ...pointers, [event.from]: {} } } : {}
      ),
      // A new page starts as a copy of the page that it replaces.
      allocate: assign(({ context, event }) => {
        if (event.type !== "apply") return {};
        const old = context.contents[targetOf(context, event) ?? ""] ?? [];
        const name = physicalName(event.from, event.page, event.lsn);
        return { contents: { ...context.contents, [name]: old } };
      }),
      point: assign(({ context: { pointers }, event }) => {
        if (event.type !== "apply") return {};
        const { from: volume, page, lsn } = event;
        const own = { ...pointers[volume], [page]: physicalName(volume, page, lsn) };
        return { pointers: { ...pointers, [volume]: own } };
      }),
      change: assign(({ context, event }) => {
        const target = targetOf(context, event)!;
        const held = context.contents[target] ?? [];
        return event.type === "apply"
          ? { contents: { ...context.contents, [target]: [...held, event.lsn] } }
          : {};
      }),
      sharePointers: assign(({ context: { pointers }, event }) =>
        event.type === "clone"
          ? { pointers: { ...pointers, [event.from]: pointers[event.of] ?? {} } }
          : {}
      ),
      joinFamily: assign(({ context: { sources }, event }) =>
        event.type === "clone" ? { sources: { ...sources, [event.from]: event.of } } : {}
      ),
      copyPages: assign(({ context, event }) =>
        event.type === "clone" ? fullCopy(context, event.of, event.from) : {}
      ),
      rewindPages: assign(({ context, event }) =>
        event.type === "rewind" ? rewoundPages(context, event.from, event.to) : {}
      ),
      dropPointers: assign(({ context: { pointers }, event }) =>
        event.type === "delete" ? { pointers: omit(pointers, event.from) } : {}
      ),
      forgetPage: assign(({ context: { contents }, event }) =>
        event.type === "free" ? { contents: omit(contents, event.physical) } : {}
      ),
      showPage: emit(({ context, event }): PageAnswer => ({
        type: "page",
        page: "page" in event ? event.page : "",
        lsn: context.contents[targetOf(context, event) ?? ""]?.at(-1) ?? NO_LSN,
      })),
      charge: assign(({ context }) => ({ charged: pagesInUse(context) })),
    },
  });
}

/** The first volume of the family of a volume. */
export function rootOf({ sources }: Pick<PageTable, "sources">, volume: VolumeId): VolumeId {
  let root = volume;
  while (sources[root] !== undefined) root = sources[root]!;
  return root;
}

/** The existing volumes of a family. */
function volumesOfFamily(table: PageTable, root: VolumeId): VolumeId[] {
  return Object.keys(table.pointers).filter((volume) => rootOf(table, volume) === root);
}

/** The volumes that point at a physical page. */
export function volumesPointingAt({ pointers }: PageTable, physical: PhysicalId): VolumeId[] {
  return Object.keys(pointers)
    .filter((volume) => Object.values(pointers[volume]!).includes(physical));
}

/** How many clones of a family exist. */
function cloneCount(table: PageTable, root: VolumeId): number {
  return volumesOfFamily(table, root).filter((volume) => volume !== root).length;
}

/** How many physical pages the volumes of each family point at together. */
export function pagesInUse(table: PageTable): Record<VolumeId, number> {
  const roots = [...new Set(Object.keys(table.pointers).map((volume) => rootOf(table, volume)))];
  return Object.fromEntries(roots.map((root) => {
    const used = volumesOfFamily(table, root)
      .flatMap((volume) => Object.values(table.pointers[volume]!));
    return [root, new Set(used).size];
  }));
}

/** The name of the physical page that a volume gets for a page as of some LSN. */
export function physicalName(volume: VolumeId, page: PageId, lsn: Lsn): PhysicalId {
  return `${volume}.${page}.${lsn}`;
}

/** The name of the physical page that a volume gets for a page when it is rewound. */
export function rewoundPhysicalName(volume: VolumeId, page: PageId, to: Lsn): PhysicalId {
  return `${volume}.${page}.back-to-${to}`;
}

/**
 * The page table after one volume is rewound to an LSN. A page for which `isOwn` is true is rewound
 * in place, and any other page is copied first.
 */
export function rewoundPages(
  table: PageTable,
  volume: VolumeId,
  to: Lsn,
  isOwn = (physical: PhysicalId) => volumesPointingAt(table, physical).length === 1,
): Pick<PageTable, "pointers" | "contents"> {
  const changed = Object.entries(table.pointers[volume] ?? {}).flatMap(([page, physical]) => {
    const held = table.contents[physical] ?? [];
    if (!held.some((lsn) => lsn > to)) return [];
    const now = isOwn(physical) ? physical : rewoundPhysicalName(volume, page, to);
    return [{ page, now, held: held.filter((lsn) => lsn <= to) }];
  });
  const pointers = changed.map(({ page, now }) => [page, now] as const);
  const contents = changed.map(({ now, held }) => [now, held] as const);
  return {
    pointers: {
      ...table.pointers,
      [volume]: { ...table.pointers[volume], ...Object.fromEntries(pointers) },
    },
    contents: { ...table.contents, ...Object.fromEntries(contents) },
  };
}

/** The page table after `volume` gets its own copy of every page of volume `of`. */
function fullCopy(
  { pointers, contents }: PageTable,
  of: VolumeId,
  volume: VolumeId,
): Pick<PageTable, "pointers" | "contents"> {
  const copies = Object.entries(pointers[of] ?? {}).map(([page, physical]) => {
    const held = contents[physical] ?? [];
    return { page, held, physical: physicalName(volume, page, held.at(-1) ?? NO_LSN) };
  });
  return {
    pointers: {
      ...pointers,
      [volume]: Object.fromEntries(copies.map(({ page, physical }) => [page, physical])),
    },
    contents: {
      ...contents,
      ...Object.fromEntries(copies.map(({ physical, held }) => [physical, held])),
    },
  };
}

/** The physical page that an event refers to, if the volume has that page. */
function targetOf({ pointers }: PageTable, event: PagesEvent): PhysicalId | undefined {
  return "page" in event ? pointers[event.from]?.[event.page] : undefined;
}
