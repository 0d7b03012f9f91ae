/** Drives a live etcd on the testbed. Needs etcd and root, so only `deno task test:live` runs it. */
import { assertCaught, assertPasses } from "../../../testing/adapters.ts";

Deno.test("etcd passes every applicable fault scenario when it is operated safely", (t) =>
  assertPasses(t, { shipped: "etcd" }));

Deno.test("etcd loses commits when --force-new-cluster is used on a lagging member", () =>
  assertCaught(
    { shipped: "etcd", misconfig: "force-new-cluster" },
    "lagging-node-returns-alone",
    "commit-is-never-lost",
  ));

Deno.test("etcd with --unsafe-no-fsync loses commits in a power cut", () =>
  assertCaught(
    { shipped: "etcd", misconfig: "no-fsync" },
    ["power-cut-under-load", "power-cut-after-first-commit"],
    "commit-is-never-lost",
  ));
