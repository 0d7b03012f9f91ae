/**
 * Random scenarios. Each schedule uses only a few kinds of steps, so that some schedules repeat one
 * fault many times. Source: Groce et al., "Swarm Testing", ISSTA 2012.
 *
 * @module
 */
import fc from "fast-check";
import type { Store } from "../store/connection.ts";
import { type Mechanism, MECHANISMS, type Scenario } from "./scenario.ts";
import { hazardsIn, type Schedule, whyUnsupported } from "./schedule.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/**
 * Phrases are templates of step sequences. `#` is a number, `V` a volume, `M` a mark, `NEW` a new
 * name, and `OP` one of the store's maintenance operations.
 */
function random(name: string, mechanism: Mechanism, summary: string, phrases: string[]): Scenario {
  return { name, summary, mechanisms: [mechanism], phrases };
}

/** A random scenario about the faults that are phrases on their own. */
function aboutFaults(...args: Parameters<typeof random>): Scenario {
  const scenario = random(...args);
  return { ...scenario, faults: hazardsIn(scenario.phrases!.filter((one) => !one.includes(";"))) };
}

const each = (verbs: string, sets: string) =>
  verbs.split(" ").flatMap((verb) => sets.split(" ").map((set) => `${verb} ${set}`));

/** The operations that a power cut may follow directly. */
const CUT_AFTER = [
  "commit 1",
  "crash all; heal all; commit 1",
  "failover",
  "wipe losable#; heal all",
  "mark V NEW",
  "backtrack V M",
  "clone V NEW",
  "delete V",
];

/** The scenarios with random schedules. Each adds its own phrases to those of the ones before it. */
export const RANDOM: readonly Scenario[] = [
  random(
    "random-node-faults",
    QUORUM,
    "Nodes crash, freeze, are cut off and are wiped at random.",
    [
      ...each("crash pause isolate", "node# az# az#+1 all-but-az#"),
      "crash all; heal all",
      "wipe node#",
      "wipe losable#",
    ],
  ),
  random("random-failovers", FAILOVER, "Writers are replaced among random faults.", [
    ...each("crash pause isolate", "writer"),
    "failover",
    "crash writer; failover",
  ]),
  random("random-backtracks", BACKTRACK, "Volumes go back among random faults.", [
    "mark V NEW",
    "backtrack V M",
    "mark V NEW; commit #; backtrack V M",
  ]),
  random("random-clones", CLONES, "Volumes are cloned and deleted as well.", [
    "clone V NEW",
    "clone V NEW M",
    "delete V",
    "clone V NEW; commit #; delete V",
  ]),
  aboutFaults(
    "random-partitions",
    QUORUM,
    "The network splits completely, partly or in one direction, among the other faults.",
    each("partition bridge block-in block-out", "node# az# writer"),
  ),
  aboutFaults("random-power-cuts", ORDER, "Nodes lose power, also directly after an operation.", [
    ...each("cut-power", "all node# az# writer"),
    ...CUT_AFTER.map((steps) => `clients 0; ${steps}; cut-power all; heal all; clients #`),
  ]),
  aboutFaults(
    "random-disk-faults",
    ORDER,
    "Disks fill up and syncs fail, before restarts and power cuts.",
    each("fill-disk fail-sync", "all node# writer").flatMap((fault) => [
      fault,
      `${fault}; commit #; heal all; commit #; cut-power all; heal all`,
      `${fault}; commit #; crash all; heal all; commit #; cut-power all; heal all`,
    ]),
  ),
  aboutFaults("random-damage", QUORUM, "Files are damaged on as many nodes as may be wiped.", [
    "damage losable#",
    "crash all; damage losable#; heal all",
  ]),
  aboutFaults("random-maintenance", ORDER, "Maintenance runs among all other steps and faults.", [
    "maintain V OP",
    "commit #0; maintain V OP",
    "mark V NEW; commit #; maintain V OP; backtrack V M",
    "clone V NEW; commit #; maintain V OP",
    "clients 0; maintain V OP; cut-power all; heal all; clients #",
    ...each("fill-disk fail-sync", "all").map((fault) => `${fault}; maintain V OP; heal all`),
  ]),
  aboutFaults("random-stale-connections", ORDER, "Two connections take turns with all steps.", [
    ...each("use", "c1 c2 any"),
    ...["commit #", "maintain V OP", "mark V NEW", "backtrack V M", "clone V NEW", "delete V"]
      .flatMap((step) => [`use c1; ${step}; use c2`, `use c2; ${step}; use c1`]),
  ]),
  aboutFaults("random-members", QUORUM, "Members are removed and added among all other steps.", [
    ...each("remove-member", "node# losable#"),
    "remove-member node#; add-member all",
    "remove-member node#; commit #; add-member all",
    "remove-member node#; failover; add-member all",
    ...each("crash pause isolate block-in", "node# writer").flatMap((fault) => [
      `${fault}; remove-member node#; commit #; heal all; add-member all`,
      `remove-member node#; ${fault}; add-member all; commit #; heal all`,
    ]),
  ]),
];

/** The steps that may separate two phrases of a schedule. */
const PAUSES = [
  ...["commit #", "commit #", "wait #", "wait #0", "heal all", "heal all; commit #"],
  ...["heal node#", "heal az#", "clients 0", "clients #"],
];

/** The maximum number of phrases in a schedule. */
const MAX_PHRASES = 12;
/** The maximum number of simultaneous volumes in a run. */
const MAX_VOLUMES = 3;

/** The phrases that a store supports. A phrase with `OP` becomes one phrase for each operation. */
function usable(phrases: readonly string[], store: Store): string[] {
  const isSupported = (step: string) => !whyUnsupported(step.replaceAll("#", "1"), store);
  const forms = (phrase: string) =>
    phrase.includes("OP") ? store.maintenance.map((one) => phrase.replace("OP", one)) : [phrase];
  return phrases.flatMap(forms).filter((phrase) => phrase.split("; ").every(isSupported));
}

/**
 * Returns a generator of a random scenario's schedules, or the reason why the store supports none.
 */
export function schedulesOf(scenario: Scenario, store: Store): fc.Arbitrary<Schedule> | string {
  const own = scenario.phrases!;
  if (usable(own, store).length === 0) {
    const reasons = own[0]!.replace("#", "1").split("; ").map((step) =>
      whyUnsupported(step, store)
    );
    return reasons.find(Boolean)!;
  }
  const earlier = RANDOM.slice(0, RANDOM.indexOf(scenario));
  const others = usable(earlier.flatMap(({ phrases }) => phrases!), store);
  const kinds = fc.tuple(
    fc.shuffledSubarray(usable(own, store), { minLength: 1 }).map((all) => all.slice(0, 4)),
    fc.shuffledSubarray(others).map((all) => all.slice(0, 4)),
    fc.subarray(usable(PAUSES, store), { minLength: 2 }),
  );
  return fc.noBias(kinds.chain(([own, others, pauses]) => {
    const action = fc.oneof(fc.constantFrom(...own), fc.constantFrom(...own, ...others));
    const phrase = fc.tuple(action, fc.constantFrom(...pauses), fc.nat());
    return fc.array(phrase, { minLength: 2, maxLength: MAX_PHRASES, size: "max" });
  })).map((phrases) => {
    const names = new Names(store);
    const steps = phrases.flatMap(([action, pause, dice]) =>
      names.fill(`${action}; ${pause}`, dice)
    );
    return ["commit 3", ...steps];
  });
}

/** Gives steps the names of volumes and marks that exist when the step is due. */
class Names {
  readonly #marks = new Map<string, string[]>([["v1", []]]);
  readonly #counts = { v: 1, m: 0 };
  /** The names of deleted volumes that the store can use again. */
  readonly #free: string[] = [];
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /**
   * Fills in the placeholders of a phrase, omitting impossible steps. `dice` determines the
   * choices.
   */
  fill(phrase: string, dice: number): string[] {
    const pick = <T>(items: readonly T[]) => {
      const item = items[dice % items.length];
      dice = Math.floor(dice / Math.max(1, items.length));
      return item;
    };
    const volume = pick([...this.#marks.keys()])!;
    return phrase.split("; ").flatMap((template) => {
      const step = template.replace("#", `${pick([1, 2, 3, 4, 5, 6])}`).replace("V", volume);
      const mark = / M$/.test(step) ? pick(this.#marks.get(volume)!) : "";
      return mark === undefined ? [] : this.#apply(step.replace(/M$/, mark), volume);
    });
  }

  #apply(step: string, volume: string): string[] {
    const marks = this.#marks;
    if (step.startsWith("delete")) {
      if (marks.size === 1) return [];
      marks.delete(volume);
      if (this.#store.reusesNames) this.#free.push(volume);
      return [step];
    }
    if (!step.includes("NEW")) return [step];
    const kind = step.startsWith("mark") ? "m" : "v";
    if (kind === "v" && marks.size === MAX_VOLUMES) return [];
    this.#counts[kind]++;
    const name = kind === "v" && this.#free.pop() || `${kind}${this.#counts[kind]}`;
    if (kind === "m") marks.get(volume)!.push(name);
    else marks.set(name, this.#store.inheritsMarks ? [...marks.get(volume) ?? []] : []);
    return [step.replace("NEW", name)];
  }
}

/** Draws one schedule. The same seed gives the same schedule. */
export function draw(schedules: fc.Arbitrary<Schedule>, seed: number): Schedule {
  return fc.sample(schedules, { seed, numRuns: 1 })[0]!;
}
