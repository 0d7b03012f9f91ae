/** Checks an unchanged ZooKeeper against the invariants of the protocol. Needs root and Java. */
import { assert, assertEquals } from "@std/assert";
import { violatedIn } from "../../../check/report/report.ts";
import { resultOnTestbed } from "../../testing/adapters.ts";
import { sourceOf } from "../../api/import_store.ts";

const SCHEDULE = "commit 10; cut-power all; heal all; commit 2";

const resultOf = (store: string) =>
  resultOnTestbed(sourceOf(new URL(store, import.meta.url)), SCHEDULE);

Deno.test("ZooKeeper's own logs keep the invariants of the protocol through a power cut", async () => {
  const { verdict, protocolChecks } = await resultOf("./mod.ts");
  assertEquals(verdict, "passed");
  assert(protocolChecks!["ack-leaves-no-lower-record-behind"]! > 0);
});

Deno.test("ZooKeeper's own logs violate the protocol if no server syncs", async () => {
  const { failure } = await resultOf("./mod.ts#withoutSync");
  assert(violatedIn(failure!.protocol!).length > 0);
});
