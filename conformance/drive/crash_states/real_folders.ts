/**
 * Converts between the model of a disk and real folders.
 *
 * @module
 */
import {
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { FileContents, PAGE } from "./contents.ts";
import { type DirectoryEntry, DiskState, ROOT_INODE, type Tree } from "./disk.ts";

/** Reads the files, folders and symbolic links below a folder. */
export function readDisk(root: string): DiskState {
  const files = new Map<number, FileContents>();
  const folders = new Map<number, Map<string, DirectoryEntry>>();
  const add = (folder: string, inode: number) => {
    const entries = new Map<string, DirectoryEntry>();
    folders.set(inode, entries);
    for (const name of readdirSync(folder).sort()) {
      const path = join(folder, name);
      const stats = lstatSync(path);
      const { ino: inode } = stats;
      if (stats.isSymbolicLink()) {
        entries.set(name, { kind: "symlink", inode, target: readlinkSync(path) });
      } else if (stats.isDirectory()) {
        entries.set(name, { kind: "folder", inode });
        add(path, inode);
      } else if (stats.isFile()) {
        entries.set(name, { kind: "file", inode });
        files.set(inode, FileContents.EMPTY.written(0, readFileSync(path)));
      }
    }
  };
  add(root, ROOT_INODE);
  return new DiskState(files, folders);
}

/** A real folder that holds one tree after another. Only the files that differ are written again. */
export class StagingFolder {
  readonly path: string;
  #shown: Tree = new Map();

  constructor(path: string) {
    this.path = path;
    mkdirSync(path, { recursive: true });
  }

  show(tree: Tree): void {
    const isSame = (path: string) => {
      const old = this.#shown.get(path);
      const now = tree.get(path);
      if (old?.kind === "folder") return now?.kind === "folder";
      return old?.inode === now?.inode && old?.contents === now?.contents;
    };
    for (const path of this.#shown.keys().filter((one) => !isSame(one))) {
      rmSync(join(this.path, path), { recursive: true, force: true });
    }
    const placeOf = new Map<number, string>();
    for (const [path, { inode }] of tree) if (isSame(path)) placeOf.set(inode, path);
    for (const [path, entry] of tree) {
      if (isSame(path)) continue;
      const place = join(this.path, path);
      if (entry.kind === "folder") mkdirSync(place);
      else if (entry.kind === "symlink") symlinkSync(entry.target, place);
      else if (placeOf.has(entry.inode)) {
        linkSync(join(this.path, placeOf.get(entry.inode)!), place);
      } else writeContents(place, entry.contents);
      placeOf.set(entry.inode, path);
    }
    this.#shown = tree;
  }
}

/** A file is written in pieces of this size, and a piece of zeros stays a hole. Unit: bytes. */
const PIECE = 64 * PAGE;

function writeContents(path: string, contents: FileContents): void {
  const file = openSync(path, "w");
  try {
    for (const start of new Set(contents.pages.keys().map((page) => page - page % PIECE))) {
      const bytes = contents.read(start, Math.min(PIECE, contents.size - start));
      writeSync(file, bytes, 0, bytes.length, start);
    }
    ftruncateSync(file, contents.size);
  } finally {
    closeSync(file);
  }
}
