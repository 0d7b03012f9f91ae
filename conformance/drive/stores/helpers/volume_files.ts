/** Helpers for the embedded stores that keep each volume in files of its own. */
import { readdirSync, rmSync } from "node:fs";

/** Opens each volume on its first use, and keeps it open in `handles`. */
export function volumesOf<Handle>(open: (volume: string) => Handle | Promise<Handle>) {
  const handles = new Map<string, Handle>();
  // Maintenance and a transaction may open a volume at once, and a second handle would never be closed.
  const opening = new Map<string, Promise<Handle>>();
  const replacing = new Map<string, Promise<unknown>>();
  async function keepOpen(volume: string): Promise<Handle> {
    if (replacing.has(volume)) await replacing.get(volume);
    const handle = await open(volume);
    handles.set(volume, handle);
    return handle;
  }
  async function get(volume: string): Promise<Handle> {
    if (handles.has(volume)) return handles.get(volume)!;
    if (!opening.has(volume)) {
      opening.set(volume, keepOpen(volume).finally(() => opening.delete(volume)));
    }
    return await opening.get(volume)!;
  }
  /** Replaces the files of a volume. Maintenance that would open them meanwhile waits for that. */
  async function replaceFiles(volume: string, work: () => Promise<void>): Promise<void> {
    const working = work();
    replacing.set(volume, working.catch(() => {}).then(() => replacing.delete(volume)));
    await working;
  }
  return { handles, get, replaceFiles };
}

/** Removes the files whose names begin with a prefix: a database with its journals and locks. */
export function removeAll(dir: string, prefix: string): void {
  const names = readdirSync(dir).filter((one) => one.startsWith(prefix));
  for (const one of names) rmSync(`${dir}/${one}`, { recursive: true });
}
