/**
 * Gives each plan one of the store's variants, and each mark, backtrack and clone one of its kinds.
 * The runs of a scenario take them in turn, from a start that the seed and the scenario decide.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { Random } from "../../../model/checker/mod.ts";
import { unknownName, UsageError } from "../../cli/command.ts";
import { canRestore, kindsFor } from "../api/kinds.ts";
import type { Store, Variant } from "../api/adapter.ts";
import type { Plan } from "./plan.ts";
import { hasKinds, partsOf, type Schedule, type Step, withOperations } from "./step.ts";

/** Chooses one of some names. `subject` distinguishes the choices of one run. */
type Chooser = (subject: string, names: readonly string[]) => string;

/** The kinds of a mark that all steps which use the mark can restore, or else all kinds. */
function kindsOfMark(mark: string | undefined, steps: Schedule, store: Store): readonly string[] {
  const all = store.kinds.mark ?? [];
  const uses = steps.flatMap(partsOf).filter(hasKinds).filter((step) => step.mark === mark);
  const fitting = all.filter((kind) => uses.every((step) => canRestore(step.do, kind, store)));
  return fitting.length > 0 ? fitting : all;
}

function withKinds(steps: Schedule, store: Store, choose: Chooser): Schedule {
  const markKinds = new Map<string | undefined, string | undefined>();
  const named = (step: Step): Step => {
    if (!hasKinds(step)) return step;
    const kinds = step.do === "mark"
      ? kindsOfMark(step.mark, steps, store)
      : kindsFor(step.do, markKinds.get(step.mark), store);
    const kind = step.kind ?? (kinds.length > 0 ? choose(step.do, kinds) : undefined);
    if (step.do === "mark") markKinds.set(step.mark, kind);
    return kind === undefined ? step : { ...step, kind };
  };
  return steps.map((step) => withOperations(step, named));
}

/** How many runs try every value of every variant that is not fixed. */
function turnsOfVariants({ variants }: Store, fixed: Variant): number {
  const free = Object.entries(variants).filter(([name]) => !(name in fixed));
  return Math.max(1, ...free.map(([, values]) => values.length));
}

/** How many runs of a schedule try every kind of its operations. */
function turnsOfKinds({ steps }: Plan, { kinds }: Store): number {
  const operations = steps.flatMap(partsOf).filter(hasKinds);
  return Math.max(1, ...operations.map((step) => kinds[step.do]?.length ?? 0));
}

/**
 * Copies of a plan whose first mark has the store's first kind, and whose later marks have one of the
 * other kinds: a full backup, and then increments.
 */
function withMixedMarks(plan: Plan, store: Store): Plan[] {
  const [base, ...others] = store.kinds.mark ?? [];
  const [first, ...later] = plan.steps.filter((step) => step.do === "mark");
  if (later.length === 0) return [];
  return others.map((other) => ({
    ...plan,
    steps: plan.steps.map((step) => {
      if (step.do !== "mark") return step;
      const kind = step === first ? base! : other;
      return kindsOfMark(step.mark, plan.steps, store).includes(kind) ? { ...step, kind } : step;
    }),
  }));
}

/** The seed of a suite, and the values of the variants that all its runs have. */
interface Choices {
  readonly seed: number;
  readonly variant?: Variant | undefined;
}

/**
 * Gives the plans of a scenario their variants and kinds, in turn. A plan's own choices are kept.
 *
 * @param period The number of plans in a row that have the same kinds.
 */
export function varied(
  scenario: string,
  plans: readonly Plan[],
  store: Store,
  { seed, variant: fixed = {} }: Choices,
  period = 1,
): Plan[] {
  const inTurn = (turn: number): Chooser => (subject, names) => {
    const start = new Random(seed + crc32(`${scenario} ${subject}`)).next();
    return names[(start + turn) % names.length]!;
  };
  return plans.map((plan, nth) => {
    const steps = withKinds(plan.steps, store, inTurn(Math.floor(nth / period)));
    const choose = inTurn(nth);
    const drawn = Object.entries(store.variants).map(([name, all]) => [name, choose(name, all)]);
    const variant = { ...Object.fromEntries(drawn), ...plan.variant, ...fixed };
    return { ...plan, steps, ...Object.keys(variant).length > 0 && { variant } };
  });
}

/** Repeats each plan of a scenario, so that every kind of backup meets every value of every variant. */
export function inEachVariant(
  scenario: string,
  plans: readonly Plan[],
  store: Store,
  choices: Choices,
): Plan[] {
  const period = turnsOfVariants(store, choices.variant ?? {});
  const copies = plans.flatMap((plan) => [
    ...Array<Plan>(period * turnsOfKinds(plan, store)).fill(plan),
    ...withMixedMarks(plan, store),
  ]);
  return varied(scenario, copies, store, choices, period);
}

/** Draws the kind of each mark, backtrack and clone of some plans, so that one run mixes the kinds. */
export function withDrawnKinds(plans: readonly Plan[], store: Store): Plan[] {
  return plans.map((plan, nth) => {
    const random = new Random(plan.seed + nth);
    const steps = withKinds(plan.steps, store, (_, names) => names[random.next() % names.length]!);
    return { ...plan, steps };
  });
}

/** @throws {UsageError} If a store does not list a variant. */
export function assertListed(variant: Variant, { variants }: Store): void {
  for (const [name, value] of Object.entries(variant)) {
    if (Object.keys(variants).length === 0) throw new UsageError("the store has no `variants`");
    if (!Object.hasOwn(variants, name)) throw unknownName("variant", name, Object.keys(variants));
    if (!variants[name]!.includes(value)) throw unknownName(name, value, variants[name]!);
  }
}

/** A variant as `--variant` takes it: `layout=index,journal=wal`. */
export function variantText(variant: Variant): string {
  return Object.entries(variant).map(([name, value]) => `${name}=${value}`).join(",");
}
