/**
 * Renders a chart as a Mermaid `stateDiagram-v2`, which GitHub draws in a README.
 *
 * Mermaid cannot draw an arrow between a state and its descendant, or put text in the box of a
 * parent state. An extra box, named "all of" the parent, represents the parent in those cases.
 *
 * @module
 */
import {
  boxRows,
  type Chart,
  type ChartState,
  type ChartTransition,
  isInside,
  type Label,
  labelOf,
  leadsInside,
  outgoingArrows,
  statesWithin,
} from "./chart.ts";

/** The chart as Mermaid text that ends with a newline: states first, then the arrows. */
export function toMermaid(chart: Chart): string {
  const names = mermaidNames(chart);
  const arrows = statesWithin(chart.root).flatMap((source) =>
    outgoingArrows(source).map((arrow) => arrowText(source, arrow, chart, names))
  );
  return [
    "---",
    `title: ${yamlText(chart.name)}`,
    "---",
    "stateDiagram-v2",
    ...indent(rootText(chart, names)),
    ...indent(arrows),
    "",
  ].join("\n");
}

function rootText(chart: Chart, names: MermaidNames): string[] {
  const { root, isBrief } = chart;
  if (isBrief) {
    const parts = root.states.flatMap((part) => stateText(part, chart, names));
    return [...parts, ...noteText(names.of(root.states[0]!.id), root)];
  }
  // Mermaid supports regions only inside a state, so a parallel root needs its own box.
  return (root.kind === "compound" ? insideOf : stateText)(root, chart, names);
}

/** A note with the description of a state, beside the box with this name. */
function noteText(name: string, { description }: ChartState): string[] {
  return description ? [`note right of ${name} : ${mermaidEscaped(description)}`] : [];
}

function indent(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function insideOf(state: ChartState, chart: Chart, names: MermaidNames): string[] {
  const parts = [
    wholeStateText(state, chart, names),
    ...state.states.map((child) => stateText(child, chart, names)),
  ]
    .filter((part) => part.length > 0);
  const start = (id: string) => `[*] --> ${names.of(id)}`;
  if (state.kind !== "parallel") return [...(state.initial ?? []).map(start), ...parts.flat()];
  if (lacksDashes(state)) return [...state.states.map(({ id }) => start(id)), ...parts.flat()];
  // Two dashes keep the regions of a parallel state apart.
  return parts.flatMap((part, n) => n > 0 ? ["--", ...part] : part);
}

// Must the `--` separators between this state's regions be omitted? Mermaid 11 throws when it lays
// out separated regions with nested states.
function lacksDashes({ kind, states }: ChartState): boolean {
  return kind === "parallel" &&
    states.some((child) => child.states.some((inner) => inner.states.length > 0));
}

function wholeStateText(state: ChartState, chart: Chart, names: MermaidNames): string[] {
  const rows = boxRows(state, chart).map(rowText);
  if (rows.length === 0 && !leadsInside(state)) return [];
  return boxText(`all of ${state.key}`, names.allOf(state.id), rows);
}

function stateText(state: ChartState, chart: Chart, names: MermaidNames): string[] {
  const name = names.of(state.id);
  if (state.states.length > 0) {
    const kind = lacksDashes(state) ? " (parallel)" : "";
    return [
      `state "${mermaidEscaped(state.key)}${kind}" as ${name} {`,
      ...indent(insideOf(state, chart, names)),
      "}",
      ...noteText(name, state),
    ];
  }
  const notes = state.description ? [state.description] : [];
  return boxText(state.key, name, [...notes, ...boxRows(state, chart).map(rowText)]);
}

function boxText(title: string, name: string, rows: readonly string[]): string[] {
  return [
    `state "${mermaidEscaped(title)}" as ${name}`,
    ...rows.map((row) => `${name} : ${mermaidEscaped(row)}`),
  ];
}

function rowText(row: Label): string {
  if (row.manner === "quiet") return `${row.event} ${row.actions.join(", ")}`;
  const words = labelParts(row).join(row.description === undefined ? " " : " – ");
  return row.manner === "again" ? `${words} (enters again)` : words;
}

/** The trigger, the actions and the description of a label, as far as the label has them. */
function labelParts({ event, guard, actions, description = "" }: Label): string[] {
  const trigger = guard === undefined ? event : `${event} [${guard}]`.trimStart();
  const effect = actions.length > 0 ? `/ ${actions.join(", ")}` : "";
  return [trigger, effect, description].filter((part) => part !== "");
}

function arrowText(
  source: ChartState,
  arrow: ChartTransition,
  chart: Chart,
  names: MermaidNames,
): string {
  const target = arrow.targets[0]!;
  const from = isInside(source, target) ? names.allOf(source.id) : names.of(source.id);
  const label = labelParts(labelOf(arrow, chart)).map(mermaidEscaped).join("<br/>");
  return `${from} --> ${names.of(target)} : ${label}`;
}

// Escaping of names and text for Mermaid.

/** The Mermaid identifiers of the states of one chart. */
interface MermaidNames {
  /** Returns the identifier of a state: its path below the root, joined with underscores. */
  of(id: string): string;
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

/** Creates unique identifiers. A duplicate or a reserved word gets a numeric suffix. */
function mermaidNames({ root }: Chart): MermaidNames {
  const taken = new Set<string>();
  const fresh = (text: string) => {
    const wish = text.replace(/\W+$/, "").replace(/\W+/g, "_").replace(/^(?=\d|$)/, "_");
    let name = wish;
    for (let n = 2; taken.has(name) || RESERVED.test(name); n++) name = `${wish}_${n}`;
    taken.add(name);
    return name;
  };
  const below = (state: ChartState, path: string): [string, string][] =>
    state.states.flatMap((child) => [
      [child.id, fresh(path + child.key)],
      ...below(child, `${path}${child.key}_`),
    ]);
  const names = new Map([...below(root, ""), [root.id, fresh(root.key)]]);
  const all = new Map(
    statesWithin(root).map((
      { id },
    ) => [id, fresh(id === root.id ? "all" : `${names.get(id)}_all`)]),
  );
  return { of: (id) => names.get(id)!, allOf: (id) => all.get(id)! };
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
