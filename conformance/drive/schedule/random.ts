/**
 * Random scenarios. Each schedule uses only a few kinds of phrase, so that some schedules repeat one
 * fault many times. Source: Groce et al., "Swarm Testing", ISSTA 2012.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { Random } from "../../../checker/mod.ts";
import { FAULTS } from "../testbed/faults/mod.ts";
import type { Store } from "../api/adapter.ts";
import * as phrases from "./phrases.ts";
import { drawBlanks, type Phrase, pick } from "./phrases.ts";
import {
  hasVirtualTime,
  type Mechanism,
  MECHANISMS,
  type Scenario,
  whyNoMechanism,
} from "./scenario.ts";
import { actionsIn, type Schedule } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { whyUnsupported } from "./support.ts";
import { ScheduleState } from "./state.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/** The subject of a random scenario. */
interface Topic {
  readonly name: string;
  readonly mechanism: Mechanism;
  /** Completes "Random schedules with ...". */
  readonly subject: string;
  readonly about: readonly string[];
  readonly phrases: readonly Phrase[];
}

function topic(
  name: string,
  mechanism: Mechanism,
  subject: string,
  about: readonly string[],
  phrases: readonly Phrase[],
): Topic {
  return { name, mechanism, subject, about, phrases };
}

const [NODE_FAULTS, ...OTHER_FAULTS] = [...Map.groupBy(FAULTS, ({ group }) => group)].map(
  ([group, all]) => {
    const faults = all.filter(({ effect }) => effect !== "none");
    const isOnOneDisk = faults.every(({ effect, isOnDisk }) =>
      effect === "disk" || effect === "death" && isOnDisk
    );
    return topic(
      group,
      isOnOneDisk ? ORDER : QUORUM,
      `these faults: ${[...new Set(faults.map(({ title }) => title))].join(", ")}`,
      faults.map(({ name }) => name),
      faults.flatMap(phrases.phrasesOf),
    );
  },
);

/** The schedules of a topic also have phrases of the topics before it. */
const TOPICS: readonly Topic[] = [
  NODE_FAULTS!,
  topic(
    "failovers",
    FAILOVER,
    "new writers",
    ["failover", "crash", "pause", "isolate"],
    phrases.FAILOVERS,
  ),
  topic("backtracks", BACKTRACK, "marks and backtracks", ["backtrack"], phrases.BACKTRACKS),
  topic("clones", CLONES, "clones and deletions", ["clone"], phrases.CLONES),
  ...OTHER_FAULTS,
  topic("maintenance", ORDER, "maintenance", ["maintain"], phrases.MAINTENANCE),
  topic("stale-connections", ORDER, "two connections", ["use"], phrases.STALE_CONNECTIONS),
  topic("members", QUORUM, "changes of members", ["remove-member"], phrases.MEMBERS),
  topic("interruptions", ORDER, "faults inside operations", ["interrupt"], phrases.INTERRUPTIONS),
];

/** The maximum number of phrases in a schedule. */
const MAX_PHRASES = 12;
/** The maximum number of kinds of phrase that a schedule takes from one list. */
const MAX_KINDS = 4;

/** The default number of runs of a random scenario in virtual time. */
const RUNS = 12;

/**
 * A real run costs about as much as the store has nodes, so a larger store gets fewer runs by default.
 * A store counts as at least three nodes, because a disk and its restarts cost the same on one.
 */
function defaultRuns(store: Store): number {
  return hasVirtualTime(store) ? RUNS : Math.ceil(RUNS / Math.max(3, store.nodes.length));
}

/** The steps of a phrase at the start of a run. */
function exampleOf(phrase: Phrase, store: Store): Schedule {
  return parseSchedule(phrase(drawBlanks(new ScheduleState(store), new Random(1))));
}

function usable(all: readonly Phrase[], store: Store): Phrase[] {
  return all.filter((phrase) => whyUnsupported(exampleOf(phrase, store), store) === undefined);
}

/** The phrases that a store supports, for the schedules of one topic. */
interface Vocabulary {
  /** The topic's phrases that have one of its actions. */
  readonly leading: readonly Phrase[];
  readonly own: readonly Phrase[];
  readonly others: readonly Phrase[];
}

function vocabularyOf(own: Topic, store: Store): Vocabulary {
  const earlier = TOPICS.slice(0, TOPICS.indexOf(own)).flatMap((one) => one.phrases);
  const supported = usable(own.phrases, store);
  const isLeading = (phrase: Phrase) => {
    const state = new ScheduleState(store);
    for (const step of exampleOf(phrase, store)) state.offer(step);
    return actionsIn(state.steps).some((action) => own.about.includes(action));
  };
  return { leading: supported.filter(isLeading), own: supported, others: usable(earlier, store) };
}

function drawSchedule(
  store: Store,
  { leading, own, others }: Vocabulary,
  random: Random,
): Schedule {
  const between = (least: number, most: number) =>
    least + Math.floor(random.fraction() * (most - least + 1));
  const some = (all: readonly Phrase[], least: number, most: number) =>
    Array.from({ length: between(least, most) }).flatMap(() => pick(random, all) ?? []);
  const first = pick(random, leading)!;
  const ownKinds = [first, ...some(own, 0, MAX_KINDS - 1)];
  const kinds = [...ownKinds, ...ownKinds, ...some(others, 0, MAX_KINDS)];
  const pauses = some(phrases.PAUSES, 2, phrases.PAUSES.length);
  const state = new ScheduleState(store);
  const add = (phrase: Phrase) => {
    for (const step of parseSchedule(phrase(drawBlanks(state, random)))) state.offer(step);
  };
  add(() => "commit 3");
  for (const phrase of [first, ...some(kinds, 1, MAX_PHRASES - 1)]) {
    add(phrase);
    add(pick(random, pauses)!);
  }
  return state.steps;
}

/** The scenarios with random schedules. */
export const RANDOM: readonly Scenario[] = TOPICS.map((own) => ({
  name: `random-${own.name}`,
  summary: `Random schedules with ${own.subject}.`,
  mechanisms: [own.mechanism],
  about: own.about,
  isRandom: true,
  plans(store, { seed, runs = defaultRuns(store) }) {
    const vocabulary = vocabularyOf(own, store);
    const reason = vocabulary.leading.length === 0
      ? whyUnsupported(exampleOf(own.phrases[0]!, store), store) ?? "the store has too few nodes"
      : whyNoMechanism(store, [own.mechanism]);
    if (reason !== undefined) return reason;
    // The name, and not the place in the list, keeps the schedules the same when a topic is added.
    const seeds = new Random(new Random(seed).next() + crc32(own.name));
    return Array.from({ length: runs }, () => {
      const seed = seeds.next() >>> 1;
      return { seed, steps: drawSchedule(store, vocabulary, new Random(seed)) };
    });
  },
}));
