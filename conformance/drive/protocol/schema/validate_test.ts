import { assertEquals, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { FAULTS, requestFieldsOf, requestOf } from "../../faults/of_nodes.ts";
import { REQUESTS } from "./requests.ts";
import { malformedAnswer, mistakeInCall, mistakeInReply, storeOf } from "./validate.ts";

const nodes = ["a1", "a2", "b1"].map((name) => ({ name, az: name[0] }));
const none = { down: "none", wiped: "none" };
const HELLO = { id: 1, name: "a store", nodes, tolerates: none };

/** For each mistake: the fields that make it, and a part of the error. */
const WRONG_HELLOS: Record<string, [object, string]> = {
  "a misspelt field": [{ client: 2 }, 'unknown field "client"; did you mean clients?'],
  "a misspelt field of `tolerates`": [
    { tolerates: { down: "az", wipe: "az" } },
    "did you mean wiped?",
  ],
  "a misspelt tolerance": [
    { tolerates: { ...none, down: "zone" } },
    `"tolerates.down" is 'zone', but must be one of none, node, az, az+1`,
  ],
  "a number as text": [{ clients: "2" }, `"clients" is '2', but must be a number`],
  "no clients": [{ clients: 0 }, "must be at least 1"],
  "a node without an AZ": [{ nodes: [{ name: "a" }] }, '"nodes[0].az" is missing'],
  "an instance with the name of a node": [{ instances: [nodes[0]] }, "the same name"],
  "a backtrack without marks": [{ capabilities: ["backtrack"] }, '"backtrack" needs "mark"'],
  "a kind of mark that nothing restores": [
    { capabilities: ["mark", "backtrack"], kinds: { mark: ["full", "dump"], backtrack: ["full"] } },
    "nothing restores a mark of the kind dump",
  ],
  "a kind of backtrack that fits no mark": [
    { capabilities: ["mark", "backtrack"], kinds: { mark: ["full"], backtrack: ["full", "pitr"] } },
    "the backtrack pitr would never run",
  ],
  "a crash without a restart": [{ capabilities: ["crash"] }, '"crash" needs "restart"'],
  "a pause that cannot end": [{ capabilities: ["pause"] }, '"pause" needs "heal"'],
  "a fixed leader that is no node": [{ fixedLeader: "n1" }, "the nodes are a1, a2, b1"],
  "a tolerance that leaves no node": [
    { tolerates: { ...none, wiped: "az+1" } },
    '"tolerates.wiped" is az+1, which can be every node',
  ],
  "a known failure without a step": [
    { knownFailures: [{ kind: "loss", after: [], cause: "" }] },
    '"knownFailures[0].after" is [], but must not be empty',
  ],
};

for (const [mistake, [fields, advice]] of Object.entries(WRONG_HELLOS)) {
  it(`a hello with ${mistake} is rejected with advice`, () => {
    assertStringIncludes(
      mistakeInReply({ ...HELLO, ...fields }, { id: 1, op: "hello" }) ?? "",
      advice,
    );
  });
}

it("a valid hello is accepted, and gets the defaults of the fields that it leaves out", () => {
  const hello = { ...HELLO, tolerates: { down: "az", wiped: "node" }, clients: undefined };
  assertEquals(mistakeInReply(hello, { id: 1, op: "hello" }), undefined);
  const { clients, capabilities } = storeOf(hello);
  assertEquals([clients, capabilities], [4, []]);
});

const WRONG_READS: Record<string, [unknown, string]> = {
  "no lists": [undefined, "so 1 and not 0"],
  "a list for an append": [[[], [1]], "so 1 and not 2"],
  "numbers as text": [[["1"]], `"reads[0][0]" is '1', but must be a whole number: return numbers`],
  "rows in place of numbers": [[[{ value: 1 }]], "is { value: 1 }, but must be a whole number"],
  "a list that is not nested": [[1], '"reads[0]" is 1, but must be a list'],
  "null for an absent key": [[null], '"reads[0]" is null, but must be a list'],
};

const OPERATIONS = [["append", 0, 1], ["read", 0]] as const;

for (const [mistake, [reads, advice]] of Object.entries(WRONG_READS)) {
  it(`a reply to a transaction with ${mistake} is rejected with advice`, () => {
    assertStringIncludes(malformedAnswer(OPERATIONS, reads)?.mistake ?? "", advice);
  });
}

it("a reply to a transaction may hold numbers and padded values", () => {
  assertEquals(malformedAnswer(OPERATIONS, [[1, "2:padding"]]), undefined);
});

it("a call that runs a program on a node is rejected without a command", () => {
  const call = { id: 1, call: "run", node: "n1" };
  assertEquals(mistakeInCall(call), 'made a wrong call: "command" is missing');
  assertEquals(mistakeInCall({ ...call, command: ["true"] }), undefined);
});

it("the protocol declares every field that the request of a fault has", () => {
  for (const fault of FAULTS) {
    const ofClock = fault.needs === "clock" && { offset: -30 };
    const sent = { node: "n1", ...requestFieldsOf(fault, ["n2", "n3"], 1, 500), ...ofClock };
    assertEquals(Object.keys(REQUESTS[requestOf(fault)]!.fields), Object.keys(sent), fault.name);
  }
});
