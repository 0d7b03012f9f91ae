import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FULL, type Plan } from "../../model/simulation/mod.ts";
import { simulatedBackupMutants } from "../mutants/backup.ts";
import { outcomeOfSchedule, type ScriptedStep } from "../testing/scripted_runs.ts";

/** The marks get the times 10, 20, 30, 40, 41 and 60: the clock is set back at the fifth. */
const PLAN: Plan = {
  ...FULL,
  groups: 1,
  copies: 3,
  pages: 1,
  replicas: 0,
  coldLog: true,
  backup: { retention: 25, grace: 20, mostMarks: 3, mostManifests: 2 },
  rates: { backtrack: 1 },
};

const MARKED = ["commit v1 w1 p1.0", "mark v1 w1"];
const POLL = "fire v1 archiver poll";
const BUCKET_DOWN = [POLL, />bucket:/] as const;

/** A commit, its mark, and their backup. The second poll takes the next base, if one is due. */
const ARCHIVED = [...MARKED, POLL, POLL];

const times = (count: number, steps: readonly ScriptedStep[]) =>
  Array<typeof steps>(count).fill(steps).flat();

/** A base at time 10, and the log up to time 20: the attempts 1 to 3, and then 4 and 5. */
const TWO_MANIFESTS = [...MARKED, POLL, ...MARKED, POLL];

const restore = (to: number | string) => [`restore v1 ${to}`, "settle"];

const SCHEDULES: Readonly<Record<string, readonly ScriptedStep[]>> = {
  "log-gone-before-it-is-staged": [
    ...times(2, MARKED),
    "narrow-window v1 w1 2",
    "fire v1 a1 compact",
    "fire v1 w1 compact",
  ],
  "mark-time-goes-back": times(5, MARKED),
  "backlog-without-a-bound": [...MARKED, BUCKET_DOWN, ...times(3, MARKED), BUCKET_DOWN],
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
    ...times(2, MARKED),
    BUCKET_DOWN,
    "fire v1 archiver timeout",
    ...ARCHIVED,
    ...restore("latest"),
  ],
  "key-written-again": [...MARKED, [POLL, /:stored3/], "fire v1 archiver timeout"],
  "earliest-restorable-time-stays-behind": [...times(4, ARCHIVED), ...restore(10)],
  "generation-deleted-while-announced": [...times(2, ARCHIVED), ...restore(10)],
  "snapshot-dropped-with-the-retention": [
    ...ARCHIVED,
    "snapshot v1 s1",
    ...times(5, ARCHIVED),
    ...restore("s1"),
  ],
  "expiry-without-grace": [
    ...times(4, ARCHIVED),
    "restore v1 19",
    // The fifth mark has time 41, and the sixth 60, by which times before 35 expire.
    ...times(2, ARCHIVED),
    "settle",
  ],
  "window-is-not-looked-at": [...times(4, ARCHIVED), ...restore(10)],
  "restore-without-a-later-mark": [
    ...times(2, ARCHIVED),
    ...MARKED,
    ...ARCHIVED,
    "lose-object v1 10",
    ...restore(35),
  ],
  "restore-stops-at-a-gap": [...TWO_MANIFESTS, "lose-object v1 4", ...restore(20)],
};

describe("a backup is restored exactly, or not at all, and each of its rules is needed for that", () => {
  for (const { name, caughtBy } of simulatedBackupMutants) {
    it(`a schedule ends well, and fails ${caughtBy} with the mutant ${name}`, () => {
      assertEquals(outcomeOfSchedule(PLAN, SCHEDULES[name]!).failed, undefined);
      assertEquals(outcomeOfSchedule(PLAN, SCHEDULES[name]!, name).failed, caughtBy);
    });
  }
});
