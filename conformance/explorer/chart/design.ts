/**
 * A chart as it looks in a user's design.
 *
 * @module
 */
import type { Chart, ChartState, ChartTransition } from "./chart.ts";
import { type DefinedDesign } from "../../../spec/verification.ts";

/**
 * Marks the guards and actions that a design replaces. The descriptions tell of Aurora's rules and
 * numbers, so they give way to the names of guards and actions.
 */
export function chartOfDesign({ name, root }: Chart, design: DefinedDesign): Chart {
  const marked = (state: string, text: string) => {
    // The id of a state begins with the name of its machine.
    const [machine] = state.split(".");
    const isReplaced = (rule: string) => design.replaces.includes(`${machine}.${rule}`);
    return text.replace(/\w+/g, (rule) => isReplaced(rule) ? `${rule} (replaced)` : rule);
  };
  const transitionOf = ({ description: _, ...one }: ChartTransition): ChartTransition => ({
    ...one,
    ...one.guard && { guard: marked(one.source, one.guard) },
    actions: one.actions.map((action) => marked(one.source, action)),
  });
  const stateOf = ({ description: _, ...one }: ChartState): ChartState => ({
    ...one,
    entry: one.entry.map((action) => marked(one.id, action)),
    exit: one.exit.map((action) => marked(one.id, action)),
    transitions: one.transitions.map(transitionOf),
    states: one.states.map(stateOf),
  });
  const quorums = design.shape ? ` Quorums: ${design.shape.summary}.` : "";
  const description = `${design.summary}${quorums}`.trim();
  return { name: `${name}, design ${design.name}`, root: { ...stateOf(root), description } };
}
