/**
 * The scenarios whose schedules the generator draws: one for each subject, the storms, and the soaks.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { STEPS, whyUnavailable } from "../steps/mod.ts";
import type { Subject } from "../steps/subject.ts";
import { hasVirtualTime, untestableIn, whyNoClock, whyNoWatch } from "../schedule/support.ts";
import { aDelayedSync, type Need, needingEnough } from "../schedule/evidence.ts";
import {
  CALM,
  longSoak,
  type RunProfile,
  shortSoak,
  storm,
  stormOfElections,
  stormOfOutages,
  stormOfSlowDisks,
} from "./profiles.ts";
import { drawSchedule, type Recipe } from "./generator.ts";
import { MECHANISMS } from "../../../spec/mechanisms.ts";
import { whyNotTolerated } from "../schedule/mechanisms.ts";
import { withDrawnKinds } from "../schedule/variants.ts";
import { SLOW_DISKS } from "../steps/slow_disks.ts";
import { Random } from "../../../model/checker/mod.ts";
import { type Scenario, whyNoMechanism } from "./scenario.ts";
import { TOO_FEW_NODES } from "../steps/faults.ts";
import type { Store } from "../api/adapter.ts";
import { LATE_MESSAGES } from "../steps/messages.ts";
import type { Plan } from "../schedule/plan.ts";
import type { StepTable } from "../steps/table.ts";

/** The definition of a scenario with drawn schedules. */
interface Drawn extends Pick<Scenario, "name" | "summary" | "mechanisms" | "groups"> {
  readonly lead?: Recipe["lead"];
  /** What a run needs besides enough faults and commits. */
  readonly needs?: readonly Need[];
  /** The profile of a run. `share` is drawn for the run, from 0 up to 1. */
  profileFor(store: Store, share: number): RunProfile;
  /** The default number of runs. Default: 1. */
  runsFor?(store: Store): number;
  /** Why the scenario does not apply to a store that has its leading subject. */
  whySkipped?(store: Store): string | undefined;
}

/** Leaves out the steps that this machine cannot carry out, unless the run is about nothing else. */
function asTestable(plan: Plan, about: readonly string[], store: Store, table: StepTable): Plan {
  const steps = plan.steps.filter((step) =>
    untestableIn({ ...plan, steps: [step] }, store).length === 0
  );
  const keepsLead = about.length === 0 || table.actionsIn(steps).some((one) => about.includes(one));
  return keepsLead ? { ...plan, steps } : plan;
}

function drawnScenario(definition: Drawn, table = STEPS): Scenario {
  const { name, summary, mechanisms, groups, lead, needs = [], profileFor } = definition;
  const about = lead?.about ?? [];
  return {
    name,
    summary,
    mechanisms,
    groups,
    isDrawn: true,
    lacks: needingEnough(about, ...needs),
    plans(store, { seed, runs = definition.runsFor?.(store) ?? 1 }) {
      const lacks = about.map((action) => table.whyUnavailable(action, store));
      const reason = definition.whySkipped?.(store) ?? whyNoMechanism(store, mechanisms) ??
        (lacks.every(Boolean) ? lacks[0] : undefined) ?? whyNoClock(about, store);
      if (reason !== undefined) return reason;
      // The seeds depend on the name, so that a new scenario does not change the other schedules.
      const seeds = new Random(new Random(seed).next() + crc32(name));
      const seedOfSeries = seeds.next();
      const plans = Array.from({ length: runs }, (_, nth) => {
        const seed = seeds.next() >>> 1;
        const profile = profileFor(store, seeds.fraction());
        const drawn = drawSchedule(
          { table, profile, series: { seed: seedOfSeries, nth }, ...lead && { lead } },
          store,
          seed,
        );
        return drawn ? asTestable({ seed, ...drawn, ...profile.plan }, about, store, table) : [];
      }).flat();
      return plans.length > 0 ? withDrawnKinds(plans, store) : TOO_FEW_NODES;
    },
  };
}

/** Why a store gets no storms, or undefined. */
export function whyNoStorms(store: Store): string | undefined {
  return store.nodes.length === 1 ? "the store has one node" : whyNotTolerated(store, "node");
}

/** The share of a subject's runs on a replicated store that are storms, in real and in virtual time. */
const SHARE_OF_STORMS = { real: 0.8, virtual: 0.25 };

/** The default number of a subject's runs, times the nodes of the store. Restarts cost as much on one as on three. */
const RUNS = 12;

/** The scenario whose runs are about one subject of a table. */
export function scenarioAbout(subject: Subject, table = STEPS): Scenario {
  const { name, summary, mechanism, about } = subject;
  return drawnScenario({
    name: `random-${name}`,
    summary: `Drawn runs about ${summary}, each with a few other subjects.`,
    mechanisms: [mechanism],
    groups: ["random", name],
    lead: { subject, about },
    runsFor: (store) =>
      Math.ceil(RUNS / (hasVirtualTime(store) ? 2 : Math.max(3, store.nodes.length))),
    profileFor(store, share) {
      const isStorm = share < SHARE_OF_STORMS[hasVirtualTime(store) ? "virtual" : "real"];
      return isStorm && !whyNoStorms(store) ? storm(store) : CALM;
    },
  }, table);
}

const STORMS: readonly Drawn[] = [
  {
    name: "storm",
    summary:
      "Short partitions, pauses, crashes and power cuts follow each other, mostly on the writer. " +
      "Messages come late, and clients also use the other nodes.",
    mechanisms: ["quorum writes", "failover"],
    groups: ["storms"],
    profileFor: stormOfOutages,
    whySkipped: (store) => whyNoStorms(store) ?? whyUnavailable("crash", store),
  },
  {
    name: "storm-of-elections",
    summary: "Each node that tries to take over is stopped at one of its first messages.",
    mechanisms: ["failover"],
    groups: ["storms", "late-messages"],
    lead: { subject: LATE_MESSAGES, about: ["at-message"] },
    profileFor: stormOfElections,
    whySkipped: whyNoStorms,
  },
  {
    name: "slow-syncs-then-power-cuts",
    summary: "Most nodes have slow syncs, lose power, and must have every commit without the rest.",
    mechanisms: ["quorum writes"],
    groups: ["storms", "slow-disks", "power-cuts"],
    lead: { subject: SLOW_DISKS, about: SLOW_DISKS.about },
    needs: [aDelayedSync],
    profileFor: stormOfSlowDisks,
    whySkipped: (store) =>
      whyNoStorms(store) ?? whyUnavailable("cut-power", store) ?? whyNoWatch(store),
  },
];

/** The subjects that lead the runs of a scenario `random-NAME`. The others lead a storm, or need no lead. */
const LEADING = STEPS.subjects.filter((subject) =>
  subject.about.length > 0 && !STORMS.some(({ lead }) => lead?.subject === subject)
);

/** The drawn scenarios of the suite, in the order in which `--time` takes them. */
export const DRAWN: readonly Scenario[] = [
  ...STORMS.map((one) => drawnScenario(one)),
  ...LEADING.map((subject) => scenarioAbout(subject)),
  drawnScenario({
    name: "short-soak",
    summary: "A few hundred commits under full load, with faults and maintenance between them.",
    mechanisms: ["ordered commit"],
    groups: [],
    profileFor: shortSoak,
  }),
];

/** The name of the scenario of `--soak`. */
export const SOAK = "soak";

/** The scenario of one run that lasts `seconds`, before its last reads. */
export function soak(seconds: number): Scenario {
  const scenario = drawnScenario({
    name: SOAK,
    summary: "One long run under full load, with one fault after another.",
    mechanisms: MECHANISMS,
    groups: [],
    profileFor: (store) => longSoak(store, seconds),
  });
  return {
    ...scenario,
    plans(store, { seed }) {
      const plans = scenario.plans(store, { seed });
      return typeof plans === "string" ? plans : plans.map((plan) => ({ ...plan, seed }));
    },
  };
}
