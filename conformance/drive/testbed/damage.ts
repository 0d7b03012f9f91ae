/**
 * Damages one file of a node.
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { seededRandom } from "../../cli/random.ts";
import { filesOf } from "./files.ts";

/**
 * Flips a bit in one file below `dir`, or truncates the file, and syncs it. Returns what was done, or
 * undefined if no file has data.
 *
 * @param since Older files, such as the configuration, are left alone. Unit: ms since 1970.
 */
export function damageFile(dir: string, since: number, seed: number): string | undefined {
  const below = seededRandom(seed);
  const paths = [...filesOf(dir)]
    .filter(([, { mtimeMs }]) => mtimeMs >= since)
    .map(([path]) => `${dir}/${path}`)
    .sort();
  while (paths.length > 0) {
    const path = paths.splice(below(paths.length), 1)[0]!;
    const bytes = readFileSync(path);
    // Logs are often allocated in advance, and their zeros at the end hold no data.
    const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
    if (used === 0) continue;
    const offset = below(used);
    const isTruncated = below(2) === 0;
    bytes[offset]! ^= 1 << below(8);
    writeFileSync(path, isTruncated ? bytes.subarray(0, offset) : bytes, { flush: true });
    return `${isTruncated ? "truncated" : "flipped a bit of"} ${path} at byte ${offset}`;
  }
  return undefined;
}
