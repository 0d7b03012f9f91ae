/**
 * Volumes that were cloned from one another, and the physical pages that they share.
 *
 * @module
 */
import {
  type Lsn,
  maxLsn,
  NO_LSN,
  type PageId,
  type PhysicalId,
  type VolumeId,
} from "../../model/basics.ts";
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import type { LsnRange } from "../backtrack/view.ts";
import { countWhile } from "../sorted.ts";
import { Multiset } from "./multiset.ts";
import { PageMap } from "./page_map.ts";
import { type VolumePageFacts, VolumePages } from "./page_versions.ts";

/** Where a clone began. */
export interface CloneOrigin {
  /** The volume that it was cloned from. */
  readonly of: VolumeId;
  /** The LSN of the source at which it was cloned. */
  readonly at: Lsn;
  /** It shares no page with that volume. */
  readonly full: boolean;
}

/** What a page of a volume points at. */
export interface PagePointer {
  readonly physical: PhysicalId;
  /** The last record that is applied to it, if that was recorded. */
  readonly lsn?: Lsn;
}

/** A pointer as a view keeps it. */
interface KeptPointer extends PagePointer {
  /** When the volume that set it began to point at that physical page; see `CloneFamilies.#now`. */
  readonly since: number;
}

/** One volume of several. */
export interface ClonedVolumeFacts extends VolumePageFacts {
  /** Where it began, if it was cloned. */
  readonly fork?: CloneOrigin;
  /** Its own records lie above this; absent where none was seen. */
  readonly above?: Lsn;
  /** Is all known that it had at that point? */
  readonly isWhole: boolean;
  /** Its VDL, if one is known. */
  readonly vdl: Lsn;
  /** What its pages point at, as far as known. */
  readonly pointers: Readonly<Record<PageId, PagePointer>>;
  readonly isDeleted: boolean;
  readonly isRewound?: boolean;
}

/** All named volumes. */
export interface CloneFamilyFacts {
  readonly volumes: Readonly<Record<VolumeId, ClonedVolumeFacts>>;
  /** Physical pages that no volume points at and that are not free yet, with their family. */
  readonly garbage: Readonly<Record<PhysicalId, VolumeId>>;
  /** How many clones of a family may share its pages, if that is known. */
  readonly limit?: number;
}

export const NO_CLONES: CloneFamilyFacts = { volumes: {}, garbage: {} };

/** What is known of a volume of which nothing was seen. */
const UNSEEN_VOLUME: ClonedVolumeFacts = {
  isWhole: false,
  vdl: NO_LSN,
  written: {},
  inherited: {},
  pointers: {},
  isDeleted: false,
};

/** Minimum number of recent records kept for a volume. */
const MIN_LAST_RECORDS = 1024;

/** A physical page of a family. Besides `setters`, only clones made after `since` can point at it. */
interface PhysicalPage {
  readonly since: number;
  /** The volumes that were told to point at it; they may have left it. */
  readonly setters: Multiset<VolumeId>;
  /** The pages that point at it, each with the number of its pointers; a shared one counts once. */
  readonly pages: Multiset<PageId>;
}

/** Volumes that share physical pages: a first one, and its clones that are no full copies. */
export class PageFamily {
  /** The name of the first volume. */
  readonly first: VolumeId;
  /** Is all known that was ever written to the first volume? */
  readonly isWhole: () => boolean;
  /** The physical pages that these volumes point at. */
  readonly pointers = new Map<PhysicalId, PhysicalPage>();
  /** The clones that still have the pointers of their sources, oldest first. */
  readonly heirs: { readonly name: VolumeId; readonly since: number }[] = [];
  /** The volumes that were not deleted. */
  readonly volumes = new Set<VolumeId>();
  /** Volumes that were deleted. */
  readonly deleted = new Set<VolumeId>();
  /** How many physical pages are left that no volume points at. */
  unfreed = 0;

  /** The family of a volume that shares no page with another one yet. */
  constructor(first: VolumeId, volume: ClonedVolume) {
    this.first = first;
    this.isWhole = () => volume.isWhole;
  }
}

/** Volumes with a common past, full copies and deleted ones too. */
interface Relatives {
  readonly all: Set<VolumeId>;
  readonly rewound: Set<VolumeId>;
}

/** One volume of several. */
export class ClonedVolume {
  /** Where it began, if it was cloned. */
  readonly fork: CloneOrigin | undefined;
  /** The volume that it was cloned from, and how many clones lie between it and the first one. */
  source: ClonedVolume | undefined;
  depth = 0;
  #pages: VolumePages;
  #above: Lsn | undefined;
  #isWhole: boolean;
  /** A record was written that does not say which page it changes. */
  #isBlind = false;
  /** Its latest records; empty in a view of the model. */
  #last: { readonly lsn: Lsn; readonly cpl: boolean }[] = [];
  /** The ranges that backtracks undid, in order and apart; empty in a view of the model. */
  readonly #undone: LsnRange[] = [];
  /** What its pages point at; {@link CloneFamilies} sets it. */
  pointers = new PageMap<KeptPointer>();
  /** When it got the pointers of its source; 0 if it got none. */
  heirSince = 0;
  /** Its VDL: `NO_LSN` where none is known. */
  vdl: Lsn;
  isDeleted: boolean;
  isRewound: boolean;

  constructor(facts: Omit<ClonedVolumeFacts, "pointers"> = UNSEEN_VOLUME) {
    this.fork = facts.fork;
    this.#above = facts.above;
    this.#isWhole = facts.isWhole;
    this.vdl = facts.vdl;
    this.isDeleted = facts.isDeleted;
    this.isRewound = facts.isRewound ?? false;
    this.#pages = new VolumePages(facts);
  }

  /** Is all known that was ever written to it, or to the volumes that it comes from? */
  get isWhole(): boolean {
    return this.#isWhole && !this.#isBlind;
  }

  write({ lsn, prev, page, cpl = false }: EventOf<"write">): void {
    this.#last.push({ lsn, cpl });
    if (this.#last.length > 2 * MIN_LAST_RECORDS) this.#last.splice(0, MIN_LAST_RECORDS);
    if (this.#above === undefined) {
      this.#above = prev;
      this.#isWhole = prev === NO_LSN;
    }
    if (page === undefined) this.#isBlind = true;
    else this.#pages.write(page, lsn, this.vdl);
  }

  /** Takes back what lies above a point. */
  cut(above: Lsn, vdl: Lsn): void {
    this.#pages.cut(above);
    for (const [page, { physical, since }] of this.pointers.above(above)) {
      this.pointers.set(page, { physical, since });
    }
    while ((this.#last.at(-1)?.lsn ?? NO_LSN) > above) this.#last.pop();
    this.vdl = vdl;
  }

  /** Goes back to a point; where it goes to what was undone before, what it has is not known. */
  rewind(to: Lsn): void {
    const undone = this.#undone;
    const nth = countWhile(undone, ({ from }) => from < to);
    if (to > this.vdl || nth > 0 && to <= undone[nth - 1]!.to) this.#isBlind = true;
    this.isRewound = true;
    const last = maxLsn(to, this.#last.at(-1)?.lsn ?? to);
    undone.splice(nth, countWhile(undone, (range) => range.to <= last) - nth, {
      from: to,
      to: last,
    });
    this.cut(to, to);
  }

  /** A clone of it at a point, without pointers. */
  forked(fork: CloneOrigin): ClonedVolume {
    const { at } = fork;
    const isKnown = this.#above !== undefined && at >= this.#above && !this.#isBlind;
    const isWhole = isKnown && this.#isWhole;
    const clone = new ClonedVolume({ ...UNSEEN_VOLUME, fork, above: at, isWhole, vdl: at });
    if (isKnown) clone.#pages = this.#pages.forked(at);
    return clone;
  }

  /** Nobody asks about it any more, but its clones still refer to it as their source. */
  forgetRecords(): void {
    this.#pages = new VolumePages();
    this.#last = [];
  }

  /** Did it write this record to this page itself? */
  wrote(page: PageId, lsn: Lsn): boolean {
    return this.#pages.written(page)?.has(lsn) === true;
  }

  /** Is this a record of this page as the volume has it? Undefined where that cannot be determined. */
  has(page: PageId, lsn: Lsn): boolean | undefined {
    if (lsn === NO_LSN) return undefined;
    if (this.#above === undefined || this.#isBlind) return undefined;
    if (lsn > this.#above) {
      const own = this.#pages.written(page);
      return own === undefined ? false : own.has(lsn);
    }
    const inherited = this.inheritedOf(page);
    if (inherited === undefined || lsn < inherited) return undefined;
    return lsn === inherited;
  }

  /** The last record of a page at or below a point: `NO_LSN` for none, undefined where unknown. */
  lastAt(page: PageId, at: Lsn): Lsn | undefined {
    if (this.#above === undefined || this.#isBlind || at < this.#above) return undefined;
    const own = this.#pages.written(page)?.lastAt(at) ?? "none";
    if (own === "forgotten") return undefined;
    return own === "none" ? this.inheritedOf(page) : own;
  }

  /** Is it forgotten which record of a page was the last at a point? */
  hasForgotten(page: PageId, at: Lsn): boolean {
    const own = this.#pages.written(page)?.lastAt(at) ?? "none";
    return (own === "none" ? this.#pages.inherited(page) : own) === "forgotten";
  }

  /** Did it write anything to a page itself, up to a point, as far as known? */
  hasWritten(page: PageId, upto: Lsn): boolean {
    const last = this.#pages.written(page)?.lastAt(upto) ?? "none";
    return last !== "none";
  }

  /** The last record of a page at the fork: `NO_LSN` for none, undefined where unknown. */
  inheritedOf(page: PageId): Lsn | undefined {
    const last = this.#pages.inherited(page);
    if (last !== "none") return last === "forgotten" ? undefined : last;
    return this.#isWhole ? NO_LSN : undefined;
  }

  /** Does a point lie before the records that are remembered? */
  isTooOld(at: Lsn): boolean {
    return this.#last.length >= MIN_LAST_RECORDS && at < this.#last[0]!.lsn;
  }

  /**
   * Does a mini-transaction end at this point? Undefined if the record was not seen or is
   * forgotten, or if no record is marked as a CPL.
   */
  endsMtr(at: Lsn): boolean | undefined {
    const last = this.#last.findLast(({ lsn }) => lsn <= at);
    return this.#last.some(({ cpl }) => cpl) ? last?.cpl : undefined;
  }

  facts(): ClonedVolumeFacts {
    const { fork, vdl, isDeleted, isRewound } = this;
    const pointers = this.pointers.entries().map(([page, { since: _, ...pointer }]) =>
      [page, pointer] as const
    );
    return {
      ...fork && { fork },
      ...this.#above !== undefined && { above: this.#above },
      isWhole: this.#isWhole,
      vdl,
      ...this.#pages.facts(vdl),
      pointers: Object.fromEntries(pointers),
      isDeleted,
      ...isRewound && { isRewound },
    };
  }
}

/** Limit on the deleted volumes that are remembered. */
const MAX_DELETED_VOLUMES = 1024;

/**
 * All named volumes, shared by the views of one trace. A clone and its deletion cost as much as the
 * pages in which it differs from its source.
 */
export class CloneFamilies {
  readonly #volumes = new Map<VolumeId, ClonedVolume>();
  readonly #families = new Map<VolumeId, PageFamily>();
  readonly #relatives = new Map<VolumeId, Relatives>();
  /** The families that point at each physical page: one, unless the trace is wrong. */
  readonly #owners = new Map<PhysicalId, readonly PageFamily[]>();
  /** Physical pages that no volume points at and that are not free yet, with their family. */
  readonly #garbage = new Map<PhysicalId, PageFamily>();
  readonly #deleted = new Set<VolumeId>();
  /** Counts clones and pointers, so that messages name the volume that pointed at a page first. */
  #now = 1;
  /** How many clones of a family may share its pages. */
  limit: number | undefined;

  constructor({ volumes, garbage, limit }: CloneFamilyFacts = NO_CLONES) {
    this.limit = limit;
    for (const [volume, facts] of Object.entries(volumes)) {
      this.#volumes.set(volume, new ClonedVolume(facts));
    }
    for (const volume of this.#volumes.keys()) this.#enter(volume);
    for (const [volume, { pointers }] of Object.entries(volumes)) {
      for (const [page, pointer] of Object.entries(pointers)) this.point(volume, page, pointer);
    }
    for (const [physical, first] of Object.entries(garbage)) {
      this.#discard(physical, this.familyOf(first));
    }
  }

  /** The volumes that were named, by name; of deleted ones the last. */
  get volumes(): ReadonlyMap<VolumeId, ClonedVolume> {
    return this.#volumes;
  }

  of(volume: VolumeId): ClonedVolume {
    return this.#volumes.get(volume) ?? new ClonedVolume();
  }

  /** The volume of this name, created if it is new. */
  named(volume: VolumeId): ClonedVolume {
    return this.#volumes.get(volume) ?? this.#add(volume, new ClonedVolume());
  }

  clone({ of, as, at, full = false }: EventOf<"clone">): void {
    // No volume is a clone of itself: a line that says so changes nothing.
    if (of === as) return;
    const source = this.named(of);
    const clone = source.forked({ of, at, full });
    // The name of a volume that is gone may be given again.
    if (this.#volumes.has(as)) this.#forget(as);
    this.#add(as, clone);
    if (full) return;
    clone.pointers = source.pointers.copy();
    for (const [page] of clone.pointers.above(at)) clone.pointers.set(page, undefined);
    clone.heirSince = this.#now++;
    this.familyOf(as).heirs.push({ name: as, since: clone.heirSince });
  }

  /** A page of a volume points at a physical page. */
  point(volume: VolumeId, page: PageId, pointer: PagePointer): void {
    const { pointers } = this.named(volume);
    const since = this.#pointsSince(volume, pointer.physical) ?? this.#now++;
    pointers.set(page, { since, ...pointer });
    this.familyOf(volume).pointers.get(pointer.physical)!.setters.add(volume);
  }

  free(physical: PhysicalId): void {
    const family = this.#garbage.get(physical);
    if (family === undefined) return;
    family.unfreed--;
    this.#garbage.delete(physical);
  }

  /** Forgets unreferenced pages: for traces without `free` events. */
  forgetGarbage(): void {
    for (const physical of this.#garbage.keys()) this.free(physical);
  }

  rewind(volume: VolumeId, to: Lsn): void {
    this.named(volume).rewind(to);
    this.#relatives.get(volume)!.rewound.add(volume);
  }

  delete(volume: VolumeId): void {
    this.named(volume).isDeleted = true;
    this.#dropPointers(volume);
    this.#noteDeleted(volume);
    const [oldest] = this.#deleted;
    if (this.#deleted.size > MAX_DELETED_VOLUMES) this.#forget(oldest!);
  }

  /** The volumes that point at a physical page, in the order in which they began to. */
  referrers(physical: PhysicalId): VolumeId[] {
    const found = new Map<VolumeId, number>();
    for (const { pointers, heirs } of this.#owners.get(physical) ?? []) {
      const { since: first, setters } = pointers.get(physical)!;
      const later = heirs.slice(countWhile(heirs, ({ since }) => since < first));
      for (const volume of [...setters.keys(), ...later.map(({ name }) => name)]) {
        const since = this.#pointsSince(volume, physical);
        if (since === undefined) setters.add(volume, -Infinity);
        else found.set(volume, since);
      }
    }
    return [...found.keys()].sort((one, other) => found.get(one)! - found.get(other)!);
  }

  /** The volumes that a volume shares pages with, itself included. */
  familyOf(volume: VolumeId): PageFamily {
    return this.#families.get(volume) ?? new PageFamily(volume, this.of(volume));
  }

  /** The clones that share the pages of the family of a volume now. */
  sharers(volume: VolumeId): VolumeId[] {
    const { first, volumes } = this.familyOf(volume);
    return [...volumes].filter((one) => one !== first);
  }

  /** The volumes that have a common past with a volume, full copies and deleted ones too. */
  relatives(volume: VolumeId): VolumeId[] {
    return [...this.#relatives.get(volume)?.all ?? []].filter((one) => one !== volume);
  }

  /** Has a volume a common past with another one? */
  hasRelatives(volume: VolumeId): boolean {
    return (this.#relatives.get(volume)?.all.size ?? 0) > 1;
  }

  /** A volume that has a common past with this one and was rewound. */
  rewoundRelative(volume: VolumeId): VolumeId | undefined {
    return this.#relatives.get(volume)?.rewound.values().find((one) => one !== volume);
  }

  /** The LSN up to which two volumes have one past; undefined where they have none. */
  partedAt(one: VolumeId, other: VolumeId): Lsn | undefined {
    let [a, b] = [this.of(one), this.of(other)];
    let least: Lsn | undefined;
    while (a !== b) {
      if (a.depth < b.depth) [a, b] = [b, a];
      if (a.source === undefined) return undefined;
      const { at } = a.fork!;
      if (least === undefined || at < least) least = at;
      a = a.source;
    }
    return least;
  }

  get hasDeleted(): boolean {
    return this.#deleted.size > 0;
  }

  /** The physical pages that no volume points at and that are not free, with their families. */
  get garbage(): ReadonlyMap<PhysicalId, PageFamily> {
    return this.#garbage;
  }

  facts(): CloneFamilyFacts {
    const volumes = [...this.#volumes].map(([volume, clone]) => [volume, clone.facts()] as const);
    const garbage = [...this.#garbage].map(([physical, { first }]) => [physical, first] as const);
    return {
      volumes: Object.fromEntries(volumes),
      garbage: Object.fromEntries(garbage),
      ...this.limit !== undefined && { limit: this.limit },
    };
  }

  #add(name: VolumeId, volume: ClonedVolume): ClonedVolume {
    this.#volumes.set(name, volume);
    this.#enter(name);
    return volume;
  }

  /** Finds the relatives of a volume that is known by name, and those that it shares pages with. */
  #enter(name: VolumeId): void {
    if (this.#families.has(name)) return;
    const volume = this.#volumes.get(name)!;
    const { fork, isDeleted, isRewound } = volume;
    if (fork !== undefined) {
      volume.source = this.named(fork.of);
      // Of several volumes that are known at once, a clone may come first.
      this.#enter(fork.of);
      volume.depth = volume.source.depth + 1;
    }
    const shared = fork === undefined || fork.full ? undefined : this.#families.get(fork.of);
    const family = shared ?? new PageFamily(name, volume);
    const relatives = (fork && this.#relatives.get(fork.of)) ??
      { all: new Set<VolumeId>(), rewound: new Set<VolumeId>() };
    this.#families.set(name, family);
    this.#relatives.set(name, relatives);
    family.volumes.add(name);
    relatives.all.add(name);
    if (isRewound) relatives.rewound.add(name);
    if (isDeleted) this.#noteDeleted(name);
    volume.pointers = new PageMap((page, { physical }, change) =>
      change > 0 ? this.#refer(family, page, physical) : this.#leave(family, page, physical)
    );
  }

  #noteDeleted(name: VolumeId): void {
    this.#deleted.add(name);
    const family = this.#families.get(name)!;
    family.volumes.delete(name);
    family.deleted.add(name);
  }

  /** Forgets a volume. Its family remembers the name of one that was deleted. */
  #forget(name: VolumeId): void {
    const relatives = this.#relatives.get(name)!;
    const family = this.#families.get(name)!;
    this.#dropPointers(name);
    this.of(name).forgetRecords();
    family.volumes.delete(name);
    if (family.deleted.size > 1) family.deleted.delete(name);
    relatives.all.delete(name);
    relatives.rewound.delete(name);
    this.#deleted.delete(name);
    this.#families.delete(name);
    this.#relatives.delete(name);
    this.#volumes.delete(name);
  }

  #dropPointers(volume: VolumeId): void {
    const [{ pointers, heirSince }, { heirs }] = [this.of(volume), this.familyOf(volume)];
    pointers.clear();
    const at = countWhile(heirs, ({ since }) => since < heirSince);
    if (heirs[at]?.name === volume) heirs.splice(at, 1);
  }

  /** Since when a volume points at a physical page; undefined if it does not. */
  #pointsSince(volume: VolumeId, physical: PhysicalId): number | undefined {
    const { pointers, heirSince } = this.of(volume);
    for (const page of this.familyOf(volume).pointers.get(physical)?.pages.keys() ?? []) {
      const pointer = pointers.get(page);
      if (pointer?.physical === physical) return Math.max(pointer.since, heirSince);
    }
    return undefined;
  }

  #refer(family: PageFamily, page: PageId, physical: PhysicalId): void {
    if (!family.pointers.has(physical)) {
      const [setters, pages] = [new Multiset<VolumeId>(), new Multiset<PageId>()];
      family.pointers.set(physical, { since: this.#now, setters, pages });
      this.#owners.set(physical, (this.#owners.get(physical) ?? []).concat(family));
    }
    family.pointers.get(physical)!.pages.add(page);
    this.free(physical);
  }

  #leave(family: PageFamily, page: PageId, physical: PhysicalId): void {
    const { pages } = family.pointers.get(physical)!;
    pages.add(page, -1);
    if (!pages.isEmpty) return;
    family.pointers.delete(physical);
    const others = this.#owners.get(physical)!.filter((owner) => owner !== family);
    if (others.length > 0) return void this.#owners.set(physical, others);
    this.#owners.delete(physical);
    this.#discard(physical, family);
  }

  #discard(physical: PhysicalId, family: PageFamily): void {
    this.#garbage.set(physical, family);
    family.unfreed++;
  }
}

// What each event makes true of volumes that were cloned from one another.

type CloneEffects = {
  readonly [K in EventKind]?: (families: CloneFamilies, event: EventOf<K>) => void;
};

/** Events about one volume. */
const volumeEffects: CloneEffects = {
  write: (families, event) => families.named(event.volume!).write(event),
  vdl(families, { volume, lsn }) {
    families.named(volume!).vdl = lsn;
  },
  recovery: (families, { volume, vdl }) => families.named(volume!).cut(vdl, vdl),
  backtrack: (families, { volume, actual }) => families.rewind(volume!, actual),
  page(families, { volume, page, physical, lsn }) {
    families.point(volume!, page, { physical, ...lsn !== undefined && { lsn } });
  },
};

/** Events about a family. */
const familyEffects: CloneEffects = {
  "clone-limit"(families, { clones }) {
    families.limit = clones;
  },
  clone: (families, event) => families.clone(event),
  free: (families, { physical }) => families.free(physical),
  "delete-volume": (families, { name }) => families.delete(name),
};

type CloneEffect = (families: CloneFamilies, event: TraceEvent) => void;

const VOLUME_EFFECTS = volumeEffects as Readonly<Record<string, CloneEffect | undefined>>;
const FAMILY_EFFECTS = familyEffects as Readonly<Record<string, CloneEffect | undefined>>;

/** Applies an event to the families. Events of an unnamed volume change nothing. */
export function applyCloneEvent(families: CloneFamilies, event: TraceEvent): void {
  if (event.volume !== undefined) VOLUME_EFFECTS[event.kind]?.(families, event);
  FAMILY_EFFECTS[event.kind]?.(families, event);
}
