/**
 * A trace as a space-time diagram: a lane for each node, and a line from cause to effect.
 *
 * @module
 */
import { scaleLinear } from "d3-scale";
import { select } from "d3-selection";
import { zoom, zoomIdentity } from "d3-zoom";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { TraceOverview } from "../frame.ts";
import { Button, count, Panel } from "./parts.tsx";

interface DiagramProps {
  readonly trace: TraceOverview;
  /** The indices of the events that pass the filter. */
  readonly shown: readonly number[];
  readonly at: number;
  readonly goTo: (at: number) => void;
}

/** Maps an event number to a horizontal position in pixels. */
interface Scale {
  (event: number): number;
  invert(pixel: number): number;
  ticks(count: number): number[];
}

/** The height of a lane. Unit: pixels. */
const LANE = 26;
const BAR = 4;
/** The maximum number of lanes. Additional nodes share the last lane. */
const MAX_LANES = 16;
/** The number of events that fill the width at the initial zoom. */
const FIRST_SPAN = 60;
/** How many events beyond the right edge are searched for messages to draw. */
const LOOK_AHEAD = 200;

/** Returns the position of the first of the sorted `indices` that is at least `index`. */
export function rankIn(indices: readonly number[], index: number): number {
  let low = 0;
  let high = indices.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (indices[middle]! < index) low = middle + 1;
    else high = middle;
  }
  return low;
}

function useWidth(element: { current: HTMLElement | null }): number {
  const [width, setWidth] = useState(1);
  useLayoutEffect(() => {
    setWidth(element.current!.clientWidth);
    const observer = new ResizeObserver(([entry]) => setWidth(entry!.target.clientWidth || 1));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return width;
}

export function SpaceTime({ trace, shown, at, goTo }: DiagramProps) {
  const { events: { length }, lanes, lamps } = trace;
  const canvas = useRef<HTMLCanvasElement>(null);
  const width = useWidth(canvas);
  const [transform, setTransform] = useState(zoomIdentity);
  const whole = scaleLinear([0, length + 1], [0, width]);
  const x: Scale = transform.rescaleX(whole);
  const zoomer = useMemo(
    () =>
      // Zoom with Ctrl and the wheel, so that the wheel alone still scrolls the page.
      zoom().filter(({ type, ctrlKey, button }: MouseEvent) => type === "wheel" ? ctrlKey : !button)
        .on("zoom", (event: { transform: unknown }) => setTransform(event.transform as never)),
    [],
  );
  const zoomTo = (scale: number) =>
    select(canvas.current).call(zoomer.scaleTo, scale).call(zoomer.translateTo, whole(at), 0);
  useLayoutEffect(() => {
    if (width === 1) return;
    select(canvas.current).call(
      zoomer.scaleExtent([1, Math.max(1, length / 4)]).translateExtent([[0, 0], [width, 0]]),
    );
    // Keep the zoom when the width changes, as when a phone is rotated.
    zoomTo(transform === zoomIdentity ? length / Math.min(FIRST_SPAN, width / 16) : transform.k);
  }, [trace, width]);
  useLayoutEffect(() => {
    if (x(at) < 0 || x(at) > width) zoomTo(transform.k);
  }, [at]);
  useLayoutEffect(() => {
    const redraw = () => draw(canvas.current!, trace, shown, x);
    const theme = matchMedia("(prefers-color-scheme: dark)");
    redraw();
    theme.addEventListener("change", redraw);
    return () => theme.removeEventListener("change", redraw);
  }, [trace, shown, transform, width]);
  const [pointed, point] = useState(0);
  const tools = (
    <span>
      <Button label="Zoom in" action={() => zoomTo(transform.k * 3)}>+</Button>{" "}
      <Button label="Zoom out" action={() => zoomTo(transform.k / 3)}>−</Button>{" "}
      <Button action={() => zoomTo(1)}>Whole run</Button>
    </span>
  );
  const names = lanes.length > MAX_LANES ? [...lanes.slice(0, MAX_LANES - 1), "others"] : lanes;
  return (
    <Panel name="space-time" title="Who did what" tools={tools}>
      <div class="diagram">
        <ul>{names.map((name) => <li key={name}>{name}</li>)}</ul>
        <div>
          <canvas
            ref={canvas}
            role="img"
            aria-label={`Space-time diagram of ${count(length, "event")}`}
            style={{ height: `${(names.length + 1) * LANE}px` }}
            onPointerMove={({ offsetX }) => point(Math.round(x.invert(offsetX)))}
            onPointerLeave={() => point(0)}
            onClick={({ offsetX }) => goTo(Math.round(x.invert(offsetX)))}
          />
          {lamps.map(({ code, violation }) =>
            violation && (
              <i key={code} class="finding" style={{ translate: `${x(violation.at)}px` }}>✕</i>
            )
          )}
          <i class="cursor" style={{ translate: `${x(at)}px` }} />
        </div>
      </div>
      <p class="changes">
        {trace.events[pointed - 1]?.text ??
          "● event, ▲ fault. Drag to move; pinch or Ctrl + wheel to zoom."}
      </p>
    </Panel>
  );
}

/** Returns an event's kind and as many of its fields as fit in `letters` characters. */
function labelOf(line: string, letters: number): string {
  const text = line.startsWith("{")
    ? line.replace(/"kind":|["{}]/g, "").replaceAll(":", "=").replaceAll(",", " ")
    : line;
  const words = text.replace(/^commit-/, "").split(" ", 8).filter((word) => !/^(by|t)=/.test(word));
  while (words.length > 1 && words.join(" ").length > letters) words.pop();
  return words.join(" ");
}

/** Draws a lane's histogram of events, scaled to its busiest bar. */
function addBars(path: Path2D, counts: readonly number[], middle: number): void {
  const most = Math.max(...counts.flat());
  counts.forEach((events, bar) => {
    const height = 2 + 14 * events / most;
    path.rect(bar * BAR, middle - height / 2, BAR - 1, height);
  });
}

function draw(
  canvas: HTMLCanvasElement,
  { events, lanes }: TraceOverview,
  shown: readonly number[],
  x: Scale,
): void {
  const { clientWidth: width, clientHeight: height } = canvas;
  Object.assign(canvas, { width: width * devicePixelRatio, height: height * devicePixelRatio });
  const pen = canvas.getContext("2d")!;
  const style = getComputedStyle(canvas);
  const [line, quiet, accent, bad] = ["line", "quiet", "accent", "bad"].map((name) =>
    style.getPropertyValue(`--${name}`)
  );
  const y = (lane: number) => (Math.min(lane, MAX_LANES - 1) + 0.6) * LANE;
  const first = x.invert(0) - 2;
  const last = x.invert(width);
  const gap = x(1) - x(0);
  pen.scale(devicePixelRatio, devicePixelRatio);
  Object.assign(pen, {
    font: "11px system-ui, sans-serif",
    textAlign: "center",
    strokeStyle: quiet,
    fillStyle: line,
    lineWidth: 0.6,
  });
  lanes.slice(0, MAX_LANES).forEach((_, lane) => pen.fillRect(0, y(lane), width, 1));
  pen.fillStyle = quiet!;
  for (const tick of x.ticks(width / 120)) {
    if (x(tick) > 20 && x(tick) < width - 20) {
      pen.fillText(events[tick - 1]?.place ?? "", x(tick), height - 4);
    }
  }
  const messages = new Path2D();
  const dots = new Path2D();
  const faults = new Path2D();
  /** For each lane, the number of events in each histogram bar. Used only when zoomed out. */
  const bars = lanes.slice(0, MAX_LANES).map((): number[] => []);
  for (const index of shown.slice(rankIn(shown, first), rankIn(shown, last + LOOK_AHEAD))) {
    const { lane, cause, text, isFault } = events[index]!;
    if (lane < 0) continue;
    const left = Math.round(x(index + 1));
    const top = y(lane);
    if (isFault) faults.addPath(new Path2D(`M${left} ${top - 7}l7 12h-14z`));
    if (gap < BAR) {
      const counts = bars[lane] ?? bars.at(-1)!;
      const bar = Math.floor(left / BAR);
      counts[bar] = (counts[bar] ?? 0) + 1;
      continue;
    }
    if (index < last) dots.roundRect(left - 3.5, top - 3, 7, 7, 4);
    if (gap > 40 && index < last) pen.fillText(labelOf(text, gap / 6), left, top - 7, gap - 4);
    if (cause < 0 || cause > last || events[cause]!.lane === lane) continue;
    messages.moveTo(x(cause + 1), y(events[cause]!.lane));
    messages.lineTo(left, top);
  }
  bars.forEach((counts, lane) => addBars(dots, counts, y(lane)));
  pen.stroke(messages);
  Object.assign(pen, { fillStyle: accent }).fill(dots);
  Object.assign(pen, { fillStyle: bad }).fill(faults);
}
