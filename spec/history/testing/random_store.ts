/**
 * A small store that leaves random histories: correct at a consistency level, or with errors.
 *
 * @module
 */
import { Random } from "../../../model/checker/mod.ts";
import { type HistoryEvent, isWrite, type Level, type Step } from "../mod.ts";
import { applied, type Drawn, type State } from "./definitions.ts";

/** What a random history is like. */
export interface Traits {
  /** The level that the store provides, apart from its errors. */
  readonly level: Level;
  /** The probability of an error, wherever the store can make one. */
  readonly errorShare: number;
  readonly hasReplicas: boolean;
  /** True for marks, backtracks and clones. */
  readonly hasBranches: boolean;
  /** True if half of the writes are deletes or overwrites. */
  readonly hasDeletes?: boolean;
}

const OPERATIONS = 7;
const KEYS = [1, 2];
const WRITES = ["append", "append", "append", "overwrite", "delete", "delete"] as const;

/** The states of a branch, after those that it inherits. */
interface Branch {
  readonly states: State[];
  /** The index of the state that the named replica has last shown. */
  shown: number;
}

/** Runs a few random operations, many of them at once. */
export class RandomStore {
  readonly events: HistoryEvent[] = [];
  readonly operations: Drawn[] = [];
  readonly #traits: Traits;
  readonly #random: Random;
  readonly #branches: Branch[] = [{ states: [{}], shown: 0 }];
  readonly #volumes: Record<string, number> = { v1: 0 };
  readonly #marks: { name: string; volume: string; fork: Drawn; states: State[] }[] = [];
  /** What the open operations still have to do: take effect, then end. */
  readonly #todo: (() => void)[][] = [];
  #values = 0;

  constructor(seed: number, traits: Traits) {
    this.#random = new Random(seed);
    this.#traits = traits;
    const actions = [
      ...Array(4).fill((volume: string) => this.#transact(volume)),
      ...traits.hasReplicas ? Array(3).fill((volume: string) => this.#readReplica(volume)) : [],
      ...traits.hasBranches ? this.#branchActions() : [],
    ];
    while (this.operations.length < OPERATIONS || this.#todo.length > 0) {
      const isFull = this.operations.length >= OPERATIONS;
      if (this.#todo.length > 0 && (isFull || this.#random.fraction() < 0.65)) this.#advance();
      else this.#pick(actions)(this.#pick(Object.keys(this.#volumes)));
    }
  }

  #branchActions(): ((volume: string) => void)[] {
    const fork = (f: string) => (volume: string) => this.#fork(f, volume);
    return [fork("mark"), fork("clone"), () => this.#backtrack(), () => this.#backtrack()];
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random.fraction() * items.length)]!;
  }

  #errs(): boolean {
    return this.#random.fraction() < this.#traits.errorShare;
  }

  #advance(): void {
    const steps = this.#pick(this.#todo);
    steps.shift()!();
    if (steps.length === 0) this.#todo.splice(this.#todo.indexOf(steps), 1);
  }

  #open(event: Partial<HistoryEvent>, one: Drawn, effect: () => void, end = () => {}): void {
    const process = this.operations.push(one);
    this.events.push({ type: "invoke", process, ...event });
    this.#todo.push([effect, () => {
      one.ended = this.events.push({ ...event, type: one.outcome, process, value: one.steps });
      end();
    }]);
  }

  #drawn(volume: string, steps: readonly Step[] = []): Drawn {
    const began = this.events.length + 1;
    return { branch: this.#volumes[volume]!, began, ended: 0, outcome: "ok", steps };
  }

  #steps(readShare: number): Step[] {
    return Array.from({ length: this.#pick([1, 2, 2, 3]) }, (): Step => {
      if (this.#random.fraction() < readShare) return ["read", this.#pick(KEYS)];
      this.#values++;
      const kind = this.#traits.hasDeletes ? this.#pick(WRITES) : "append";
      return kind === "delete" ? [kind, this.#pick(KEYS)] : [kind, this.#pick(KEYS), this.#values];
    });
  }

  #anyState(): State {
    return this.#pick(this.#pick(this.#branches).states);
  }

  #transact(volume: string): void {
    const one = this.#drawn(volume, this.#steps(0.5));
    this.#open({ volume, value: one.steps }, one, () => {
      const { states } = this.#branches[one.branch]!;
      const view = this.#errs() ? this.#anyState() : this.#view(one.steps, states);
      one.outcome = this.#pick(["ok", "ok", "ok", "ok", "ok", "unknown", "failed"]);
      const isOk = one.outcome === "ok";
      const commits = one.outcome === "unknown" ? this.#pick([true, false]) : isOk !== this.#errs();
      if (commits) states.push(applied(this.#errs() ? view : states.at(-1)!, one.steps).state);
      if (isOk) one.steps = applied(view, one.steps).steps;
    });
  }

  /** A state that the level lets a transaction read, if it commits after `states`. */
  #view(steps: readonly Step[], states: readonly State[]): State {
    const { level } = this.#traits;
    const latest = states.at(-1)!;
    const written = steps.filter(isWrite).map(([, key]) => key);
    if (level === "strict-serializable" || level === "serializable" && written.length > 0) {
      return latest;
    }
    if (level !== "read-committed") {
      return this.#pick(
        states.filter((state) => written.every((key) => state[key] === latest[key])),
      );
    }
    const readsOwn = (key: number) =>
      /append.*read|overwrite|delete/.test(steps.filter((step) => step[1] === key).join());
    const listOf = (key: number) => (readsOwn(key) ? latest : this.#pick(states))[key] ?? [];
    return Object.fromEntries(KEYS.map((key) => [key, listOf(key)]));
  }

  #readReplica(volume: string): void {
    const node = this.#pick(["", "n1", "n1"]);
    const one = { ...this.#drawn(volume, this.#steps(1)), replica: node };
    this.#open({ volume, replica: true, value: one.steps, ...node && { node } }, one, () => {
      const branch = this.#branches[one.branch]!;
      const oldest = node && !this.#errs() ? branch.shown : 0;
      const index = this.#pick([...branch.states.keys()].slice(oldest));
      if (node) branch.shown = index;
      one.steps = applied(this.#errs() ? this.#anyState() : branch.states[index]!, one.steps).steps;
    });
  }

  #fork(f: string, volume: string): void {
    const fork = { ...this.#drawn(volume), starts: [] };
    const name = `${f}${this.events.length}`;
    let states: State[];
    const effect = () => states = [...this.#branches[fork.branch]!.states];
    this.#open({ f, volume, [f === "mark" ? f : "as"]: name }, fork, effect, () => {
      if (f === "mark") this.#marks.push({ name, volume, fork, states });
      else this.#branchOff(fork, states, name);
    });
  }

  #backtrack(): void {
    if (this.#marks.length === 0) return;
    const { volume, name, fork, states } = this.#pick(this.#marks);
    const event = { process: "operator", f: "backtrack", volume, mark: name };
    this.events.push({ type: "invoke", ...event }, { type: "ok", ...event });
    this.#branchOff(fork, states, volume);
  }

  #branchOff(fork: Drawn, inherited: readonly State[], volume: string): void {
    const states = [...this.#errs() ? this.#pick(this.#branches).states : inherited];
    this.#volumes[volume] = this.#branches.length;
    fork.starts!.push(this.#branches.length);
    this.#branches.push({ states, shown: 0 });
  }

  /**
   * Adds a restart, and a fresh read of each key of each volume. Returns whether those reads show
   * every append that was acknowledged on their branch.
   */
  readEverything(): boolean {
    const restart = { process: "operator", f: "restart", node: "n1" };
    this.events.push({ type: "invoke", ...restart }, { type: "ok", ...restart });
    const reads = Object.entries(this.#volumes).flatMap(([volume, branch]) =>
      KEYS.map((key) => ({
        volume,
        branch,
        key,
        list: this.#branches[branch]!.states.at(-1)![key],
      }))
    );
    for (const { volume, key, list = [] } of reads) {
      this.events.push({ type: "invoke", process: 0, volume, value: [["read", key]] });
      this.events.push({ type: "ok", process: 0, volume, value: [["read", key, list]] });
    }
    return reads.every(({ branch, key, list = [] }) =>
      this.operations.filter((one) => one.branch === branch && one.outcome === "ok")
        .flatMap(({ steps }) => steps)
        .every((step) => step[0] !== "append" || step[1] !== key || list.includes(step[2]))
    );
  }
}
