/**
 * A store's folder as a file system sees it: inodes, and names for them. Every system call that
 * changes the folder comes down to one of four changes.
 *
 * @module
 */
import { digestOf, FileContents } from "./contents.ts";

/** The inode of the store's folder. */
export const ROOT_INODE = 0;

/** What a name stands for. */
export type DirectoryEntry =
  | { readonly kind: "file" | "folder"; readonly inode: number }
  | { readonly kind: "symlink"; readonly inode: number; readonly target: string };

/** A name in a folder, and what it is to stand for. Without `entry`, the name is removed. */
export interface DirectoryLink {
  readonly folder: number;
  readonly name: string;
  readonly entry?: DirectoryEntry;
}

/** Bytes that are put into a file. */
export interface Write {
  readonly kind: "write";
  readonly inode: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** What a system call does. The links of one change take effect together, as in a rename. */
export type Change =
  | Write
  | { readonly kind: "resize"; readonly inode: number; readonly size: number }
  | { readonly kind: "names"; readonly inode: number; readonly links: readonly DirectoryLink[] }
  | { readonly kind: "sync"; readonly inode: number | "all" };

/** All that is below a folder, by relative path. A folder comes before its entries. */
export type Tree = ReadonlyMap<string, DirectoryEntry & { readonly contents: FileContents }>;

type Folders = ReadonlyMap<number, ReadonlyMap<string, DirectoryEntry>>;

/** The files and folders at one moment. A state is immutable. */
export class DiskState {
  static readonly EMPTY: DiskState = new DiskState(new Map(), new Map());
  readonly #files: ReadonlyMap<number, FileContents>;
  readonly #folders: Folders;

  constructor(files: ReadonlyMap<number, FileContents>, folders: Folders) {
    this.#files = files;
    this.#folders = folders;
  }

  contentsOf(inode: number): FileContents {
    return this.#files.get(inode) ?? FileContents.EMPTY;
  }

  /** The entry at a relative path. The empty path is the store's folder. */
  find(path: string): DirectoryEntry | undefined {
    let entry: DirectoryEntry | undefined = { kind: "folder", inode: ROOT_INODE };
    for (const name of path.split("/").filter(Boolean)) {
      entry = entry && this.#folders.get(entry.inode)?.get(name);
    }
    return entry;
  }

  /** The disk after a change. */
  after(change: Change): DiskState {
    if (change.kind === "sync") return this;
    if (change.kind === "names") return this.#linked(change.links);
    const old = this.contentsOf(change.inode);
    const contents = change.kind === "write"
      ? old.written(change.offset, change.bytes)
      : old.resized(change.size);
    return new DiskState(new Map(this.#files).set(change.inode, contents), this.#folders);
  }

  #linked(links: readonly DirectoryLink[]): DiskState {
    const folders = new Map(this.#folders);
    for (const { folder, name, entry } of links) {
      const entries = new Map(folders.get(folder));
      if (entry === undefined) entries.delete(name);
      else entries.set(name, entry);
      folders.set(folder, entries);
    }
    return new DiskState(this.#files, folders);
  }

  /** The links that remove the entries with some paths. */
  linksOf(isRemoved: (path: string) => boolean): DirectoryLink[] {
    return [...this.tree().keys()].filter(isRemoved).map((path) => {
      const names = path.split("/");
      return { folder: this.find(names.slice(0, -1).join("/"))!.inode, name: names.at(-1)! };
    });
  }

  /** The entries that have a path, except the entries that are left out and everything below them. */
  tree(isLeftOut: (path: string) => boolean = () => false): Tree {
    const tree = new Map<string, DirectoryEntry & { readonly contents: FileContents }>();
    const add = (folder: number, prefix: string, above: readonly number[]) => {
      for (const [name, entry] of this.#folders.get(folder) ?? []) {
        // A lost rename of a folder can leave it inside itself.
        if (isLeftOut(prefix + name) || above.includes(entry.inode)) continue;
        tree.set(prefix + name, { ...entry, contents: this.contentsOf(entry.inode) });
        if (entry.kind === "folder") add(entry.inode, `${prefix}${name}/`, [...above, entry.inode]);
      }
    };
    add(ROOT_INODE, "", []);
    return tree;
  }
}

/** A digest that is the same for two trees with the same paths and contents. */
export function hashOfTree(tree: Tree): string {
  const lines = [...tree].map(([path, entry]) =>
    `${path}\0${entry.kind === "symlink" ? entry.target : entry.kind}\0${entry.contents.hash}`
  );
  return digestOf(lines.sort().join("\n"));
}
