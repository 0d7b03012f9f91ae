/**
 * The seeds of a swarm, or of one of its shards.
 *
 * @module
 */
import { UsageError } from "../../cli/command.ts";
import { openShard, type Shard } from "../../cli/shards.ts";
import type { SimulateValues } from "./options.ts";

/** The seeds `first`, `first + stride` and so on. `count` may be infinite. */
export interface Seeds {
  readonly first: number;
  readonly stride: number;
  readonly count: number;
}

/**
 * The seeds that a command line asks for. A shard has every n-th seed.
 *
 * @param files The inputs, which must be the same for all shards.
 * @throws {UsageError} If the shard is wrong.
 */
export async function seedsOfShard(
  args: readonly string[],
  values: SimulateValues,
  defaultRuns: number,
  files: readonly string[] = [],
): Promise<{ readonly seeds: Seeds; readonly shard: Shard<number> | undefined }> {
  const { seed = 1, seconds, runs = seconds ? Infinity : defaultRuns } = values;
  if (values.shard && seconds) throw new UsageError("--shard needs --runs, not --seconds");
  const all = values.shard ? Array.from({ length: runs }, (_, nth) => seed + nth) : [];
  const shard = await openShard(["simulate", ...args], values, all, String, files);
  const [first = seed, second = first + 1] = shard?.jobs ?? [];
  return { seeds: { first, stride: second - first, count: shard?.jobs.length ?? runs }, shard };
}
