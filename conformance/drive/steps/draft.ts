/**
 * A schedule while it is drawn. A draft assumes that every step succeeds, and never learns an outcome. Its
 * picture of the nodes only guides the draws: the run chooses the nodes, by their roles.
 *
 * @module
 */
import { needsData } from "../faults/of_nodes.ts";
import { admits } from "../run/nodes.ts";
import { covers, Health, kills, losesData } from "../../../spec/history/mod.ts";
import { faultOf, isCompound, partsOf, type Schedule, type Step } from "../schedule/step.ts";
import { ALL, faultyNodes, isRole, NodeLayout } from "../schedule/node_sets.ts";
import type { Store } from "../api/adapter.ts";
import { Random } from "../../../model/checker/mod.ts";

/**
 * - `fault`, `repair`: takes nodes out of service, or ends something that the steps have begun.
 * - `operation`: asks something of the store.
 * - `load`: changes what the clients do.
 * - `background`: a mild fault that lasts a whole round. Its weight is the share of such rounds.
 */
export type MoveKind = "fault" | "repair" | "operation" | "load" | "background";

/** A verb that a run may draw. */
export interface Move {
  readonly name: string;
  readonly kind: MoveKind;
  readonly weight: number;
  /** Draws a step, or nothing if none fits now. */
  draw(draft: Draft): Step | undefined;
}

/** A few steps that aim at one kind of moment. All else about them is drawn. */
export interface Episode {
  readonly name: string;
  /** What happens, in one sentence. */
  readonly summary: string;
  /** How often the episode is drawn, relative to the others. Default: 1. */
  readonly weight?: number;
  /** Adds the steps to a schedule in which no node has a fault. The generator ends their faults. */
  draw(draft: Draft): void;
}

/** A step in which the clients work, with the range of its count if it has one. */
export interface Pause {
  readonly do: string;
  readonly between?: readonly [least: number, most: number];
  readonly weight: number;
}

/** How dense a schedule is. */
export interface Pace {
  /** The chance that a move of a walk begins a fault, while no node has one. */
  readonly faults: number;
  /** The chance that a move of a walk has an operation. */
  readonly operations: number;
  /** The pauses while the store tolerates its faults. */
  readonly pauses: readonly Pause[];
}

/** What a draft draws from. */
export interface Vocabulary {
  readonly moves: readonly Move[];
  readonly episodes: readonly Required<Episode>[];
  readonly pace: Pace;
  isSupported(step: Step): boolean;
}

/** How often the arguments of a verb are drawn before the verb counts as impossible now. */
const TRIES = 4;

/** Stands for a writer that runs on none of the store's named nodes. */
const UNNAMED_WRITER = "instance";

/** The steps so far, and the draws for the next. */
export class Draft {
  readonly steps: Step[] = [];
  readonly layout: NodeLayout;
  readonly health: Health;
  /** The mild faults of the present round. A `heal` ends them, so each pause begins them again. */
  background: Schedule = [];
  readonly #vocabulary: Vocabulary;
  readonly #random: Random;
  readonly #lastByVerb = new Map<string, number>();
  readonly #states = new Map<unknown, unknown>();
  /** The names of the episodes that have begun, and not ended. */
  readonly #open = new Set<string>();
  /** The named nodes that can be the writer. */
  readonly #frontends: readonly string[];
  /** The present writer, and then the one before it. */
  #writers: readonly [string, string?];
  /** A role may fall on another node than the draft has guessed, so only `heal all` ends every fault. */
  #mayHaveFaults = false;

  constructor(readonly store: Store, random: Random, vocabulary: Vocabulary) {
    this.layout = new NodeLayout(store, store.fixedLeader);
    this.health = new Health(store);
    this.#vocabulary = vocabulary;
    this.#random = random;
    this.#frontends = store.hasSeparateWriter ? [] : this.layout.frontendsAmong(this.layout.all);
    this.#writers = [this.#frontends[0] ?? UNNAMED_WRITER];
  }

  // Draws.

  chance(share: number): boolean {
    return this.#random.fraction() < share;
  }

  /** A whole number, with each order of magnitude as likely as the next. `least` is at least 1. */
  between(least: number, most: number): number {
    return Math.floor(least * ((most + 1) / least) ** this.#random.fraction());
  }

  /** A whole number from 1 to `most`, each as likely as the next. */
  upTo(most: number): number {
    return 1 + Math.floor(this.#random.fraction() * most);
  }

  /** One of some items, or undefined if there are none. */
  pick<Item>(items: readonly Item[]): Item | undefined {
    return items[this.upTo(items.length) - 1];
  }

  /** One of some items by their weights, or undefined if none has a weight above 0. */
  pickByWeight<Item extends { readonly weight: number }>(items: readonly Item[]): Item | undefined {
    return inWeightedOrder(items, this.#random)[0];
  }

  // Steps.

  get pace(): Pace {
    return this.#vocabulary.pace;
  }

  /** Adds each of some steps that is possible now. Returns true if all are. */
  add(...steps: readonly (Step | undefined)[]): boolean {
    const before = this.steps.length;
    for (const step of steps) if (step && this.isPossible(step)) this.#note(step);
    return this.steps.length - before === steps.length;
  }

  /** Draws a possible step of one of the run's verbs, and does not add it. */
  propose(kind: MoveKind, isWanted: (move: Move) => boolean = () => true): Step | undefined {
    const moves = this.#vocabulary.moves.filter((move) => move.kind === kind && isWanted(move));
    for (const move of inWeightedOrder(moves, this.#random)) {
      for (let tried = 0; tried < TRIES; tried++) {
        const step = move.draw(this);
        if (step !== undefined && this.isPossible(step)) return step;
      }
    }
    return undefined;
  }

  /** The names of the run's verbs of one kind, in a drawn order. */
  drawVerbs(kind: MoveKind): string[] {
    const moves = this.#vocabulary.moves.filter((move) => move.kind === kind);
    return inWeightedOrder(moves, this.#random).map(({ name }) => name);
  }

  /** Adds one of some episodes that is possible now, but not inside itself. Returns false if none is. */
  addEpisode(episodes = this.#vocabulary.episodes): boolean {
    const before = this.steps.length;
    const closed = episodes.filter(({ name }) => !this.#open.has(name));
    for (const episode of inWeightedOrder(closed, this.#random)) {
      this.#open.add(episode.name);
      episode.draw(this);
      this.#open.delete(episode.name);
      if (this.steps.length > before) return true;
    }
    return false;
  }

  /** Lets the clients work for a percentage of a takeover. */
  linger(least: number, most: number): void {
    this.add(...this.background, { do: "linger", count: this.between(least, most) });
  }

  /** Lets the clients work, in one of the ways of the pace. No commit is awaited that need not come. */
  pause(pauses = this.pace.pauses): void {
    if (this.health.areAllDead) return;
    if (!this.isTolerated) return this.linger(100, 300);
    const { do: verb, between } = this.pickByWeight(pauses)!;
    this.add(...this.background, { do: verb, ...between && { count: this.between(...between) } });
  }

  /** Adds the steps of `draw` while no client works, because one more commit often hides a loss. */
  withoutClients(draw: () => void): void {
    const { count = this.store.clients } = this.lastOf("clients") ?? {};
    if (count > 0) this.add({ do: "clients", count: 0 });
    draw();
    if (count > 0) this.add({ do: "clients", count });
  }

  // What the steps so far have done.

  /** The latest step that has one of some verbs. */
  lastOf(...verbs: readonly string[]): Step | undefined {
    const indexes = verbs.map((verb) => this.#lastByVerb.get(verb) ?? -1);
    return this.steps[Math.max(...indexes)];
  }

  /** The one instance of a class in this draft, in which a subject keeps track of its steps. */
  stateOf<State>(Class: new (draft: Draft) => State): State {
    if (!this.#states.has(Class)) this.#states.set(Class, new Class(this));
    return this.#states.get(Class) as State;
  }

  /** The nodes that are faulty or removed. */
  get away(): string[] {
    return [...new Set([...faultyNodes(this.health), ...this.health.removed.keys()])];
  }

  /** Has the writer left, and have the clients had no time to find another? */
  get isWriterAway(): boolean {
    return this.away.includes(this.#writers[0]);
  }

  /** Can the store commit without the nodes that are away? */
  get isTolerated(): boolean {
    return this.#canDoWithout(this.away);
  }

  /** Do too few nodes run for the store to answer anything? */
  get isSilent(): boolean {
    const stopped = [...this.health.faulty]
      .filter(([, { name, effect }]) => kills(effect) || name === "pause");
    return !this.#canDoWithout(stopped.map(([node]) => node));
  }

  #canDoWithout(nodes: readonly string[]): boolean {
    const { tolerates: { down }, nodes: placed, fixedLeader = "" } = this.store;
    if (down === "none") return nodes.length === 0;
    return this.health.hasWriterLeft && !nodes.includes(fixedLeader) && covers(down, placed, nodes);
  }

  /** Does the store support a step, and do the nodes so far allow it? */
  isPossible(step: Step): boolean {
    if (!this.#vocabulary.isSupported(step)) return false;
    if (step.do === "heal") {
      return step.on === ALL ? this.#mayHaveFaults : this.health.faulty.size > 0;
    }
    const fault = faultOf(step);
    const effect = step.do === "remove-member" ? "erasure" : fault?.effect;
    if (effect === undefined) return true;
    const nodes = this.#targetsOf(step);
    return nodes.length > 0 && (!losesData(effect) || this.health.canLose(nodes, effect));
  }

  #targetsOf(step: Step): readonly string[] {
    const { health, layout } = this;
    const set = step.on!;
    const [writer, former = ""] = this.#writers;
    const holders = layout.holdersOf(health, writer);
    const [first = "", second = first] = holders.follower!;
    const guesses = { "former-writer": [former], caller: [first], callee: [second] };
    const named = isRole(set)
      ? layout.selectByRole(set, { ...holders, ...guesses }).filter(Boolean)
      : [...layout.select(set), ...set.kind === "all" ? health.faulty.keys() : []];
    const fault = faultOf(step);
    if (step.do === "heal") return named;
    const isOfData = fault === undefined || needsData(fault);
    return named.filter((node) =>
      (!isOfData || layout.storage.includes(node)) && (!fault || admits(health, node, fault))
    );
  }

  #note(step: Step): void {
    this.#lastByVerb.set(step.do, this.steps.length);
    this.steps.push(step);
    for (const part of partsOf(step)) {
      const effect = faultOf(part)?.effect;
      if (effect !== undefined && effect !== "none") this.#mayHaveFaults = true;
      else if (part.do === "heal" && part.on === ALL) this.#mayHaveFaults = false;
      if (effect === undefined && !["heal", "remove-member", "add-member"].includes(part.do)) {
        continue;
      }
      for (const node of this.#targetsOf(part)) {
        this.health.begin({ type: "invoke", f: part.do, node, ...effect && { effect } })("ok", 0);
      }
    }
    // The writer keeps its role until the clients have had time to find another.
    if (step.on !== undefined || isCompound(step) || !this.isWriterAway) return;
    const successor = this.#frontends.find((node) => !this.away.includes(node));
    if (this.isTolerated && successor) this.#writers = [successor, this.#writers[0]];
  }
}

/**
 * Shuffles the items with a weight above 0, so that each comes first in proportion to its weight. Source:
 * Efraimidis and Spirakis, "Weighted random sampling with a reservoir", 2006.
 */
export function inWeightedOrder<Item extends { readonly weight: number }>(
  items: readonly Item[],
  random: Random,
): Item[] {
  return items.filter(({ weight }) => weight > 0)
    .map((item) => ({ item, rank: Math.log(random.fraction()) / item.weight }))
    .sort((a, b) => b.rank - a.rank).map(({ item }) => item);
}
