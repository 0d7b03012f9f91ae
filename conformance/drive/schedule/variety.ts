/**
 * Gives each plan one of the store's variants, and each mark, backtrack and clone one of its kinds.
 * The runs of a scenario take them in turn, from a start that the seed and the scenario decide.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { Random } from "../../../checker/mod.ts";
import { unknownName, UsageError } from "../../cli/command.ts";
import type { Store, Variant } from "../protocol/protocol.ts";
import type { Plan } from "./plan.ts";
import type { Scenario } from "./scenario.ts";
import { hasKinds, type KindedOperation, partsOf, type Schedule, type Step } from "./step.ts";

/** Chooses one of some names. `subject` tells the choices of one run apart. */
type Chooser = (subject: string, names: readonly string[]) => string;

/**
 * The kinds that an operation can have. One that goes back to a mark has the kind of the same name as
 * the mark's, if there is one, and otherwise a kind that belongs to no other kind of mark.
 */
export function kindsFor(
  verb: KindedOperation["do"],
  markKind: string | undefined,
  { kinds }: Store,
): readonly string[] {
  const all = kinds[verb] ?? [];
  if (verb === "mark" || markKind === undefined) return all;
  if (all.includes(markKind)) return [markKind];
  const general = all.filter((kind) => !kinds.mark?.includes(kind));
  return general.length > 0 ? general : all;
}

function withKinds(steps: Schedule, store: Store, choose: Chooser): Schedule {
  const markKinds = new Map<string | undefined, string | undefined>();
  const named = (step: Step): Step => {
    if (step.do === "interrupt" || step.do === "intercept") {
      const rival = "rival" in step && { rival: named(step.rival!) };
      return { ...step, operation: named(step.operation), ...rival } as Step;
    }
    if (!hasKinds(step)) return step;
    const kinds = kindsFor(step.do, markKinds.get(step.mark), store);
    const kind = step.kind ?? (kinds.length > 0 ? choose(step.do, kinds) : undefined);
    if (step.do === "mark") markKinds.set(step.mark, kind);
    return kind === undefined ? step : { ...step, kind };
  };
  return steps.map(named);
}

/** How many runs of a schedule try every variant, and every kind of its operations. */
function turnsFor({ steps }: Plan, { variants, kinds }: Store, fixed: Variant): number {
  const verbs = steps.flatMap(partsOf).filter(hasKinds).map((step) => step.do);
  const free = Object.entries(variants).filter(([name]) => !(name in fixed));
  const lists = [...free.map(([, values]) => values), ...verbs.map((verb) => kinds[verb] ?? [])];
  return Math.max(1, ...lists.map(({ length }) => length));
}

/**
 * The plans of a scenario with their variants and kinds. What a plan names already stays.
 *
 * @param fixed The variants that all runs have.
 */
export function varied(
  scenario: Scenario,
  plans: readonly Plan[],
  store: Store,
  { seed, variant: fixed = {} }: { readonly seed: number; readonly variant?: Variant | undefined },
): Plan[] {
  const all = plans.flatMap((plan) =>
    Array<Plan>(scenario.triesEachVariant ? turnsFor(plan, store, fixed) : 1).fill(plan)
  );
  return all.map((plan, nth) => {
    // The plans of a family differ only by their fault.
    const turn = plan.family === undefined ? nth : 0;
    const inTurn: Chooser = (subject, names) =>
      names[
        (new Random(seed + crc32(`${scenario.name} ${subject}`)).next() + turn) % names.length
      ]!;
    const random = new Random(plan.seed + nth);
    const atRandom: Chooser = (_, names) => names[random.next() % names.length]!;
    const steps = withKinds(plan.steps, store, scenario.isRandom ? atRandom : inTurn);
    const drawn = Object.entries(store.variants).map(([name, all]) => [name, inTurn(name, all)]);
    const variant = { ...Object.fromEntries(drawn), ...plan.variant, ...fixed };
    return { ...plan, steps, ...Object.keys(variant).length > 0 && { variant } };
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
