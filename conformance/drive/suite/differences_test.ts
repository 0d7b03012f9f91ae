import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { HistoryEvent } from "../../../spec/history/mod.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { diskStore, resultOfSchedule } from "../testing/stores.ts";
import { differenceIn } from "./differences.ts";
import { failureLines } from "./report/failure.ts";

function read(node: string, list: readonly number[]): HistoryEvent {
  return { type: "ok", f: "txn", node, value: [["read", 7, list]] };
}

describe("a failure says which members differ at the end of its run", () => {
  it("the member that disagrees with the others is named first, with a value that differs", () => {
    assertEquals(differenceIn([read("a", [1, 2, 3]), read("b", [1, 3]), read("c", [1, 2])]), {
      groups: [["b"], ["a", "c"]],
      example: { volume: "v1", key: 7, index: 1, values: { b: 3, a: 2 } },
    });
  });

  it("a member that only lags does not differ", () => {
    assertEquals(differenceIn([read("a", [1, 2]), read("b", [1]), read("c", [])]), undefined);
  });

  it("a list from before a delete is not compared with a later list", () => {
    const deletion: HistoryEvent = { type: "unknown", f: "txn", value: [["delete", 7]] };
    assertEquals(differenceIn([read("a", [1]), deletion, read("b", [2])]), undefined);
  });

  it("the report names a follower that has skipped a commit", async () => {
    const behaviour = { follower: { skips: 3 }, quirks: ["names-its-node"] } as const;
    const store = diskStore(behaviour, { replicas: true, readsOnEveryNode: true });
    const result = await resultOfSchedule(store, "clients 0; commit 9");
    const text = failureLines(result, PLAIN_PAGE).join(" ").replaceAll(/ +/g, " ");
    assertMatch(
      text,
      /Evidence c differs from a\+b at the end: value \d of key \d+ is \d+ on c, and/,
    );
  });
});
