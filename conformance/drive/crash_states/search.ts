/**
 * Chooses which crash states to try, and finds the cause of those that fail.
 *
 * States that are alike form a group, and one state of each group is tried before a second of any, as
 * in Gu et al., "Scalable and Accurate Application-Level Crash-Consistency Testing via Representative
 * Testing" (Pathfinder), OOPSLA 2025.
 *
 * @module
 */
import { kindOf } from "../scenarios/known_failures.ts";
import { shapeOf } from "./interpreter.ts";
import type { CheckedState, CrashTester } from "./tester.ts";
import { isBinding } from "./persistence.ts";
import type { CrashState, Recording } from "./recording.ts";

/** The sizes of the first batch and of later batches. A small first batch finds failing groups early. */
const BATCHES = { first: 44, later: 256 };

/** How many states the search for a cause opens together. A stall in a lone state takes several starts. */
const AHEAD = 16;

/** How much a search does. */
export interface Limits {
  /** The most folders to open for the states of the run. Crashes in recovery get a third as many. */
  readonly folders: number;
  /** The most recoveries to record. */
  readonly recoveries: number;
}

/** What a search needs to know of a store. */
export interface SearchOptions extends Limits {
  /** The search ends at this number of failures with different causes. */
  readonly mostFailures: number;
  /** False to try only kills. */
  readonly survivesPowerCuts: boolean;
  /** May a known failure excuse a checked state? */
  readonly isExpected: (opened: CheckedState) => boolean;
  readonly onProgress: (text: string) => void;
}

/** The search through the crash states of one recording, and of recoveries from them. */
export class Search {
  /** One checked state for each cause. */
  readonly failures: CheckedState[] = [];
  readonly expected: CheckedState[] = [];
  readonly notes: CheckedState[] = [];
  /** Why a recovery could not be recorded, if one could not. */
  doubt: string | undefined;
  points = 0;
  /** How many states there are, and how many were checked. */
  states = 0;
  checked = 0;
  /** True if the search has ended with states left that could have shown something new. */
  isSampled = false;
  /** The recoveries that were recorded, and the states of a crash in them that were checked. */
  recoveries = 0;
  checkedInRecovery = 0;
  readonly #tester: CrashTester;
  readonly #options: SearchOptions;
  /** For each group, the first state that has passed. */
  readonly #passed = new Map<string, CrashState>();
  /** The groups in which a state has violated a rule. Their other states would show nothing new. */
  readonly #settled = new Set<string>();
  readonly #causes = new Set<string>();

  constructor(tester: CrashTester, options: SearchOptions) {
    this.#tester = tester;
    this.#options = options;
  }

  /** How many different folders were opened. */
  get folders(): number {
    return this.#tester.folders.size;
  }

  /** Tries the states of a recording. Unless one fails, it then crashes recoveries from them too. */
  async run(recording: Recording): Promise<void> {
    const { folders } = this.#options;
    await this.#tryAll([recording], folders);
    if (this.failures.length > 0) return;
    this.#options.onProgress("recording recoveries");
    const all = await this.#tester.record(this.#seeds(recording));
    this.recoveries = all.length;
    this.doubt = all.find(({ doubt }) => doubt)?.doubt;
    const before = this.checked;
    await this.#tryAll(all.filter(({ doubt }) => !doubt), Math.ceil(folders / 3));
    this.checkedInRecovery = this.checked - before;
  }

  /** The states whose recovery is recorded: the last kill, and then each kind of crash in turn. */
  #seeds({ points }: Recording): CrashState[] {
    const tester = this.#tester;
    const passed = [...this.#passed.values()].filter((state) =>
      isBinding(state.damage.kind) && tester.expectedFor(state).hasCommitted
    );
    const kinds = Map.groupBy(
      passed,
      (state) => `${state.damage.manner} ${tester.expectedFor(state).interrupted?.f}`,
    );
    const seeds = [points.at(-1)!.states[0]!, ...inTurns([...kinds.values()].reverse())];
    const distinct = new Map(seeds.map((state) => [tester.keyOf(state), state]));
    return distinct.values().take(this.#options.recoveries).toArray();
  }

  #groupOf(state: CrashState): string {
    const { point: { shape, recording }, damage: { kind, manner, act } } = state;
    const { hasCommitted, interrupted } = this.#tester.expectedFor(state);
    const activity = [interrupted?.f, interrupted?.operation, recording.after !== undefined];
    return JSON.stringify([kind, manner, act && shapeOf(act), shape, hasCommitted, activity]);
  }

  /**
   * The groups in the order in which they are tried. The kinds of damage take turns, so that a small
   * sample has some of each. Each kind begins at the acknowledgements, where a store has promised the
   * most.
   */
  #groupsOf(states: readonly CrashState[]): CrashState[][] {
    const groups = [...Map.groupBy(states, (state) => this.#groupOf(state)).values()]
      .sort(([a], [b]) => Number(b!.point.isAcknowledgement) - Number(a!.point.isAcknowledgement));
    const kindOfGroup = ([state]: readonly CrashState[]) => {
      const { kind, manner } = state!.damage;
      return isBinding(kind) ? manner.split(" ")[0] : kind;
    };
    const mixed = (some: CrashState[][]) => inTurns([...Map.groupBy(some, kindOfGroup).values()]);
    const { early = [], late = [] } = Object.groupBy(
      groups,
      ([state]) => this.#tester.expectedFor(state!).hasCommitted ? "late" : "early",
    );
    return [...mixed(late), ...mixed(early)];
  }

  async #tryAll(recordings: readonly Recording[], folders: number): Promise<void> {
    const tester = this.#tester;
    const points = recordings.flatMap(({ points }) => points);
    const states = points.flatMap(({ states }) => states)
      .filter(({ damage }) => this.#options.survivesPowerCuts || damage.kind === "kill");
    this.points += points.length;
    this.states += states.length;
    const queue = inTurns(this.#groupsOf(states));
    const limit = tester.folders.size + folders;
    for (const [i, state] of queue.entries()) {
      if (this.#isSettled(state)) continue;
      const room = limit - tester.folders.size;
      const hasEnough = this.failures.length >= this.#options.mostFailures;
      if (hasEnough || room <= 0 && !tester.isOpened(state)) {
        this.isSampled = true;
        return;
      }
      if (!tester.isOpened(state)) {
        this.#options.onProgress(`state ${this.checked + 1} of ${this.states}`);
        if (tester.mayBatch) {
          const batchSize = this.checked === 0 ? BATCHES.first : BATCHES.later;
          const open = queue.slice(i).values().filter((one) => !this.#isSettled(one));
          await tester.openTogether(this.#unopened(open, Math.min(room, batchSize)));
        }
      }
      await this.#try(state);
    }
  }

  /** Would a state only repeat what is known? */
  #isSettled(state: CrashState): boolean {
    const isInCreation = !this.#tester.expectedFor(state).hasCommitted;
    return isInCreation && this.#causes.has("creation") || this.#settled.has(this.#groupOf(state));
  }

  /** The first of some states that need a recovery of their own. */
  #unopened(states: Iterable<CrashState>, count: number): CrashState[] {
    const chosen = new Map<string, CrashState>();
    for (const state of states) {
      if (chosen.size === count) break;
      if (this.#tester.isOpened(state)) continue;
      chosen.set(this.#tester.keyOf(state), state);
    }
    return [...chosen.values()];
  }

  async #try(state: CrashState): Promise<void> {
    const group = this.#groupOf(state);
    this.checked++;
    let opened = await this.#tester.check(state);
    if (opened.rules.length === 0) {
      if (!this.#passed.has(group)) this.#passed.set(group, state);
      return;
    }
    const root = await this.#rootOf(opened);
    if (!this.#causes.has(this.#causeOf(root))) {
      opened = await this.#confirm(root) ?? await this.#confirm(opened) ?? opened;
      if (opened.alone === undefined) return;
      this.#add(opened);
    }
    this.#settled.add(group);
  }

  /** Opens a state alone, and returns the result if the state violates a rule again. */
  async #confirm({ state, rules }: CheckedState): Promise<CheckedState | undefined> {
    const alone = await this.#tester.checkAlone(state);
    if (alone.rules.length > 0) return alone;
    // The other folders of a batch can explain a stall. Wrong values show that the folders share data.
    if (rules.some((rule) => kindOf(rule) === "loss")) this.#tester.endBatches();
    return undefined;
  }

  #add(opened: CheckedState): void {
    if (this.#causes.has(this.#causeOf(opened))) return;
    this.#causes.add(this.#causeOf(opened));
    if (this.#isNote(opened)) this.notes.push(opened);
    else if (this.#options.isExpected(opened)) this.expected.push(opened);
    else this.failures.push(opened);
  }

  /** A store that has acknowledged nothing may reject a partly created folder. */
  #isNote({ state, rules }: CheckedState): boolean {
    const isEarlyStall = !this.#tester.expectedFor(state).hasCommitted &&
      rules.every((rule) => kindOf(rule) === "stall");
    return isEarlyStall || !isBinding(state.damage.kind);
  }

  /** A key that failures with one cause share. All errors after a crash in creation are one cause. */
  #causeOf(opened: CheckedState): string {
    const { point, damage: { kind, act } } = opened.state;
    const isNote = this.#isNote(opened);
    if (isNote && !this.#tester.expectedFor(opened.state).hasCommitted) return "creation";
    // A store may reject one kind of tear and misread another, for two different reasons.
    const harm = kind === "torn" ? kindOf(opened.rules[0]!) : "";
    return `${isNote} ${kind} ${act === undefined ? point.shape : shapeOf(act)} ${harm}`;
  }

  /**
   * Finds the mildest state that fails at a checked state's point, and the first point at which that state
   * fails. What has just happened at that point is what the store did too early.
   */
  async #rootOf(opened: CheckedState): Promise<CheckedState> {
    const mildest = await this.#follow(opened, milderThan);
    const first = await this.#follow(mildest, earlierThan);
    return first === mildest ? first : await this.#rootOf(first);
  }

  /** Follows neighbouring crash states for as long as they fail, and returns the last failure. */
  async #follow(
    opened: CheckedState,
    neighboursOf: (state: CrashState) => CrashState[],
  ): Promise<CheckedState> {
    for (const state of neighboursOf(opened.state)) {
      const folders = this.#tester.folders.size;
      this.#options.onProgress(`looking for the cause of state ${this.checked}, folder ${folders}`);
      if (this.#tester.mayBatch && !this.#tester.isOpened(state)) {
        await this.#tester.openTogether(this.#unopened(reachableFrom(state, neighboursOf), AHEAD));
      }
      const other = await this.#tester.check(state);
      const isWeaker = this.#isNote(other) && !this.#isNote(opened);
      if (other.rules.length > 0 && !isWeaker) return await this.#follow(other, neighboursOf);
    }
    return opened;
  }
}

/** A state and all states that are reachable through neighbours, the nearest first. */
function* reachableFrom(first: CrashState, neighboursOf: (state: CrashState) => CrashState[]) {
  const found = new Set([first]);
  for (const state of found) {
    yield state;
    for (const neighbour of neighboursOf(state)) found.add(neighbour);
  }
}

/** The milder crash states at the same point, except torn writes, which are causes of their own. */
function milderThan(state: CrashState): CrashState[] {
  const { states } = state.point;
  return states.slice(0, states.indexOf(state))
    .filter(({ damage: { kind } }) => kind === "kill" || kind === "lost");
}

/** The crash states at the previous point that are a plain kill, or have the same damage. */
function earlierThan({ point, damage }: CrashState): CrashState[] {
  return (point.previous?.states ?? []).filter(({ damage: { act, manner } }) =>
    act === undefined || act === damage.act && manner === damage.manner
  );
}

/** The first item of each list, then the second of each, and so on. */
function inTurns<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const numbered = lists.flatMap((list) => list.map((item, turn) => ({ item, turn })));
  return numbered.sort((a, b) => a.turn - b.turn).map(({ item }) => item);
}
