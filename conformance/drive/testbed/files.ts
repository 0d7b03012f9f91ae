/**
 * The files below a folder that a store writes to. The store may change them at any moment, and its
 * disk may have failed, so whatever cannot be read counts as absent.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import {
  closeSync,
  constants,
  copyFileSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  rmSync,
  type Stats,
  symlinkSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { unlessThrows } from "./system.ts";

/** Says whether a walk leaves out an entry, with all that is below it. */
export type IsSkipped = (path: string) => boolean;

/** All that is below a folder, by relative path. Symbolic links are not followed. */
function* entriesOf(folder: string, isSkipped?: IsSkipped, prefix = ""): Iterable<[string, Stats]> {
  for (const name of unlessThrows(() => readdirSync(`${folder}/${prefix}`)) ?? []) {
    const path = prefix + name;
    if (isSkipped?.(`${folder}/${path}`)) continue;
    const stats = unlessThrows(() => lstatSync(`${folder}/${path}`));
    if (stats === undefined) continue;
    yield [path, stats];
    if (stats.isDirectory()) yield* entriesOf(folder, isSkipped, `${path}/`);
  }
}

/** The regular files below a folder, by relative path. */
export function filesOf(folder: string, isSkipped?: IsSkipped): Map<string, Stats> {
  return new Map([...entriesOf(folder, isSkipped)].filter(([, stats]) => stats.isFile()));
}

/** Makes a user the owner of a folder and of all that is below it. */
export function giveTo(user: number, folder: string): void {
  for (const [path, { uid }] of [[".", lstatSync(folder)] as const, ...entriesOf(folder)]) {
    if (uid !== user) unlessThrows(() => lchownSync(`${folder}/${path}`, user, user));
  }
}

/** Copies all that is below a folder, with its links. The copies belong to `user`, if one is given. */
export function copyTree(from: string, to: string, user?: number): void {
  const copies = new Map<number, string>();
  mkdirSync(to, { recursive: true });
  for (const [path, stats] of entriesOf(from)) {
    const copy = `${to}/${path}`;
    if (stats.isDirectory()) mkdirSync(copy, { mode: 0o700 });
    else if (stats.isSymbolicLink()) symlinkSync(readlinkSync(`${from}/${path}`), copy);
    else if (!stats.isFile()) continue;
    else if (copies.has(stats.ino)) linkSync(copies.get(stats.ino)!, copy);
    else copyFileSync(`${from}/${path}`, copy);
    copies.set(stats.ino, copy);
    if (user !== undefined) lchownSync(copy, user, user);
  }
}

/** Removes all that is in a folder, except the entries that are skipped. */
export function removeEntries(folder: string, isSkipped?: IsSkipped): void {
  for (const path of readdirSync(folder).map((name) => `${folder}/${name}`)) {
    if (!isSkipped?.(path)) rmSync(path, { recursive: true, force: true });
  }
}

const CHUNK = new Uint8Array(2 ** 16);
const ZEROS = Buffer.alloc(CHUNK.length);

/** Reads a file piece by piece. Each piece is overwritten by the next. */
export function* chunksOf(path: string): Iterable<Uint8Array> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  const file = unlessThrows(() => openSync(path, flags));
  if (file === undefined) return;
  try {
    for (;;) {
      const length = unlessThrows(() => readSync(file, CHUNK, 0, CHUNK.length, null));
      if (!length) return;
      yield CHUNK.subarray(0, length);
    }
  } finally {
    closeSync(file);
  }
}

/**
 * Copies the regular files below a folder, the smallest first, with holes in place of zeros. Returns
 * the files that are incomplete or missing because the budget was spent.
 *
 * @param budget Unit: bytes.
 */
export function copyFiles(
  from: string,
  to: string,
  budget: number,
  isSkipped?: IsSkipped,
): string[] {
  const files = [...filesOf(from, isSkipped)].sort(([, a], [, b]) => a.size - b.size);
  const incomplete = [];
  let left = budget;
  for (const [path] of files) {
    if (left > 0) left -= copyFile(`${from}/${path}`, `${to}/${path}`, left);
    if (left <= 0) incomplete.push(path);
  }
  return incomplete;
}

/** Returns the number of bytes that it has written. */
function copyFile(from: string, to: string, budget: number): number {
  mkdirSync(dirname(to), { recursive: true });
  const file = openSync(to, "w");
  let size = 0;
  let written = 0;
  try {
    for (const chunk of chunksOf(from)) {
      const isHole = ZEROS.subarray(0, chunk.length).equals(chunk);
      if (!isHole) written += writeSync(file, chunk, 0, chunk.length, size);
      size += chunk.length;
      if (written >= budget) break;
    }
    ftruncateSync(file, size);
    return written;
  } finally {
    closeSync(file);
  }
}
