/**
 * By what a state of a user's actors is recognised: all that can make a difference later.
 *
 * @module
 */
import type { AnyStateNode } from "xstate";
import { type Actor, type ActorSystem, isRunning } from "./actor_system.ts";
import { timersBefore } from "./moves.ts";
import type { Untyped } from "./observed_machine.ts";
import { nodesOutside, nodesText, type Region } from "./regions.ts";
import type { StepRecord } from "./step_record.ts";
import { IncomparableError, isScalar, textOf, type TextOptions } from "./value_text.ts";

/** One value of a state, and its text when the state was reached. */
export interface StateField {
  readonly actor: Actor;
  /** Such as `context.items`. */
  readonly path: string;
  readonly value: unknown;
  readonly text: string;
}

/** The key of the present state, without the root's regions and the scalars of its context. */
export class StateKey {
  readonly text: string;
  /** The actors that run or are referred to, in an order that equal states share. */
  readonly actors: Actor[];
  /** The fields that are left out, sorted. */
  readonly scalars: string[] = [];
  /** The fields that are not. */
  readonly fields: StateField[] = [];
  /** The regions that are left out. */
  readonly regions: readonly Region[];
  /** The order within maps, sets and objects, where the text ignores it. */
  order = "";
  /** How deep its values are nested. */
  depth = 0;
  readonly #system: ActorSystem;
  readonly #options: TextOptions;

  /** @throws {ModelError} for a value that cannot be compared. */
  constructor(system: ActorSystem, record: StepRecord) {
    this.#system = system;
    this.actors = [system.root];
    this.regions = regionsApart(system);
    this.#options = {
      ordered: system.environment.ordered,
      structural: system.environment.structural,
      other: (value) => system.facts.has(value) ? `@${this.#numberOf(value)}` : undefined,
      onOrder: (parts) => this.order += parts.join(),
      onDepth: (depth) => this.depth = Math.max(this.depth, depth),
    };
    const lines: string[] = [];
    let written = 0;
    const writeActors = () => {
      while (written < this.actors.length) {
        lines.push(this.#actorText(this.actors[written++], record));
      }
    };
    writeActors();
    for (const actor of system.actors) if (isRunning(actor)) this.#numberOf(actor);
    const waiting = system.waiting.map((one) => {
      const { source, target, id, isForgotten, event } = one;
      const timer = textOf(
        [source, target, id, isForgotten, timersBefore(one, system.waiting)],
        this.#options,
      );
      return { one, text: timer + this.#field(source, "a delayed event", event, record) };
    }).sort((one, other) => one.text < other.text ? -1 : 1);
    system.waiting = waiting.map(({ one }) => one);
    for (const { text } of waiting) lines.push(text);
    writeActors();
    this.text = lines.join("\n");
  }

  /** A field that is not what it was: a rule has changed it in place. */
  changedField(): StateField | undefined {
    const options = {
      ordered: this.#options.ordered,
      structural: this.#options.structural,
      other: (value: unknown) =>
        this.#options.structural && !this.#system.facts.has(value)
          ? undefined
          : `@${this.actors.indexOf(value)}`,
    };
    return this.fields.find(({ value, text }) =>
      !isScalar(value) && textOf(value, options) !== text
    );
  }

  #numberOf(actor: Actor): number {
    const number = this.actors.indexOf(actor);
    return number < 0 ? this.actors.push(actor) - 1 : number;
  }

  #actorText(actor: Actor, record: StepRecord): string {
    const { facts, environment, registered } = this.#system;
    const { kind, logic, offer } = facts.get(actor)!;
    const snapshot = actor.getSnapshot();
    let text = `${actor.id} ${logic} ${snapshot.status} ${
      isRunning(actor)
    } ${actor.observers.size}`;
    if (actor._parent) text += ` of ${this.#numberOf(actor._parent)}`;
    for (const [id, other] of registered) if (other === actor) text += ` as ${id}`;
    // A machine that failed before its first state has no chart.
    if (kind === "machine" && snapshot._nodes) {
      text += ` ${this.#chartText(actor, snapshot)} ${this.#contextText(actor, record)}`;
    }
    const readsInput = typeof environment.outcomes?.[offer!] === "function";
    for (const name of kind === "machine" ? ["output", "error"] : Object.keys(snapshot)) {
      if (snapshot[name] === undefined || name === "input" && kind !== "reducer" && !readsInput) {
        continue;
      }
      text += ` ${name}=${this.#field(actor, name, snapshot[name], record)}`;
    }
    return text;
  }

  #chartText(actor: Actor, snapshot: Untyped): string {
    const { historyValue, children } = snapshot;
    const nodes = nodesOutside(actor === this.#system.root ? this.regions : [], snapshot);
    let text = `${nodesText(nodes)} ${eventlessOrder(nodes)}`;
    for (const id of Object.keys(historyValue).sort()) {
      text += ` ${id}=${nodesText(historyValue[id])}`;
    }
    for (const id of Object.keys(children).sort()) {
      if (children[id]) text += ` ${id}@${this.#numberOf(children[id])}`;
    }
    return text;
  }

  #contextText(actor: Actor, record: StepRecord): string {
    const { context } = actor.getSnapshot();
    const isRoot = actor === this.#system.root;
    // A rule can assign to the fields of a child's context in place; the root is given a copy.
    if (!isRoot) return this.#field(actor, "context", context, record);
    const names = Object.keys(context);
    return (this.#options.ordered ? names : names.sort()).map((name) => {
      if (!record.tracked?.isUntouched(context, name) && !isScalar(context[name])) {
        return `${name}=${this.#field(actor, `context.${name}`, context[name], record)}`;
      }
      this.scalars.push(name);
      return name;
    }).join();
  }

  #field(actor: Actor, path: string, value: unknown, record: StepRecord): string {
    try {
      const text = textOf(value, this.#options);
      this.fields.push({ actor, path, value, text });
      return text;
    } catch (error) {
      if (error instanceof RangeError) throw error;
      if (!(error instanceof IncomparableError)) {
        return record.refuse(`has a getter in ${path} that fails: ${(error as Error).message}`);
      }
      const whole = [path, ...error.fields].join(".");
      const machine = actor.logic.config?.id ?? record.place.machine;
      const first = path.startsWith("context") ? { machine, rule: "its context" } : record.place;
      return record.refuse(
        `puts ${error.message} into ${whole}, so that states cannot be compared. Keep it outside ` +
          'of the state; or, if its closure or private fields never differ, set "structural" to true',
        record.writers.get(whole.split(".")[1]!) ?? first,
      );
    }
  }
}

/**
 * The regions that are variables. There are none while an observer sees them all in each step, nor
 * while a timer may outlive its state, which decides when it is due.
 */
function regionsApart({ root, regions, waiting }: ActorSystem): Region[] {
  if (root.observers.size > 0 || waiting.some(({ isForgotten }) => isForgotten)) return [];
  return regions.activeIn(root.getSnapshot());
}

/** XState tries the `always` of parallel regions in the order in which their states were entered. */
function eventlessOrder(nodes: readonly AnyStateNode[]): string {
  const orders: number[] = [];
  for (const leaf of nodes) {
    if (leaf.type !== "atomic" && leaf.type !== "final") continue;
    let node: AnyStateNode | undefined = leaf;
    while (node && !node.always) node = node.parent;
    if (node && !orders.includes(node.order)) orders.push(node.order);
  }
  return orders.join();
}
