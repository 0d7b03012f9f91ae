/**
 * Renders a chart in DOT, the language of Graphviz.
 *
 * A state with children becomes a cluster. Graphviz connects only nodes, so an arrow to a cluster
 * points at the cluster's start dot and is clipped at the cluster's border.
 *
 * @module
 */
import {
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
} from "./chart.ts";
import { LIGHT, xmlEscaped } from "./svg.ts";
import { arrowLines, boxLines, isBold, runsOf, type TextLine } from "./text_layout.ts";

/** The chart as text for Graphviz's `dot`. */
export function toDot(chart: Chart): string {
  const names = identifiers(chart);
  const states = new Map(statesWithin(chart.root).map((state) => [state.id, state]));
  const arrows = [...states.values()].flatMap((state) => arrowsText(state, states, names));
  const font = "fontname=Helvetica, fontsize=11";
  const lines = [
    `graph [compound=true, newrank=true, ranksep=0.3, labeljust=l, color="${LIGHT.border}", ${font}]`,
    `node [shape=box, style="rounded,filled", color="${LIGHT.border}", fillcolor="${LIGHT.box}", ${font}]`,
    `edge [color="${LIGHT.wire}", arrowsize=0.7, ${font}]`,
    ...stateText(chart.root, names, false, arrows),
  ];
  const graph = block(`digraph "${names.of(chart.root.id)}"`, lines);
  return ["// A state chart by Redoubt", ...graph, ""].join("\n");
}

function block(head: string, lines: readonly string[]): string[] {
  return [`${head} {`, ...lines.map((line) => `  ${line}`), "}"];
}

const POINT = `shape=point, width=0.12, fillcolor="${LIGHT.wire}"`;

function stateText(
  state: ChartState,
  names: Identifiers,
  isRegion: boolean,
  arrows: readonly string[] = [],
): string[] {
  const { kind, states } = state;
  const name = names.of(state.id);
  const text = label(boxLines(state, boxRows(state)));
  if (states.length === 0) return [`"${name}" [${text}]`];
  return block(`subgraph cluster_${name}`, [
    `graph [${text}, style="rounded${isRegion ? ",dashed" : ""}", margin=14]`,
    `"${name}" [${POINT}${kind === "parallel" ? ", style=invis" : ""}]`,
    ...leadsInside(state)
      ? [`"any ${name}" [label="any state", style="rounded,dotted", height=0.3]`]
      : [],
    ...states.flatMap((child) => stateText(child, names, kind === "parallel")),
    ...arrows,
  ]);
}

function arrowsText(
  source: ChartState,
  states: ReadonlyMap<string, ChartState>,
  names: Identifiers,
): string[] {
  const name = names.of(source.id);
  const border = (end: string, { id, states }: ChartState) =>
    states.length > 0 ? [`${end}=cluster_${names.of(id)}`, "minlen=2"] : [];
  const edge = (from: string, to: string, attributes: readonly string[]) =>
    `"${from}" -> "${to}"${
      attributes.length > 0 ? ` [${[...new Set(attributes)].join(", ")}]` : ""
    }`;
  const edgeTo = (from: string, id: string, attributes: readonly string[]) =>
    edge(from, names.of(id), [...attributes, ...border("lhead", states.get(id)!)]);
  const arrow = (transition: ChartTransition) => {
    const target = transition.targets[0]!;
    const text = label(arrowLines([transition]));
    return isInside(source, target)
      ? edgeTo(`any ${name}`, target, [text])
      : edgeTo(name, target, [text, ...border("ltail", source)]);
  };
  const regions = source.kind === "parallel" ? source.states : [];
  return [
    // Invisible edges keep the regions level, just below the arrows that enter their parent.
    ...regions.map(({ id }) => edge(name, names.of(id), ["style=invis"])),
    ...(source.initial ?? []).map((id) => edgeTo(name, id, [])),
    ...outgoingArrows(source).map(arrow),
  ];
}

function label(lines: readonly TextLine[]): string {
  const texts = lines.map(({ spans, indent }) =>
    (indent > 0 ? "    " : "") + runsOf(spans).map(({ role, text }) => {
      // Escape backslashes: Graphviz expands \N to the node's name even in HTML labels.
      const words = ` ${xmlEscaped(text.replace(/\s/g, " ")).replaceAll("\\", "\\\\")}`;
      const colour = LIGHT[role === "note" ? "quiet" : role];
      return `<font color="${colour}">${isBold(role) ? `<b>${words}</b>` : words}</font>`;
    }).join("")
  );
  return `label=<${texts.map((text) => `${text} <br align="left"/>`).join("")}>`;
}
