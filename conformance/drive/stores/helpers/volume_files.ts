/** Helpers for the embedded stores that keep each volume in files of its own. */
import { readdirSync, rmSync } from "node:fs";

/** Opens each volume on its first use, and keeps it open in `handles`. */
export function volumesOf<Handle>(open: (volume: string) => Handle | Promise<Handle>) {
  const handles = new Map<string, Handle>();
  async function get(volume: string): Promise<Handle> {
    if (!handles.has(volume)) handles.set(volume, await open(volume));
    return handles.get(volume)!;
  }
  return { handles, get };
}

/** Removes the files whose names begin with a prefix: a database with its journals and locks. */
export function removeAll(dir: string, prefix: string): void {
  const names = readdirSync(dir).filter((one) => one.startsWith(prefix));
  for (const one of names) rmSync(`${dir}/${one}`, { recursive: true });
}
