/** Checks the reasons that the stories give in `earnedBy`. */
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { readdirSync, readFileSync } from "node:fs";
import { FAULTS } from "../faults/of_nodes.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { SCENARIOS } from "../scenarios/select.ts";
import { actionsIn, STEPS } from "../steps/mod.ts";
import { partsOf } from "../schedule/step.ts";
import { declarationsOf, diskStore } from "../testing/stores.ts";
import { LOSSES, PUBLIC_BUGS } from "./losses.ts";
import { CATCHES } from "./model/catches.ts";

/** A new subject may add its drawn scenario and one plain story. */
const MOST_SCENARIOS = 137;

/** Drawn schedules, and the enumerations of sweeps, crash states and short sequences, need no reason. */
const STORIES = SCENARIOS.filter(({ name, isDrawn, sample, groups }) =>
  !isDrawn && !sample && !groups.includes("crash-states") && name !== "short-sequences"
);

/** The faults and operations that need a plain scenario. Only sweeps have overlaps, and a refusal is no step. */
const NEEDING_PLAIN = [
  ...FAULTS.map(({ name }) => name),
  ...STEPS.actions.filter(({ name, isFault }) =>
    !isFault && !["overlap", "refused-version", "refused-clock"].includes(name)
  ).map(({ name }) => name),
  ...["commit", "failover", "mark", "backtrack", "expire", "clone", "delete"],
];

/** The rows of the losses, each with the scenarios of its command. */
const ROWS = [...LOSSES, ...PUBLIC_BUGS].map(({ system, options }) => (
  { system, names: /--only (\S+)/.exec(options)![1]!.split(",").map((one) => one.split(":")[0]!) }
));

const DRIVE = new URL("../", import.meta.url);

/** The files that define planted bugs, or misconfigurations of the stores that ship. */
const DEFINING_BUGS =
  /^(testing\/memory\/behaviour|(host|stores)\/testing\/\w+|stores\/\w+\/mod)\.ts$/;

function textsOf(files: RegExp): string[] {
  return readdirSync(DRIVE, { recursive: true, encoding: "utf8" }).filter((path) =>
    files.test(path)
  )
    .map((path) => readFileSync(new URL(path, DRIVE), "utf8"));
}

/** Each story that gives a reason of one kind, with the subject of that reason. */
function reasonsOf(kind: string): { story: Scenario; subject: string }[] {
  return STORIES.flatMap((story) =>
    (story.earnedBy ?? []).filter((reason) => reason.startsWith(`${kind} `))
      .map((reason) => ({ story, subject: reason.slice(kind.length + 1) }))
  );
}

const isScenario = (name: string) => SCENARIOS.some((scenario) => scenario.name === name);

describe("a fixed schedule has to be earned", () => {
  it(`the suite has at most ${MOST_SCENARIOS} scenarios`, () => {
    assert(SCENARIOS.length <= MOST_SCENARIOS, `${SCENARIOS.length} scenarios`);
  });

  it("every story says what earns it", () => {
    assertEquals(STORIES.filter(({ earnedBy }) => !earnedBy?.length).map(({ name }) => name), []);
  });

  it("every fault and every operation has a plain scenario", () => {
    const subjects = reasonsOf("plain").map(({ subject }) => subject);
    assertEquals(NEEDING_PLAIN.filter((name) => !subjects.includes(name)), []);
  });

  it("a plain scenario takes the step that it names, or needs the replicas that it names", async () => {
    const requests = ["begin", "finish", "changes", "restore", "hide-object"] as const;
    const hello = { archive: { lagSeconds: 0 }, versions: ["1", "2"] };
    const store = await declarationsOf(
      diskStore({}, hello, [...requests, "set-version", "get-version", "force-recovery"]),
    );
    for (const { story, subject } of reasonsOf("plain")) {
      const plans = story.plans(store, { seed: 1 });
      if (subject === "replicas" && plans === "the store has no replicas") continue;
      const steps = story.script ?? (typeof plans === "string" ? [] : plans[0]!.steps);
      const taken = [...actionsIn(steps), ...steps.flatMap(partsOf).map((step) => step.do)];
      assert(taken.includes(subject), `${story.name}: ${subject}`);
    }
  });

  it("a story that names a loss is in the command of a loss of that system", () => {
    for (const { story: { name }, subject } of reasonsOf("loss in")) {
      assert(ROWS.some(({ system, names }) => system === subject && names.includes(name)), name);
    }
  });

  it("a story that names a mutant is on record as having caught that mutant", () => {
    for (const { story, subject } of reasonsOf("mutant")) {
      const { scenario, rule } = CATCHES[subject] ?? {};
      assertEquals([scenario, rule !== undefined], [story.name, true], subject);
    }
  });

  it("a story that names a bug is in a test of that bug, which some store defines", () => {
    const stores = textsOf(DEFINING_BUGS);
    // The commands of this page run as tests.
    const page = readFileSync(new URL("../../docs/real_bugs.md", DRIVE), "utf8");
    const tests = [...textsOf(/_test\.ts$/), page];
    for (const { story: { name }, subject } of reasonsOf("bug")) {
      assert(stores.some((text) => text.includes(`"${subject}"`)), `no store has ${subject}`);
      assert(
        tests.some((text) => text.includes(subject) && text.includes(name)),
        `${name}: ${subject}`,
      );
    }
  });

  it("the losses and the record of mutants name only scenarios that exist", () => {
    const named = [
      ...ROWS.flatMap(({ names }) => names),
      ...Object.values(CATCHES).flatMap(({ scenario }) => scenario ?? []),
    ];
    assertEquals(named.filter((name) => !isScenario(name)), []);
  });
});
