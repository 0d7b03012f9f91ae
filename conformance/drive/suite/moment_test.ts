import { assertEquals, assertMatch } from "@std/assert";
import { it } from "@std/testing/bdd";
import { appendFileSync } from "node:fs";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import type { Adapter } from "../api/adapter.ts";
import { majorityStore, resultOfSchedule } from "../testing/stores.ts";
import { causeText, failureLines } from "./report/failure.ts";

/**
 * A store whose writer is `b` until that crashes, and whose node `a` logs each restart. The first
 * restart makes it invent a value, or stall.
 */
function storeWith(bug: "garbage" | "stall"): Adapter {
  const store = majorityStore();
  let logs = "";
  let restarts = 0;
  let writer = "b";
  const log = (line: string) => appendFileSync(`${logs}/a.log`, `${line}\n`);
  return {
    ...store,
    reset(request) {
      logs = request.logs;
      return store.reset(request);
    },
    writer: () => ({ outcome: "ok", node: writer }),
    inspect: () => ({ outcome: "ok", nodes: [{ name: "a", hasWritten: true, log: ["the end"] }] }),
    crash(request) {
      if (request.node === writer) writer = "a";
      return store.crash!(request);
    },
    restart(request) {
      restarts++;
      log(`restart ${restarts}`);
      return store.restart!(request);
    },
    async transact(request) {
      if (restarts > 0 && bug === "stall") {
        log("error: no leader");
        return { outcome: "failed" };
      }
      const reply = await store.transact(request);
      const invents = restarts === 1 && reply.reads !== undefined;
      return invents ? { ...reply, reads: reply.reads.map(() => [-1]) } : reply;
    },
  };
}

const SCHEDULE = "commit 5; crash node3; heal node3; commit 20; crash writer; heal all; commit 5";

it("the cause and the mechanisms of a failure have only the steps that began before its violation", async () => {
  const { failure, mechanisms } = await resultOfSchedule(storeWith("garbage"), SCHEDULE);
  assertEquals([causeText(failure!), failure!.actions], ["crash c", ["crash"]]);
  assertEquals(mechanisms, ["quorum writes"]);
});

it("a failure names the real nodes, and quotes their logs from the time of its violation", async () => {
  const result = await resultOfSchedule(storeWith("garbage"), SCHEDULE);
  const text = failureLines(result, PLAIN_PAGE).join("\n");
  assertMatch(text, /Logs +a: restart 1\n\n/);
  assertMatch(text, /Schedule +commit 5; crash c; heal c; commit 20; \(3 later steps\)/);
  assertEquals(result.failure!.steps[1], "crash node3");
});

it("a stall quotes the logs from when it began", async () => {
  const { failure } = await resultOfSchedule(storeWith("stall"), SCHEDULE);
  assertEquals(failure!.nodes[0]!.log!.slice(-1), ["error: no leader"]);
});
