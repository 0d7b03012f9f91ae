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

Deno.test("etcd with --unsafe-no-fsync loses its commits or its members in a power cut", () =>
  assertCaught(
    { shipped: "etcd", misconfig: "no-fsync" },
    "power-cut-under-load",
    "commit-is-never-lost",
    "store-makes-progress",
  ));
