/**
 * The state space of a machine with its actors. A state is a configuration, which is all but the
 * scalar fields of the root's context and the states of its regions, and a vector of these.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine } from "xstate";
import { type ChartCoverage, coverageOfMarks, mergeCoverage } from "../coverage.ts";
import { MemoizedRule, type ReadVariable } from "../memoized_rule.ts";
import { ModelError } from "../model_error.ts";
import { PairTable } from "../state_compression.ts";
import { type Actor, ActorSystem, type Checkpoint, isRunning, SETTLE } from "./actor_system.ts";
import { type ActorMove, externalMove, isInternal, movesOf, noteAwaited } from "./moves.ts";
import { type Region, withRegions } from "./regions.ts";
import type { Environment } from "./specification.ts";
import { StateKey } from "./state_key.ts";
import {
  type ActorDescription,
  anonymous,
  type LoggedEvent,
  type LoggedStep,
  type StateSpace,
  stateText,
} from "./state_space.ts";
import { type Place, StepRecord, unstableText } from "./step_record.ts";
import { type Context, TrackedContext } from "./tracked_context.ts";
import { unknownUses } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** The values of one scalar field, numbered. */
class ScalarField {
  readonly values: unknown[] = [];
  readonly #numbers = new Map<unknown, number>();

  numberOf(value: unknown): number {
    const key = Object.is(value, -0) ? this : value;
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.values.push(value) - 1);
    return this.#numbers.get(key)!;
  }
}

/** About how many characters a scalar takes. */
function lengthOf(scalar: unknown): number {
  if (typeof scalar === "bigint") return scalar.toString(2).length;
  return typeof scalar === "string" ? scalar.length : 0;
}

interface Configuration {
  readonly id: number;
  readonly key: StateKey;
  readonly checkpoint: Checkpoint;
  /** The root's context in the first state that had this configuration. */
  readonly context: Context;
  /** What each place of a vector stands for: first the scalars, by name, and then the regions. */
  readonly variables: readonly (string | Region)[];
  /** The values of each scalar. */
  readonly fields: readonly ScalarField[];
  /** Its moves, each with its results by the variables that it reads. */
  moves?: readonly { readonly move: ActorMove; readonly results: MemoizedRule<Result[]> }[];
}

/** Where a move leads. It has several results where a guard reads the unknown value. */
interface Result {
  readonly name: string;
  /** The number of the name; -1 for a line of a log. */
  move: number;
  readonly to: Configuration;
  /** For each variable: its place in the vector before, or the complement of its new value. */
  readonly sources: readonly number[];
  readonly answers: readonly boolean[];
  readonly echoes: readonly string[];
}

/** What the name of a result stands for: a move, and the guesses that it rests on. */
interface NamedMove {
  readonly number: number;
  readonly move: string;
  readonly action: string;
  readonly answers: readonly boolean[];
}

/** What a search may use unless it is given a limit: some seconds, and some hundred megabytes. */
const BUDGET = {
  work: 10_000_000,
  characters: 30_000_000,
  depth: 300,
  values: 50_000,
  states: 2_000_000,
};

/** The work of each thing, in about microseconds. It is counted, so that every run stops alike. */
const WORK = { actor: 15, node: 1, rule: 1, field: 1, character: 0.06, lookup: 0.05 };

/** The states of a machine. Impure functions must be watched while it is used. */
export class MachineSpace implements StateSpace<AnyMachineSnapshot> {
  readonly moves: string[] = [];
  readonly firstEchoes: readonly string[];
  ignoredOrder = false;
  readonly #namedMoves = new Map<string, NamedMove>();
  readonly #system: ActorSystem;
  readonly #configurations: Configuration[] = [];
  readonly #byKey = new Map<string, Configuration>();
  readonly #fields = new Map<string, ScalarField>();
  /** A vector is a pair: all but its last number, and that one. */
  readonly #vectors = new PairTable();
  readonly #states = new PairTable();
  /** The variables of the state at hand. */
  #vector = new Int32Array(0);
  readonly #used = { work: 0, characters: 0, depth: 0, values: 0 };
  readonly #unknownMoves = new Set<string>();
  readonly #guessedGuards = new Set<string>();
  readonly #externalTypes = new Set<string>();
  readonly #sentTypes = new Set<string>();
  #hasRacingTimers = false;

  /** @throws {ModelError} for a machine that cannot be started. */
  constructor(machine: AnyStateMachine, readonly name: string, environment: Environment) {
    this.#system = new ActorSystem(machine, environment);
    const record = new StepRecord(name);
    this.#system.start(record);
    this.firstEchoes = [...record.delivered];
    this.#stateAfter(this.#resultOf("", record));
  }

  get size(): number {
    return this.#states.size;
  }

  get used(): { time: number; memory: number } {
    const { work, characters, depth, values } = this.#used;
    return {
      time: Math.max(work / BUDGET.work, values / BUDGET.values),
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
    const from = this.#load(at);
    const moves = this.#movesOf(from);
    this.#used.work += WORK.lookup * moves.length * from.variables.length;
    for (const { results } of moves) {
      for (const result of results.ask(this.#vector)) visit(result.move, this.#stateAfter(result));
    }
  }

  view(at: number): AnyMachineSnapshot {
    const configuration = this.#load(at);
    const snapshot = this.#snapshotOf(configuration, this.#contextOf(configuration));
    this.#system.restore(configuration.checkpoint, snapshot);
    if (this.#unknownMoves.size > 0 || configuration.key.text.includes("unknown")) {
      this.#system.watchUnknown();
    }
    return this.#system.root.getSnapshot();
  }

  changedField(at: number): string | undefined {
    return this.#load(at).key.changedField()?.path;
  }

  status(at: number): "active" | "done" | "error" {
    return this.#load(at).checkpoint.actors[0]!.snapshot.status;
  }

  snapshots(at: number): Record<string, AnyMachineSnapshot> {
    this.view(at);
    const { actors, facts } = this.#system;
    const machines = actors.filter((actor) => facts.get(actor)!.kind === "machine");
    return Object.fromEntries(
      machines.map((actor) => [facts.get(actor)!.name, actor.getSnapshot()]),
    );
  }

  describe(at: number, show = displayed): ActorDescription[] {
    this.view(at);
    const { actors, facts } = this.#system;
    return actors.filter((actor) => /machine|reducer/.test(facts.get(actor)!.kind)).map((actor) => {
      const { value = {}, context } = actor.getSnapshot();
      const fields = Object.entries(typeof context === "object" && context || { context });
      return {
        actor: facts.get(actor)!.name,
        state: stateText(value),
        context: Object.fromEntries(fields.map(([name, one]) => [name, show(one)])),
      };
    });
  }

  play(path: readonly string[]): AnyMachineSnapshot | undefined {
    const system = new ActorSystem(this.#system.machine, this.#system.environment);
    let record = new StepRecord(this.name);
    system.start(record);
    for (const name of path) {
      system.actors = new StateKey(system, record).actors;
      const { move, answers } = this.#namedMoves.get(name)!;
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
    const about = (names: Iterable<string>, sentence: (list: string) => string) => {
      const list = [...new Set(names)].join(", ");
      return list === "" ? [] : [sentence(list)];
    };
    const unusedEvents = events.map(({ type }) => type).filter((type) =>
      !this.#externalTypes.has(type)
    );
    return [
      ...about(
        this.#unknownMoves,
        (list) =>
          `one unknown value stands for the data of ${list} (offer values in "events" or "outcomes")`,
      ),
      ...about(this.#guessedGuards, (list) => `guards that read it go both ways: ${list}`),
      ...about(
        [...this.#sentTypes].filter((type) => this.#externalTypes.has(type)),
        (list) =>
          `what actors send each other may come from outside, too: ${list} (else list it in "internal")`,
      ),
      ...about(
        skippedActions,
        (list) => `custom actions change no state: ${list} (else see "runActions")`,
      ),
      ...this.#system.internalEvents.assumptions(),
      ...this.#system.environment.structural
        ? ['closures and private fields hold nothing that tells states apart ("structural")']
        : [],
      ...this.#hasRacingTimers ? ["timers of different states run out in any order"] : [],
      ...about(
        this.#system.blindRules,
        (list) => `these rules do the same whatever the unknown value is: ${list}`,
      ),
      ...about(
        unusedEvents,
        (list) => `these "events" are spelled right, though never taken: ${list}`,
      ),
      ...about(
        Object.keys(outcomes).filter((name) => !offerNames.has(name)),
        (list) => `these "outcomes" are spelled right, though no such actor started: ${list}`,
      ),
    ];
  }

  growth(): string | undefined {
    const texts = new Map<string, Set<unknown>>();
    const note = (what: string, text: unknown) =>
      texts.set(what, (texts.get(what) ?? new Set()).add(text));
    for (const [name, { values }] of this.#fields) texts.set(`context.${name}`, new Set(values));
    for (const { key, checkpoint } of this.#configurations) {
      note("the number of actors", key.actors.length);
      note("the number of timers", checkpoint.waiting.length);
      for (const { actor, path, text } of key.fields) {
        note([path, this.#system.facts.get(actor)!.name].filter(Boolean).join(" of "), text);
      }
    }
    const [what, { size }] = [...texts].reduce((most, one) =>
      one[1].size > most[1].size ? one : most
    );
    return size > 2 ? what : undefined;
  }

  isOptional(): boolean {
    return false;
  }

  actionOf(move: number): string {
    return this.#namedMoves.get(this.moves[move]!)!.action;
  }

  isIn(at: number, { state, actor: named }: LoggedEvent): boolean {
    const root = this.view(at);
    if (!named) return root.matches(state);
    const actors = this.#system.actors.filter((actor) => this.#isNamed(actor, named));
    // An actor that has ended may be gone.
    return actors.length === 0 || actors.some((actor) => actor.getSnapshot().matches?.(state));
  }

  #isNamed(actor: Actor, named: string): boolean {
    const { kind, name } = this.#system.facts.get(actor)!;
    return kind === "machine" &&
      (named === (name || this.name) || anonymous(named) === anonymous(actor.id));
  }

  hidden(at: number): LoggedStep[] {
    return this.#movesOf(this.#load(at)).filter(({ move }) => !move.isExternal)
      .flatMap(({ results }) =>
        results.ask(this.#vector).map((result) => this.#loggedStep(result))
      );
  }

  obstacle(at: number, line: LoggedEvent): string | undefined {
    const refusedBy: string[] = [];
    const [step] = this.follow(at, line, refusedBy);
    if (step) {
      return `it leads to ${stateText(this.view(step.to).value)}, not to ${stateText(line.state!)}`;
    }
    if (refusedBy.length > 0) return `it is refused by ${[...new Set(refusedBy)].join(", ")}`;
    return this.status(at) === "active" ? undefined : "the machine has ended";
  }

  follow(at: number, line: LoggedEvent, refusedBy?: string[]): LoggedStep[] {
    const from = this.#load(at);
    const take = (move: ActorMove) =>
      this.#compute(from, move, () => 0, refusedBy).map((result) => this.#loggedStep(result));
    const { event } = line;
    const own = this.#movesOf(from)
      .filter(({ move }) => move.types.some((type) => anonymous(type) === anonymous(event.type)))
      .flatMap(({ move }) => take({ ...move, happen: () => move.happen(event) }));
    const receivers = this.#receiversOf(from, line);
    const send = (actor: Actor) => take(externalMove(this.#system, actor, event));
    const first = receivers.slice(0, 1).flatMap(send);
    const isForRoot = !line.actor && first.length > 0 && receivers[0] === from.key.actors[0];
    return [...own, ...first, ...isForRoot ? [] : receivers.slice(1).flatMap(send)];
  }

  #receiversOf({ checkpoint }: Configuration, { event, actor: named }: LoggedEvent): Actor[] {
    const system = this.#system;
    system.restore(checkpoint);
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
    return { move: result.name, to: this.#stateAfter(result), echoes: result.echoes };
  }

  /** Makes a state the one at hand. */
  #load(at: number): Configuration {
    const configuration = this.#configurations[this.#states.left(at)]!;
    const { length } = configuration.variables;
    if (this.#vector.length < length) this.#vector = new Int32Array(length);
    for (let i = length - 1, rest = this.#states.right(at); i >= 0; i--) {
      this.#vector[i] = i === 0 ? rest : this.#vectors.right(rest);
      if (i > 0) rest = this.#vectors.left(rest);
    }
    return configuration;
  }

  #stateAfter({ to, sources }: Result): number {
    let vector = 0;
    for (let i = 0; i < sources.length; i++) {
      const source = sources[i]!;
      const value = source < 0 ? ~source : this.#vector[source]!;
      vector = i === 0 ? value : this.#vectors.intern(vector, value);
    }
    return this.#states.intern(to.id, vector);
  }

  #contextOf({ context, key, fields }: Configuration): Context {
    const copy = { ...context };
    key.scalars.forEach((name, i) => copy[name] = fields[i]!.values[this.#vector[i]!]);
    return copy;
  }

  /** The root's snapshot in the state at hand. */
  #snapshotOf({ checkpoint, key }: Configuration, context: Context): AnyMachineSnapshot {
    const snapshot = { ...checkpoint.actors[0]!.snapshot, context };
    if (key.regions.length === 0) return snapshot;
    return withRegions(snapshot, key.regions, this.#vector.subarray(key.scalars.length));
  }

  #movesOf(from: Configuration): NonNullable<Configuration["moves"]> {
    if (from.moves) return from.moves;
    this.#system.restore(from.checkpoint);
    const moves = movesOf(this.#system).map((move) => ({
      move,
      results: new MemoizedRule((read) => this.#numbered(move, this.#compute(from, move, read))),
    }));
    this.#hasRacingTimers ||= moves.filter(({ move }) => move.isTimer).length > 1;
    // Without variables a configuration is one state: nothing would be asked twice.
    return from.variables.length > 0 ? from.moves = moves : moves;
  }

  #numbered(move: ActorMove, results: Result[]): Result[] {
    for (const result of results) {
      const { name, answers } = result;
      if (!this.#namedMoves.has(name)) {
        const number = this.moves.push(name) - 1;
        this.#namedMoves.set(name, { number, move: move.name, action: move.action, answers });
      }
      result.move = this.#namedMoves.get(name)!.number;
    }
    return results;
  }

  /** Asks XState, once for each combination of guesses. */
  #compute(
    from: Configuration,
    move: ActorMove,
    read: ReadVariable,
    refusedBy?: string[],
  ): Result[] {
    const results: Result[] = [];
    const combinations: boolean[][] = [[]];
    for (const answers of combinations) {
      const record = this.#recordFor(from, answers);
      try {
        if (combinations.length > MAX_COMBINATIONS) {
          record.refuse("is one of too many guards on unknown values: offer values");
        }
        const result = this.#attempt(from, move, record);
        if (result) results.push(result);
        if (result && record.isNew) this.#assertRepeats(from, move, result);
      } catch (error) {
        throw error instanceof ModelError
          ? new ModelError(error.message, { path: [move.name] })
          : error;
      }
      for (const one of record.tracked!.reads) {
        const variable = from.variables.indexOf(one as string | Region);
        if (variable >= 0) read(variable);
      }
      refusedBy?.push(...record.refusedBy);
      const guesses = [...record.guesses.values()];
      for (let i = answers.length; i < guesses.length; i++) {
        combinations.push([...guesses.slice(0, i), false]);
      }
    }
    return results;
  }

  #recordFor(from: Configuration, answers: readonly boolean[]): StepRecord {
    const tracked = new TrackedContext(this.#contextOf(from), from.key.scalars);
    return new StepRecord(this.name, answers, tracked);
  }

  /** Finds the impure rules that cannot be asked twice by themselves, such as one that spawns. */
  #assertRepeats(from: Configuration, move: ActorMove, { to, sources, answers }: Result): void {
    const record = this.#recordFor(from, answers);
    const { logics } = this.#system;
    const again = this.#attempt(from, move, record);
    // A function that makes a child's machine makes another one each time.
    if (this.#system.logics > logics) return;
    if (again?.to === to && `${again.sources}` === `${sources}`) return;
    const fields = to.key.scalars.filter((_, i) => again && again.sources[i] !== sources[i]);
    record.refuse(
      unstableText(fields),
      record.writers.get(fields[0]!) ?? this.#placeOf(from, move),
    );
  }

  #placeOf(from: Configuration, move: ActorMove): Place {
    const state = stateText(this.#snapshotOf(from, from.context).value);
    return { machine: this.name, ...state && { state }, rule: `a rule of the move ${move.name}` };
  }

  #attempt(from: Configuration, move: ActorMove, record: StepRecord): Result | undefined {
    const seen = unknownUses.seen;
    record.changedField = () => from.key.changedField()?.path;
    this.#system.restore(from.checkpoint, this.#snapshotOf(from, record.tracked!.context));
    this.#system.step(record, move.happen);
    if (record.changedField()) record.assertUnchanged(this.#placeOf(from, move));
    this.#used.work += WORK.actor * from.key.actors.length + WORK.character * from.key.text.length +
      WORK.node * from.checkpoint.actors[0]!.snapshot._nodes.length +
      record.rules * (WORK.rule + WORK.field * from.fields.length);
    const guesses = [...record.guesses].map(([guard, answer]) => {
      this.#guessedGuards.add(guard);
      return answer ? guard : `not ${guard}`;
    });
    if (move.isUnknown && (unknownUses.seen > seen || record.assignsUnknown)) {
      this.#unknownMoves.add(move.name);
    }
    if (move.isExternal && !record.isTaken) return undefined;
    const first = record.delivered.shift()!;
    if (move.isExternal) this.#externalTypes.add(first);
    // The event that brings an outcome is the move itself, and no echo of it.
    else if (first === SETTLE && move.types.includes(record.delivered[0]!)) {
      record.delivered.shift();
    }
    const name = guesses.length === 0 ? move.name : `${move.name} [${guesses.join(", ")}]`;
    return this.#resultOf(name, record, from);
  }

  #resultOf(name: string, record: StepRecord, from?: Configuration): Result {
    const key = new StateKey(this.#system, record);
    this.#used.work += WORK.character * key.text.length;
    const { context } = this.#system.root.getSnapshot();
    const { tracked } = record;
    if (tracked) tracked.isCopying = true;
    const to = this.#byKey.get(key.text) ?? this.#addConfiguration(key, { ...context });
    this.ignoredOrder ||= key.order !== to.key.order;
    const sources = key.scalars.map((field, i) => {
      if (tracked?.isUntouched(context, field)) return from!.variables.indexOf(field);
      const known = to.fields[i]!.values.length;
      const number = to.fields[i]!.numberOf(context[field]);
      if (number === known) this.#used.characters += lengthOf(context[field]);
      this.#used.values = Math.max(this.#used.values, number);
      return ~number;
    });
    sources.push(...this.#regionSources(key, tracked?.reads, from));
    for (const type of record.delivered) this.#sentTypes.add(type);
    const answers = [...record.guesses.values()];
    return { name, move: -1, to, sources, answers, echoes: record.delivered };
  }

  /** A region that a step has not read stays as it was. */
  #regionSources(
    { regions }: StateKey,
    reads = new Set<unknown>(),
    from?: Configuration,
  ): number[] {
    const { root } = this.#system;
    // A region that is a variable no more has become part of the configuration.
    for (const region of from?.key.regions ?? []) if (!regions.includes(region)) reads.add(region);
    return regions.map((region) => {
      if (!reads.has(region) && from?.variables.includes(region)) {
        return from.variables.indexOf(region);
      }
      const number = region.numberIn(root.getSnapshot());
      noteAwaited(this.#system, root, region.states[number]!.nodes);
      return ~number;
    });
  }

  #addConfiguration(key: StateKey, context: Context): Configuration {
    const fields = key.scalars.map((name) => {
      if (!this.#fields.has(name)) this.#fields.set(name, new ScalarField());
      return this.#fields.get(name)!;
    });
    const checkpoint = this.#system.save(key.actors);
    const [id, variables] = [this.#configurations.length, [...key.scalars, ...key.regions]];
    const configuration = { id, key, checkpoint, context, variables, fields };
    this.#used.characters += key.text.length;
    this.#used.depth = Math.max(this.#used.depth, key.depth);
    this.#configurations.push(configuration);
    this.#byKey.set(key.text, configuration);
    return configuration;
  }
}

/** Of guesses within one step. */
const MAX_COMBINATIONS = 1024;
