/** Drives a live etcd on the testbed. Needs etcd and root, so only `deno task test:live` runs it. */
import { assertCaught, assertPasses } from "../../testing/adapters.ts";
import { shippedStore } from "../mod.ts";

/** These send every request, and inject every fault that is on by default. */
const SAMPLE = [
  "concurrent-commits",
  "replica-reads",
  "disks-wiped-in-turn",
  "old-writer-returns",
  "paused-writer-wakes",
  "healthy-writer-replaced",
  "lagging-node-returns-alone",
  "writer-in-the-minority",
  "partial-partition",
  "writer-cannot-receive",
  "power-cut-of-an-az",
  "power-cut-after-repair",
  "disk-full-then-power-cut",
  "sync-fails-in-an-az",
  "maintenance-with-a-node-down",
  "members-replaced-in-turn",
  "removed-member-returns",
  "catch-up-by-a-snapshot",
  "operations-under-isolate",
  "crash-during-failover",
  "power-cut-during-repair",
  "random-members",
];

Deno.test("etcd passes a sample of the scenarios when it is operated safely", (t) =>
  assertPasses(t, shippedStore("etcd"), SAMPLE));

Deno.test("etcd with --unsafe-no-fsync loses its commits or its members in a power cut", () =>
  assertCaught(
    shippedStore("etcd", "no-fsync"),
    "power-cut-under-load",
    "commit-is-never-lost",
    "store-makes-progress",
  ));
