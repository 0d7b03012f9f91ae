import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { HistoryCheck } from "../../check/check_history.ts";
import { violatedIn } from "../../check/report/report.ts";
import { type Adapter, AdapterError, type ListOperation, type Reply } from "../api/adapter.ts";
import { AdapterConnection } from "../protocol/connection.ts";
import { parseSchedule, STEPS } from "../steps/mod.ts";
import { majorityStore, rulesOf, runOf } from "../testing/stores.ts";
import { Run } from "./run.ts";

type Lists = NonNullable<Reply["reads"]>;
type Spoiler = (reads: Lists, operations: readonly ListOperation[], count: number) => unknown;

/** A correct store, whose answers pass through a function. `count` numbers its transactions. */
function answering(spoil: Spoiler): Adapter {
  const store = majorityStore();
  let count = 0;
  const transact: Adapter["transact"] = async (request) => {
    const reply = await store.transact(request);
    count++;
    if (reply.reads === undefined) return reply;
    return { ...reply, reads: spoil(reply.reads, request.operations, count) as Lists };
  };
  return { ...store, transact };
}

const MALFORMED: Record<string, (reads: Lists) => unknown> = {
  "a list too many": (reads) => [...reads, []],
  "null for a list": () => [null],
  "a number as text": () => [["7"]],
  "an object for its lists": () => ({ error: "busy" }),
};

for (const [mistake, spoil] of Object.entries(MALFORMED)) {
  it(`a store that answers with ${mistake} after right answers violates a rule, in its saved history too`, async () => {
    const store = answering((reads, _, count) => count === 40 ? spoil(reads) : reads);
    const run = await runOf(store, "commit 50");
    assertEquals(rulesOf(run), ["answer-fits-transaction"]);
    const saved = new HistoryCheck();
    for (const [line, event] of run.history.entries()) {
      saved.add(JSON.parse(JSON.stringify(event)), line);
    }
    const [rule] = violatedIn(saved.report("history.jsonl"));
    assertStringIncludes(rule!.violation!.given.join(), 'in its answer, "reads');
  });

  it(`an adapter that answers with ${mistake} from the start gets advice`, async () => {
    await assertRejects(() => runOf(answering(spoil), "commit 50"), AdapterError, "wrong reply");
  });
}

it("an adapter that always returns one list for two reads of a key gets advice, although its other answers are right", async () => {
  const store = answering((reads, operations) => {
    const keys = new Set(operations.filter(([kind]) => kind === "read").map(([, key]) => key));
    return reads.slice(0, keys.size);
  });
  await assertRejects(() => runOf(store, "commit 200"), AdapterError, "one list for each read");
});

it("the right answers of one instance of an adapter count for another instance", async () => {
  const plan = { seed: 1, steps: parseSchedule("commit 20") };
  await using first = await AdapterConnection.open(majorityStore());
  await new Run(STEPS, plan, "").execute(first);
  const store = answering((reads) => reads.map((list) => list.map(() => null)));
  const { rightAnswers } = first;
  await using second = await AdapterConnection.open(store, undefined, { rightAnswers });
  const run = new Run(STEPS, plan, "");
  await run.execute(second);
  assertEquals(rulesOf(run)[0], "answer-fits-transaction");
});
