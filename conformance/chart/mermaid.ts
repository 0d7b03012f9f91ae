/**
 * Renders a chart as a Mermaid `stateDiagram-v2`, which GitHub draws in a README.
 *
 * Mermaid cannot draw an arrow between a state and its descendant, or put text in the box of a
 * parent state. An extra box, named "all of" the parent, represents the parent in those cases.
 *
 * @module
 */
import {
  type BoxRow,
  boxRows,
  type Chart,
  type ChartState,
  type ChartTransition,
  type Identifiers,
  identifiers,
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
  // Mermaid supports regions only inside a state, so a parallel root needs its own box.
  const states = (chart.root.kind === "compound" ? insideOf : stateText)(chart.root, names);
  return [
    "---",
    `title: ${yamlText(chart.name)}`,
    "---",
    "stateDiagram-v2",
    ...indent(states),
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
  if (lacksDashes(state)) {
    const regions = state.states.filter(({ kind }) => kind !== "history");
    return [...regions.map(({ id }) => `[*] --> ${names.of(id)}`), ...parts.flat()];
  }
  // Two dashes keep the regions of a parallel state apart.
  return parts.flatMap((part, n) => n > 0 ? ["--", ...part] : part);
}

// Must the `--` separators between this state's regions be omitted? Mermaid 11 throws when it lays
// out separated regions with nested states, and would draw a history state as a region.
function lacksDashes({ kind, states }: ChartState): boolean {
  return kind === "parallel" &&
    states.some((child) =>
      child.kind === "history" || child.states.some((inner) => inner.states.length > 0)
    );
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
    const kind = lacksDashes(state) ? " (parallel)" : "";
    return [
      `state "${mermaidEscaped(state.key)}${kind}" as ${name} {`,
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
  const targets = arrow.targets.flatMap((id) =>
    entryPoints(states.find((state) => state.id === id)!, source)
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
  const split = names.fresh("split");
  return [
    `state ${split} <<fork>>`,
    `${from} --> ${split}${label}`,
    ...targets.map((to) => `${split} --> ${names.of(to)}`),
  ];
}

// Returns the states where an arrow ends. An arrow to an ancestor ends at its initial states.
function entryPoints(target: ChartState, source: ChartState): readonly string[] {
  if (target !== source && !isInside(target, source.id)) return [target.id];
  const first = target.states.filter(({ id, kind }) =>
    target.initial?.includes(id) ?? kind !== "history"
  );
  return first.length === 0 ? [target.id] : first.flatMap((state) => entryPoints(state, source));
}

// Escaping of names and text for Mermaid.

/** The Mermaid identifiers of the states of one chart. */
interface MermaidNames extends Identifiers {
  /** Returns the identifier of a state's "all of" box. */
  allOf(id: string): string;
}

const RESERVED = new RegExp(
  `^(${
    [
      // Mermaid's keywords are case-insensitive, and "direction" matches even as a suffix.
      "accDescr|accTitle|as|class|classDef|click|default|end|fork|hide|href|join|left|note|of",
      "right|scale|state|stateDiagram|style|.*direction",
      // Mermaid's internal names for the diagram and for the two [*] nodes of each state.
      "root|.*_start|.*_end",
      // Mermaid's layout stores states in plain objects, so inherited property names collide.
      "__proto__",
      ...Object.getOwnPropertyNames(Object.prototype),
    ].join("|")
  })$`,
  "i",
);

function mermaidNames(chart: Chart): MermaidNames {
  const names = identifiers(chart, RESERVED);
  const all = new Map(
    statesWithin(chart.root).map(({ id }) => [
      id,
      names.fresh(id === chart.root.id ? "all" : `${names.of(id)}_all`),
    ]),
  );
  return { ...names, allOf: (id) => all.get(id)! };
}

function yamlText(text: string): string {
  if (/^(?!(true|false|null)$)[a-z]\w*( \w+)*$/i.test(text)) return text;
  return JSON.stringify(text).replace(
    /[<%\x7f-\x9f]/g,
    (char) => `\\x${char.charCodeAt(0).toString(16)}`,
  );
}

/** Joins text into one line and escapes the special characters of Mermaid, Markdown and HTML. */
function mermaidEscaped(text: string): string {
  const named: Record<string, string> = { "<": "lt", ">": "gt", "&": "amp", '"': "quot" };
  return (text.replace(/[\s\p{Cc}]+/gu, " ").trim() || " ").replace(
    /[<>&"#:;%{}\\`*~$]|\b_|_\b|^[-+ ]|(?<=^\d+)[.)]|(?<=\[)\[|(?<=\])\(|d(?=irection( TB| BT| LR| RL|$))/gi,
    (char) => `#${named[char] ?? char.charCodeAt(0)};`,
  );
}
