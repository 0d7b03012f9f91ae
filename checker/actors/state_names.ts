/**
 * XState answers `matches` and `hasTag` with false for a name that the machine does not have, so a
 * property such as `!state.matches("fialed")` would hold whatever the machine does.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, StateValue } from "xstate";
import { nodesFrom } from "../chart_parts.ts";

type Matches = (this: { value: StateValue }, value: StateValue) => boolean;

type Questions = Pick<AnyMachineSnapshot, "matches" | "hasTag">;

/**
 * The states and tags of some machines. A property may ask each of several actors for a name that
 * only one of them has.
 */
export class StateNames {
  readonly #machines = new Set<AnyStateMachine>();
  /** For each machine, the value that it would have if all its states were active at once. */
  readonly #values: { value: StateValue }[] = [];
  /** The states that were asked for and found, so that none is looked for twice. */
  readonly #found = new Set<string>();
  readonly #tags = new Set<string>();
  /** `matches` splits a name at its dots, also that of a state. */
  #hasDots = false;
  /** All snapshots share them, so that none takes more memory. */
  #questions: Questions | undefined;

  /** @param lacks The words before a name that is unknown, such as `the machine has no`. */
  constructor(readonly lacks: string) {}

  add(machine: AnyStateMachine): this {
    if (this.#machines.has(machine)) return this;
    this.#machines.add(machine);
    this.#values.push({ value: allActive(machine.root) });
    for (const { key, tags, parent } of nodesFrom(machine.root)) {
      this.#hasDots ||= parent !== undefined && key.includes(".");
      for (const tag of tags) this.#tags.add(tag);
    }
    return this;
  }

  /** Adds the machines that a machine invokes or has in its `setup`, and theirs in turn. */
  addChildrenOf({ root, implementations }: AnyStateMachine): this {
    const invoked = nodesFrom(root).flatMap(({ config }) => config.invoke ?? []);
    for (
      const logic of [
        ...Object.values(implementations.actors),
        ...invoked.map(({ src }) => src),
      ]
    ) {
      const child = logic as AnyStateMachine | undefined;
      if (child?.root && !this.#machines.has(child)) this.add(child).addChildrenOf(child);
    }
    return this;
  }

  /** Makes a snapshot throw when it is asked for a name that none of the machines has. */
  check(snapshot: AnyMachineSnapshot): AnyMachineSnapshot {
    return Object.assign(snapshot, this.#questions ??= this.#checking(snapshot.matches));
  }

  #checking(own: Matches): Questions {
    const assertState = (value: StateValue) => {
      if (this.#hasDots || this.#found.has(value as string)) return false;
      if (!this.#values.some((all) => own.call(all, value))) {
        throw new Error(`${this.lacks} state ${stateText(value)}`);
      }
      if (typeof value === "string") this.#found.add(value);
      return false;
    };
    const assertTag = (tag: string) => {
      if (!this.#tags.has(tag)) throw new Error(`${this.lacks} state with the tag ${tag}`);
      return false;
    };
    return {
      matches(this: AnyMachineSnapshot, value: StateValue) {
        return own.call(this, value) || assertState(value);
      },
      hasTag(this: AnyMachineSnapshot, tag: string) {
        return this.tags.has(tag) || assertTag(tag);
      },
    };
  }
}

/** The innermost states of an XState value. */
export function stateText(value: string | object): string {
  const paths = (value: string | object): string[] =>
    typeof value === "string" ? [value] : Object.entries(value).flatMap(([name, inner]) => {
      const below = paths(inner);
      return below.length === 0 ? [name] : below.map((path) => `${name}.${path}`);
    });
  return paths(value).join(", ");
}

function allActive({ states }: AnyStateNode): StateValue {
  return Object.fromEntries(Object.entries(states).map(([key, node]) => [key, allActive(node)]));
}
