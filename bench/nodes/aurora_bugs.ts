/**
 * Five bugs for the example of Aurora's shape, each as a change of its source. The list is
 * model-written, and older than the simulator.
 *
 * @module
 */
import type { DefinedNodes } from "@redoubt/redoubt/nodes";

export const AURORA_BUGS: Readonly<Record<string, readonly [right: RegExp, wrong: string]>> = {
  // A write quorum is three.
  "three-acks": [/WRITE_QUORUM(?=,\s*\{ type: "store")/, "3"],
  // A commit does not wait for earlier records.
  "ack-over-hole": [/ && await isEarlierDurable/, ""],
  // A fenced segment still takes records of the old writer.
  "fence-ignored": [/epoch < promised/, '$& && type !== "store"'],
  // A recovery also takes records from segments that missed the last recovery.
  "stale-merge": [/copy\.installed === installed/, "true"],
  // A segment forgets its fence in a crash.
  "fence-in-memory": [
    /(?<=Change\[\]\) )apply\(change\)/,
    "apply({ ...change, promised: change.installed })",
  ],
};

/** The example with one bug. Without `records`, only its clients can find the bug. */
export async function auroraWith(bug: string, records = true): Promise<DefinedNodes> {
  const [right, wrong] = AURORA_BUGS[bug]!;
  const example = await Deno.readTextFile(
    new URL("../../docs/examples/simulated/aurora.ts", import.meta.url),
  );
  if (!right.test(example)) throw new Error(`the example no longer has ${right}`);
  const source = example.replace(right, wrong)
    .replace("@redoubt/redoubt/nodes", import.meta.resolve("../../conformance/package/nodes.ts"));
  const silent = source.replaceAll("node.record(", "String(").replace(/trace: `[^`]*`,/, "");
  return (await import(
    `data:application/typescript,${encodeURIComponent(records ? source : silent)}`
  )).default;
}
