/**
 * The state space of a system of several machines and the moves that connect them.
 *
 * @module
 */
import { type ChartCoverage, chartCoverageOf } from "../coverage.ts";
import { replay } from "../replay.ts";
import { StateStore } from "../state_store.ts";
import type { Delivery, GlobalState, LocalState, System } from "../system.ts";
import { TransitionSystem } from "../transition_system.ts";
import { stateText } from "./state_names.ts";
import {
  type ActorDescription,
  chartStates,
  type LoggedEvent,
  type LoggedStep,
  type StateSpace,
} from "./state_space.ts";
import { displayed, textOf } from "./value_text.ts";

/** The states of a system. A declared symmetry is not used. */
export class SystemSpace implements StateSpace<GlobalState> {
  readonly name: string;
  readonly firstEchoes = [];
  readonly #model: TransitionSystem;
  readonly #store: StateStore;
  readonly #moves: string[] = [];
  #expanded = 0;

  constructor(system: System) {
    this.name = system.name;
    this.#model = new TransitionSystem({ ...system, symmetry: [] });
    this.#store = new StateStore(this.#model);
  }

  get size(): number {
    return this.#store.size;
  }

  get moves(): readonly string[] {
    const moves = this.#moves;
    while (moves.length < this.#model.moves) moves.push(this.#model.move(moves.length).name);
    return moves;
  }

  get used(): { time: number; memory: number } {
    const { machines, moves } = this.#model;
    const local = machines.map(({ states, valueSize }) => states / 200_000 + valueSize / 5_000_000);
    return {
      time: this.#expanded * moves / 100_000_000,
      memory: Math.max(this.size / 2_000_000, ...local),
    };
  }

  expand(at: number, visit: (move: number, to: number) => void): void {
    this.#expanded++;
    const before = this.#vector(at);
    const after = before.slice();
    for (let move = 0; move < this.#model.moves; move++) {
      if (this.#model.step(before, move, after)) visit(move, this.#store.add(after));
    }
  }

  view(at: number): GlobalState {
    return this.#model.globalState(this.#vector(at));
  }

  status(at: number): "active" | "done" {
    const state = this.view(at);
    return this.#model.actors.every((one) => state.local(one).status === "done")
      ? "done"
      : "active";
  }

  chartStates(at: number): string {
    return chartStates(this.describe(at, () => ""));
  }

  snapshots(at: number): Record<string, LocalState> {
    const state = this.view(at);
    return Object.fromEntries(this.#model.actors.map((actor) => [actor, state.local(actor)]));
  }

  describe(at: number, show = displayed): ActorDescription[] {
    const state = this.view(at);
    return this.#model.actors.map((actor) => {
      const { value, context } = state.local(actor);
      const fields = Object.entries(context).map(([name, one]) => [name, show(one)]);
      return { actor, state: stateText(value), context: Object.fromEntries(fields) };
    });
  }

  play(path: readonly string[]): GlobalState | undefined {
    const played = replay(this.#model.system, path);
    return played.impossible ? undefined : played.transitions.at(-1)?.after ?? this.view(0);
  }

  charts(): ChartCoverage[] {
    return chartCoverageOf(this.#model);
  }

  assumptions(): string[] {
    return [];
  }

  growth(): string {
    const sizes = this.#model.machines.map(({ states }) => states);
    return `the state of ${this.#model.actors[sizes.indexOf(Math.max(...sizes))]}`;
  }

  isOptional(move: number): boolean {
    return this.#model.move(move).fault === true;
  }

  actionOf(move: number): string {
    return this.moves[move]!;
  }

  isIn(at: number, { actor, state }: LoggedEvent): boolean {
    const actors = this.#model.actors.filter((one) => one === (actor ?? one));
    return actors.some((one) => this.view(at).local(one).matches(state!));
  }

  follow(at: number, { event, actor }: LoggedEvent): LoggedStep[] {
    const isLogged = (one: Delivery) =>
      (actor ?? one.to) === one.to &&
      Object.keys(one.event).every((field) =>
        !(field in event) || textOf(event[field]) === textOf(one.event[field])
      );
    return this.#steps(
      at,
      (move) =>
        this.moves[move] === event.type ||
        this.#model.deliveries(this.#vector(at), move).some(isLogged),
    );
  }

  /** The steps that a log may omit: faults and message deliveries. */
  hidden(at: number): LoggedStep[] {
    return this.#steps(
      at,
      (move) => move >= this.#model.system.moves.length || this.isOptional(move),
    );
  }

  obstacle(at: number, { state, ...line }: LoggedEvent): string | undefined {
    return state && this.follow(at, line).length > 0
      ? `it does not lead to ${stateText(state)}`
      : undefined;
  }

  #steps(at: number, isWanted: (move: number) => boolean): LoggedStep[] {
    const steps: LoggedStep[] = [];
    this.expand(at, (move, to) => {
      if (!isWanted(move)) return;
      const echoes = this.#model.deliveries(this.#vector(at), move).slice(1).map(({ event }) =>
        event.type
      );
      steps.push({ move: this.moves[move]!, to, echoes });
    });
    return steps;
  }

  #vector(at: number): Int32Array {
    const vector = new Int32Array(this.#model.width);
    this.#store.read(at, vector);
    return vector;
  }
}
