/**
 * Detects misspelled state and tag names. XState's `matches` and `hasTag` return false for unknown
 * names, so a property such as `!state.matches("fialed")` would always hold.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, StateValue } from "xstate";
import { nodesFrom } from "./chart_parts.ts";

type Matches = (this: { value: StateValue }, value: StateValue) => boolean;

type Questions = Pick<AnyMachineSnapshot, "matches" | "hasTag">;

/** The state names and tags of a set of machines. A name is valid if any of the machines has it. */
export class StateNames {
  readonly #machines = new Set<AnyStateMachine>();
  /** For each machine, the value that it would have if all its states were active at once. */
  readonly #values: { value: StateValue }[] = [];
  /** A cache of the state names already found valid. */
  readonly #found = new Set<string>();
  readonly #tags = new Set<string>();
  /** True if a state name contains a dot. `matches` splits at dots, so names cannot be checked. */
  #hasDots = false;
  /** The checking `matches` and `hasTag` functions, shared by all snapshots to save memory. */
  #questions: Questions | undefined;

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

  /** Makes a snapshot throw when it is asked for a name that none of the machines has. */
  check(snapshot: AnyMachineSnapshot): AnyMachineSnapshot {
    this.#questions ??= this.#checking(snapshot.matches);
    return Object.assign(snapshot, this.#questions);
  }

  #checking(own: Matches): Questions {
    const assertState = (value: StateValue) => {
      if (this.#hasDots || this.#found.has(value as string)) return false;
      if (!this.#values.some((all) => own.call(all, value))) {
        throw new Error(`no actor has a state ${stateText(value)}`);
      }
      if (typeof value === "string") this.#found.add(value);
      return false;
    };
    const assertTag = (tag: string) => {
      if (!this.#tags.has(tag)) throw new Error(`no actor has a state with the tag ${tag}`);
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

/** The paths of the innermost states of an XState value, such as `bold.on, italic.off`. */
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
