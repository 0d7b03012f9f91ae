/**
 * The stories of a continuous backup. Every run ends by restoring each of its moments, so most schedules
 * omit that.
 *
 * @module
 */
import type { Random } from "../../../../model/checker/mod.ts";
import { happening, type Need } from "../../schedule/evidence.ts";
import { fittedStory, type Scenario, story, times } from "../scenario.ts";
import { MECHANISMS } from "../../../../spec/mechanisms.ts";

const [, , , BACKTRACK] = MECHANISMS;

const RESTORES = { needs: [happening("restore")] };

/** Needs a restore, and one of some actions, without which the story is skipped for a reason. */
function restoresAfter(actions: readonly string[], reason: string) {
  const oneOf: Need = ({ happened }) =>
    actions.some((action) => happened.has(action)) ? undefined : { verdict: "skipped", reason };
  return { needs: [happening("restore"), oneOf] };
}

/** The ages of the objects that are missing in turn. A compaction makes older objects redundant. */
const YOUNG_OBJECTS = [5, 4, 3, 2, 1];

/** Restores a moment without each of the young objects, and without any one object. */
function gapsBefore(moment: string, random: Random): string {
  const restores = [...YOUNG_OBJECTS, random.next() % 1000]
    .map((number) => `restore ${moment} without ${number}`);
  return restores.join("; ");
}

/**
 * An archive may begin a new object by time or by size. Under load, time passes between its objects. At
 * rest, no object follows the moment but for one commit, so the restore needs the young objects.
 */
function gapsUnderLoadAndAtRest(random: Random): string {
  const underLoad = "commit 10; bulk-insert 32; moment t1; commit 10; moment t2; clients 0";
  const atRest = `${times(4, "commit 10; bulk-insert 32")}; moment t3; commit 1; moment t4`;
  return [underLoad, gapsBefore("t1", random), atRest, gapsBefore("t3", random)].join("; ");
}

/** The most commits in a stretch of the log around a stop of the archiver. */
const LONGEST_STRETCH = 8;

/**
 * The archiver is away while the log grows, is trimmed and grows again. A long stretch comes first, so that
 * the trimmed log need not reach the archiver's position. Deletes make room, so that no file need grow.
 */
function stopsAround(trims: readonly string[], random: Random): string {
  const stretch = () => `commit ${1 + random.next() % LONGEST_STRETCH}`;
  const rounds = trims.map((trim, nth) =>
    `commit 40; moment t${2 * nth + 1}; stop-archiver; ${stretch()}; ${trim}; commit 1; ` +
    `start-archiver; commit 1; moment t${2 * nth + 2}`
  );
  return `clients 0; bulk-insert 128; bulk-delete?; ${rounds.join("; ")}`;
}

/** A time is noted while commits wait for their syncs, and a backtrack then annuls those commits. */
const stalledThenUndone = (nth: number) =>
  `mark v1 m${nth}; commit 5; begin-moment t${nth}; commit 1; slow-sync all; wait 20; moment t${nth}; ` +
  `during backtrack v1 m${nth} at 10% wait 10; heal all; commit 2`;

/** The scenarios that need a restore to a time. */
export const OF_ARCHIVES: readonly Scenario[] = [
  story(
    "restore-to-a-time",
    [BACKTRACK],
    "A restore to a time under load, or at rest, has the commits up to that time, and no later one.",
    "commit 10; moment t1; commit 5; moment t2; restore t2; maintain v1 all?; bulk-insert 32; " +
      "moment t3; clients 0; commit 2; moment t4; commit 2",
    { ...RESTORES, earnedBy: ["plain restore", "bug archive-lags-more"] },
  ),
  fittedStory(
    "restore-after-the-archiver-was-stopped",
    [BACKTRACK],
    "The log moves on and is trimmed while the archiver is stopped. A later restore is exact or refused.",
    ({ maintenance }, random) =>
      stopsAround([...maintenance.map((name) => `maintain v1 ${name}`), "outgrow-log?"], random),
    {
      ...restoresAfter(["maintain", "outgrow-log"], "nothing has trimmed the log during a stop"),
      earnedBy: ["loss in Litestream"],
    },
  ),
  story(
    "restore-to-a-time-without-an-archiver",
    [BACKTRACK],
    "A restore to a time at which the archiver was stopped is exact or refused.",
    "clients 0; commit 5; moment t1; stop-archiver; commit 5; moment t2; commit 5; start-archiver; " +
      "commit 5; moment t3",
    { ...RESTORES, earnedBy: ["plain stop-archiver", "loss in Litestream"] },
  ),
  story(
    "restore-to-a-time-before-a-backtrack",
    [BACKTRACK],
    "A backtrack comes while commits are in flight. A time before it still has the undone commits.",
    [1, 2].map(stalledThenUndone).join("; "),
    { ...RESTORES, seeds: 3, earnedBy: ["mutant backtrack-dated-too-early"] },
  ),
  fittedStory(
    "restore-without-an-object",
    [BACKTRACK],
    "One archived object after another is missing. A restore is then exact or refused.",
    (_, random) => gapsUnderLoadAndAtRest(random),
    { ...RESTORES, earnedBy: ["plain hide-object", "loss in Litestream"] },
  ),
];
