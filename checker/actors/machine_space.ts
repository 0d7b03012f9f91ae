/**
 * The state space of a machine with its actors.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine } from "xstate";
import { type ChartCoverage, coverageOfMarks, mergeCoverage } from "../coverage.ts";
import { type Actor, ActorSystem, isRun, isRunning } from "./actor_system.ts";
import { type Configuration, MachineStates, objectsText } from "./machine_states.ts";
import { MachineSteps, type Result } from "./machine_steps.ts";
import { type ActorMove, externalMove, isInternal, movesOf } from "./moves.ts";
import type { Environment } from "./specification.ts";
import { StateKey } from "./state_key.ts";
import { StateNames, stateText } from "./state_names.ts";
import {
  about,
  type ActorDescription,
  anonymous,
  chartStates,
  type LoggedEvent,
  type LoggedStep,
  skippedText,
  type StateSpace,
} from "./state_space.ts";
import { StepRecord } from "./step_record.ts";
import { displayed } from "./value_text.ts";

/** The default resource limits of a search: a few seconds, and a few hundred megabytes. */
const BUDGET = {
  work: 10_000_000,
  characters: 30_000_000,
  depth: 300,
  values: 50_000,
  states: 2_000_000,
};

/** The states of a machine. Impure functions must be watched while this class is in use. */
export class MachineSpace implements StateSpace<AnyMachineSnapshot> {
  readonly firstEchoes: readonly string[];
  readonly #system: ActorSystem;
  readonly #states: MachineStates;
  readonly #steps: MachineSteps;
  readonly #names = new StateNames("the machine has no");
  readonly #childNames = new StateNames("no child has a");
  /** Cached results of `chartStates` by control state. Unused if parallel regions are variables. */
  readonly #chartStates = new Map<object, string>();

  /** @throws {ModelError} for a machine that cannot be started. */
  constructor(machine: AnyStateMachine, readonly name: string, environment: Environment) {
    this.#system = new ActorSystem(machine, environment);
    this.#states = new MachineStates(this.#system);
    this.#steps = new MachineSteps(this.#system, this.#states, name);
    this.#names.add(machine);
    this.#childNames.addChildrenOf(machine);
    const first = this.#steps.start();
    this.firstEchoes = first.echoes;
    this.#states.numberOf(first);
  }

  get size(): number {
    return this.#states.size;
  }

  get moves(): readonly string[] {
    return this.#steps.names;
  }

  get ignoredOrder(): boolean {
    return this.#states.ignoredOrder;
  }

  get used(): { time: number; memory: number } {
    const { characters, depth, values } = this.#states.used;
    return {
      time: Math.max(this.#steps.work / BUDGET.work, values / BUDGET.values),
      memory: Math.max(
        characters / BUDGET.characters,
        depth / BUDGET.depth,
        this.size / BUDGET.states,
      ),
    };
  }

  get doubt(): string | undefined {
    const [rule] = this.#system.blindRules;
    if (rule === undefined) return this.#system.internalEvents.doubt;
    return `${rule} chooses by an unknown value: offer values in "events" or "outcomes"`;
  }

  expand(at: number, visit: (move: number, to: number) => void): void {
    const from = this.#states.load(at);
    for (const move of this.#steps.movesOf(from.control)) {
      for (const result of this.#steps.resultsOf(from, move)) {
        visit(result.move, this.#states.numberOf(result));
      }
    }
  }

  view(at: number): AnyMachineSnapshot {
    const system = this.#system;
    const configuration = this.#restore(at);
    for (const actor of system.actors) {
      // A machine that failed before its first state has no chart.
      const { machine } = actor._snapshot;
      if (!machine) continue;
      const names = actor === system.root ? this.#names : this.#childNames.add(machine);
      actor._snapshot = names.check({ ...actor._snapshot });
    }
    this.#watchUnknown(configuration);
    return system.root.getSnapshot();
  }

  /** Restores all actors to state `at`, and returns the root's snapshot. */
  #snapshot(at: number): AnyMachineSnapshot {
    this.#watchUnknown(this.#restore(at));
    return this.#system.root.getSnapshot();
  }

  #restore(at: number): Configuration {
    const configuration = this.#states.load(at);
    const { control } = configuration;
    const snapshot = this.#states.snapshotOf(control, this.#states.contextOf(configuration));
    this.#system.restore(control.checkpoint, snapshot);
    return configuration;
  }

  #watchUnknown({ control, objects }: Configuration): void {
    const isPossible = this.#steps.unknownMoves.size > 0 || control.key.text.includes("unknown") ||
      objectsText(objects).includes("unknown");
    if (isPossible) this.#system.watchUnknown();
  }

  changedField(at: number): string | undefined {
    const { control, objects } = this.#states.load(at);
    return control.key.changedField(objects)?.path;
  }

  status(at: number): "active" | "done" | "error" {
    return this.#states.load(at).control.checkpoint.actors[0]!.snapshot.status;
  }

  fault(at: number): string | undefined {
    return this.#system.faults.get(this.#states.load(at).control.checkpoint.actors[0]!.snapshot);
  }

  isGuessed(move: number): boolean {
    return this.#steps.namedMoves.get(this.moves[move]!)!.answers.length > 0;
  }

  chartStates(at: number): string {
    const { control } = this.#states.load(at);
    const text = this.#chartStates.get(control) ?? chartStates(this.describe(at, () => ""));
    if (control.key.regions.length === 0) this.#chartStates.set(control, text);
    return text;
  }

  snapshots(at: number): Record<string, AnyMachineSnapshot> {
    this.#snapshot(at);
    const { actors, facts } = this.#system;
    const machines = actors.filter((actor) => facts.get(actor)!.kind === "machine");
    return Object.fromEntries(
      machines.map((actor) => [facts.get(actor)!.name, actor.getSnapshot()]),
    );
  }

  describe(at: number, show = displayed): ActorDescription[] {
    this.#snapshot(at);
    const { actors, facts } = this.#system;
    return actors.filter((actor) => isRun(facts.get(actor)!.kind)).map((actor) => {
      const { value = {}, context } = actor.getSnapshot();
      const fields = { ...typeof context === "object" && context || { context } };
      for (const name of Object.keys(fields)) fields[name] = show(fields[name]);
      return { actor: facts.get(actor)!.name, state: stateText(value), context: fields };
    });
  }

  play(path: readonly string[]): AnyMachineSnapshot | undefined {
    const system = new ActorSystem(this.#system.machine, this.#system.environment);
    let record = new StepRecord(this.name);
    system.start(record);
    for (const name of path) {
      system.actors = new StateKey(system, record).actors;
      const { move, answers } = this.#steps.namedMoves.get(name)!;
      const found = movesOf(system).find(({ name }) => name === move);
      if (found === undefined) return undefined;
      system.step(record = new StepRecord(this.name, answers), found.happen);
    }
    return system.root.getSnapshot();
  }

  charts(): ChartCoverage[] {
    const machines = [...this.#system.machines.values()];
    return mergeCoverage(
      machines.map(({ original, name, marks }) => [coverageOfMarks(original, name, marks)]),
    );
  }

  assumptions(): string[] {
    const { skippedActions, environment: { outcomes = {}, events = [] }, offerNames } =
      this.#system;
    const unusedEvents = events.map(({ type }) => type).filter((type) =>
      !this.#steps.externalTypes.has(type)
    );
    return [
      ...this.#system.missesInput ? ['the input is undefined (offer values in "inputs")'] : [],
      ...about(
        this.#steps.unknownMoves,
        'one unknown value stands for the data of % (offer values in "events" or "outcomes")',
      ),
      ...about(
        this.#steps.wildcardMoves,
        'the rules of % ask for no other type of event (else list it in "events")',
      ),
      ...about(this.#steps.guessedGuards, "guards that read it go both ways: %"),
      ...about(
        this.#steps.droppedMoves,
        "no real value gives these answers, with which a step would never end: %",
      ),
      ...about(
        [...this.#steps.sentTypes].filter((type) => this.#steps.externalTypes.has(type)),
        'what actors send each other may come from outside, too: % (else list it in "internal")',
      ),
      ...skippedText(skippedActions),
      ...this.#system.internalEvents.assumptions(),
      ...this.#system.environment.structural
        ? ['closures and private fields hold nothing that tells states apart ("structural")']
        : [],
      ...this.#steps.hasRacingTimers ? ["timers of different states run out in any order"] : [],
      ...about(this.#system.blindRules, "these rules do the same whatever the unknown value is: %"),
      ...about(unusedEvents, 'these "events" are spelled right, though never taken: %'),
      ...about(
        Object.keys(outcomes).filter((name) => !offerNames.has(name)),
        'these "outcomes" are spelled right, though no such actor started: %',
      ),
    ];
  }

  growth(): string | undefined {
    const what = this.#states.growth();
    const [, child] = /^context of (.+)/.exec(what ?? "") ?? [];
    if (child === undefined) return what;
    // A child's context is stored as one text, so sample some states to find the growing field.
    const contexts = Array.from({ length: 200 }, (_, i) => Math.floor(i * this.size / 200))
      .flatMap((at) => this.describe(at).filter(({ actor }) => actor === child))
      .map(({ context }) => context);
    const count = (field: string) => new Set(contexts.map((context) => context[field])).size;
    const [field] = Object.keys(contexts.at(-1) ?? {}).sort((a, b) => count(b) - count(a));
    return field === undefined ? what : `context.${field} of ${child}`;
  }

  actionOf(move: number): string {
    return this.#steps.namedMoves.get(this.moves[move]!)!.action;
  }

  isIn(at: number, { state, actor: named }: LoggedEvent): boolean {
    const root = this.#snapshot(at);
    if (!named) return root.matches(state);
    const actors = this.#system.actors.filter((actor) => this.#isNamed(actor, named));
    // An actor that has ended may no longer be part of the state.
    return actors.length === 0 || actors.some((actor) => actor.getSnapshot().matches?.(state));
  }

  #isNamed(actor: Actor, named: string): boolean {
    const { kind, name } = this.#system.facts.get(actor)!;
    return kind === "machine" &&
      (named === (name || this.name) || anonymous(named) === anonymous(actor.id));
  }

  hidden(at: number): LoggedStep[] {
    const from = this.#states.load(at);
    return this.#steps.movesOf(from.control).filter(({ move }) => !move.isExternal)
      .flatMap((move) => this.#steps.resultsOf(from, move).map((one) => this.#loggedStep(one)));
  }

  obstacle(at: number, line: LoggedEvent): string | undefined {
    const refusedBy: string[] = [];
    const [step] = this.#stepsFor(at, line, refusedBy);
    if (step) {
      return this.fault(step.to) ??
        `it leads to ${stateText(this.#snapshot(step.to).value)}, not to ${stateText(line.state!)}`;
    }
    if (refusedBy.length > 0) return `it is refused by ${[...new Set(refusedBy)].join(", ")}`;
    if (this.status(at) !== "active") return "the machine has ended";
    this.#restore(at);
    const { actor: named } = line;
    const isThere = !named || this.#system.actors.some((actor) => this.#isNamed(actor, named));
    return isThere ? undefined : `no machine named ${named} is running`;
  }

  follow(at: number, line: LoggedEvent): LoggedStep[] {
    return this.#stepsFor(at, line).filter(({ to }) => this.fault(to) === undefined);
  }

  /** The transitions for a line of a log, including those in which a rule throws. */
  #stepsFor(at: number, line: LoggedEvent, refusedBy?: string[]): LoggedStep[] {
    const from = this.#states.load(at);
    const take = (move: ActorMove) =>
      this.#steps.tried(from, move, refusedBy).map((result) => this.#loggedStep(result));
    const { event } = line;
    const own = this.#steps.movesOf(from.control)
      .filter(({ move }) => move.types.some((type) => anonymous(type) === anonymous(event.type)))
      .flatMap(({ move }) => take({ ...move, happen: () => move.happen(event) }));
    const receivers = this.#receiversOf(from, line);
    const send = (actor: Actor) => take(externalMove(this.#system, actor, event));
    const first = receivers.slice(0, 1).flatMap(send);
    const isForRoot = !line.actor && first.length > 0 &&
      receivers[0] === from.control.key.actors[0];
    return [...own, ...first, ...isForRoot ? [] : receivers.slice(1).flatMap(send)];
  }

  #receiversOf({ control }: Configuration, { event, actor: named }: LoggedEvent): Actor[] {
    const system = this.#system;
    system.restore(control.checkpoint);
    if (!isRunning(system.root) || system.waiting.some(({ delay }) => delay === undefined)) {
      return [];
    }
    return system.actors.filter((actor) => {
      const { kind } = system.facts.get(actor)!;
      return kind === "machine" && isRunning(actor) && !isInternal(system, actor, event.type) &&
        (named === undefined || this.#isNamed(actor, named));
    });
  }

  #loggedStep(result: Result): LoggedStep {
    return { move: result.name, to: this.#states.numberOf(result), echoes: result.echoes };
  }
}
