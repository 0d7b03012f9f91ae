/**
 * A table of steps. The grammar, the actions of reports and the checks of a store's support all follow
 * from its subjects.
 *
 * @module
 */
import { whyNoRequest } from "../schedule/support.ts";
import { parserOf } from "./grammar.ts";
import type { Store } from "../api/adapter.ts";
import type { Action, Subject, Verb } from "./subject.ts";
import { partsOf, type Schedule, type Step } from "../schedule/step.ts";
import type { StepExecutions } from "../run/operator.ts";

/** An action that reports count. */
export type ReportedAction = Action & { readonly title: string; readonly group: string };

/** The verbs and actions of some subjects. Its functions can be passed on alone. */
export class StepTable implements StepExecutions {
  readonly verbs: readonly Verb[];
  /** The actions that reports count, in their order. */
  readonly actions: readonly ReportedAction[];
  /** The names that a known failure can have as its steps. */
  readonly causes: readonly string[];
  readonly parseStep: (source: string) => Step;
  readonly #verbs: ReadonlyMap<string, Verb>;
  /** The verbs, and the actions without a verb. */
  readonly #entries: ReadonlyMap<string, Action>;

  constructor(readonly subjects: readonly Subject[]) {
    const entries = subjects.flatMap(({ name, verbs, actions = [] }) =>
      [...verbs, ...actions].map((one) => one.title ? { group: name, ...one } : one)
    );
    this.verbs = subjects.flatMap(({ verbs }) => verbs);
    this.actions = entries.filter((one): one is ReportedAction => one.title !== undefined);
    this.causes = entries.filter((one) => one.isCause ?? (one.title || "mechanism" in one))
      .map(({ name }) => name);
    this.parseStep = parserOf(this.verbs);
    this.#verbs = new Map(this.verbs.map((one) => [one.name, one]));
    this.#entries = new Map(entries.map((one) => [one.name, one]));
  }

  /** Parses steps that are separated by semicolons. Empty steps are left out. */
  readonly parseSchedule = (source: string): Schedule =>
    source.split(";").map((step) => step.trim()).filter(Boolean).map(this.parseStep);

  readonly verbOf = (step: Step): Verb => this.#verbs.get(step.do)!;

  /** The name by which reports count a step. */
  readonly actionOf = (step: Step): string => this.verbOf(step).actionOf?.(step) ?? step.do;

  /** The actions of a schedule, each once. */
  readonly actionsIn = (steps: Schedule): string[] => [
    ...new Set(steps.flatMap(partsOf).map(this.actionOf)),
  ];

  /** The requests besides faults that `reset` announces for a schedule, each once. */
  announcedIn(steps: Schedule): string[] {
    const actions = this.actionsIn(steps).map((name) => this.#entries.get(name));
    return [...new Set(actions.flatMap((one) => one?.isAnnounced ? one.request! : []))];
  }

  /** The groups of some actions, in the order of {@link actions}. */
  readonly groupsOf = (names: readonly string[]): string[] =>
    this.actions.filter(({ name }) => names.includes(name)).map(({ group }) => group);

  /** Why a store cannot have an action, a verb or a request at all, or undefined. */
  readonly whyUnavailable = (name: string, store: Store): string | undefined => {
    const { request, whyUnavailable } = this.#entries.get(name) ?? { request: name };
    return whyUnavailable?.(store) ??
      (request ? whyNoRequest(request, store) : store.unavailable[name]);
  };

  /** Why a store cannot take all of some steps, or undefined. The answer is the same on every machine. */
  readonly whyUnsupported = (steps: Schedule, store: Store): string | undefined =>
    steps.values().flatMap(partsOf).map((step) =>
      this.whyUnavailable(step.do, store) ?? this.whyUnavailable(this.actionOf(step), store) ??
        this.verbOf(step).whyUnsupported?.(step, store)
    ).find(Boolean);

  /** The given steps that a store can take. */
  readonly supportedSteps = (steps: Schedule, store: Store): Schedule =>
    steps.filter((step) => this.whyUnsupported([step], store) === undefined);

  /** A store that does not declare the actions of some groups, so that no schedule has them. */
  readonly withoutGroups = (store: Store, groups: readonly string[], reason: string): Store => {
    const withheld = [...this.#entries.values()]
      .filter(({ name, group = "" }) => groups.includes(group) && !this.whyUnavailable(name, store))
      .map(({ name, request = name }) => request);
    return {
      ...store,
      capabilities: store.capabilities.filter((name) => !withheld.includes(name)),
      unavailable: {
        ...store.unavailable,
        ...Object.fromEntries(withheld.map((one) => [one, reason])),
      },
    };
  };
}
