import * as fc from "fast-check";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { createMachine, setup } from "xstate";
import { modelMachines } from "./command.ts";
import { arbitraryMachine, awkward, copier } from "./testing/machines.ts";
import { chartOf, statesWithin } from "./chart.ts";
import { layoutChart } from "./layout.ts";
import { mechanismCharts } from "./mechanisms.ts";
import { type Area, type Box, MARGIN, type Picture, type Wire } from "./picture.ts";
import { toSvg, xmlEscaped } from "./svg.ts";
import { textSize, textWidth } from "./text_layout.ts";

const copierSvg = await toSvg(chartOf(copier));

describe("a state chart drawn as SVG is well-formed and shows its whole machine", () => {
  it("the SVG chart of a random state machine is well-formed XML with finite coordinates", async () => {
    const wellFormed = fc.property(arbitraryMachine(), async (machine) => {
      const svg = await toSvg(chartOf(machine));
      readXml(svg);
      assertEquals(svg.match(/NaN|undefined|null|Infinity|\[object/), null);
    });
    await fc.assert(wellFormed, { seed: 21, numRuns: 8 });
  });

  it("drawing the same state chart twice gives byte-identical SVG", async () => {
    assertEquals(await toSvg(chartOf(copier)), copierSvg);
  });

  it("an SVG state chart shows every state, event, guard and action", () => {
    const { root } = chartOf(copier);
    const shown = textOf(copierSvg);
    for (const { key, transitions, entry, exit } of statesWithin(root)) {
      const words = transitions.flatMap((
        { event, guard = "", actions },
      ) => [event, guard, ...actions]);
      for (const word of [key, ...words, ...entry, ...exit]) {
        assert(shown.includes(word), word);
      }
    }
  });

  it("an SVG state chart tags each box with its state's id, so that a page can highlight it", () => {
    const ids = [...copierSvg.matchAll(/data-state="([^"]*)"/g)].map(([, id]) => id!);
    assertEquals(ids, statesWithin(chartOf(copier).root).map(({ id }) => id));
  });

  it("an SVG state chart lists ignored events in the state's box, and draws no arrow for them", () => {
    assert(textOf(copierSvg).includes("ignores block, pause"));
    assertEquals(copierSvg.match(/(?<=data-arrow="copier.idle )[^"]*/g), ["start 1"]);
  });

  it("an SVG state chart escapes the special characters of XML", async () => {
    const svg = await toSvg(chartOf(awkward));
    readXml(svg);
    assert(svg.includes("[a&lt;b]") && svg.includes("awkward &amp; odd"));
    assertEquals(xmlEscaped('<a b="c">&\u0001'), "&lt;a b=&quot;c&quot;&gt;&amp;\ufffd");
  });

  it("an SVG state chart has no scripts or links, and its CSS does not affect the page", () => {
    assertEquals(copierSvg.match(/<script|href|url\(|@import|<image/), null);
    const rules = copierSvg.match(/<style>([^<]*)/)![1]!.matchAll(/([^{}@]+)\{[a-z]/g);
    for (const [, selectors] of rules) {
      for (const one of selectors!.split(",")) assert(one.trim().startsWith(".chart"), one);
    }
  });

  it("the SVG chart of a machine without states lists its events and actions", async () => {
    const machine = setup({ actions: { count: () => {} } })
      .createMachine({ id: "counter", on: { add: { actions: "count" }, stop: {} } });
    const svg = await toSvg(chartOf(machine));
    readXml(svg);
    assert(textOf(svg).includes("add / count") && textOf(svg).includes("ignores stop"));
  });
});

it("the XML check that the SVG tests use rejects malformed documents", () => {
  for (const bad of ["<a><b></a></b>", "<a>", "<a b=c/>", "<a>&</a>", "<a><</a>", "<a/><b/>"]) {
    assertThrows(() => readXml(bad), SyntaxError);
  }
});

function textOf(svg: string): string {
  return svg.replace(/<style>[^]*?<\/style>|<\/?tspan[^>]*>/g, "").replace(/<[^>]*>/g, "\n");
}

/** Parses XML, and throws if it is not well formed. */
function readXml(text: string): void {
  const open: string[] = [];
  const fail = (what: string) => {
    throw new SyntaxError(`${what} within ${open.join(" ")}`);
  };
  let elements = 0;
  const part = /<(\/?)(\w+)((?: [\w:-]+="[^"<]*")*)(\/?)>|([^<]+)|</g;
  for (const [whole, close, name, attributes = "", empty, characters] of text.matchAll(part)) {
    if (/&(?!(?:amp|lt|gt|quot|#\d+);)/.test(attributes + (characters ?? ""))) {
      fail(`bare & in ${whole}`);
    }
    if (characters !== undefined) continue;
    if (name === undefined) fail("a stray <");
    else if (close && open.at(-1) !== name) fail(`</${name}> closes another element`);
    else if (close) open.pop();
    else if (open.length === 0 && elements > 0) fail("a second root");
    else if (!empty) open.push(name);
    elements++;
  }
  if (open.length > 0) fail("the end");
}

const drawn = { ...modelMachines, copier, awkward };

const WIDE = new Set(
  "lifecycle instance primary membership controlPlane recovery writer archiver".split(" "),
);

describe("the layout of a state chart places every state and arrow, and no text or boxes overlap", () => {
  for (const [name, machine] of Object.entries(drawn)) {
    it(`the state chart of the machine ${name} has no overlapping text or boxes`, async () => {
      const picture = await layoutChart(chartOf(machine));
      assertEquals(faults(picture), []);
      // States that all lead back to one state are laid out side by side, as are parallel regions, so some charts are wider.
      assert(picture.width <= 880 || WIDE.has(name), `${picture.width} pixels wide`);
    });
  }

  for (const [name, chart] of Object.entries(mechanismCharts())) {
    it(`the chart of the mechanism ${name} has no overlapping text or boxes`, async () => {
      assertEquals(faults(await layoutChart(chart)), []);
    });
  }

  it("the state chart of a random machine has no overlapping text or boxes", async () => {
    const apart = fc.property(arbitraryMachine(), async (machine) => {
      assertEquals(faults(await layoutChart(chartOf(machine))), []);
    });
    await fc.assert(apart, { seed: 20, numRuns: 20 });
  });

  it("the state chart of a machine with 120 arrows has no overlapping text or boxes", async () => {
    const ring = Object.fromEntries(Array.from({ length: 30 }, (_, nth) => [`s${nth}`, {
      on: { next: `s${(nth + 1) % 30}`, retry: `s${Math.max(0, nth - 1 - nth % 7)}` },
    }]));
    const region = { initial: "s0", states: ring };
    const machine = createMachine({
      id: "rings",
      type: "parallel",
      states: { a: region, b: region },
    });
    assertEquals(faults(await layoutChart(chartOf(machine))), []);
  });

  it("the layout of a state chart has one box for each state, and every transition's arrow", async () => {
    const { boxes, wires } = await layoutChart(chartOf(copier));
    assertEquals(boxes.length, 15);
    assertEquals(new Set(boxes.map(({ state }) => state.id)).size, 15);
    const events = wires.flatMap(({ transitions }) => transitions.map(({ event }) => event));
    assertEquals(
      events.toSorted().join(" "),
      "always block check checked pause resume start stop sum written",
    );
  });

  it("the layout of a state chart places each child state inside its parent's box", async () => {
    const { boxes } = await layoutChart(chartOf(copier));
    const box = (id: string) => boxes.find(({ state }) => state.id === id)!;
    for (const { state } of boxes) {
      for (const child of state.states) assert(holds(box(state.id), box(child.id)), child.id);
    }
  });
});

/** Lists the defects of a layout. */
function faults(picture: Picture): string[] {
  const { boxes, marks, wires } = picture;
  const labels = wires.flatMap(({ label }) => label === undefined ? [] : [label]);
  const solid: Area[] = [...boxes.filter(({ state }) => state.states.length === 0), ...marks];
  const texts: Area[] = [
    ...labels,
    ...boxes.filter(({ state }) => state.states.length > 0).map(header),
  ];
  return [
    ...[picture, ...boxes, ...marks, ...labels].filter((area) => !isReal(area)).map(() =>
      "no number"
    ),
    ...[...solid, ...texts].filter((area) => !holds(picture, area)).map(() => "outside"),
    ...clashes(texts, [...texts, ...solid]),
    ...clashes(solid, solid),
    ...boxes.filter((box) => textSize(box.lines).width + MARGIN > box.width)
      .map(({ state }) => `${state.id} is too narrow`),
    ...labels.filter((label) => !fits(textSize(label.lines), label)).map(() =>
      "a label is too small"
    ),
    ...wires.flatMap((wire) => crossings(wire, solid, labels)),
  ];
}

function isReal({ x, y, width, height }: Area): boolean {
  return [x, y, width, height].every((value) => Number.isFinite(value) && value >= 0);
}

function header({ x, y, lines }: Box): Area {
  return { x: x + MARGIN, y: y + MARGIN / 2, ...textSize(lines) };
}

function holds(outer: Area, inner: Area): boolean {
  return inner.x >= outer.x && inner.y >= outer.y &&
    inner.x + inner.width <= outer.x + outer.width &&
    inner.y + inner.height <= outer.y + outer.height;
}

type Size = Pick<Area, "width" | "height">;

function fits(inner: Size, outer: Size): boolean {
  return inner.width <= outer.width && inner.height <= outer.height;
}

function clashes(some: readonly Area[], others: readonly Area[]): string[] {
  return some.flatMap((a) =>
    others.filter((b) => a !== b && overlap(a, b)).map((b) => `${show(a)} on ${show(b)}`)
  );
}

function overlap(a: Area, b: Area): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width &&
    a.y < b.y + b.height && b.y < a.y + a.height;
}

function crossings({ points, label }: Wire, solid: readonly Area[], labels: readonly Area[]) {
  return points.slice(1).flatMap((to, n) => {
    const from = points[n]!;
    const x = Math.min(from.x, to.x);
    const y = Math.min(from.y, to.y);
    const part = { x, y, width: Math.abs(from.x - to.x), height: Math.abs(from.y - to.y) };
    const straight = part.width === 0 || part.height === 0;
    return [
      ...straight ? [] : [`slanted ${show(part)}`],
      ...clashes([part], [...solid, ...labels.filter((other) => other !== label)].map(shrunk)),
    ];
  });
}

// Shrinks an area by one pixel on each side, because an arrow may touch a border.
function shrunk({ x, y, width, height }: Area): Area {
  return { x: x + 1, y: y + 1, width: width - 2, height: height - 2 };
}

function show({ x, y, width, height }: Area): string {
  return `${x},${y}+${width}x${height}`;
}

describe("the estimated width of text in a state chart leaves enough room for the text", () => {
  it("the estimated width of a chart's text is enough for the font DejaVu Sans", () => {
    assert(textWidth("Will", 1000) >= 989 + 3 * 278);
    assert(textWidth("Will", 1000, true) >= 1103 + 3 * 343);
  });
  it("the estimated width of an unknown character in a chart equals the font size", () => {
    assertEquals(textWidth("↻", 12), 12);
  });
});
