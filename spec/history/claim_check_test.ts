import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Claims, HistoryError, type HistoryEvent } from "./mod.ts";
import { CLAIMS, historyOf, resultOf } from "./testing/histories.ts";

/** The names of the rules that a history with claims violates. */
function violatedIn(text: string, claims: Partial<Claims> = {}): string[] {
  const events: HistoryEvent[] = [
    { type: "claims", claims: { ...CLAIMS, ...claims } },
    ...historyOf(text),
  ];
  return resultOf(events).verdicts.filter(({ anomaly }) => anomaly).map(({ rule }) => rule);
}

describe("a history that begins with its store's claims is checked for stalls and missing quorums", () => {
  // deno-fmt-ignore
  const cases = [
    ["a commit is acknowledged on one of three nodes", "commit-needs-quorum", "crash n1; crash n2; x+1"],
    ["a commit is acknowledged on two of three nodes", undefined, "crash n1; x+1"],
    ["a commit began before its quorum was gone", undefined, "crash n1; A< x+1; crash n2; A>"],
    ["a commit ends while a node is restarting", undefined, "crash n1; crash n2; A< restart n2; x+1; A>"],
    ["a commit follows a crash of unknown outcome", undefined, "crash n1; unknown crash n2; x+1"],
    ["no commit comes while all nodes run", "store-makes-progress", "x+1; timeout commit"],
    ["no read is answered with one node down", "store-makes-progress", "crash n1; timeout read"],
    ["no commit comes without a quorum", undefined, "crash n1; crash n2; timeout commit"],
    ["the only faulty node does not return", "store-makes-progress", "crash n1; timeout return n1"],
    ["a node does not return while another is down", undefined, "crash n1; crash n2; timeout return n1"],
    ["a mark cannot be restored", "store-makes-progress", "mark v1 m1; timeout restore m1"],
    ["a mark cannot be restored during a fault", undefined, "mark v1 m1; crash n1; timeout restore m1"],
  ] as const;
  for (const [situation, rule, text] of cases) {
    it(`a history violates ${rule ?? "no rule"} if ${situation}`, () => {
      assertEquals(violatedIn(text), rule ? [rule] : []);
    });
  }

  it("the delete of an absent key needs no quorum", () => {
    const txn = { process: 99, f: "txn" } as const;
    const { verdicts } = resultOf([
      { type: "claims", claims: CLAIMS },
      ...historyOf("crash n1; crash n2"),
      { ...txn, type: "invoke", value: [["delete", 0]] },
      { ...txn, type: "ok", value: [["delete", 0, []]] },
    ]);
    assertEquals(verdicts.filter(({ anomaly }) => anomaly), []);
  });

  it("a history is checked at the consistency level that it claims", () => {
    const staleRead = "x+1; x=; x=1";
    assertEquals(violatedIn(staleRead), ["writer-is-strictly-serializable"]);
    assertEquals(violatedIn(staleRead, { consistency: "serializable" }), []);
  });

  it("a commit that was read and then stays away is lost once the operator has waited for it", () => {
    const weak = { consistency: "snapshot-isolation" } as const;
    assertEquals(violatedIn("x+1; x=1; x=; x=", weak), []);
    assertEquals(violatedIn("x+1; x=1; x=; x=; timeout values", weak), ["commit-is-never-lost"]);
  });
});

describe("malformed claims and timeouts in a history are errors that name the mistake", () => {
  const claiming = (fields: object) => ({ type: "claims", claims: { ...CLAIMS, ...fields } });
  const timeout = (fields: object) => [claiming({}), { type: "timeout", ...fields }];
  const cases: readonly (readonly [message: string, events: readonly object[]])[] = [
    ['"consistency" is missing or malformed', [{ type: "claims" }]],
    ['"consistency" is missing or malformed', [{ type: "claims", claims: null }]],
    ['"nodes" is missing or malformed', [claiming({ nodes: ["n1", null] })]],
    ['"instances" is missing or malformed', [claiming({ instances: "two" })]],
    ['"tolerates" is missing or malformed', [claiming({ tolerates: { down: "az+2" } })]],
    ['"recoverySeconds" is missing or malformed', [claiming({ recoverySeconds: "20" })]],
    ["the claims must be the first event", [claiming({}), claiming({})]],
    ["a timeout needs the store's claims", [{ type: "timeout", awaited: "commit" }]],
    ['a timeout needs "awaited"', timeout({ awaited: "lunch" })],
    ['a timeout needs "awaited"', timeout({ awaited: "return", nodes: "n1" })],
    ["the state of volume v7 is not known", timeout({ awaited: "values", volume: "v7" })],
    ['"effect" is one of', [{ type: "invoke", f: "melt", node: "n1", effect: "heat" }]],
  ];
  for (const [i, [message, events]] of cases.entries()) {
    it(`malformed history ${i + 1} is rejected with: ${message}`, () => {
      assertThrows(() => resultOf(events as HistoryEvent[]), HistoryError, message);
    });
  }

  it("a stall is reported even if the unchecked fields of its timeout are malformed", () => {
    const { verdicts } = resultOf(
      timeout({ awaited: "commit", exits: null, error: 7 }) as HistoryEvent[],
    );
    assertEquals(verdicts.at(-1)!.verdict, "violated");
  });
});
