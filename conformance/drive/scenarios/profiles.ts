/**
 * The profiles of the generator: how dense the faults of a run are, and how its clients work.
 *
 * @module
 */
import { HEAL_ALL } from "../schedule/step.ts";
import type { Profile } from "./generator.ts";
import type { Draft } from "../steps/draft.ts";
import { commitStep } from "../steps/walk.ts";
import { STEPS } from "../steps/mod.ts";
import { CUT_ALL } from "../steps/power_cuts.ts";
import { WRITER } from "../schedule/node_sets.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Store } from "../api/adapter.ts";
import { hasVirtualTime } from "../schedule/support.ts";
import { replacesWriter } from "../schedule/mechanisms.ts";

/** A profile, and what the plans with its schedules have besides their steps. */
export interface RunProfile extends Profile {
  readonly plan: Pick<Plan, "workload" | "seconds" | "isSoak">;
}

/** The interceptor slows a whole run, and some stores do not start with it. */
const WITHOUT_SLOW_DISKS = { "slow-disks": 0 };

/** Commits come between the moves, and values have all sizes. */
export const CALM: RunProfile = {
  others: [3, 4],
  weights: {
    ...WITHOUT_SLOW_DISKS,
    "node-faults": 2,
    maintenance: 2,
    backtracks: 2,
    failovers: 2,
    clones: 2,
  },
  walks: 0.5,
  pace: {
    faults: 0.3,
    operations: 0.9,
    pauses: [
      { do: "commit", between: [1, 12], weight: 4 },
      { do: "wait", between: [1, 60], weight: 1 },
    ],
  },
  rests: [{ do: "commit", between: [1, 8], weight: 1 }],
  rounds: 4,
  plan: {},
  open(draft) {
    // Without clients, nothing comes between two steps that could refresh a cache or repair a file.
    if (draft.chance(0.4)) draft.add({ do: "clients", count: 0 });
    draft.add(commitStep(3));
  },
};

/** The time after which a storm takes no further step. Unit: timeouts of a client. */
const STORM_TIMEOUTS = 20;

function roam(draft: Draft): void {
  draft.add({ do: "roam" }, { do: "stay-reading" }, commitStep(3));
}

/** The first takeover of a storm must succeed, and shows how long the later ones should take. */
function timeTakeover(draft: Draft): void {
  const isAway = replacesWriter(draft.store) &&
    ["isolate", "pause", "crash"].some((fault) => draft.add({ do: fault, on: WRITER }));
  if (isAway) draft.add({ do: "takeover" }, commitStep(1), { do: "linger", count: 50 }, HEAL_ALL);
}

/** A storm: short faults of a replicated store that follow each other, and seldom wait for a commit. */
export function storm(store: Store): RunProfile {
  return {
    others: [2, 2],
    weights: {
      ...WITHOUT_SLOW_DISKS,
      "node-faults": 3,
      "late-messages": 3,
      partitions: 4,
      failovers: 2,
      "disk-faults": 0.3,
      // These episodes wait for commits, so calm runs have most of them.
      "power-cuts-after-operations": 0.3,
      "interrupted-returns": 0.5,
    },
    walks: 0.5,
    pace: {
      faults: 0.9,
      operations: 0.4,
      pauses: [
        { do: "takeover", weight: 1 },
        { do: "linger", between: [20, 250], weight: 1 },
      ],
    },
    rests: [{ do: "linger", between: [20, 150], weight: 1 }],
    // In virtual time, waiting is free and only the transactions cost time, so a storm is shorter.
    rounds: hasVirtualTime(store) ? 5 : 40,
    // Storms are about the order of commits: values are small, and most reads have the key of the last write.
    plan: {
      workload: { maxValueSize: 100, keys: 2, clients: 1 },
      seconds: STORM_TIMEOUTS * store.timeoutSeconds,
    },
    open(draft) {
      roam(draft);
      timeTakeover(draft);
    },
  };
}

/** A storm of the outages that every replicated store must survive. */
export function stormOfOutages(store: Store): RunProfile {
  return {
    ...storm(store),
    subjects: ["node-faults", "partitions", "late-messages", "power-cuts", "catch-up"],
    others: [0, 0],
    weights: {
      crash: 1,
      close: 0,
      wipe: 0,
      bridge: 0.3,
      partition: 0.7,
      "interrupted-takeovers": 0,
      "power-cuts-after-operations": 0,
      "changes-of-writer": 0.7,
      splits: 0.7,
      "roll-call": 1.5,
    },
    walks: 0.15,
  };
}

/** A storm in which each round interrupts takeovers. */
export function stormOfElections(store: Store): RunProfile {
  return {
    ...storm(store),
    subjects: ["node-faults", "late-messages", "power-cuts"],
    others: [0, 0],
    weights: { ...only("interrupted-takeovers"), "delay-traffic": 0.5, close: 0 },
    walks: 0,
  };
}

/** The profile of a short storm, most of whose rounds slow the syncs and then cut the power. */
export function stormOfSlowDisks(store: Store): RunProfile {
  return {
    ...storm(store),
    weights: { "slow-syncs-then-power-cut": 20 },
    walks: 0.2,
    rounds: 5,
    open: roam,
  };
}

/** The weights that leave out all episodes but some. */
function only(...names: readonly string[]): Record<string, number> {
  const episodes = STEPS.subjects.flatMap(({ episodes = [] }) => episodes);
  return Object.fromEntries(episodes.map((one) => [one.name, Number(names.includes(one.name))]));
}

/** Full load on many keys, with every subject, so that logs roll over and nodes fall behind snapshots. */
function underFullLoad(store: Store): RunProfile {
  // A step that begins a known failure is left out, because that failure would end the run. The kind of
  // a mark, a backtrack or a clone is drawn later, so all its kinds are left out.
  const known = store.knownFailures.map(({ after }) => after[0]!)
    .map((name) => [name.startsWith("maintain:") ? name : name.split(":")[0], 0]);
  const all = STEPS.subjects.map(({ name }) => name);
  return {
    ...CALM,
    subjects: all.filter((name) => !(name in WITHOUT_SLOW_DISKS)),
    others: [0, 0],
    // A backtrack to an old mark would discard most of the history, so an episode sets a new one.
    weights: { "delay-traffic": 0.1, backtrack: 0.01, ...Object.fromEntries(known) },
    pace: { ...CALM.pace, faults: 0.8, operations: 0.5 },
    open(draft) {
      draft.add({ do: "full-load" }, { do: "use", connection: "any" }, commitStep(100));
      // A power cut of all nodes finds the most, so even the shortest run has one.
      draft.add(CUT_ALL, HEAL_ALL);
    },
  };
}

/** A soak that counts commits, so that a seed gives the same steps however fast the machine is. */
export function shortSoak(store: Store): RunProfile {
  const profile = underFullLoad(store);
  return {
    ...profile,
    subjects: ["node-faults", "maintenance"],
    weights: { ...profile.weights, ...only("instant-restart", "maintenance-of-much-data") },
    walks: 0,
    rests: [{ do: "commit", between: [100, 100], weight: 1 }],
    rounds: 2,
    plan: { workload: { keys: 16 } },
  };
}

/** The range of the rests of a soak. Unit: percent of a client's timeout. */
const RESTS_OF_SOAK = [200, 800] as const;

/** The rests alone make the mean round longer than this. Unit: timeouts of a client. */
const LEAST_ROUND = 4;

/** The rounds that keep a short soak from ending early, if its rests are short by chance. */
const SPARE_ROUNDS = 10;

/** One run that lasts `seconds`. With this many keys, few transactions conflict. */
export function longSoak(store: Store, seconds: number): RunProfile {
  const profile = underFullLoad(store);
  const longPause = { do: "wait", between: RESTS_OF_SOAK, weight: 1 };
  return {
    ...profile,
    pace: { ...profile.pace, pauses: [...profile.pace.pauses, longPause] },
    rests: [longPause],
    rounds: SPARE_ROUNDS + Math.ceil(seconds / (LEAST_ROUND * store.timeoutSeconds)),
    plan: { workload: { keys: 256 }, seconds, isSoak: true },
  };
}
