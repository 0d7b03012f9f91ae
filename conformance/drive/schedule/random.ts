/**
 * Random scenarios. Each schedule uses only a few kinds of template, so that some schedules repeat one
 * fault many times. Source: Groce et al., "Swarm Testing", ISSTA 2012.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { Random } from "../../../checker/mod.ts";
import { DRAWN_FAULTS } from "../faults/of_nodes.ts";
import type { Store } from "../api/adapter.ts";
import { groupsOf } from "./actions.ts";
import { needingOneOf } from "./evidence.ts";
import * as templates from "./templates.ts";
import { drawValues, pick, type StepTemplate } from "./templates.ts";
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
import { withDrawnKinds } from "./variants.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/** The subject of a random scenario. */
interface Topic {
  readonly name: string;
  readonly mechanism: Mechanism;
  /** Completes "Random schedules with ...". */
  readonly subject: string;
  readonly about: readonly string[];
  readonly templates: readonly StepTemplate[];
}

function topic(
  name: string,
  mechanism: Mechanism,
  subject: string,
  about: readonly string[],
  templates: readonly StepTemplate[],
): Topic {
  return { name, mechanism, subject, about, templates };
}

const [NODE_FAULTS, ...OTHER_FAULTS] = [...Map.groupBy(DRAWN_FAULTS, ({ group }) => group)].map(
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
      faults.flatMap(templates.templatesOf),
    );
  },
);

/** The schedules of a topic also have templates of the topics before it. */
const TOPICS: readonly Topic[] = [
  NODE_FAULTS!,
  topic(
    "failovers",
    FAILOVER,
    "new writers",
    ["failover", "crash", "pause", "isolate"],
    templates.FAILOVERS,
  ),
  topic("backtracks", BACKTRACK, "marks and backtracks", ["backtrack"], templates.BACKTRACKS),
  topic("clones", CLONES, "clones and deletions", ["clone"], templates.CLONES),
  ...OTHER_FAULTS,
  topic("maintenance", ORDER, "maintenance", ["maintain"], templates.MAINTENANCE),
  topic("stale-connections", ORDER, "two connections", ["use"], templates.STALE_CONNECTIONS),
  topic("members", QUORUM, "changes of members", ["remove-member"], templates.MEMBERS),
  topic("interruptions", ORDER, "faults inside operations", ["interrupt"], templates.INTERRUPTIONS),
];

/** The maximum number of templates in a schedule. */
const MAX_TEMPLATES = 12;
/** The maximum number of kinds of template that a schedule takes from one list. */
const MAX_KINDS = 4;

/** The default number of runs of a random scenario in virtual time. */
const RUNS = 12;

/**
 * A real run costs about as much as the store has nodes, so a larger store gets fewer runs by default.
 * A store counts as at least three nodes, because disks and restarts cost as much on a single node.
 */
function defaultRuns(store: Store): number {
  return hasVirtualTime(store) ? RUNS : Math.ceil(RUNS / Math.max(3, store.nodes.length));
}

/** The steps of a template at the start of a run. */
function exampleOf(template: StepTemplate, store: Store): Schedule {
  return parseSchedule(template(drawValues(new ScheduleState(store), new Random(1))));
}

function usable(all: readonly StepTemplate[], store: Store): StepTemplate[] {
  return all.filter((template) => whyUnsupported(exampleOf(template, store), store) === undefined);
}

/** The templates that a store supports, for the schedules of one topic. */
interface Vocabulary {
  /** The topic's templates that have one of its actions. */
  readonly leading: readonly StepTemplate[];
  readonly own: readonly StepTemplate[];
  readonly others: readonly StepTemplate[];
}

function vocabularyOf(own: Topic, store: Store): Vocabulary {
  const earlier = TOPICS.slice(0, TOPICS.indexOf(own)).flatMap((one) => one.templates);
  const supported = usable(own.templates, store);
  const isLeading = (template: StepTemplate) => {
    const state = new ScheduleState(store);
    for (const step of exampleOf(template, store)) state.offer(step);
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
  const some = (all: readonly StepTemplate[], least: number, most: number) =>
    Array.from({ length: between(least, most) }).flatMap(() => pick(random, all) ?? []);
  const first = pick(random, leading)!;
  const ownKinds = [first, ...some(own, 0, MAX_KINDS - 1)];
  const kinds = [...ownKinds, ...ownKinds, ...some(others, 0, MAX_KINDS)];
  const pauses = some(templates.PAUSES, 2, templates.PAUSES.length);
  const state = new ScheduleState(store);
  const add = (template: StepTemplate) => {
    for (const step of parseSchedule(template(drawValues(state, random)))) state.offer(step);
  };
  add(() => "commit 3");
  for (const template of [first, ...some(kinds, 1, MAX_TEMPLATES - 1)]) {
    add(template);
    add(pick(random, pauses)!);
  }
  return state.steps;
}

/** The scenarios with random schedules. */
export const RANDOM: readonly Scenario[] = TOPICS.map((own) => ({
  name: `random-${own.name}`,
  summary: `Random schedules with ${own.subject}.`,
  mechanisms: [own.mechanism],
  groups: ["random", ...groupsOf(own.about).slice(-1)],
  lacks: needingOneOf(own.about),
  plans(store, { seed, runs = defaultRuns(store) }) {
    const vocabulary = vocabularyOf(own, store);
    const reason = vocabulary.leading.length === 0
      ? whyUnsupported(exampleOf(own.templates[0]!, store), store) ?? "the store has too few nodes"
      : whyNoMechanism(store, [own.mechanism]);
    if (reason !== undefined) return reason;
    // The seed depends on the topic's name, so that a new topic does not change the other schedules.
    const seeds = new Random(new Random(seed).next() + crc32(own.name));
    const plans = Array.from({ length: runs }, () => {
      const seed = seeds.next() >>> 1;
      return { seed, steps: drawSchedule(store, vocabulary, new Random(seed)) };
    });
    return withDrawnKinds(plans, store);
  },
}));
