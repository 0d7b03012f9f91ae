import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FULL, type Plan } from "../../model/simulation/mod.ts";
import { simulatedBackupMutants } from "../mutants/backup.ts";
import { outcomeOfSchedule, type ScriptedStep } from "../testing/scripted_runs.ts";

/** The marks get the times 1000, 2000 and so on. */
const PLAN: Plan = {
  ...FULL,
  groups: 1,
  copies: 3,
  pages: 1,
  replicas: 0,
  coldLog: true,
  backup: { retention: 2500, grace: 2000, mostMarks: 10, mostManifests: 2 },
  rates: { backtrack: 1 },
};

/** The same plan with a long retention, for the mutants that have nothing to do with expiry. */
const WITHOUT_EXPIRY: Plan = { ...PLAN, backup: { ...PLAN.backup!, retention: 100_000 } };

const MARKED = ["commit v1 w1 p1.0", "mark v1 w1"];
const POLL = "fire v1 archiver poll";
const BUCKET_DOWN = [POLL, />bucket:/] as const;

/** A commit, its mark, and their backup. The second poll takes the next base, if one is due. */
const ARCHIVED = [...MARKED, POLL, POLL];

const times = (count: number, steps: readonly ScriptedStep[]) =>
  Array<typeof steps>(count).fill(steps).flat();

/** The claim, a base at time 1000, and the log up to time 2000: the attempts 1, 2 to 4, and 5 and 6. */
const TWO_MANIFESTS = [...MARKED, POLL, ...MARKED, POLL];

const restore = (to: number | string) => [`restore v1 ${to}`, "settle"];

const IDLE_MARK = "mark v1 w1";
const AUDIT = ["audit v1 archiver", POLL, POLL];

const SCHEDULES: Readonly<Record<string, readonly ScriptedStep[]>> = {
  "mark-time-never-decreases": [
    "set-clock v1 60000",
    ...ARCHIVED,
    "set-clock v1 0",
    ...times(3, ARCHIVED),
  ],
  "time-without-marks-counts": [...ARCHIVED, "commit v1 w1 p1.0", "wait v1 2000", ...ARCHIVED],
  "idle-times-are-refused": [...ARCHIVED, "wait v1 5000", IDLE_MARK, POLL],
  "late-mark-is-a-clock-step": [
    ...ARCHIVED,
    [IDLE_MARK, /:mark/, "delay"],
    ...times(4, [IDLE_MARK]),
    "resume v1 w1>volume:mark1",
    POLL,
  ],
  "any-clock-is-believed": [
    ...ARCHIVED,
    "set-clock v1 60000",
    ...ARCHIVED,
    "set-clock v1 0",
    ...ARCHIVED,
    "restore v1 62000",
  ],
  "opens-on-old-disks": [
    ...ARCHIVED,
    "copy-disks v1",
    ...ARCHIVED,
    "roll-back-disks v1",
    "fail-over v1",
  ],
  "log-gone-before-it-is-staged": [
    ...times(2, MARKED),
    "narrow-window v1 w1 2",
    "fire v1 a1 compact",
    "fire v1 w1 compact",
  ],
  "backlog-without-a-bound": [...MARKED, BUCKET_DOWN, ...times(10, MARKED), BUCKET_DOWN],
  "branches-spliced": [
    ...TWO_MANIFESTS,
    "backtrack v1 1",
    "commit v1 w2 p1.0",
    "mark v1 w2",
    ...times(4, [POLL]),
    ...restore("latest"),
  ],
  "log-continues-after-a-gap": [
    ...ARCHIVED,
    ...MARKED,
    BUCKET_DOWN,
    ...times(9, MARKED),
    BUCKET_DOWN,
    "fire v1 archiver timeout",
    ...ARCHIVED,
    ...restore("latest"),
  ],
  "late-run-of-an-undone-branch": [
    ...ARCHIVED,
    ...MARKED,
    [POLL, /:part/, "delay"],
    "fire v1 archiver probe",
    "backtrack v1 1",
    ...times(3, [POLL]),
    "commit v1 w2 p1.0",
    "mark v1 w2",
    [POLL, /:part/],
    "resume v1 a1>archiver:part",
    "audit",
  ],
  "key-written-again": [...MARKED, [POLL, /:stored4/], "fire v1 archiver timeout"],
  "earliest-restorable-time-stays-behind": times(4, ARCHIVED),
  "generation-deleted-while-announced": [...times(2, ARCHIVED), ...AUDIT],
  "snapshot-dropped-with-the-retention": [
    ...ARCHIVED,
    "snapshot v1 s1",
    ...times(5, ARCHIVED),
    ...AUDIT,
    ...restore("s1"),
  ],
  "expiry-without-grace": [
    ...times(4, ARCHIVED),
    "restore v1 1900",
    ...ARCHIVED,
    ...AUDIT,
    "settle",
  ],
  "rival-is-overlooked": [
    ...ARCHIVED,
    "copy-archiver v1",
    "snapshot v1 s1",
    ...ARCHIVED,
    "start-twin v1",
    "fire v1 twin poll",
  ],
  "restart-is-a-rival": [...ARCHIVED, "restart-archiver v1 archiver"],
  "late-listing-counts": [
    ...ARCHIVED,
    "audit v1 archiver",
    [POLL, /:listed/, "delay"],
    "fire v1 archiver timeout",
    ...MARKED,
    "audit v1 archiver",
    [POLL, /:listed/],
    "resume v1 bucket>archiver:listed4",
  ],
  "lost-objects-go-unnoticed": [...ARCHIVED, "lose-object v1 2", ...AUDIT],
  "snapshot-confirmed-without-an-audit": [...ARCHIVED, "damage-object v1 2", "snapshot v1 s1"],
  "backup-ends-with-its-volume": [
    ...ARCHIVED,
    "snapshot v1 s1",
    "copy-archiver v1",
    "start-twin v1",
    "retire-twin v1",
  ],
  "damaged-manifest-refuses-all": [...TWO_MANIFESTS, "damage-object v1 6", ...restore(1000)],
  "restore-without-a-later-mark": [
    ...times(2, ARCHIVED),
    ...MARKED,
    ...ARCHIVED,
    "lose-object v1 11",
    ...restore(3500),
  ],
  "restore-stops-at-a-gap": [...TWO_MANIFESTS, "lose-object v1 5", ...restore(2000)],
};

describe("a backup is restored exactly, or not at all, and each of its rules is needed for that", () => {
  for (const { name, caughtBy } of simulatedBackupMutants) {
    it(`a schedule ends well, and fails ${caughtBy} with the mutant ${name}`, () => {
      const plan = /retention|expiry|earliest/.test(name) ? PLAN : WITHOUT_EXPIRY;
      assertEquals(outcomeOfSchedule(plan, SCHEDULES[name]!).failed, undefined);
      assertEquals(outcomeOfSchedule(plan, SCHEDULES[name]!, name).failed, caughtBy);
    });
  }
});

it("an archiver reports no loss of a generation whose removal it has not heard of yet", () => {
  const steps = [...times(7, ARCHIVED), "audit v1 archiver", [POLL, /:removed/] as const, ...AUDIT];
  assertEquals(outcomeOfSchedule(PLAN, steps).failed, undefined);
});

it("expiry spares a restore to the last time of a generation, at which the next base begins too", () => {
  const plan = { ...PLAN, backup: { ...PLAN.backup!, retention: 2000, grace: 0 } };
  const steps = [...TWO_MANIFESTS, "restore v1 2000", ...times(2, ARCHIVED), ...AUDIT, "settle"];
  assertEquals(outcomeOfSchedule(plan, steps).failed, undefined);
});
