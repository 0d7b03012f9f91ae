/**
 * Computes the successors of a machine's states. XState computes a step unless a cached result
 * exists for the same values of the variables read, or for the same guard results.
 *
 * @module
 */
import { MemoizedRule, type ReadVariable } from "../memoized_rule.ts";
import { ModelError } from "../model_error.ts";
import { type ActorSystem, SETTLE } from "./actor_system.ts";
import { awaitClockTick, clockTime } from "./impurity.ts";
import type { Configuration, Control, MachineStates, Successor } from "./machine_states.ts";
import { type ActorMove, movesOf, noteAwaited } from "./moves.ts";
import type { Region } from "./regions.ts";
import { questionsOf, RuleRun, RuleTree } from "./rule_tree.ts";
import type { StateField } from "./state_field.ts";
import { StateKey } from "./state_key.ts";
import { stateText } from "./state_names.ts";
import { type Impurity, inPlaceText, type Place, StepRecord, unstableText } from "./step_record.ts";
import { TrackedContext } from "./tracked_context.ts";
import { unknownUses } from "./unknown.ts";

/** One result of a move. A move has several results if a guard reads the unknown value. */
export interface Result extends Successor {
  readonly name: string;
  /** The index of `name` in the list of move names; -1 for a line of a log. */
  move: number;
  readonly answers: readonly boolean[];
  readonly echoes: readonly string[];
}

/** A move together with its guessed guard results, as identified by a result's name. */
interface NamedMove {
  readonly number: number;
  readonly move: string;
  readonly action: string;
  readonly answers: readonly boolean[];
}

/** A move of a control state, with its caches. */
export interface KnownMove {
  readonly move: ActorMove;
  /**
   * Caches the move by guard results. Filled only from the move's second run on, since most control
   * states occur in a single state.
   */
  tree: RuleTree<StepEnd> | undefined;
  /** For each configuration id, the move's results memoized by the variables read. */
  results: Map<number, MemoizedRule<readonly Result[]>> | undefined;
  /** Cache hits minus cache misses of `results`. */
  balance: number;
}

/** The outcome of a step that XState computed. */
interface StepEnd {
  /** Absent if no transition handled the event. */
  readonly result: Result | undefined;
  /** The fields of the context afterwards, in their order. */
  readonly names: readonly string[];
  /** How many rules were run. */
  readonly rules: number;
}

/** Approximate cost of each operation, in microseconds. Counting makes the limit deterministic. */
const WORK = { actor: 15, node: 1, rule: 1, field: 1, character: 0.06, lookup: 0.05 };

/** The maximum number of combinations of guessed guard results in one step. */
const MAX_COMBINATIONS = 1024;

/** Below this cache balance, tracking a move's reads costs more than it saves. */
const MIN_BALANCE = -64;

const NO_RESULTS: readonly Result[] = [];

/** Computes the steps of one machine, starting from the current state. */
export class MachineSteps {
  /** The distinct `Result.name` values so far, indexed by `Result.move`. */
  readonly names: string[] = [];
  readonly namedMoves = new Map<string, NamedMove>();
  /** The moves whose unknown data was used. */
  readonly unknownMoves = new Set<string>();
  /** The wildcard moves, each representing all matching event types, that have run a rule. */
  readonly wildcardMoves = new Set<string>();
  readonly guessedGuards = new Set<string>();
  /** The moves, with their guesses, that were left out because their step never ends. */
  readonly droppedMoves = new Set<string>();
  /** The event types accepted from outside, and the event types that actors sent. */
  readonly externalTypes = new Set<string>();
  readonly sentTypes = new Set<string>();
  hasRacingTimers = false;
  work = 0;
  readonly #moves = new Map<Control, readonly KnownMove[]>();

  constructor(
    readonly system: ActorSystem,
    readonly states: MachineStates,
    readonly machine: string,
  ) {}

  /** @throws {ModelError} for a machine that cannot be started. */
  start(): Result {
    const record = new StepRecord(this.machine);
    this.system.start(record);
    return this.#resultOf("", record);
  }

  movesOf(control: Control): readonly KnownMove[] {
    const known = this.#moves.get(control);
    if (known) return known;
    this.system.restore(control.checkpoint);
    const moves = movesOf(this.system).map((move) => ({
      move,
      tree: undefined,
      results: undefined,
      balance: 0,
    }));
    this.hasRacingTimers ||= moves.filter(({ move }) => move.isTimer).length > 1;
    if (control.variables.length > 0 || control.key.standsApart) this.#moves.set(control, moves);
    return moves;
  }

  resultsOf(from: Configuration, known: KnownMove): readonly Result[] {
    const { length } = from.control.variables;
    // Without variables, a configuration is a single state, so memoizing cannot help.
    if (length === 0) return this.#repeated(from, known) ?? this.#asked(from, known);
    const repeated = known.balance < MIN_BALANCE && this.#repeated(from, known);
    if (repeated) return repeated;
    this.work += WORK.lookup * length;
    known.balance++;
    return (known.results?.get(from.id) ?? this.#addResults(from, known)).ask(this.states.vector);
  }

  #addResults(from: Configuration, known: KnownMove): MemoizedRule<readonly Result[]> {
    const results = new MemoizedRule((read) => {
      known.balance -= 2;
      return this.#repeated(from, known, read) ?? this.#asked(from, known, read);
    });
    (known.results ??= new Map()).set(from.id, results);
    return results;
  }

  /** Runs a move in XState, bypassing the caches. Adds guards that were false to `refusedBy`. */
  tried(from: Configuration, move: ActorMove, refusedBy?: string[]): Result[] {
    return this.#ask(from, move, (record) => refusedBy?.push(...record.refusedBy));
  }

  /** Computes a move's results from its rule tree, if XState has taken the same path before. */
  #repeated(
    from: Configuration,
    { move, tree }: KnownMove,
    read?: ReadVariable,
  ): readonly Result[] | undefined {
    if (!tree || tree.isEmpty || this.system.keepsUnknown) return undefined;
    const context = this.states.contextOf(from);
    const tracked = read && new TrackedContext(context, from.control.key.scalars);
    const run = new RuleRun(tracked?.context ?? context, this.states.vector, tracked);
    const results = this.#resultsOfRun(from, move, tree, run);
    if (results && tracked) readAll(tracked, from.control, read);
    return results;
  }

  #asked(from: Configuration, known: KnownMove, read?: ReadVariable): readonly Result[] {
    const { move, tree } = known;
    const { seen } = unknownUses;
    if (from.control.key.standsApart) known.tree ??= new RuleTree();
    return this.#ask(from, move, (record, result) => {
      if (read) readAll(record.tracked!, from.control, read);
      if (result) this.#number(move, result);
      if (tree && unknownUses.seen === seen) this.#learn(from, move, tree, record, result);
    });
  }

  #number({ name: move, action }: ActorMove, result: Result): void {
    const { name, answers } = result;
    if (!this.namedMoves.has(name)) {
      this.namedMoves.set(name, { number: this.names.push(name) - 1, move, action, answers });
    }
    result.move = this.namedMoves.get(name)!.number;
  }

  /**
   * Computes a move's results by calling the rules in `tree` without XState. Returns undefined if
   * the run matches no step in the tree, or uses the unknown value.
   */
  #resultsOfRun(
    from: Configuration,
    move: ActorMove,
    tree: RuleTree<StepEnd>,
    run: RuleRun,
  ): readonly Result[] | undefined {
    const { seen } = unknownUses;
    const end = run.through(tree);
    const changed = from.control.key.changedField(from.objects);
    if (changed || run.impurity) this.#refuse(from, move, changed, run.impurity);
    if (end === undefined) return undefined;
    const { result, names, rules } = end;
    const { context, tracked } = run;
    const control = result?.to.control;
    const objects = control?.key.objectsIn(context, names, from.objects, tracked);
    if (unknownUses.seen > seen || control && !objects) return undefined;
    this.work += rules * (WORK.rule + WORK.field * from.control.fields.length);
    if (!result || !control || !objects) return NO_RESULTS;
    this.#countTexts(objects);
    if (tracked) tracked.isCopying = true;
    const to = this.states.configurationIn(control, tracked ? { ...context } : context, objects);
    const sources = this.states.scalarSources(control, context, from.control, tracked);
    for (let i = sources.length; i < result.sources.length; i++) sources.push(result.sources[i]!);
    const { name, move: number, answers, echoes } = result;
    return [{ name, move: number, to, sources, answers, echoes }];
  }

  /** Adds a step to the rule tree, if its rules alone reproduce exactly the same result. */
  #learn(
    from: Configuration,
    move: ActorMove,
    tree: RuleTree<StepEnd>,
    record: StepRecord,
    result: Result | undefined,
  ): void {
    if (!record.calls || this.system.keepsUnknown || result?.to.control.key.standsApart === false) {
      return;
    }
    const questions = questionsOf(record, from.control.variables, this.states.vector);
    const names = Object.keys(this.system.root.getSnapshot().context);
    const end = { result, names, rules: record.rules };
    const alone = new RuleTree<StepEnd>().add(questions, end);
    const { tracked } = this.#recordFor(from, []);
    const run = new RuleRun(tracked!.context, this.states.vector, tracked);
    const again = this.#resultsOfRun(from, move, alone, run);
    if (again && isSame(again[0], result)) tree.add(questions, end);
  }

  /**
   * Rejects a mutating or impure rule directly. Rerunning the step in XState may not show the
   * problem: a second `reverse()` undoes the first, and a rule may draw a random number only once.
   */
  #refuse(from: Configuration, move: ActorMove, changed?: StateField, impurity?: Impurity): never {
    // // For an impure rule, first rerun the step in XState. If the rule is impure again, the rerun
    // throws a better error than the one below, naming the affected context fields.
    if (!changed) this.tried(from, move);
    const record: StepRecord = new StepRecord(this.machine);
    try {
      if (impurity) record.rejectImpurity(impurity);
      record.refuse(inPlaceText(changed!.path), this.#placeOf(from, move));
    } catch (error) {
      throw withMove(error, move);
    }
  }

  /** Runs a move in XState, once for each combination of guessed guard results. */
  #ask(
    from: Configuration,
    move: ActorMove,
    onStep: (record: StepRecord, result: Result | undefined) => void,
  ): Result[] {
    const results: Result[] = [];
    const combinations: boolean[][] = [[]];
    for (const answers of combinations) {
      const record = this.#recordFor(from, answers);
      let result: Result | undefined;
      try {
        if (combinations.length > MAX_COMBINATIONS) {
          record.refuse("is one of too many guards on unknown values: offer values");
        }
        result = this.#attempt(from, move, record);
        const hasRules = record.calls?.length !== 0;
        if (hasRules && /(\(other\)|\.\*)$/.test(move.name)) this.wildcardMoves.add(move.name);
        if (result && record.isNew && hasRules) this.#assertRepeats(from, move, result, record);
      } catch (error) {
        throw withMove(error, move);
      }
      if (result) results.push(result);
      onStep(record, result);
      const guesses = [...record.guesses.values()];
      for (let i = answers.length; i < guesses.length; i++) {
        combinations.push([...guesses.slice(0, i), false]);
      }
    }
    return results;
  }

  #recordFor(from: Configuration, answers: readonly boolean[]): StepRecord {
    const tracked = new TrackedContext(this.states.contextOf(from), from.control.key.scalars);
    return new StepRecord(this.machine, answers, tracked);
  }

  /**
   * Repeats a whole step to detect impure rules that cannot be rerun alone, such as spawning rules.
   */
  #assertRepeats(from: Configuration, move: ActorMove, result: Result, first: StepRecord): void {
    const { to, sources, answers } = result;
    if (first.hasOtherRules || first.spawned > 0) awaitClockTick(clockTime());
    const record = this.#recordFor(from, answers);
    const { logics } = this.system;
    const again = this.#attempt(from, move, record);
    // A factory function creates a new child machine on each call, so skip the comparison then.
    if (this.system.logics > logics || isSame(again, result)) return;
    const fields = to.control.key.scalars.filter((_, i) =>
      again && again.sources[i] !== sources[i]
    );
    record.refuse(
      unstableText(fields),
      record.writers.get(fields[0]!) ?? this.#placeOf(from, move),
    );
  }

  #placeOf({ control, context }: Configuration, move: ActorMove): Place {
    const state = stateText(this.states.snapshotOf(control, context).value);
    const rule = `a rule of the move ${move.name}`;
    return { machine: this.machine, ...state && { state }, rule };
  }

  #attempt(from: Configuration, move: ActorMove, record: StepRecord): Result | undefined {
    const { seen } = unknownUses;
    const { control, objects } = from;
    record.changedField = () => control.key.changedField(objects)?.path;
    const snapshot = this.states.snapshotOf(control, record.tracked!.context);
    this.system.restore(control.checkpoint, snapshot);
    this.system.step(record, move.happen);
    if (record.changedField()) record.assertUnchanged(this.#placeOf(from, move));
    this.#countTexts([control.key, ...objects]);
    this.work += WORK.actor * control.key.actors.length +
      WORK.node * control.checkpoint.actors[0]!.snapshot._nodes.length +
      record.rules * (WORK.rule + WORK.field * control.fields.length);
    const guesses = [...record.guesses].map(([guard, answer]) => {
      this.guessedGuards.add(guard);
      return answer ? guard : `not ${guard}`;
    });
    if (move.isUnknown && (unknownUses.seen > seen || record.assignsUnknown)) {
      this.unknownMoves.add(move.name);
    }
    const name = guesses.length === 0 ? move.name : `${move.name} [${guesses.join(", ")}]`;
    if (record.isDropped) return void this.droppedMoves.add(name);
    if (move.isExternal && !record.isTaken) return undefined;
    const first = record.delivered.shift()!;
    if (move.isExternal) this.externalTypes.add(first);
    // // The event that delivers an outcome is the move itself, so leave it out of `Result.echoes`.
    else if (first === SETTLE && move.types.includes(record.delivered[0]!)) {
      record.delivered.shift();
    }
    return this.#resultOf(name, record, from, first);
  }

  #countTexts(all: readonly { readonly text: string }[]): void {
    for (const { text } of all) this.work += WORK.character * text.length;
  }

  #resultOf(name: string, record: StepRecord, from?: Configuration, cause?: string): Result {
    const key = new StateKey(this.system, record, from?.objects);
    this.#countTexts([key, ...key.objects]);
    const { context } = this.system.root.getSnapshot();
    const { tracked } = record;
    if (tracked) tracked.isCopying = true;
    const to = this.states.configurationOf(key, { ...context });
    const sources = this.states.scalarSources(to.control, context, from?.control, tracked);
    sources.push(...this.#regionSources(key, tracked?.reads, from?.control));
    // A forwarded event still comes from outside, so it does not count as sent by an actor.
    for (const type of record.delivered) if (type !== cause) this.sentTypes.add(type);
    const answers = [...record.guesses.values()];
    return { name, move: -1, to, sources, answers, echoes: record.delivered };
  }

  /**
   * The `Successor.sources` entries for regions. A region that the step did not read is unchanged.
   */
  #regionSources({ regions }: StateKey, reads = new Set<unknown>(), from?: Control): number[] {
    const { root } = this.system;
    // A region that is no longer a variable is now part of the configuration, so it counts as read.
    for (const region of from?.key.regions ?? []) if (!regions.includes(region)) reads.add(region);
    return regions.map((region) => {
      if (!reads.has(region) && from?.variables.includes(region)) {
        return from.variables.indexOf(region);
      }
      const number = region.numberIn(root.getSnapshot());
      noteAwaited(this.system, root, region.states[number]!.nodes);
      return ~number;
    });
  }
}

/** Reports each variable that a step has read to the memoizer's `read`, in the same order. */
function readAll({ reads }: TrackedContext, { variables }: Control, read: ReadVariable): void {
  for (const one of reads) {
    const variable = variables.indexOf(one as string | Region);
    if (variable >= 0) read(variable);
  }
}

function isSame(one: Successor | undefined, other: Successor | undefined): boolean {
  return one?.to === other?.to && `${one?.sources}` === `${other?.sources}`;
}

function withMove(error: unknown, { name }: ActorMove): unknown {
  return error instanceof ModelError ? new ModelError(error.message, { path: [name] }) : error;
}
