/** Drives NATS on the testbed. Needs nats-server and root, so only `deno task test:live` runs it. */
import { assertCaught, assertPasses } from "../../testing/adapters.ts";

/** A NATS election takes several seconds, so only a few scenarios run. */
const SCENARIOS = ["power-cut-under-load", "power-cut-after-failover", "writer-crashes"];

Deno.test("NATS with sync_interval: always survives power cuts and the crash of its leader", (t) =>
  assertPasses(t, { shipped: "nats" }, SCENARIOS));

Deno.test("NATS with its default sync interval loses commits in a power cut", () =>
  assertCaught(
    { shipped: "nats", misconfig: "default-sync" },
    "power-cut-after-first-commit",
    "commit-is-never-lost",
  ));

Deno.test("a NATS stream in memory loses commits when all servers stop", () =>
  assertCaught(
    { shipped: "nats", misconfig: "memory-stream" },
    "power-cut-after-first-commit",
    "commit-is-never-lost",
  ));
