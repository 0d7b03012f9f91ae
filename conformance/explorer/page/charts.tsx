/**
 * The charts of the machines, as `chart` draws them, with the present state and the last step lit.
 *
 * @module
 */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ChartState } from "../../chart/mod.ts";
import type { Variant } from "../engine/engine.ts";
import type { ActorFrame, Frame, RefusingGuard } from "../frame.ts";
import { engine, layout, useAnswer } from "./hooks.ts";
import { explained, Panel, Problem } from "./parts.tsx";

/** Without the lines in its boxes that are about other events. */
function abridged(state: ChartState, events: readonly string[]): ChartState {
  return {
    ...state,
    transitions: state.transitions.filter(({ targets, event, always }) =>
      targets.length > 0 || always || events.includes(event)
    ),
    states: state.states.map((inner) => abridged(inner, events)),
  };
}

/** A chart up to this high can still be read when it is shrunk to its sheet. Unit: pixels. */
const MAX_FITTED = 480;

async function draw(variant: Variant, key: string, events?: readonly string[]): Promise<Element> {
  const { name, root } = await engine.chart(variant, key);
  const svg = await layout.toSvg({ name, root: events ? abridged(root, events) : root });
  // The page has the style of charts already, and its policy admits no other. Each word of a
  // guard gets an element, so that only the part that refuses is struck.
  const innerHTML = svg.replace(/<(style|title)>.*?<\/\1>/gs, "").replace(
    /(?<=<tspan class="guard">)[^<]+/g,
    (text) => text.replace(/(?<![&\w])\w+/g, "<tspan>$&</tspan>"),
  );
  const drawing = Object.assign(document.createElement("div"), { innerHTML });
  const height = Number(drawing.firstElementChild!.getAttribute("height"));
  drawing.classList.toggle("whole", height <= MAX_FITTED);
  return drawing;
}

const drawings = new Map<string, Promise<Element>>();

/** The chart of an actor: whole, or with the events that its kind takes in a story. */
function drawingOf(
  variant: Variant,
  { chart }: ActorFrame,
  story?: readonly Frame[],
): Promise<Element> {
  const events = story?.at(-1)?.actors.flatMap((one) => one.chart === chart ? one.allEvents! : []);
  const key = `${chart} ${events && [...new Set(events)].sort()}`;
  if (!drawings.has(key)) drawings.set(key, draw(variant, chart, events));
  return drawings.get(key)!;
}

/** The actor that the last step changed most. */
function moved(actors: readonly ActorFrame[]): ActorFrame {
  return actors.findLast(({ active, before }) => `${active}` !== `${before}`) ??
    actors.findLast(({ events }) => events.length > 0) ?? actors[0]!;
}

/** Puts the charts of a story on the sheet, hidden, so that no step has to lay out their text. */
async function drawAhead(
  sheet: Element,
  variant: Variant,
  story: readonly Frame[] = [],
): Promise<void> {
  for (const { actors } of story) {
    const drawing = await drawingOf(variant, moved(actors), story);
    if (!sheet.isConnected) return;
    if (drawing.parentNode === sheet) continue;
    sheet.appendChild(drawing).classList.add("away");
    // What is hidden is laid out only when it is measured.
    drawing.querySelector("svg")!.getBBox();
  }
}

/** The rules of the protocol, and behind them, unless a story is told, the model's bookkeeping. */
function worthTelling({ refusing }: ActorFrame, isStory: boolean): RefusingGuard[] {
  const { protocol = [], model = [] } = Object.groupBy(
    refusing,
    ({ rule }) => rule?.endsWith("of the model).") ? "model" : "protocol",
  );
  return isStory ? protocol : [...protocol, ...model];
}

interface ChartsProps {
  readonly variant: Variant;
  readonly actors: readonly ActorFrame[];
  /** The frames of the story that is being told. */
  readonly story?: readonly Frame[] | undefined;
  /** True where no picture of a cluster tells the state, so that the context must. */
  readonly leads: boolean;
}

/** The choice of every chart at once. No actor is named so. */
const ALL = "*";

export function Charts({ variant, actors, story, leads }: ChartsProps) {
  const [pinned, pin] = useState("");
  const chosen = actors.find(({ name }) => name === pinned);
  const actor = chosen ?? moved(actors);
  const isAbridged = story !== undefined && !chosen;
  const refusing = worthTelling(actor, isAbridged);
  const kinds = [...Map.groupBy(actors, ({ chart }) => chart)];
  const showsAll = pinned === ALL && kinds.length > 1;
  const chooser = (
    <select
      aria-label="Whose chart"
      value={showsAll ? ALL : chosen?.name ?? ""}
      onChange={({ currentTarget }) => pin(currentTarget.value)}
    >
      <option value="">Follow the step</option>
      {kinds.length > 1 && <option value={ALL}>Every machine</option>}
      {actors.map(({ name }) => <option key={name} value={name}>All of {name}</option>)}
    </select>
  );
  const title = showsAll ? "The state charts" : `The state chart of ${actor.name}`;
  return (
    <Panel
      name="charts"
      title={`${title}${isAbridged ? ", abridged" : ""}`}
      tools={actors.length > 1 && chooser}
    >
      {showsAll
        ? kinds.map(([chart, same]) => (
          <figure key={chart}>
            <figcaption>
              {same.map(({ name }) =>
                name === moved(same).name
                  ? <b key={name}>{name}</b>
                  : <span key={name}>{name}</span>
              )}
            </figcaption>
            <Sheet variant={variant} actor={moved(same)} story={story} />
          </figure>
        ))
        : (
          <Sheet
            variant={variant}
            actor={actor}
            story={isAbridged ? story : undefined}
            ahead={story}
          />
        )}
      <ul class="refusing" tabIndex={0} aria-label="Guards that refuse">
        {refusing.map((
          { guard, rule = "", moves },
        ) => (
          <li key={guard}>
            <s>{guard}</s>{" "}
            would now refuse “{moves[0]}”{moves.length > 1 && ` and ${moves.length - 1} more`}.{" "}
            {explained(rule)}
          </li>
        ))}
      </ul>
      <details open={leads}>
        <summary>The context of {actor.name}</summary>
        <dl class="context" key={actor.chart} tabIndex={0}>
          {Object.entries(actor.context).map((
            [field, value],
          ) => [<dt key={field}>{field}</dt>, <dd key={`${field}=`}>{value}</dd>])}
        </dl>
      </details>
    </Panel>
  );
}

interface SheetProps extends Pick<ChartsProps, "variant" | "story"> {
  readonly actor: ActorFrame;
  /** The story whose charts this sheet is going to show. */
  readonly ahead?: readonly Frame[] | undefined;
}

/** The chart of an actor, abridged where a story is given. */
function Sheet({ variant, actor, story, ahead }: SheetProps) {
  const wanted = drawingOf(variant, actor, story);
  const drawing = useAnswer(wanted, () => wanted);
  const sheet = useRef<HTMLDivElement>(null);
  useAnswer(ahead, () => drawAhead(sheet.current!, variant, ahead));
  useLayoutEffect(() => {
    if (!drawing.value || drawing.key !== wanted) return;
    // The text of a chart is slow to lay out: those that were seen stay, hidden.
    if (drawing.value.parentNode !== sheet.current) sheet.current!.append(drawing.value);
    const isAnother = drawing.value.classList.contains("away");
    for (const one of sheet.current!.children) one.classList.toggle("away", one !== drawing.value);
    light(drawing.value, { ...actor, refusing: worthTelling(actor, story !== undefined) });
    underlayTaken(drawing.value);
    if (isAnother) sheet.current!.scrollTo(0, 0);
    scrollToStep(sheet.current!, drawing.value);
  }, [drawing, wanted, actor]);
  return (
    <>
      {drawing.error && <Problem>{drawing.error}</Problem>}
      <div class="sheet" tabIndex={0} ref={sheet} aria-busy={drawing.key !== wanted} />
    </>
  );
}

function light(chart: Element, { active, before, events, taken, refusing }: ActorFrame): void {
  const mark = (selector: string, name: string, test: (element: SVGElement) => boolean) =>
    chart.querySelectorAll<SVGElement>(selector).forEach((one) =>
      one.classList.toggle(name, test(one))
    );
  const sourceOf = (text: SVGElement) => {
    const { from, state = "" } = text.closest("g")!.dataset;
    return from ?? state;
  };
  /** An arrow may stand for several events: with a label, only that one counts. */
  const isTaken = ({ dataset: { from = "", to, event = "" } }: SVGElement, label = "") => {
    const triggers = event.split("\n").includes(label) ? [label] : event.split("\n");
    const isAutomatic = triggers.some((one) => one === "always" || one === "done") &&
      !before.includes(to!);
    return before.includes(from) && active.includes(to!) &&
      (isAutomatic || triggers.some((one) => events.includes(one)));
  };
  mark("[data-state]", "active", ({ dataset }) => active.includes(dataset.state!));
  mark("[data-to]", "taken", isTaken);
  mark("tspan.event", "taken", (text) => {
    const arrow = text.closest<SVGElement>("[data-to]");
    if (arrow) return isTaken(arrow, text.textContent);
    const [state, event] = [sourceOf(text), text.textContent];
    const nth = [...text.closest("g")!.querySelectorAll(".event")].filter((one) =>
      one.textContent === event
    ).indexOf(text);
    return taken?.some((one) => one.state === state && one.event === event && one.nth === nth) ??
      (before.includes(state) && active.includes(state) && events.includes(event));
  });
  mark(
    ".guard > tspan",
    "refuses",
    (text) =>
      active.includes(sourceOf(text)) &&
      refusing.some(({ guard }) => guard.split(/\W+/).includes(text.textContent)),
  );
}

/** SVG text has no background: a rectangle behind each event that was taken stands in for one. */
function underlayTaken(chart: Element): void {
  const texts = [...chart.querySelectorAll<SVGTSpanElement>("tspan.taken")];
  const boxes = texts.map((text) => {
    const { x, y, height } = text.getExtentOfChar(0);
    return { x: x - 2, y, width: text.getComputedTextLength() + 4, height, rx: 3 };
  });
  chart.querySelectorAll(".underlay").forEach((old) => old.remove());
  texts.forEach((text, i) => {
    const rect = document.createElementNS(text.namespaceURI, "rect");
    for (const [name, value] of Object.entries({ class: "underlay", ...boxes[i] })) {
      rect.setAttribute(name, `${value}`);
    }
    text.parentElement!.before(rect);
  });
}

function scrollToStep(sheet: Element, chart: Element): void {
  const focus = chart.querySelector(".taken tspan.taken") ?? chart.querySelector("tspan.taken") ??
    [...chart.querySelectorAll(".active")].at(-1);
  if (!focus) return;
  const [inner, outer] = [focus, sheet].map((one) => one.getBoundingClientRect()) as [
    DOMRect,
    DOMRect,
  ];
  if (inner.top < outer.top || inner.top + 120 > outer.bottom) {
    sheet.scrollTop += inner.top - outer.top - outer.height / 3;
  }
  if (inner.left < outer.left || inner.right > outer.right) {
    sheet.scrollLeft += inner.left - outer.left - outer.width / 3;
  }
}
