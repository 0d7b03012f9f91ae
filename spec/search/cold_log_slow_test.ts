import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../model/checker/mod.ts";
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
  "backup-faults": {
    "restore-stops-at-a-gap": "P1a",
    "restore-without-a-later-mark": "T1",
    "latest-restorable-time-is-now": "T3",
  },
  "backup-backtrack": { "branches-spliced": "P1a", "restore-goes-on-to-the-end": "T1" },
};

type Steps = Readonly<Record<string, (step: ProtocolStep) => boolean>>;

/** The steps that only cold logs have. */
const COLD_STEPS: Steps = {
  "a record cools": ({ event, after }) =>
    event.type === "store" && after.context.coldLog?.length > 0,
  "a segment gets a run": ({ event, before, after }) =>
    ["gossipRun", "inherit"].includes(event.type) &&
    after.context.coldLog.length > before.context.coldLog.length,
  "a writer trims its log": ({ event, before, after }) =>
    event.type === "trim" && after.context.log.length < before.context.log.length,
};

/** The steps that a scope of backups must have instead, since its writers keep their logs. */
const BACKUP_STEPS: Readonly<Record<string, Steps>> = {
  "backup-faults": {
    "an audit notices a loss": ({ machine, after }) =>
      machine === "archiver" && after.context.generations.at(-1)?.loss !== undefined,
    "a restore meets a damaged object": ({ event }) => "flaw" in event && event.flaw === "damaged",
    "an answer is lost": ({ machine, event }) => machine === "bucket" && event.type === "stored",
    "a restarted archiver publishes": ({ machine, after }) =>
      machine === "archiver" && after.context.published?.key.term > 1,
  },
  "backup-backtrack": {
    "a segment crashes": ({ event }) => event.type === "crash",
    "a commit of the new writer is restored": ({ machine, after }) =>
      machine === "restore" && after.matches("opening") && after.context.time > 3000,
  },
};

describe("each mechanism has a scope with cold logs that catches its main mutants", () => {
  for (const [scope, caught] of Object.entries(CAUGHT)) {
    const sought = BACKUP_STEPS[scope] ?? COLD_STEPS;
    const names = Object.keys(sought);
    it(`in the scope ${scope}, ${new Intl.ListFormat("en").format(names)}`, () => {
      const steps = Object.values(sought);
      const { witnesses } = explore(systemOfScope(scope), {
        properties: {
          always: [],
          sometimes: names,
          onTransition: (transition, isSought) => ({
            checks: [],
            witnessed: [...steps.keys()]
              .filter((nth) => isSought(nth) && protocolStepsOf(transition).some(steps[nth]!)),
          }),
        },
      });
      assertEquals(names.filter((name) => !witnesses[name]), []);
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
