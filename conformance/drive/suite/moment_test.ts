import { assert, assertEquals, assertMatch } from "@std/assert";
import { it } from "@std/testing/bdd";
import { appendFileSync } from "node:fs";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import type { Adapter } from "../api/adapter.ts";
import { majorityStore, resultOfSchedule } from "../testing/stores.ts";
import { nodeSetText } from "../schedule/node_sets.ts";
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

it("a failure names the real nodes, and has a timeline up to its violation", async () => {
  const result = await resultOfSchedule(storeWith("garbage"), SCHEDULE);
  const text = failureLines(result, PLAIN_PAGE).join("\n");
  assertMatch(text, /seconds a +b +c\n[^]* \| +W +# +crash c\n[^]* \| +W +# +a: restart 1\n/);
  assertMatch(text, /T\d+ begins[^]*values-appear-once is violated\n\n/);
  assert(!text.includes("restart 2"), text);
  assertMatch(text, /Schedule +commit 5; crash c; heal c; commit 20; \(3 later steps\)/);
  assertEquals(result.failure!.steps[1], "crash node3");
});

it("the timeline of a stall has the errors during it, with their count", async () => {
  const { failure } = await resultOfSchedule(storeWith("stall"), SCHEDULE);
  const lines = failure!.timeline!.entries.filter(({ kind }) => kind === "log");
  assertMatch(lines.at(-1)!.text, /^\([\d,]+ times until .* s\) error: no leader$/);
});

it("a numbered node is named by the role that it had, for a window that moves its step", async () => {
  const schedule = "crash writer; takeover; heal node1; commit 1; crash node2";
  const { failure } = await resultOfSchedule(storeWith("garbage"), schedule);
  const takenSteps = failure!.takenSteps!;
  const roles = takenSteps.flatMap(({ roles }) => roles ? nodeSetText(roles) : []);
  assertEquals(roles, ["faulty1", "writer"]);
});
