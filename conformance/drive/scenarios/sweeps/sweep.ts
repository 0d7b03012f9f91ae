/**
 * A sweep: a scenario that watches the points of some operations, and then acts at a sample of those
 * points. Each of these trials has its own schedule.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";
import type { BucketRequest, FileCall, Store } from "../../api/adapter.ts";
import { type Need, needing, type RunFacts } from "../../schedule/evidence.ts";
import { hasStepsOf } from "../known_failures.ts";
import { isKnownOfFeed } from "../../schedule/support.ts";
import type { MissedStep } from "../../schedule/miss.ts";
import { NodeLayout } from "../../schedule/node_sets.ts";
import type { Plan } from "../../schedule/plan.ts";
import { type CallHit, Sample, type Trial } from "../../schedule/sample.ts";
import type { Budget, Scenario, Watched } from "../scenario.ts";
import {
  type During,
  hasKinds,
  isInjection,
  nodesAtPoint,
  partsOf,
  type Schedule,
  stepText,
  type Watch,
} from "../../schedule/step.ts";
import { whyUnsupported } from "../../steps/mod.ts";
import { variantText } from "../../schedule/variants.ts";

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

/** The number of trials that cost a store as much as `count` trials cost a store of one node. */
export function perNode(count: number, store: Store): number {
  return Math.ceil(count / Math.max(1, new NodeLayout(store).all.length));
}

/** The most trials in one run. Each reads all keys, of which every trial leaves more. */
const TRIALS_PER_RUN = 16;

/**
 * The trials that share a run with the first of some trials, because a cluster costs more to form than a
 * trial does. Such a trial ends with the `read` that shows its loss, and names no new mark or volume. It
 * does not have the steps of a known failure, which would excuse the losses of the other trials.
 */
export function sharingRun([first, ...others]: readonly Plan[], { knownFailures }: Store): Plan[] {
  // A trial has no readers, so no known failure of a feed can happen in it.
  const possible = knownFailures.filter((known) => !isKnownOfFeed(known));
  const canShare = (plan: Plan) =>
    plan.steps.at(-1)?.do === "read" && !plan.steps.flatMap(partsOf).some(hasKinds) &&
    !possible.some((known) => hasStepsOf(plan, known)) &&
    variantText(plan.variant ?? {}) === variantText(first!.variant ?? {});
  if (!canShare(first!)) return [first!];
  return [first!, ...others.filter(canShare)].slice(0, TRIALS_PER_RUN);
}

/** Some trials of a run may miss their points, and some nodes need not return while others are down. */
function isNeeded({ step, kind }: MissedStep, { hasActedInside }: RunFacts): boolean {
  if (step.do === "during") return kind !== "unsupported" || !hasActedInside;
  return step.do !== "heal" || step.on!.kind === "all";
}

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
    lacks: needing(isNeeded, aTrial, ...needs),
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
  const subject = stepText(watch);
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
  watch: Watch,
  requests: readonly BucketRequest[],
): During {
  const step = { do: "during", outer: watch.outer, meanwhile, ...error && { error } } as const;
  if (point.kind === "start") return { ...step, at: { kind: "time", percent: 0 } };
  if (point.kind === "call") {
    const { name, path, number } = point.call;
    const on = meanwhile.some(isInjection) ? undefined : nodesAtPoint(watch);
    return { ...step, at: { kind: "call", name, path, number, ...on && { on } } };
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
