/**
 * The key that identifies a state of a user's actors: everything that can affect later behaviour.
 *
 * @module
 */
import type { AnyStateNode } from "xstate";
import { type Actor, type ActorSystem, isRun, isRunning } from "./actor_system.ts";
import { timersBefore } from "./moves.ts";
import type { Untyped } from "./observed_machine.ts";
import { nodesOutside, nodesText, type Region } from "./regions.ts";
import { isIntact, type StateField } from "./state_field.ts";
import type { StepRecord } from "./step_record.ts";
import type { Context, TrackedContext } from "./tracked_context.ts";
import { IncomparableError, isScalar, textOf } from "./value_text.ts";

/** The key of the present state, without the root's regions and the values in its context. */
export class StateKey {
  readonly text: string;
  /** The actors that run or are referred to, in an order that equal states share. */
  readonly actors: Actor[];
  /** The names of the scalar fields of the root's context, sorted. */
  readonly scalars: string[] = [];
  /** The non-scalar fields of the root's context. */
  readonly objects: StateField[] = [];
  /** The values that are included in `text`. */
  readonly fields: StateField[] = [];
  /** The regions that are excluded from `text`. */
  readonly regions: readonly Region[];
  /** The order within the values of `fields`, if the text ignores that order. */
  readonly order: string;
  /**
   * True if no child runs user code, and the key holds no object that the root's context could
   * share. The key can then be combined with any other context that has the same fields.
   */
  readonly standsApart: boolean;
  readonly #objectNames: string[] = [];
  readonly #system: ActorSystem;

  /**
   * @param known Objects that are sure to be unchanged, whose texts need not be written again.
   * @throws {ModelError} for a value that cannot be compared.
   */
  constructor(system: ActorSystem, record: StepRecord, readonly known: readonly StateField[] = []) {
    this.#system = system;
    this.actors = [system.root];
    this.regions = regionsApart(system);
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
        [
          this.#numberOf(source),
          this.#numberOf(target),
          id,
          isForgotten,
          timersBefore(one, system.waiting),
        ],
      );
      return { one, text: timer + this.#field(source, "a delayed event", event, record) };
    }).sort((one, other) => one.text < other.text ? -1 : 1);
    system.waiting = waiting.map(({ one }) => one);
    for (const { text } of waiting) lines.push(text);
    writeActors();
    this.text = lines.join("\n");
    this.order = this.fields.map(({ order }) => order).join("");
    this.standsApart = !system.environment.structural &&
      this.actors.every((actor) => isBare(system, actor)) &&
      this.fields.every(({ value }) => isScalar(value) || isBareEvent(system, value)) &&
      !this.objects.some(({ hasActors }) => hasActors);
  }

  /** The first field that a rule has mutated in place, if any. */
  changedField(objects: readonly StateField[]): StateField | undefined {
    for (const field of objects) if (this.#isChanged(field)) return field;
    for (const field of this.fields) if (this.#isChanged(field)) return field;
  }

  #isChanged(field: StateField): boolean {
    return !isIntact(field) && this.#textNow(field) !== field.text;
  }

  #textNow({ actor, path, value }: StateField): string {
    const { fieldWriter, facts, environment: { structural } } = this.#system;
    const numberOf = (one: unknown) =>
      structural && !facts.has(one) ? undefined : this.actors.indexOf(one);
    return fieldWriter.fieldOf(actor, path, value, numberOf).text;
  }

  /**
   * Computes `objects` for another context. Requires `standsApart`.
   *
   * @param names The fields of a context that has this key, in their order.
   * @returns Undefined if the context would have another key, or cannot be compared.
   */
  objectsIn(
    context: Context,
    names: readonly string[],
    known: readonly StateField[],
    tracked: TrackedContext | undefined,
  ): StateField[] | undefined {
    const own = Object.keys(context);
    if (own.length !== names.length || own.some((name, i) => name !== names[i])) return undefined;
    if (!this.scalars.every((name) => isScalarIn(context, name, tracked))) return undefined;
    if (this.#objectNames.some((name) => isScalar(context[name]))) return undefined;
    try {
      return this.objects.map(({ actor, path }, i) => {
        const value = context[this.#objectNames[i]!];
        return unchanged(known, path, value) ??
          this.#system.fieldWriter.fieldOf(actor, path, value);
      });
    } catch {
      return undefined;
    }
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
    // A rule can mutate a child's context in place. The root's rules get a copy of the context.
    if (!isRoot) return this.#field(actor, "context", context, record);
    const names = Object.keys(context);
    return (this.#system.environment.ordered ? names : names.sort()).map((name) => {
      if (isScalarIn(context, name, record.tracked)) {
        this.scalars.push(name);
        return name;
      }
      const [path, value] = [`context.${name}`, context[name]];
      this.objects.push(
        unchanged(this.known, path, value) ?? this.#read(actor, path, value, record),
      );
      this.#objectNames.push(name);
      return `${name}=`;
    }).join();
  }

  #field(actor: Actor, path: string, value: unknown, record: StepRecord): string {
    this.fields.push(this.#read(actor, path, value, record));
    return this.fields.at(-1)!.text;
  }

  #read(actor: Actor, path: string, value: unknown, record: StepRecord): StateField {
    const numberOf = (one: unknown) =>
      this.#system.facts.has(one) ? this.#numberOf(one) : undefined;
    try {
      return this.#system.fieldWriter.fieldOf(actor, path, value, numberOf);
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
 * The entry of `known` for an object that a step did not replace. Objects that hold actors are
 * excluded, because the actors' numbers may have changed.
 */
function unchanged(
  known: readonly StateField[],
  path: string,
  value: unknown,
): StateField | undefined {
  return known.find((one) => one.value === value && one.path === path && !one.hasActors);
}

/** Whether a context field is a scalar. The check does not count as a tracked read. */
function isScalarIn(context: Context, name: string, tracked: TrackedContext | undefined): boolean {
  return tracked?.isUntouched(context, name) || isScalar(context[name]);
}

/** Whether an actor has no observers, and is either the root or a stand-in without input. */
function isBare({ root, facts }: ActorSystem, actor: Actor): boolean {
  if (actor.observers.size > 0) return false;
  return actor === root ||
    !isRun(facts.get(actor)!.kind) && actor.getSnapshot().input === undefined;
}

/** Whether a value is the event of a timer, and has nothing but its type. */
function isBareEvent({ waiting }: ActorSystem, value: unknown): boolean {
  return waiting.some(({ event }) => event === value && Object.keys(event).length === 1);
}

/**
 * The regions that are state variables. There are none while the root has an observer, which reads
 * all regions, or while an uncancellable timer may outlive the state that started it.
 */
function regionsApart({ root, regions, waiting }: ActorSystem): Region[] {
  if (root.observers.size > 0 || waiting.some(({ isForgotten }) => isForgotten)) return [];
  return regions.activeIn(root.getSnapshot());
}

/**
 * A text for the order in which XState tries the `always` transitions of the active states. The
 * order depends on when the states were entered, so it belongs in the key.
 */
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
