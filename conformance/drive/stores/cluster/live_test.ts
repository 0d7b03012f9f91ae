/** Drives the reference cluster on the testbed. Needs root, so only `deno task test:live` runs it. */
import { assertCaught, assertPasses } from "../../testing/adapters.ts";
import { shippedStore } from "../mod.ts";

/** These have all five mechanisms, a repair, and the hardest faults of disks. */
const SAMPLE = [
  "old-writer-returns",
  "backtrack-forward",
  "clone-then-disks-wiped",
  "sync-fails-then-restart-and-power-cut",
];

Deno.test("the cluster passes a sample of the scenarios, by values and by protocol", (t) =>
  assertPasses(t, shippedStore("cluster"), SAMPLE));

Deno.test("the cluster undoes nothing when its recovery ignores the target of a backtrack", () =>
  assertCaught(
    shippedStore("cluster", "backtrack-cuts-nothing"),
    "backtrack-to-a-mark",
    "backtrack-restores-mark",
  ));
