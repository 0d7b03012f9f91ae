/**
 * Shows a machine's chart with the current state and the last step highlighted. The chart can be
 * zoomed and panned, and clicking a transition takes it.
 *
 * @module
 */
import { select } from "d3-selection";
import { zoom, zoomIdentity } from "d3-zoom";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Variant } from "../engine/engine.ts";
import type { ActorFrame, Choice } from "../frame.ts";
import { engine, layout, useAnswer } from "./hooks.ts";
import { Button, explained, Panel, Problem } from "./parts.tsx";

async function draw(variant: Variant, key: string): Promise<HTMLElement> {
  const svg = await layout.toSvg(await engine.chart(variant, key));
  // Remove the SVG's style: the page has it already, and its security policy allows no other. Wrap
  // each word of a guard in an element, so that only the failing part is struck through.
  const innerHTML = svg.replace(/<(style|title)>.*?<\/\1>/gs, "").replace(
    /(?<=<tspan class="guard">)[^<]+/g,
    (text) => text.replace(/(?<![&\w])\w+/g, "<tspan>$&</tspan>"),
  ).replace('role="img"', 'role="group"');
  return Object.assign(document.createElement("div"), { innerHTML });
}

const drawings = new Map<string, Promise<HTMLElement>>();

/** Returns the last actor that changed state, else the last that got an event, else the first. */
function moved(actors: readonly ActorFrame[]): ActorFrame {
  return actors.findLast(({ active, before }) => `${active}` !== `${before}`) ??
    actors.findLast(({ events }) => events.length > 0) ?? actors[0]!;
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

/** The least scale at which the text of a chart is easy to read and to click. */
const READABLE = 0.9;

const PANS: Readonly<Record<string, [x: number, y: number]>> = {
  ArrowUp: [0, 60],
  ArrowDown: [0, -60],
  ArrowLeft: [60, 0],
  ArrowRight: [-60, 0],
};

interface ChartsProps {
  readonly variant: Variant;
  readonly actors: readonly ActorFrame[];
  readonly choices: readonly Choice[];
  readonly take: (move: string) => void;
}

export function Charts({ variant, actors, choices, take }: ChartsProps) {
  const [pinned, pin] = useState("");
  const chosen = actors.find(({ name }) => name === pinned);
  const actor = chosen ?? moved(actors);
  if (!drawings.has(actor.chart)) drawings.set(actor.chart, draw(variant, actor.chart));
  const { key, value: drawing, error } = useAnswer(actor.chart, () => drawings.get(actor.chart)!);
  const { sheet, scaleBy, moveBy, fit } = useZoom();
  useLayoutEffect(() => {
    if (!drawing || key !== actor.chart) return;
    const isAnother = drawing.parentNode !== sheet.current;
    if (isAnother) sheet.current!.replaceChildren(drawing);
    light(drawing, actor);
    if (isAnother) fit(READABLE);
    offer(drawing, actor, choices);
    underlay(drawing);
  }, [drawing, key, actor]);
  const choose = ({ target }: Event) => {
    const { move } = (target as SVGElement).dataset;
    if (move === undefined) return;
    pin(actor.name);
    take(move);
  };
  const onKey = (event: KeyboardEvent) => {
    if (event.key === "Enter" || event.key === " ") return choose(event);
    if (event.target !== sheet.current || !PANS[event.key]) return;
    event.stopPropagation();
    event.preventDefault();
    moveBy(...PANS[event.key]!);
  };
  const tools = (
    <div class="choosers">
      <small>Click an underlined event to take it.</small>
      {actors.length > 1 && (
        <select
          aria-label="Whose chart"
          value={chosen?.name ?? ""}
          onChange={({ currentTarget }) => pin(currentTarget.value)}
        >
          <option value="">Follow the step</option>
          {actors.map(({ name }) => <option key={name}>{name}</option>)}
        </select>
      )}
      <Button label="Zoom in" action={() => scaleBy(1.5)}>+</Button>
      <Button label="Zoom out" action={() => scaleBy(1 / 1.5)}>−</Button>
      <Button action={() => fit()}>Fit</Button>
    </div>
  );
  return (
    <Panel name="charts" title={`The state chart of ${actor.name}`} tools={tools}>
      {error && <Problem>{error}</Problem>}
      <div
        class="sheet"
        tabIndex={0}
        ref={sheet}
        aria-busy={key !== actor.chart}
        onClick={choose}
        onKeyDown={onKey}
      />
      <Details {...actor} />
    </Panel>
  );
}

function Details({ name, context, refusing }: ActorFrame) {
  return (
    <details>
      <summary>
        The context of {name}
        {refusing.length > 0 && ", and the guards that refuse"}
      </summary>
      <div class="inner" tabIndex={0}>
        <ul class="refusing">
          {refusing.map(({ guard, rule = "", moves }) => (
            <li key={guard}>
              <s>{guard}</s>{" "}
              would now refuse “{moves[0]}”{moves.length > 1 && ` and ${moves.length - 1} more`}.
              {" "}
              {explained(rule)}
            </li>
          ))}
        </ul>
        <dl class="context">
          {Object.entries(context).map((
            [field, value],
          ) => [<dt key={field}>{field}</dt>, <dd key={`${field}=`}>{value}</dd>])}
        </dl>
      </div>
    </details>
  );
}

/** Returns the id of the source state of a transition label. */
function sourceOf(text: SVGElement): string {
  const { from, state = "" } = text.closest("g")!.dataset;
  return from ?? state;
}

/** Makes a button of each event that the actor can take now. */
function offer(chart: Element, { name, active }: ActorFrame, choices: readonly Choice[]): void {
  for (const text of chart.querySelectorAll<SVGElement>("tspan.event")) {
    const choice = choices.find(({ events }) =>
      active.includes(sourceOf(text)) &&
      events.some(([actor, event]) => actor === name && event === text.textContent)
    );
    const attributes = {
      role: "button",
      tabindex: "0",
      "data-move": choice?.move,
      "data-tip": `${choice?.who} ${choice?.what}`,
    };
    for (const [attribute, value] of Object.entries(attributes)) {
      if (choice) text.setAttribute(attribute, value!);
      else text.removeAttribute(attribute);
    }
  }
}

function light(chart: Element, { active, before, events, taken, refusing }: ActorFrame): void {
  const mark = (selector: string, name: string, test: (element: SVGElement) => boolean) =>
    chart.querySelectorAll<SVGElement>(selector).forEach((one) =>
      one.classList.toggle(name, test(one))
    );
  /**
   * An arrow may represent several events. If `label` names one of them, consider only that event.
   */
  const isTaken = ({ dataset: { from = "", to, event = "" } }: SVGElement, label = "") => {
    const triggers = event.split("\n").includes(label) ? [label] : event.split("\n");
    const isAutomatic = triggers.includes("always") &&
      !before.includes(to!);
    return before.includes(from) && active.includes(to!) &&
      (isAutomatic || triggers.some((one) => events.includes(one)));
  };
  mark("[data-state]", "active", ({ dataset }) => active.includes(dataset.state!));
  mark("[data-to]", "taken", isTaken);
  mark("tspan.event", "taken", (text) => {
    const arrow = text.closest<SVGElement>("[data-to]");
    if (arrow) return isTaken(arrow, text.textContent);
    const state = sourceOf(text);
    const event = text.textContent;
    const nth = [...text.closest("g")!.querySelectorAll(".event")].filter((one) =>
      one.textContent === event
    ).indexOf(text);
    return taken.some((one) => one.state === state && one.event === event && one.nth === nth);
  });
  mark(
    ".guard > tspan",
    "refuses",
    (text) =>
      active.includes(sourceOf(text)) &&
      refusing.some(({ guard }) => guard.split(/\W+/).includes(text.textContent)),
  );
}

/** Draws a rectangle behind each highlighted event, because SVG text has no background. */
function underlay(chart: Element): void {
  const texts = [...chart.querySelectorAll<SVGTSpanElement>("tspan.taken, tspan[data-move]")];
  const boxes = texts.map((text) => {
    const { x, y, height } = text.getExtentOfChar(0);
    const look = `underlay ${text.matches(".taken") ? "taken" : ""}`;
    return { class: look, x: x - 2, y, width: text.getComputedTextLength() + 4, height, rx: 3 };
  });
  chart.querySelectorAll(".underlay").forEach((old) => old.remove());
  texts.forEach((text, i) => {
    const rect = document.createElementNS(text.namespaceURI, "rect");
    for (const [name, value] of Object.entries(boxes[i]!)) rect.setAttribute(name, `${value}`);
    text.parentElement!.before(rect);
  });
}
