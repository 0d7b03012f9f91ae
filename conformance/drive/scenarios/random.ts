/**
 * Random scenarios. Each schedule uses only a few kinds of steps, so that some schedules repeat one
 * fault many times. Source: Groce et al., "Swarm Testing", ISSTA 2012.
 *
 * @module
 */
import fc from "fast-check";
import type { Store } from "../protocol/connection.ts";
import { type Mechanism, MECHANISMS, type Scenario } from "./scenario.ts";
import { type Schedule, whyUnsupported } from "./schedule.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/**
 * The scenarios with random schedules. Each adds one mechanism's steps to the previous scenario's.
 */
export const RANDOM: readonly Scenario[] = ([
  ["random-node-faults", QUORUM, "Nodes crash, freeze, are cut off and are wiped at random."],
  ["random-failovers", FAILOVER, "Writers are replaced among random faults."],
  ["random-backtracks", BACKTRACK, "Volumes go back among random faults."],
  ["random-clones", CLONES, "Volumes are cloned and deleted as well."],
] as const).map(([name, mechanism, summary]) => ({ name, mechanisms: [mechanism], summary }));

/**
 * Phrases: templates of step sequences. `#` is a number, `V` a volume, `M` a mark, and `NEW` a new
 * name.
 */
const PHRASES: Readonly<Record<Mechanism, readonly string[]>> = {
  [ORDER]: [],
  [QUORUM]: [
    ...["crash", "pause", "isolate"].flatMap((verb) =>
      ["node#", "az#", "az#+1", "all-but-az#"].map((set) => `${verb} ${set}`)
    ),
    "crash all; heal all",
    "wipe node#",
    "wipe losable#",
  ],
  [FAILOVER]: [
    "crash writer",
    "pause writer",
    "isolate writer",
    "failover",
    "crash writer; failover",
  ],
  [BACKTRACK]: ["mark V NEW", "backtrack V M", "mark V NEW; commit #; backtrack V M"],
  [CLONES]: ["clone V NEW", "clone V NEW M", "delete V", "clone V NEW; commit #; delete V"],
};

/** The steps that may separate two phrases of a schedule. */
const PAUSES = [
  ...["commit #", "commit #", "wait #", "wait #0", "heal all", "heal all; commit #"],
  ...["heal node#", "heal az#", "clients 0", "clients #"],
];

/** The maximum number of phrases in a schedule. */
const MAX_PHRASES = 12;
/** The maximum number of simultaneous volumes in a run. */
const MAX_VOLUMES = 3;

function usable(phrases: readonly string[], store: Store): string[] {
  const isSupported = (step: string) => !whyUnsupported(step.replaceAll("#", "1"), store);
  return phrases.filter((phrase) => phrase.split("; ").every(isSupported));
}

/**
 * Returns a generator of a random scenario's schedules, or the reason why the store supports none.
 */
export function schedulesOf(
  { mechanisms }: Scenario,
  store: Store,
): fc.Arbitrary<Schedule> | string {
  const own = PHRASES[mechanisms[0]!];
  if (usable(own, store).length === 0) {
    const reasons = own[0]!.replace("#", "1").split("; ").map((step) =>
      whyUnsupported(step, store)
    );
    return reasons.find(Boolean)!;
  }
  const others = usable(
    MECHANISMS.slice(0, MECHANISMS.indexOf(mechanisms[0]!)).flatMap((one) => PHRASES[one]),
    store,
  );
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
    const names = new Names();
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
      return [step];
    }
    if (!step.includes("NEW")) return [step];
    const kind = step.startsWith("mark") ? "m" : "v";
    if (kind === "v" && marks.size === MAX_VOLUMES) return [];
    this.#counts[kind]++;
    const name = `${kind}${this.#counts[kind]}`;
    if (kind === "m") marks.get(volume)!.push(name);
    else marks.set(name, []);
    return [step.replace("NEW", name)];
  }
}

/** Draws one schedule. The same seed gives the same schedule. */
export function draw(schedules: fc.Arbitrary<Schedule>, seed: number): Schedule {
  return fc.sample(schedules, { seed, numRuns: 1 })[0]!;
}
