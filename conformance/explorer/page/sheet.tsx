/**
 * Shows a chart with its occupied states and its latest transitions highlighted. The chart can be
 * zoomed and panned, and clicking a transition takes it.
 *
 * @module
 */
import { select } from "d3-selection";
import { zoom, zoomIdentity } from "d3-zoom";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { type Chart, type ChartTransition, statesWithin } from "../chart/chart.ts";
import type { Occupants } from "../stage.ts";
import { layout, useAnswer } from "./hooks.ts";
import { Button, Loading, Problem } from "./parts.tsx";

/** What a click on a transition does. */
export interface Offer {
  readonly tip: string;
  take(): void;
}

interface SheetProps {
  /** The chart; undefined while it loads. */
  readonly chart: Chart | undefined;
  readonly occupants: Occupants;
  /** The ids of the transitions that were just taken. */
  readonly taken: readonly string[];
  /** The guards that block transitions, as text. */
  readonly refusing?: readonly string[];
  /** Returns what a click does on a transition that leaves an occupied state, if anything. */
  readonly offerFor: (transition: ChartTransition) => Offer | undefined;
}

/** The laid-out charts, by the id of their root. */
const drawings = new Map<string, Promise<HTMLElement>>();

async function draw(chart: Chart): Promise<HTMLElement> {
  const svg = await layout.toSvg(chart);
  // Remove the SVG's style: the page has it already, and its security policy allows no other. Wrap
  // each word of a guard in an element, so that only the failing part is struck through.
  const innerHTML = svg.replace(/<(style|title)>.*?<\/\1>/gs, "").replace(
    /(?<=<tspan class="guard">)[^<]+/g,
    (text) => text.replace(/(?<![&\w])\w+/g, "<tspan>$&</tspan>"),
  ).replace('role="img"', 'role="group"');
  return Object.assign(document.createElement("div"), { innerHTML });
}

function drawingOf(chart: Chart): Promise<HTMLElement> {
  if (!drawings.has(chart.root.id)) drawings.set(chart.root.id, draw(chart));
  return drawings.get(chart.root.id)!;
}

/** The least scale at which the text of a chart is easy to read and to click. */
const READABLE = 0.85;

/**
 * The least scale at which a chart opens. A narrow window would show too small a part of a readable
 * chart, so there a chart opens whole.
 */
function openingScale(): number {
  return matchMedia("(width < 1000px)").matches ? 0 : READABLE;
}

const PANS: Readonly<Record<string, [x: number, y: number]>> = {
  ArrowUp: [0, 60],
  ArrowDown: [0, -60],
  ArrowLeft: [60, 0],
  ArrowRight: [-60, 0],
};

export function Sheet({ chart, occupants, taken, refusing = [], offerFor }: SheetProps) {
  const { key, value: drawing, error } = useAnswer(
    chart?.root.id,
    async () => chart && await drawingOf(chart),
  );
  const isDrawn = chart !== undefined && key === chart.root.id;
  const { sheet, scaleBy, moveBy, fit } = useZoom();
  const enabled = (chart ? statesWithin(chart.root) : []).filter(({ id }) => id in occupants)
    .flatMap(({ transitions }) => transitions);
  const offers = new Map(enabled.map((transition) => [transition.id, offerFor(transition)]));
  useLayoutEffect(() => {
    if (!drawing || !isDrawn) return;
    const isAnother = drawing.parentNode !== sheet.current;
    if (isAnother) sheet.current!.replaceChildren(drawing);
    showOccupants(drawing, occupants);
    showTransitions(drawing, taken, offers, refusing);
    if (isAnother) fit(openingScale());
  });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => fit(openingScale()));
    observer.observe(sheet.current!);
    return () => observer.disconnect();
  }, []);
  const choose = ({ target }: Event) => {
    const label = (target as Element).closest<SVGElement>("[data-transition]");
    offers.get(label?.dataset.transition ?? "")?.take();
  };
  const onKey = (event: KeyboardEvent) => {
    if (event.key === "Enter" || event.key === " ") return choose(event);
    if (event.target !== sheet.current || !PANS[event.key]) return;
    event.stopPropagation();
    event.preventDefault();
    moveBy(...PANS[event.key]!);
  };
  return (
    <>
      {error && <Problem>{error}</Problem>}
      {!isDrawn && <Loading>Drawing the chart…</Loading>}
      <div class="zoom">
        <Button label="Zoom in" action={() => scaleBy(1.5)}>+</Button>
        <Button label="Zoom out" action={() => scaleBy(1 / 1.5)}>−</Button>
        <Button action={() => fit()}>Fit</Button>
      </div>
      <div
        class="sheet"
        tabIndex={0}
        ref={sheet}
        aria-busy={!isDrawn}
        onClick={choose}
        onKeyDown={onKey}
      />
    </>
  );
}

/** The number of occupants up to which a state names them. Above it, the state counts them. */
const NAMED_OCCUPANTS = 6;

/** Highlights the occupied states, and labels each innermost state with its occupants. */
function showOccupants(drawing: Element, occupants: Occupants): void {
  for (const old of drawing.querySelectorAll(".occupants")) old.remove();
  for (const state of drawing.querySelectorAll<SVGElement>("[data-state]")) {
    const own = occupants[state.dataset.state!];
    state.classList.toggle("active", own !== undefined);
    const names = (own ?? []).map(({ label }) => label).filter(Boolean);
    const box = state.querySelector<SVGRectElement>(".box");
    const text = names.length > NAMED_OCCUPANTS ? `× ${names.length}` : names.join(", ");
    if (box && text) addBadge(box, text);
  }
}

/** Draws a badge on the top right corner of a state's box, above all arrows. */
function addBadge(box: SVGRectElement, text: string): void {
  const add = <Shape extends SVGElement>(parent: Element, tag: string, attributes: object) => {
    const shape = document.createElementNS(box.namespaceURI, tag) as Shape;
    for (const [name, value] of Object.entries(attributes)) shape.setAttribute(name, `${value}`);
    return parent.appendChild(shape);
  };
  const right = box.x.baseVal.value + box.width.baseVal.value + 6;
  const top = box.y.baseVal.value - 9;
  const { state } = box.parentElement!.dataset;
  const badge = add(box.ownerSVGElement!, "g", { class: "occupants", "data-of": state });
  const pill = add(badge, "rect", { y: top, height: 16, rx: 8 });
  const words = add<SVGTextElement>(badge, "text", { x: right - 6, y: top + 12 });
  words.textContent = text;
  const width = words.getComputedTextLength() + 12;
  pill.setAttribute("x", `${right - width}`);
  pill.setAttribute("width", `${width}`);
}

/**
 * Highlights the taken transitions, and makes a button of each offered one. `offers` has a key for
 * every transition of an occupied state.
 */
function showTransitions(
  drawing: Element,
  taken: readonly string[],
  offers: ReadonlyMap<string, Offer | undefined>,
  refusing: readonly string[],
): void {
  for (const arrow of drawing.querySelectorAll<SVGElement>("[data-arrow]")) {
    const ids = arrow.dataset.arrow!.split("\n");
    arrow.classList.toggle("taken", ids.some((id) => taken.includes(id)));
  }
  const refusingWords = refusing.flatMap((guard) => guard.split(/\W+/));
  for (const label of drawing.querySelectorAll<SVGElement>("[data-transition]")) {
    const id = label.dataset.transition!;
    const offer = offers.get(id);
    label.classList.toggle("taken", taken.includes(id));
    const attributes = { role: "button", tabindex: "0", "data-tip": offer?.tip };
    for (const [name, value] of Object.entries(attributes)) {
      if (offer) label.setAttribute(name, value!);
      else label.removeAttribute(name);
    }
    for (const word of label.querySelectorAll(".guard > tspan")) {
      word.classList.toggle("refuses", offers.has(id) && refusingWords.includes(word.textContent));
    }
  }
}

/** Adds zooming and panning to the first child of the chart's container. */
function useZoom() {
  const sheet = useRef<HTMLDivElement>(null);
  const drawing = () => sheet.current!.firstElementChild as HTMLElement;
  const zoomer = useMemo(
    () =>
      zoom().scaleExtent([0.1, 4]).on(
        "zoom",
        ({ transform: { x, y, k } }: { transform: typeof zoomIdentity }) => {
          if (drawing()) drawing().style.transform = `translate(${x}px, ${y}px) scale(${k})`;
        },
      ),
    [],
  );
  useLayoutEffect(() => {
    select(sheet.current).call(zoomer);
  }, []);
  return {
    sheet,
    scaleBy: (factor: number) => select(sheet.current).call(zoomer.scaleBy, factor),
    moveBy: (x: number, y: number) => select(sheet.current).call(zoomer.translateBy, x, y),
    /**
     * Fits the whole chart. If that needs a scale below `leastScale`, centres the active state at
     * `leastScale` instead.
     */
    fit(leastScale = 0) {
      if (!drawing()) return;
      const outer = sheet.current!.getBoundingClientRect();
      const whole = drawing().getBoundingClientRect();
      const now = whole.width / drawing().offsetWidth;
      const fitted = Math.min(
        1.5,
        now * outer.width / whole.width,
        now * outer.height / whole.height,
      );
      const lit = [...drawing().querySelectorAll(".active")].at(-1);
      const { x, y, width, height } = fitted < leastScale && lit
        ? lit.getBoundingClientRect()
        : whole;
      const centred = zoomIdentity.translate(outer.width / 2, outer.height / 2).scale(
        Math.max(fitted, leastScale),
      )
        .translate((whole.x - x - width / 2) / now, (whole.y - y - height / 2) / now);
      select(sheet.current).call(zoomer.transform, centred);
    },
  };
}
