import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { FAULTS } from "../faults/of_nodes.ts";
import { CALL_FAULTS } from "../faults/of_calls.ts";
import { REQUEST_FAULTS } from "../faults/of_requests.ts";
import { type Step, stepText } from "../schedule/step.ts";
import { parseSchedule, parseStep } from "./mod.ts";
import { ALL, allBut, nodesIn, WRITER } from "../schedule/node_sets.ts";

const ordinal = fc.integer({ min: 1, max: 120 });
const volume = ordinal.map((number) => `v${number}`);
const mark = ordinal.map((number) => `m${number}`);

/** Objects that have one of some `verbs` in `do`, and some fields. */
function steps(verbs: string, fields: Record<string, fc.Arbitrary<unknown>> = {}) {
  return fc.record({ do: fc.constantFrom(...verbs.split(" ")), ...fields }).map((one) => ({
    ...one,
  }));
}

const numbered = fc.oneof(
  fc.record({ kind: fc.constantFrom("node", "az", "losable", "revertible"), number: ordinal }),
  fc.record({ kind: fc.constant("az"), number: ordinal, plus: ordinal }),
);
const role = fc.oneof(
  fc.record({ kind: fc.constantFrom("writer", "former-writer", "caller", "callee") }),
  fc.record({ kind: fc.constantFrom("follower", "faulty"), number: ordinal }),
).map((one) => ({ ...one }));
const roles = fc.array(role, { minLength: 1, maxLength: 3 }).map((all) => nodesIn(...all));
const on = fc.oneof(
  fc.constant(ALL),
  roles,
  roles.map(allBut),
  numbered.map((set) => ({ ...set })),
  numbered.map((set) => ({ ...set, isInverted: true })),
);
const injection = steps(
  FAULTS.filter(({ needs }) => needs !== "clock").map(({ name }) => name).join(" "),
  { on },
);
const operation = fc.oneof(
  steps("mark backtrack", { volume, mark }),
  steps("clone", { volume, as: volume }),
  steps("clone", { volume, as: volume, mark }),
  steps("delete", { volume }),
  steps("maintain", { volume, operation: fc.constantFrom("gc", "at", "level-2", "m1", "all") }),
  steps("failover"),
  steps("heal remove-member add-member", { on }),
);
const act = fc.oneof(
  steps("commit", { count: fc.constant(1) }),
  steps("mark backtrack expire", { volume, mark }),
  steps("clone", { volume, as: volume }),
  steps("delete", { volume }),
);
const outer = fc.oneof(operation, act, steps("read"));
const inner = fc.oneof(injection, act, steps("read"), steps("wait", { count: fc.nat() }));
const [some, any] = [1, 0].map((minLength) => fc.array(inner, { minLength, maxLength: 3 }));

/** Points of one kind, as plain objects. */
function points(kind: string, fields: Record<string, fc.Arbitrary<unknown>>) {
  return fc.record({ kind: fc.constant(kind), ...fields }).map((one) => ({ ...one }));
}

const time = points("time", { percent: fc.nat(100) });
const ofCall = {
  name: fc.constantFrom("read", "write"),
  path: fc.constantFrom(".", "db/*.log"),
  number: ordinal,
};
const call = fc.oneof(points("call", ofCall), points("call", { ...ofCall, on }));
const write = points("request", { access: fc.constant("write"), number: ordinal });
const errorOfWrite = fc.constantFrom(...REQUEST_FAULTS.filter(({ meets }) => meets !== "read"));
const step = fc.oneof(
  steps("clock-back clock-forward", { count: fc.nat(), on }),
  steps("upgrade downgrade force-recovery", { on }),
  steps("upgrade downgrade", { connection: fc.constantFrom("c1", "c2") }),
  steps("watch", { outer }),
  steps("watch", { outer, on }),
  steps("watch", { outer, isOnBucket: fc.constant(true) }),
  steps("during", { outer, at: fc.oneof(time, call, write), meanwhile: some! }),
  steps("during", {
    outer,
    at: call,
    error: fc.constantFrom(...CALL_FAULTS),
    meanwhile: any!,
  }),
  steps("during", { outer, at: write, error: errorOfWrite, meanwhile: any! }),
  steps("commit wait clients", { count: fc.nat() }),
  steps("outlast cross-reads stay-reading full-load read fill-bystander"),
  steps("idle", { volume }),
  steps("use", { connection: fc.constantFrom("c1", "c2", "any") }),
  injection,
  operation,
) as fc.Arbitrary<Step>;

describe("the steps of a schedule have a text, from which they can be parsed again", () => {
  it("parsing the text of any step gives that step", async () => {
    const isRestored = (one: Step) => assertEquals(parseStep(stepText(one)), one);
    await fc.assert(fc.property(step, isRestored), { numRuns: 300, seed: 1 });
  });

  it("a schedule has steps between semicolons, and may have empty ones", () => {
    const by = { do: "crash", on: WRITER };
    assertEquals<unknown>(parseSchedule(" commit 5;; during failover at 30% crash writer; "), [
      { do: "commit", count: 5 },
      {
        do: "during",
        outer: { do: "failover" },
        at: { kind: "time", percent: 30 },
        meanwhile: [by],
      },
    ]);
  });

  for (
    const [text, message] of [
      ["commit", "at column 7: expected a number"],
      ["crash node0", "expected a set of nodes, such as all, writer, node2 or az1"],
      ["backtrack m1", "at column 11: expected a volume, such as v1"],
      ["during wait 1 at 5% crash all", "at column 8: expected"],
      ["during failover at 5% heal all", "at column 23: expected"],
      ["failover now", "at column 10: expected end of input"],
    ] as const
  ) {
    it(`"${text}" is no step, and the error says what was expected`, () => {
      assertThrows(() => parseStep(text), SyntaxError, message);
    });
  }
});
