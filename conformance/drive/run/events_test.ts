import { assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Adapter, AdapterError, type Reply } from "../api/adapter.ts";
import type { Bug } from "../testing/memory/behaviour.ts";
import { logStore, resultOf } from "../testing/stores.ts";

const NO_LOG: Reply = { outcome: "failed", error: "there is no server.log" };

function resultWith(reply: Reply, bug?: Bug) {
  const store: Adapter = { ...logStore(bug), events: () => reply };
  return resultOf(store, "catch-up-by-a-snapshot");
}

describe("the events of a store", () => {
  it("events that trigger no invariant leave a scenario unknown", async () => {
    const events = ["trace version=2 clock=order", "declares kinds=write,store"];
    const { verdict, reason } = await resultWith({ outcome: "ok", events });
    assertEquals(
      [verdict, reason],
      ["unknown", "the store's `events` have triggered no invariant"],
    );
  });

  it("a failure of `events` is an error of the adapter, which names that request", async () => {
    await assertRejects(() => resultWith(NO_LOG), AdapterError, "`events`: there is no server.log");
  });

  it("a failure of `events` hides no loss that clients have seen", async () => {
    assertEquals((await resultWith(NO_LOG, "snapshot-is-old")).verdict, "failed");
  });
});
