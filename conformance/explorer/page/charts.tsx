/**
 * The chart of one machine, as `chart` draws it, with the present state and the last step lit.
 *
 * @module
 */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Variant } from "../engine/engine.ts";
import type { ActorFrame, RefusingGuard } from "../frame.ts";
import { engine, layout, useAnswer } from "./hooks.ts";
import { explained, Panel, Problem } from "./parts.tsx";

const drawings = new Map<string, string>();

async function drawingOf(variant: Variant, key: string): Promise<string> {
  // The page has the style of charts already, and its policy admits no other. Each word of a
  // guard gets an element, so that only the part that refuses is struck.
  if (!drawings.has(key)) {
    drawings.set(
      key,
      (await layout.toSvg(await engine.chart(variant, key))).replace(
        /<(style|title)>.*?<\/\1>/gs,
        "",
      ).replace(
        /(?<=<tspan class="guard">)[^<]+/g,
        (text) => text.replace(/(?<![&\w])\w+/g, "<tspan>$&</tspan>"),
      ),
    );
  }
  return drawings.get(key)!;
}

/** The rules of the protocol come before the bookkeeping of the model. */
const rank = ({ rule = "" }: RefusingGuard) => Number(rule.endsWith("of the model)."));

export function Charts({ variant, actors }: { variant: Variant; actors: readonly ActorFrame[] }) {
  const [pinned, pin] = useState("");
  const actor = actors.find(({ name }) => name === pinned) ??
    actors.findLast(({ active, before }) => `${active}` !== `${before}`) ??
    actors.findLast(({ events }) => events.length > 0) ?? actors[0]!;
  const drawing = useAnswer(actor.chart, () => drawingOf(variant, actor.chart));
  const sheet = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void (sheet.current!.innerHTML = drawing.value ?? ""), [drawing.value]);
  useLayoutEffect(() => light(sheet.current!, actor), [drawing.value, actor]);
  const chooser = (
    <select
      aria-label="Whose chart"
      value={pinned}
      onChange={({ currentTarget }) => pin(currentTarget.value)}
    >
      <option value="">Follow the step</option>
      {actors.map(({ name }) => <option key={name}>{name}</option>)}
    </select>
  );
  return (
    <Panel name="charts" title={`The state chart of ${actor.name}`} tools={chooser}>
      {drawing.error && <Problem>{drawing.error}</Problem>}
      <div class="sheet" ref={sheet} tabIndex={0} aria-busy={drawing.key !== actor.chart} />
      <ul class="refusing" tabIndex={0} aria-label="Guards that refuse">
        {actor.refusing.toSorted((one, other) => rank(one) - rank(other)).map((
          { guard, rule = "", moves },
        ) => (
          <li key={guard}>
            <s>{guard}</s>{" "}
            would now refuse “{moves[0]}”{moves.length > 1 && ` and ${moves.length - 1} more`}.{" "}
            {explained(rule)}
          </li>
        ))}
      </ul>
      <details>
        <summary>The context of {actor.name}</summary>
        <dl class="context">
          {Object.entries(actor.context).map((
            [field, value],
          ) => [<dt key={field}>{field}</dt>, <dd key={`${field}=`}>{value}</dd>])}
        </dl>
      </details>
    </Panel>
  );
}

function light(sheet: HTMLElement, { active, before, events, taken, refusing }: ActorFrame): void {
  const mark = (selector: string, name: string, test: (element: SVGElement) => boolean) =>
    sheet.querySelectorAll<SVGElement>(selector).forEach((one) =>
      one.classList.toggle(name, test(one))
    );
  const sourceOf = (text: SVGElement) => {
    const { from, state = "" } = text.closest("g")!.dataset;
    return from ?? state;
  };
  const isTaken = ({ dataset: { from = "", to, event = "" } }: SVGElement) => {
    const triggers = event.split("\n");
    const isAutomatic = triggers.some((one) => one === "always" || one === "done") &&
      !before.includes(to!);
    return before.includes(from) && active.includes(to!) &&
      (isAutomatic || triggers.some((one) => events.includes(one)));
  };
  mark("[data-state]", "active", ({ dataset }) => active.includes(dataset.state!));
  mark("[data-to]", "taken", isTaken);
  mark("tspan.event", "taken", (text) => {
    const arrow = text.closest<SVGElement>("[data-to]");
    if (arrow) return isTaken(arrow);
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
  const focus = sheet.querySelector(".taken tspan.taken") ?? sheet.querySelector("tspan.taken") ??
    [...sheet.querySelectorAll(".active")].at(-1);
  if (!focus) return;
  const [inner, outer] = [focus, sheet].map((one) => one.getBoundingClientRect()) as [
    DOMRect,
    DOMRect,
  ];
  if (inner.top < outer.top || inner.top + 120 > outer.bottom) {
    sheet.scrollTop += inner.top - outer.top - outer.height / 3;
  }
}
