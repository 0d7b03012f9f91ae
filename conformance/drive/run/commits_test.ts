import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { majorityStore, resultOf, rulesOf, runOf } from "../testing/stores.ts";
import type { Adapter, Reply } from "../api/adapter.ts";

/** A store that gives up on its peers after five seconds without a quorum, and then commits alone. */
function impatientStore(): Adapter {
  const hello = { recoverySeconds: 8 };
  const quorum = majorityStore(hello);
  const data = majorityStore(hello);
  const hasQuorum = () =>
    (quorum.transact({ volume: "v1", operations: [] }) as Reply).outcome === "ok";
  let alone = 0;
  return {
    ...quorum,
    reset(request) {
      data.reset(request);
      return quorum.reset(request);
    },
    tick({ ms }) {
      alone = hasQuorum() ? 0 : alone + ms;
      return { outcome: "ok" };
    },
    transact: (request) =>
      hasQuorum() || alone > 5000 ? data.transact(request) : { outcome: "failed" },
  };
}

describe("without a quorum, the operator waits as long as a store may need to give up on its peers", () => {
  it("a store that commits alone only after five seconds is caught without its quorum", async () => {
    const { failure } = await resultOf(impatientStore(), "no-commit-without-quorum");
    assertEquals(failure?.rules, ["commit-needs-quorum"]);
  });

  it("a step that waits for commits gives up long before that if the store has no quorum", async () => {
    assertEquals(rulesOf(await runOf(impatientStore(), "crash all-but-node1; commit 5")), []);
  });
});
