/**
 * Computes the layout of a chart as plain coordinates, shared by the explorer, images and tests.
 *
 * @module
 */
import type { ELK, ElkEdgeSection, ElkExtendedEdge, ElkNode } from "elkjs/lib/elk.bundled.js";
import {
  boxRows,
  type Chart,
  type ChartState,
  type ChartTransition,
  isInside,
  labelOf,
  leadsInside,
  outgoingArrows,
  statesWithin,
} from "./chart.ts";
import { packed } from "./packing.ts";
import {
  type Area,
  type Box,
  MARGIN,
  type Mark,
  type Picture,
  type Point,
  type Wire,
} from "./picture.ts";
import { arrowLines, boxLines, type TextLine, textSize } from "./text_layout.ts";

/** The width at which GitHub shows an image in a README. Unit: pixels. */
const README_WIDTH = 880;

/** The choices that shape a layout. Unit: pixels. */
interface Style {
  /** The main direction of the arrows. */
  readonly direction: "DOWN" | "RIGHT";
  /** The width at which the text in a state's box is wrapped. */
  readonly text: number;
  /** The width at which the label of an arrow is wrapped. */
  readonly label: number;
  /** The room around the children of a state, and between a state and the next label. */
  readonly gap: number;
}

const WHOLE: Style = { direction: "DOWN", text: 330, label: 180, gap: 16 };

/** The styles that are tried for each part of a brief chart, from wide to narrow. */
const BRIEF: readonly Style[] = [
  { direction: "DOWN", text: 260, label: 200, gap: 10 },
  { direction: "DOWN", text: 220, label: 140, gap: 10 },
  { direction: "DOWN", text: 180, label: 104, gap: 10 },
  { direction: "DOWN", text: 140, label: 80, gap: 8 },
];

/**
 * Lays out a chart top-down and left-to-right, and returns the layout that can be shown larger on a
 * page of the given width. On a tie, returns the shorter layout. The parts of a brief chart are laid
 * out one by one, and then packed.
 */
export async function layoutChart(chart: Chart, pageWidth = README_WIDTH): Promise<Picture> {
  if (chart.isBrief) {
    const layoutsOf = (root: ChartState) =>
      Promise.all(BRIEF.map((style) => layoutInStyle({ ...chart, root }, style)));
    return packed(chart, await Promise.all(chart.root.states.map(layoutsOf)), pageWidth);
  }
  const down = await layoutInStyle(chart, WHOLE);
  const right = await layoutInStyle(chart, { ...WHOLE, direction: "RIGHT" });
  const shrink = ({ width }: Picture) => Math.max(1, width / pageWidth);
  const better = shrink(right) - shrink(down) || right.height - down.height;
  return better < 0 ? right : down;
}

async function layoutInStyle(chart: Chart, style: Style): Promise<Picture> {
  let spread: ExtraWidths = new Map();
  for (;;) {
    const graph = elkGraph(chart, style, spread);
    const picture = pictureOf(chart, graph, await runElk(graph.elk));
    // ELK sizes a parent state by its children only, so its own text may need more width.
    const narrow = picture.boxes.filter((box) => missingWidth(box) > 0);
    if (narrow.length === 0) return picture;
    const more = narrow.map((box) =>
      [box.state.id, (spread.get(box.state.id) ?? 0) + missingWidth(box)] as const
    );
    spread = new Map([...spread, ...more]);
  }
}

/** The only instance of ELK. Each new instance would set up all of its algorithms again. */
let elk: Promise<ELK> | undefined;

async function runElk(graph: ElkNode): Promise<ElkNode> {
  // Load ELK on demand: it is large, and most commands draw nothing.
  elk ??= import("elkjs/lib/elk.bundled.js").then((elkjs) => new elkjs.default.default());
  return await (await elk).layout(graph);
}

function missingWidth({ lines, width, state }: Box): number {
  return state.states.length > 0 ? Math.ceil(textSize(lines).width + 2 * MARGIN - width) : 0;
}

function pictureOf(chart: Chart, graph: ElkChart, laidOut: ElkNode): Picture {
  const boxes = boxesIn(chart.root, nodesById(laidOut), graph, 0, false);
  return {
    name: chart.name,
    heading: [],
    ...areaOf(laidOut),
    boxes,
    marks: marksIn(laidOut, graph),
    wires: (laidOut.edges ?? []).map((edge) => wireOf(edge, graph)),
  };
}

function areaOf({ x = 0, y = 0, width = 0, height = 0 }: Partial<Area>): Area {
  return { x: round(x), y: round(y), width: round(width), height: round(height) };
}

// Rounds to half pixels, which keeps lines sharp and files small.
function round(value: number): number {
  return Math.round(value * 2) / 2;
}

function nodesById(node: ElkNode): Map<string, ElkNode> {
  const inside = (node.children ?? []).flatMap((child) => [...nodesById(child)]);
  return new Map([[node.id, node], ...inside]);
}

function boxesIn(
  state: ChartState,
  nodes: ReadonlyMap<string, ElkNode>,
  graph: ElkChart,
  depth: number,
  region: boolean,
): Box[] {
  const lines = graph.texts.get(state.id)!;
  const box: Box = { state, lines, depth, region, ...areaOf(nodes.get(state.id) as Area) };
  const parallel = state.kind === "parallel";
  const inside = state.states.map((child) => boxesIn(child, nodes, graph, depth + 1, parallel));
  return [box, ...inside.flat()];
}

function marksIn(root: ElkNode, graph: ElkChart): Mark[] {
  return [...nodesById(root)].flatMap(([id, node]): Mark[] => {
    const [, kind] = /#(start|any)$/.exec(id) ?? [];
    return kind === undefined || graph.texts.has(id)
      ? []
      : [{ kind: kind as Mark["kind"], ...areaOf(node as Area) }];
  });
}

function wireOf(edge: ElkExtendedEdge, graph: ElkChart): Wire {
  const { transitions, lines } = graph.meanings.get(edge.id)!;
  const [label] = edge.labels ?? [];
  return {
    points: (edge.sections ?? []).flatMap(pointsOf),
    transitions,
    ...label !== undefined && { label: { lines, ...areaOf(label as Area) } },
  };
}

function pointsOf({ startPoint, bendPoints = [], endPoint }: ElkEdgeSection): Point[] {
  const points: Point[] = [];
  for (const { x, y } of [startPoint, ...bendPoints, endPoint]) {
    const before = points.at(-1);
    points.push({ x: aligned(round(x), before?.x), y: aligned(round(y), before?.y) });
  }
  return points;
}

// Snaps a coordinate to the previous point's, so that rounding does not skew a straight line.
function aligned(value: number, before = Number.NaN): number {
  return Math.abs(value - before) < 1 ? before : value;
}

// Conversion of a chart to ELK's input graph.

/** The transitions and label that an ELK edge represents. */
interface EdgeMeaning {
  /** The transitions that are drawn as this edge. */
  readonly transitions: readonly ChartTransition[];
  /** The label of the edge. */
  readonly lines: readonly TextLine[];
}

/** An ELK graph, with the text of its nodes and edges. */
interface ElkChart {
  /** The input for ELK. The root node is the machine. */
  readonly elk: ElkNode;
  /** The text of each state, by the state's id. */
  readonly texts: ReadonlyMap<string, readonly TextLine[]>;
  /** The transitions and label of each edge, by the edge's id. */
  readonly meanings: ReadonlyMap<string, EdgeMeaning>;
}

/** The extra width that each state needs for its own text, by state id. Unit: pixels. */
type ExtraWidths = ReadonlyMap<string, number>;

const START_DOT = 12;
/** The size of the box that represents any child of a state. Unit: pixels. */
const ANY_STATE_BOX = { width: 68, height: 24 };

/** The graph of a chart: one node for each state and mark; one edge for each bundle of arrows. */
function elkGraph(chart: Chart, style: Style, spread: ExtraWidths): ElkChart {
  const states = statesWithin(chart.root);
  const texts = new Map(
    states.map((state) => [state.id, boxLines(state, boxRows(state, chart), style.text)]),
  );
  const graph = new GraphBuilder(chart, texts, style, spread);
  const root = graph.node(chart.root);
  states.forEach((state) => graph.arrows(state));
  const elk = { ...root, children: root.children ?? [], edges: graph.edges };
  return { elk, texts, meanings: graph.meanings };
}

// The ELK options for one parent state. Nested graphs do not inherit options in ELK.
function layoutOptions({ direction, gap }: Style): Record<string, string> {
  return {
    "elk.algorithm": "layered",
    "elk.direction": direction,
    "elk.hierarchyHandling": "INCLUDE_CHILDREN",
    "elk.edgeRouting": "ORTHOGONAL",
    "elk.json.edgeCoords": "ROOT",
    "elk.json.shapeCoords": "ROOT",
    "elk.spacing.nodeNode": "24",
    "elk.spacing.edgeNode": "16",
    "elk.spacing.edgeEdge": "12",
    "elk.spacing.edgeLabel": "4",
    "elk.layered.spacing.nodeNodeBetweenLayers": `${gap}`,
    "elk.layered.spacing.edgeNodeBetweenLayers": "12",
    "elk.layered.spacing.edgeEdgeBetweenLayers": "10",
    // Break cycles depth-first, so that states appear in the order in which they are reached.
    "elk.layered.cycleBreaking.strategy": "DEPTH_FIRST",
  };
}

/** The most arrows that get the thorough layout, whose time grows faster than their square. */
const THOROUGH_ARROWS = 50;

/** The ELK options that trade time for straight arrows and few crossings. */
function effortOptions({ root }: Chart): Record<string, string> {
  const isThorough = statesWithin(root).flatMap(outgoingArrows).length <= THOROUGH_ARROWS;
  return {
    "elk.layered.nodePlacement.strategy": isThorough ? "NETWORK_SIMPLEX" : "BRANDES_KOEPF",
    "elk.layered.thoroughness": isThorough ? "30" : "7",
  };
}

class GraphBuilder {
  readonly edges: ElkExtendedEdge[] = [];
  readonly meanings = new Map<string, EdgeMeaning>();
  readonly #options: Record<string, string>;

  constructor(
    readonly chart: Chart,
    readonly texts: ReadonlyMap<string, readonly TextLine[]>,
    readonly style: Style,
    readonly spread: ExtraWidths,
  ) {
    this.#options = { ...layoutOptions(style), ...effortOptions(chart) };
  }

  node(state: ChartState): ElkNode {
    const { width, height } = textSize(this.texts.get(state.id)!);
    const wide = width + 2 * MARGIN;
    const high = height + MARGIN;
    if (state.states.length === 0) {
      return { id: state.id, width: Math.max(wide, 60), height: Math.max(high, 34) };
    }
    const { gap } = this.style;
    const side = gap + (this.spread.get(state.id) ?? 0) / 2;
    return {
      id: state.id,
      layoutOptions: {
        ...this.#options,
        "elk.padding": `[top=${high + gap - 2},left=${side},bottom=${gap},right=${side}]`,
      },
      children: [...this.marks(state), ...state.states.map((child) => this.node(child))],
    };
  }

  marks(state: ChartState): ElkNode[] {
    const { id, initial = [] } = state;
    const dot = `${id}#start`;
    initial.forEach((target) => this.edge(dot, target, { transitions: [], lines: [] }));
    return [
      ...initial.length > 0 ? [{ id: dot, width: START_DOT, height: START_DOT }] : [],
      ...leadsInside(state) ? [{ id: anyStateId(id), ...ANY_STATE_BOX }] : [],
    ];
  }

  arrows(state: ChartState): void {
    // Draw transitions between the same two states as one arrow with a combined label.
    for (
      const [target, transitions] of Map.groupBy(outgoingArrows(state), (one) => one.targets[0]!)
    ) {
      const from = isInside(state, target) ? anyStateId(state.id) : state.id;
      const labels = transitions.map((transition) => labelOf(transition, this.chart));
      this.edge(from, target, {
        transitions,
        lines: arrowLines(labels, this.style.label),
      });
    }
  }

  edge(source: string, target: string, meant: EdgeMeaning): void {
    const id = `#edge${this.edges.length}`;
    const { width, height } = textSize(meant.lines);
    const label = { id: `${id}text`, text: " ", width: width + 8, height: height + 2 };
    this.meanings.set(id, meant);
    this.edges.push({
      id,
      sources: [source],
      targets: [target],
      layoutOptions: { "elk.edgeLabels.inline": "true" },
      labels: meant.lines.length > 0
        ? [{ ...label, layoutOptions: { "elk.edgeLabels.inline": "true" } }]
        : [],
    });
  }
}

function anyStateId(id: string): string {
  return `${id}#any`;
}
