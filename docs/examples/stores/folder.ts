/** Helpers for the embedded stores that keep each volume in files of its own. */
import { closeSync, fsyncSync, openSync, readdirSync, rmSync } from "node:fs";

/** Opens each volume on its first use, and keeps it open in `handles`. */
export function volumesOf<Handle>(open: (volume: string) => Handle | Promise<Handle>) {
  const handles = new Map<string, Handle>();
  async function get(volume: string): Promise<Handle> {
    if (!handles.has(volume)) handles.set(volume, await open(volume));
    return handles.get(volume)!;
  }
  return { handles, get };
}

/** Syncs a file, or the names in a folder. */
function sync(path: string): void {
  const file = openSync(path, "r");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Deletes everything in `dir` whose name starts with that of the volume and a dot. */
export function deleteFiles(dir: string, volume: string): void {
  const names = readdirSync(dir).filter((name) => name.startsWith(`${volume}.`));
  for (const name of names) rmSync(`${dir}/${name}`, { recursive: true });
  sync(dir);
}

/** Removes what an interrupted mark or clone has left under a name, with its journals and locks. */
export function removeCopy(dir: string, name: string): void {
  const names = readdirSync(dir).filter((one) => one.startsWith(name));
  for (const one of names) rmSync(`${dir}/${one}`, { recursive: true });
}
