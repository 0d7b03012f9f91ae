/**
 * Takes one object out of a store's archive, and puts it back.
 *
 * @module
 */
import { existsSync, mkdirSync, readdirSync, renameSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { type Node, Rejected } from "../api/define_store.ts";

/** An object of an archive. `hide` returns the function that puts it back. */
export interface ArchivedObject {
  readonly name: string;
  /** When the object was written. Unit: milliseconds since 1970. */
  readonly time: number;
  hide(): Promise<() => unknown>;
}

/** The files in a folder of some nodes. A hidden file stays on its disk, outside that folder. */
export function objectsIn(folder: string, nodes: readonly Pick<Node, "dir">[]): ArchivedObject[] {
  return nodes.filter(({ dir }) => existsSync(join(dir, folder))).flatMap(({ dir }) =>
    readdirSync(join(dir, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => fileAt(join(parentPath, name), dir))
  );
}

function fileAt(path: string, dir: string): ArchivedObject {
  const aside = join(dir, ".hidden-object");
  return {
    name: relative(dir, path),
    time: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    hide() {
      renameSync(path, aside);
      return Promise.resolve(() => {
        // The archiver may have written the file again, or pruned its folder.
        if (existsSync(path)) return;
        mkdirSync(dirname(path), { recursive: true });
        renameSync(aside, path);
      });
    },
  };
}

/** An object that is missing from its archive. */
export interface HiddenObject {
  readonly name: string;
  putBack(): unknown;
}

/** @param number Counts the objects from the newest, which is 0, and starts again after the last. */
export async function hideOneOf(
  objects: readonly ArchivedObject[],
  number: number,
): Promise<HiddenObject> {
  if (objects.length === 0) throw new Rejected("the archive has no object");
  const sorted = objects.toSorted((a, b) => b.time - a.time);
  const { name, hide } = sorted[number % sorted.length]!;
  return { name, putBack: await hide() };
}
