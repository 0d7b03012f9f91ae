/**
 * XState answers `matches` and `hasTag` with false for a name that the machine does not have, so a
 * property such as `!state.matches("fialed")` would hold whatever the machine does.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, StateValue } from "xstate";
import { stateText } from "./state_space.ts";

/** Gives snapshots of a machine that throw when they are asked for a state or a tag that it lacks. */
export function checkingNames(
  { root }: AnyStateMachine,
): (snapshot: AnyMachineSnapshot) => AnyMachineSnapshot {
  const nodes = nodesFrom(root);
  const tags = new Set(nodes.flatMap(({ tags }) => tags));
  const all = { value: allActive(root) };
  // `matches` splits a name at its dots, also that of a state.
  const hasDots = nodes.slice(1).some(({ key }) => key.includes("."));
  let ownMatches: (this: { value: StateValue }, value: StateValue) => boolean;
  function matches(this: AnyMachineSnapshot, value: StateValue): boolean {
    if (ownMatches.call(this, value)) return true;
    if (hasDots || ownMatches.call(all, value)) return false;
    throw new Error(`the machine has no state ${stateText(value)}`);
  }
  function hasTag(this: AnyMachineSnapshot, tag: string): boolean {
    if (!tags.has(tag)) throw new Error(`no state of the machine has the tag ${tag}`);
    return this.tags.has(tag);
  }
  const handler: ProxyHandler<AnyMachineSnapshot> = {
    get: (snapshot, field) =>
      field === "matches" ? matches : field === "hasTag" ? hasTag : Reflect.get(snapshot, field),
  };
  return (snapshot) => {
    ownMatches = snapshot.matches;
    return new Proxy(snapshot, handler);
  };
}

function nodesFrom(node: AnyStateNode): AnyStateNode[] {
  return [node, ...Object.values(node.states).flatMap(nodesFrom)];
}

/** The value that a state would have if all states below it were active at once. */
function allActive({ states }: AnyStateNode): StateValue {
  return Object.fromEntries(Object.entries(states).map(([key, node]) => [key, allActive(node)]));
}
