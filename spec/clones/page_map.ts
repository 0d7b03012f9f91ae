/**
 * A map by page that is copied in constant time, as a volume is cloned: the copies share a tree, and
 * a change copies only the path to its page. Nodes count who refers to them (Rodeh, "B-trees,
 * shadowing, and clones"), so it is known when no copy has a value any more.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PageId } from "../../model/basics.ts";

/** What is kept of a page. */
interface PageValue {
  /** The highest LSN in it. */
  readonly lsn?: Lsn | undefined;
}

/** Told when a value is set (1), and when the last copy that had it gives it up (-1). */
export type PageWatcher<V> = (page: PageId, value: V, change: 1 | -1) => void;

interface PageEntry<V> {
  readonly page: PageId;
  /** Undefined for a page that was removed. */
  readonly value: V | undefined;
  /** How many pages were set before this one was first. */
  readonly nth: number;
  /** How many nodes have it. */
  nodes: number;
}

/** A node of a digital search tree: at each depth, one bit of the hash of a page chooses the child. */
interface PageNode<V> {
  entry: PageEntry<V>;
  left: PageNode<V> | undefined;
  right: PageNode<V> | undefined;
  /** How many nodes and maps refer to it. */
  parents: number;
  /** No value in it or below it has a higher LSN. */
  highest: Lsn;
}

export class PageMap<V extends PageValue> {
  readonly #watcher: PageWatcher<V> | undefined;
  #root: PageNode<V> | undefined;
  #count = 0;

  /** An empty map. Its copies have the same watcher. */
  constructor(watcher?: PageWatcher<V>) {
    this.#watcher = watcher;
  }

  copy(): PageMap<V> {
    const copy = new PageMap(this.#watcher);
    copy.#root = this.#root;
    copy.#count = this.#count;
    if (this.#root !== undefined) this.#root.parents++;
    return copy;
  }

  get(page: PageId): V | undefined {
    let node = this.#root;
    for (let bits = hashOf(page); node !== undefined && node.entry.page !== page; bits >>>= 1) {
      node = bits & 1 ? node.right : node.left;
    }
    return node?.entry.value;
  }

  /** Sets the value of a page; undefined removes it. */
  set(page: PageId, value: V | undefined): void {
    if (value !== undefined) this.#watcher?.(page, value, 1);
    this.#root = this.#setBelow(this.#root, hashOf(page), page, value);
  }

  /** The first so many pages, in the order in which they were first set. */
  entries(most = Infinity): [PageId, V][] {
    return this.#find(({ entry }) => entry.nth < most);
  }

  /** The pages whose values have an LSN above a point. The others are not visited. */
  above(point: Lsn): [PageId, V][] {
    return this.#find(({ highest }) => highest > point)
      .filter(([, { lsn = NO_LSN }]) => lsn > point);
  }

  /** Removes all pages. Those that another copy shares are not visited. */
  clear(): void {
    const released: PageEntry<V>[] = [];
    const release = (node: PageNode<V> | undefined) => {
      if (node === undefined || --node.parents > 0) return;
      released.push(node.entry);
      release(node.left);
      release(node.right);
    };
    release(this.#root);
    this.#root = undefined;
    this.#count = 0;
    for (const entry of released.sort(byAge)) this.#release(entry);
  }

  /** The pages of the nodes that pass a test, which no node passes unless its parent does. */
  #find(passes: (node: PageNode<V>) => boolean): [PageId, V][] {
    const found: PageEntry<V>[] = [];
    const visit = (node: PageNode<V> | undefined) => {
      if (node === undefined || !passes(node)) return;
      if (node.entry.value !== undefined) found.push(node.entry);
      visit(node.left);
      visit(node.right);
    };
    visit(this.#root);
    return found.sort(byAge).map(({ page, value }) => [page, value!]);
  }

  #setBelow(
    old: PageNode<V> | undefined,
    bits: number,
    page: PageId,
    value: V | undefined,
  ): PageNode<V> {
    const lsn = value?.lsn ?? NO_LSN;
    if (old === undefined) {
      const entry = { page, value, nth: this.#count++, nodes: 1 };
      return { entry, left: undefined, right: undefined, parents: 1, highest: lsn };
    }
    const node = unshared(old);
    const { entry } = node;
    if (entry.page === page) {
      node.entry = { page, value, nth: entry.nth, nodes: 1 };
      this.#release(entry);
    } else if (bits & 1) node.right = this.#setBelow(node.right, bits >>> 1, page, value);
    else node.left = this.#setBelow(node.left, bits >>> 1, page, value);
    // LSNs mostly rise, and then the other child need not be read.
    node.highest = lsn >= node.highest ? lsn : highestIn(node);
    return node;
  }

  #release(entry: PageEntry<V>): void {
    if (--entry.nodes > 0 || entry.value === undefined) return;
    this.#watcher?.(entry.page, entry.value, -1);
  }
}

/** The node for one of its parents to change: a copy, if it has others. */
function unshared<V>(node: PageNode<V>): PageNode<V> {
  if (node.parents === 1) return node;
  const { entry, left, right, highest } = node;
  node.parents--;
  entry.nodes++;
  if (left !== undefined) left.parents++;
  if (right !== undefined) right.parents++;
  return { entry, left, right, parents: 1, highest };
}

function highestIn({ entry, left, right }: PageNode<PageValue>): Lsn {
  return maxLsn(entry.value?.lsn ?? NO_LSN, left?.highest ?? NO_LSN, right?.highest ?? NO_LSN);
}

const byAge = <V>(one: PageEntry<V>, other: PageEntry<V>) => one.nth - other.nth;

/** FNV-1a, with the upper bits folded into the lower ones, which are used first. */
function hashOf(page: PageId): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < page.length; at++) hash = Math.imul(hash ^ page.charCodeAt(at), 0x1000193);
  return hash ^ hash >>> 15;
}
