/**
 * A sweep: a scenario that watches the points of some operations, and then acts at a sample of those
 * points, each time in a run of its own.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { BucketRequest, FileCall, Store } from "../api/adapter.ts";
import { type Need, needingEveryStep } from "./evidence.ts";
import type { Plan } from "./plan.ts";
import { type CallHit, Sample, type Trial } from "./sample.ts";
import type { Budget, Scenario, Watched } from "./scenario.ts";
import { type During, type Schedule, stepText, type Watch } from "./step.ts";
import { whyUnsupported } from "./support.ts";

/** A point that a watch has seen. Every operation also has its start. */
export type SeenPoint =
  | { readonly kind: "start" }
  | { readonly kind: "call"; readonly call: FileCall }
  | { readonly kind: "request"; readonly request: BucketRequest };

/** What a trial does at a point, and around the operation. */
export interface PointAction extends Pick<During, "error" | "meanwhile"> {
  /** Replaces the steps before the watch. */
  readonly before?: Schedule;
  /** Replaces the steps after the watch. */
  readonly after?: Schedule;
  /** How often the action is drawn, relative to the others. Default: 1. */
  readonly weight?: number;
}

/** The definition of a sweep. */
export interface Sweep extends Pick<Scenario, "name" | "summary" | "mechanisms" | "groups"> {
  /** The plans that each have one step `watch`, or the reason why the sweep does not apply. */
  watches(store: Store, budget: Budget): readonly Plan[] | string;
  /** The actions that fit a point of a watched operation. */
  actionsAt(point: SeenPoint, watch: Watch, store: Store): readonly PointAction[];
  /** The number of trials, unless the budget has `states`. */
  limitFor(store: Store): number;
  /** The kinds of call that are tried first. The seed decides where the other kinds begin. */
  readonly firstCalls?: readonly string[];
  /** Gives the further trials that a store's reaction to a failed call asks for. */
  followUpsOf?(plan: Plan, hit: CallHit, store: Store): readonly Plan[];
  /** What a trial needs besides its steps. */
  readonly needs?: readonly Need[];
}

/** How many of the first points of a kind are tried, besides the last. */
const FIRST_OF_KIND = 4;

/** A run that only watches is not evidence. This is the scenario's reason if the sweep has no trial. */
const NO_POINT = "the operation makes no such call on the store's files, and no such request";

/** Makes the scenario of a sweep. */
export function sweep(definition: Sweep): Scenario {
  const { name, summary, mechanisms, groups, watches, needs = [] } = definition;
  const aTrial: Need = ({ happened }) =>
    happened.has("watch") ? { verdict: "skipped", reason: NO_POINT } : undefined;
  return {
    name,
    summary,
    mechanisms,
    groups,
    plans: watches,
    sample(watched, store, { seed, states = definition.limitFor(store) }) {
      const trials = watched.flatMap((one) => trialsOf(one, definition, store));
      return new Sample(
        inOrder(withoutTwins(trials), definition, seed),
        states,
        (plan, hit) => definition.followUpsOf?.(plan, hit, store) ?? [],
      );
    },
    lacks: needingEveryStep(aTrial, ...needs),
  };
}

/** A trial with its point, and the text of its `during`. */
type PlacedTrial = Trial & { readonly point: SeenPoint; readonly text: string };

function kindOf(point: SeenPoint): string {
  if (point.kind === "call") return `${point.call.name}(${point.call.path})`;
  return point.kind === "request" ? `${point.request.method}(${point.request.path})` : point.kind;
}

/** Selects points of each kind: the first, the last, and then the second to the fourth. */
function someOfEachKind(points: readonly SeenPoint[]): SeenPoint[] {
  return [...Map.groupBy(points, kindOf).values()].flatMap((all) => [
    ...new Set([all[0]!, all.at(-1)!, ...all.slice(1, FIRST_OF_KIND)]),
  ]);
}

/** Every action at some points of each kind of a watched operation. */
function trialsOf({ plan, calls, requests }: Watched, sweep: Sweep, store: Store): PlacedTrial[] {
  const index = plan.steps.findIndex((step) => step.do === "watch");
  const watch = plan.steps[index] as Watch;
  const points: SeenPoint[] = [
    { kind: "start" },
    ...calls.map((call) => ({ kind: "call", call } as const)),
    ...requests.map((request) => ({ kind: "request", request } as const)),
  ];
  const subject = stepText(watch.operation);
  return someOfEachKind(points).flatMap((point) =>
    sweep.actionsAt(point, watch, store).flatMap((action) => {
      const { before = plan.steps.slice(0, index), after = plan.steps.slice(index + 1) } = action;
      const step = duringAt(point, action, watch, requests);
      if (whyUnsupported([step], store) !== undefined) return [];
      return {
        plan: { ...plan, steps: [...before, step, ...after] },
        kind: `${subject} at ${kindOf(point)}`,
        action: [subject, step.error?.name, ...step.meanwhile.map(stepText)].join(),
        weight: action.weight ?? 1,
        point,
        text: [step, ...after].map(stepText).join(),
      };
    })
  );
}

/** @param requests All requests of the operation, among which a request has its number. */
function duringAt(
  point: SeenPoint,
  { error, meanwhile }: PointAction,
  { operation }: Watch,
  requests: readonly BucketRequest[],
): During {
  const step = { do: "during", operation, meanwhile, ...error && { error } } as const;
  if (point.kind === "start") return { ...step, at: { kind: "time", percent: 0 } };
  if (point.kind === "call") {
    const { name, path, number } = point.call;
    return { ...step, at: { kind: "call", name, path, number } };
  }
  const meets = error && "meets" in error ? error.meets : "write";
  const number = requests.filter(({ classes }) => classes.includes(meets)).indexOf(point.request) +
    1;
  return { ...step, at: { kind: "request", access: meets === "read" ? meets : "write", number } };
}

/** The variants of a store mostly make the same calls, so a trial that they share runs on only one. */
function withoutTwins(trials: readonly PlacedTrial[]): PlacedTrial[] {
  const twins = Map.groupBy(trials, ({ text }) => text);
  return [...twins.values()].map((all, i) => all[i % all.length]!);
}

/** Orders the kinds of point, so that a limit omits other kinds for each seed, but no whole operation. */
function inOrder(
  trials: readonly PlacedTrial[],
  { firstCalls = [] }: Sweep,
  seed: number,
): Trial[] {
  const random = new Random(seed);
  const rankOf = ({ point }: PlacedTrial) => {
    const index = point.kind === "call" ? firstCalls.indexOf(point.call.name) : -1;
    return (index < 0 ? firstCalls.length : index) + random.fraction();
  };
  return [...Map.groupBy(trials, ({ kind }) => kind).values()]
    .map((ofKind) => ({ ofKind, rank: rankOf(ofKind[0]!) }))
    .sort((a, b) => a.rank - b.rank).flatMap(({ ofKind }) => ofKind);
}
