/**
 * A chart as Mermaid text: the `stateDiagram-v2` that GitHub draws in a README.
 *
 * Mermaid cannot draw an arrow between a state and one inside it, nor write into the box of a state
 * that holds others. A box named "all of" it stands in for the outer state there.
 *
 * @module
 */
import {
  type BoxRow,
  boxRows,
  type Chart,
  type ChartState,
  type ChartTransition,
  isInside,
  leadsInside,
  outgoingArrows,
  statesWithin,
  triggerText,
} from "./chart.ts";

/** The chart as Mermaid text that ends with a newline: states first, then the arrows. */
export function toMermaid(chart: Chart): string {
  const names = mermaidNames(chart);
  const arrows = statesWithin(chart.root).flatMap(outgoingArrows);
  return [
    "---",
    `title: ${/^[\w ]+$/.test(chart.name) ? chart.name : JSON.stringify(chart.name)}`,
    "---",
    "stateDiagram-v2",
    ...indent(insideOf(chart.root, names)),
    ...indent(arrows.flatMap((arrow) => arrowText(arrow, chart, names))),
    "",
  ].join("\n");
}

function indent(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function insideOf(state: ChartState, names: MermaidNames): string[] {
  const parts = [
    wholeStateText(state, names),
    ...state.states.map((child) => stateText(child, names)),
  ]
    .filter((part) => part.length > 0);
  if (state.kind !== "parallel") return [...initialArrows(state, names), ...parts.flat()];
  // Two dashes keep the regions of a parallel state apart.
  return parts.flatMap((part, n) => n > 0 ? ["--", ...part] : part);
}

function initialArrows(
  { initial = [], initialActions = [] }: ChartState,
  names: MermaidNames,
): string[] {
  const label = initialActions.length > 0
    ? ` : ${mermaidEscaped(actionsText(initialActions))}`
    : "";
  return initial.map((id) => `[*] --> ${names.of(id)}${label}`);
}

function wholeStateText(state: ChartState, names: MermaidNames): string[] {
  const rows = boxRows(state);
  if (rows.length === 0 && !leadsInside(state)) return [];
  return boxText(`all of ${state.key}`, names.allOf(state.id), rows);
}

function stateText(state: ChartState, names: MermaidNames): string[] {
  const name = names.of(state.id);
  if (state.states.length > 0) {
    return [
      `state "${mermaidEscaped(state.key)}" as ${name} {`,
      ...indent(insideOf(state, names)),
      "}",
    ];
  }
  const title = state.history === undefined
    ? state.key
    : `${state.key} (${state.history === "deep" ? "H*" : "H"})`;
  return [
    ...boxText(title, name, boxRows(state)),
    ...state.kind === "final" ? [`${name} --> [*]`] : [],
  ];
}

function boxText(title: string, name: string, rows: readonly BoxRow[]): string[] {
  return [
    `state "${mermaidEscaped(title)}" as ${name}`,
    ...rows.map((row) => `${name} : ${mermaidEscaped(rowText(row))}`),
  ];
}

function rowText({ event, guard, actions, manner }: BoxRow): string {
  if (manner === "quiet") return `${event} ${actions.join(", ")}`;
  const trigger = guard === undefined ? event : `${event} [${guard}]`;
  const words = actions.length > 0 ? `${trigger} ${actionsText(actions)}` : trigger;
  return manner === "again" ? `${words} (enters again)` : words;
}

function actionsText(actions: readonly string[]): string {
  return `/ ${actions.join(", ")}`;
}

function arrowText(arrow: ChartTransition, chart: Chart, names: MermaidNames): string[] {
  const states = statesWithin(chart.root);
  const source = states.find(({ id }) => id === arrow.source)!;
  const targets = arrow.targets.map((id) =>
    entryPoint(states.find((state) => state.id === id)!, source)
  );
  const from = targets.some((to) => isInside(source, to))
    ? names.allOf(source.id)
    : names.of(source.id);
  const words = [
    triggerText(arrow),
    ...arrow.actions.length > 0 ? [actionsText(arrow.actions)] : [],
  ];
  const label = arrow.event === "" ? "" : ` : ${words.map(mermaidEscaped).join("<br/>")}`;
  if (targets.length === 1) return [`${from} --> ${names.of(targets[0]!)}${label}`];
  const split = names.split();
  return [
    `state ${split} <<fork>>`,
    `${from} --> ${split}${label}`,
    ...targets.map((to) => `${split} --> ${names.of(to)}`),
  ];
}

// An arrow to a state around its own source ends at what that state enters first.
function entryPoint(target: ChartState, source: ChartState): string {
  const [first] = target.initial ?? [];
  return first !== undefined && isInside(target, source.id) ? first : target.id;
}

// Names and text as Mermaid can read them.

/** The names that the states of one chart go by in Mermaid text. */
interface MermaidNames {
  of(id: string): string;
  /** The name of the box that stands for all of a state. */
  allOf(id: string): string;
  /** A new name, for an arrow that leads to several states at once. */
  split(): string;
}

// Words that Mermaid's grammar takes for itself.
const MERMAID_KEYWORDS = [
  ..."accDescr accTitle as class classDef click default direction end fork hide href".split(" "),
  ..."join left note of right scale state stateDiagram style".split(" "),
];

/** Short names without clashes: the path of a state below the machine, with underscores. */
function mermaidNames(chart: Chart): MermaidNames {
  const taken = new Set(MERMAID_KEYWORDS);
  const unused = (wish: string) => {
    let name = wish;
    for (let n = 2; taken.has(name); n++) name = `${wish}_${n}`;
    taken.add(name);
    return name;
  };
  const path = (id: string) =>
    (id.startsWith(`${chart.name}.`) ? id.slice(chart.name.length + 1) : id).replace(/\W/g, "_");
  const ids = statesWithin(chart.root).map(({ id }) => id);
  const names = new Map(ids.map((id) => [id, unused(path(id))]));
  const all = new Map(ids.map((id) => [
    id,
    unused(id === chart.root.id ? "all" : `${names.get(id)}_all`),
  ]));
  return {
    of: (id) => names.get(id)!,
    allOf: (id) => all.get(id)!,
    split: () => unused("split"),
  };
}

/** Text on one line, with all that Mermaid or HTML would read as its own escaped. */
function mermaidEscaped(text: string): string {
  const named: Record<string, string> = { "<": "lt", ">": "gt", "&": "amp", '"': "quot" };
  return text.replace(/\s+/g, " ").replace(
    /[<>&"#:;%{}\\`]/g,
    (char) => `#${named[char] ?? char.charCodeAt(0)};`,
  );
}
