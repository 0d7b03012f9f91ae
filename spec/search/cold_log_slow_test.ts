import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../checker/mod.ts";
import type { ProtocolStep } from "../../model/basics.ts";
import { protocolStepsOf } from "../../model/mod.ts";
import { allInvariants } from "../invariants/catalogue.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { systemOfScope } from "./scopes.ts";
import { verify } from "./verify.ts";

/** For the scope of each mechanism, its main mutants and the invariants that catch them there. */
const CAUGHT: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "cold-write": {
    "duplicate-ack-counts-twice": "Q3",
    "scl-is-the-highest-lsn": "L2a",
    "ack-of-what-never-came": "L9",
  },
  "cold-commit": { "own-group-only": "C1", "commit-by-vcl": "C1", "cold-log-up-to-vcl": "R2" },
  "cold-failover": {
    "old-writer-not-fenced": "R3",
    "recovery-from-one-copy": "R7a",
    "no-write-back": "D2",
    "promoted-without-recovery": "R4",
  },
  "cold-backtrack": {
    "backtrack-cuts-nothing": "B1",
    "backtrack-window-is-collected": "G1",
    "undone-records-erased": "D1c",
    "last-commits-not-marked": "B5",
  },
  "cold-fork": {
    "fork-point-is-collected": "K2b",
    "fork-without-the-log": "K6",
    "fork-taken-twice": "K7",
  },
};

/** The steps that only cold logs have. */
const COLD_STEPS: Readonly<Record<string, (step: ProtocolStep) => boolean>> = {
  cools: ({ event, after }) => event.type === "store" && after.context.coldLog?.length > 0,
  "gets a run": ({ event, before, after }) =>
    ["gossipRun", "inherit"].includes(event.type) &&
    after.context.coldLog.length > before.context.coldLog.length,
  trims: ({ event, before, after }) =>
    event.type === "trim" && after.context.log.length < before.context.log.length,
};

describe("each mechanism has a scope with cold logs that catches its main mutants", () => {
  for (const [scope, caught] of Object.entries(CAUGHT)) {
    it(`in the scope ${scope}, records cool and travel as runs, and the writer trims its log`, () => {
      const steps = Object.values(COLD_STEPS);
      const { witnesses } = explore(systemOfScope(scope), {
        properties: {
          always: [],
          sometimes: Object.keys(COLD_STEPS),
          onTransition: (transition, isSought) => ({
            checks: [],
            witnessed: [...steps.keys()]
              .filter((nth) => isSought(nth) && protocolStepsOf(transition).some(steps[nth]!)),
          }),
        },
      });
      assertEquals(Object.keys(COLD_STEPS).filter((name) => !witnesses[name]), []);
    });

    for (const [name, code] of Object.entries(caught)) {
      it(`the mutant ${name} violates ${code} in the scope ${scope}`, () => {
        const invariants = allInvariants.filter((one) => one.code === code);
        const { exploration } = verify(scope, { mutant: mutantNamed(name), invariants });
        assertEquals(exploration.violation?.property, code);
      });
    }
  }
});
