/**
 * The records of each page of a volume: its own, and the last one that it has from its source. A clone
 * shares them with its source, and works out what it inherited of a page when that is asked.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PageId } from "../../model/basics.ts";
import { PageMap } from "./page_map.ts";

/** The records of one page in one volume. */
export interface PageVersionFacts {
  /** Their LSNs, rising: the last one at or below VDL, if there is one, and all above it. */
  readonly kept: readonly Lsn[];
  /** Were there older ones? */
  readonly older: boolean;
}

/** The records of one page in one volume. It never changes, since clones share it. */
export class PageVersions {
  /** The highest of them. */
  readonly lsn: Lsn;
  /** Only the first `#count` are its own: later versions of the page append to the same list. */
  readonly #list: Lsn[];
  readonly #count: number;
  readonly #older: boolean;

  constructor(
    list: Lsn[] = [],
    older = false,
    highest = list.reduce((one, other) => maxLsn(one, other), NO_LSN),
  ) {
    this.lsn = highest;
    this.#list = list;
    this.#count = list.length;
    this.#older = older;
  }

  /** With one more record, and pruned. */
  with(lsn: Lsn, vdl: Lsn): PageVersions {
    const list = this.#list.length === this.#count ? this.#list : this.#kept();
    list.push(lsn);
    return new PageVersions(list, this.#older, maxLsn(this.lsn, lsn)).pruned(vdl);
  }

  /** Of those at or below VDL, only the last. */
  pruned(vdl: Lsn): PageVersions {
    let first = 0;
    while (first + 1 < this.#count && this.#list[first + 1]! <= vdl) first++;
    if (first === 0) return this;
    return new PageVersions(this.#list.slice(first, this.#count), true, this.lsn);
  }

  /** Without what lies above a point. */
  cut(above: Lsn): PageVersions {
    return new PageVersions(this.#kept().filter((lsn) => lsn <= above), this.#older);
  }

  /** Is this one of them? Undefined where that cannot be determined any more. */
  has(lsn: Lsn): boolean | undefined {
    if (this.#count === 0) return this.#older ? undefined : false;
    if (this.#list.lastIndexOf(lsn, this.#count - 1) >= 0) return true;
    return this.#older && lsn < this.#list[0]! ? undefined : false;
  }

  /** The last one at or below a point: `none`, or `forgotten` where it cannot be determined any more. */
  lastAt(at: Lsn): Lsn | "none" | "forgotten" {
    for (let nth = this.#count - 1; nth >= 0; nth--) {
      if (this.#list[nth]! <= at) return this.#list[nth]!;
    }
    return this.#older ? "forgotten" : "none";
  }

  facts(vdl: Lsn): PageVersionFacts {
    const pruned = this.pruned(vdl);
    return { kept: pruned.#kept(), older: pruned.#older };
  }

  #kept(): Lsn[] {
    return this.#list.slice(0, this.#count);
  }
}

/** The pages of a volume. */
export interface VolumePageFacts {
  /** Its own records, page by page. */
  readonly written: Readonly<Record<PageId, PageVersionFacts>>;
  /** The last record of each page at its fork, as far as known; `NO_LSN` and absent: none. */
  readonly inherited: Readonly<Record<PageId, Lsn | undefined>>;
}

/** A page as the last volume of a line of clones that changed it has it. */
interface PageHistory {
  /** How many clones lie between that volume and the first one. */
  readonly depth: number;
  readonly written: PageVersions | undefined;
  /** The highest LSN of `written`. */
  readonly lsn: Lsn | undefined;
  /** `none`: no volume before that one wrote the page; `forgotten`: it cannot be determined. */
  readonly inherited: ReturnType<PageVersions["lastAt"]>;
}

/** The records of all pages of a volume. */
export class VolumePages {
  #pages = new PageMap<PageHistory>();
  /** The LSN at which each volume before this one was cloned, by its depth. */
  #forks = new PageMap<{ readonly lsn: Lsn }>();
  #depth = 0;

  constructor({ written, inherited }: VolumePageFacts = { written: {}, inherited: {} }) {
    for (const [page, lsn] of Object.entries(inherited)) {
      this.#set(page, undefined, lsn ?? "forgotten");
    }
    for (const [page, { kept, older }] of Object.entries(written)) {
      this.#set(page, new PageVersions([...kept], older));
    }
  }

  /** The pages of a clone that is made at a point. */
  forked(at: Lsn): VolumePages {
    const clone = new VolumePages();
    clone.#pages = this.#pages.copy();
    clone.#forks = this.#forks.copy();
    clone.#forks.set(`${this.#depth}`, { lsn: at });
    clone.#depth = this.#depth + 1;
    return clone;
  }

  /** Its own records of a page. */
  written(page: PageId): PageVersions | undefined {
    return this.#ownIn(this.#pages.get(page));
  }

  /** The last record of a page at the fork. */
  inherited(page: PageId): PageHistory["inherited"] {
    return this.#inheritedIn(this.#pages.get(page));
  }

  write(page: PageId, lsn: Lsn, vdl: Lsn): void {
    const history = this.#pages.get(page);
    const versions = this.#ownIn(history)?.with(lsn, vdl) ?? new PageVersions([lsn]);
    this.#set(page, versions, this.#inheritedIn(history));
  }

  /** Takes back its own records above a point. */
  cut(above: Lsn): void {
    for (const [page] of this.#pages.above(above)) this.#set(page, this.written(page)?.cut(above));
  }

  facts(vdl: Lsn): VolumePageFacts {
    const written = new Map<PageId, PageVersionFacts>();
    const inherited = new Map<PageId, Lsn | undefined>();
    for (const [page] of this.#pages.entries()) {
      const [versions, last] = [this.written(page), this.inherited(page)];
      if (versions !== undefined) written.set(page, versions.facts(vdl));
      if (last !== "none") inherited.set(page, last === "forgotten" ? undefined : last);
    }
    return { written: Object.fromEntries(written), inherited: Object.fromEntries(inherited) };
  }

  #ownIn(history: PageHistory | undefined): PageVersions | undefined {
    return history?.depth === this.#depth ? history.written : undefined;
  }

  #inheritedIn(history: PageHistory | undefined): PageHistory["inherited"] {
    if (history === undefined) return "none";
    const { depth, written, inherited } = history;
    if (depth === this.#depth || written === undefined) return inherited;
    const last = written.lastAt(this.#forks.get(`${depth}`)!.lsn);
    return last === "none" ? inherited : last;
  }

  #set(page: PageId, written: PageVersions | undefined, inherited = this.inherited(page)): void {
    this.#pages.set(page, { depth: this.#depth, written, lsn: written?.lsn, inherited });
  }
}
