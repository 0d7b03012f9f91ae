/**
 * Draws the messages on a stage. Each wire is computed from the on-screen boxes of its sender and
 * receiver.
 *
 * @module
 */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { StageMessage } from "../stage.ts";
import { hueOf } from "./parts.tsx";
import { LOST_AT, type Shot, WAITS_AT } from "./shots.ts";

type Point = readonly [x: number, y: number];
type Box =
  & Readonly<Record<"x" | "top" | "bottom" | "width", number>>
  & Readonly<Record<"isDisk" | "isWriter", boolean>>;

/** A curve, as a function from a fraction of its length to a point. */
type Way = (fraction: number) => Point;

/** Half the distance between the two directions of a wire. Unit: pixels. */
const LANE = 5;
/** The gap between a wire and a box. Unit: pixels. */
const GAP = 3;

/** Computes a wire: straight between two rows, and an arc between boxes in the same row. */
function wayBetween(from: Box, to: Box): Way {
  const isDown = to.top >= from.bottom;
  const isUp = from.top >= to.bottom;
  const leavesBelow = isDown || !isUp && !from.isDisk;
  const arrivesBelow = isUp || !isDown && !from.isDisk;
  const end = (box: Box, other: Box, isBelow: boolean): Point => {
    const spread = Math.max(-1, Math.min(1, (other.x - box.x) / 500)) * box.width * 0.3;
    const x = box.x + (box.isDisk ? 0 : spread) + (isDown ? -LANE : LANE);
    return [x, isBelow ? box.bottom + GAP : box.top - GAP];
  };
  const [x0, y0] = end(from, to, leavesBelow);
  const [x1, y1] = end(to, from, arrivesBelow);
  const bulge = isDown || isUp ? 0 : (leavesBelow ? 1 : -1) * (24 + Math.abs(x1 - x0) / 9);
  return (at) => [x0 + (x1 - x0) * at, y0 + (y1 - y0) * at + 4 * bulge * at * (1 - at)];
}

/** Reparameterizes a curve, so that 0.5 maps to the fraction `middle` of its length. */
function withMiddleAt(middle: number, way: Way): Way {
  return (at) => way(at < 0.5 ? 2 * at * middle : 1 - 2 * (1 - at) * (1 - middle));
}

/**
 * Computes a message's curve. Labels rest near the disks, where wires fan out, one row per writer.
 */
function wayOf({ from, to }: StageMessage, boxes: ReadonlyMap<string, Box>): Way {
  const start = boxes.get(from)!;
  const end = boxes.get(to)!;
  const way = wayBetween(start, end);
  if (start.isDisk === end.isDisk) return way;
  const writers = [...boxes.values()].filter(({ isWriter }) => isWriter);
  const distance = writers.indexOf(start.isDisk ? end : start) % 2 === 1 ? 0.46 : 0.24;
  return withMiddleAt(start.isDisk ? distance : 1 - distance, way);
}

function pointsOn(way: Way, start: number, end: number): Point[] {
  return Array.from({ length: 17 }, (_, nth) => way(start + (end - start) * nth / 16));
}

function boxesIn(stage: Element): Map<string, Box> {
  const origin = stage.getBoundingClientRect();
  return new Map([...stage.querySelectorAll<HTMLElement>("[data-node]")].map((node) => {
    const { left, top, bottom, width } = node.getBoundingClientRect();
    return [node.dataset.node!, {
      x: left + width / 2 - origin.left,
      top: top - origin.top,
      bottom: bottom - origin.top,
      width,
      isDisk: node.matches(".disk"),
      isWriter: node.matches(".writer, .recovery"),
    }];
  }));
}

const firstOfEach = <T,>(all: readonly T[], keyOf: (one: T) => string) =>
  Map.groupBy(all, keyOf).values().map(([first]) => first!).toArray();

const directionOf = ({ from, to }: StageMessage) => `${from}>${to}`;
const pairOf = ({ from, to }: StageMessage) => `${[from, to].sort()}`;

/** About the width of a letter of a label. Unit: pixels. */
const LETTER = 7;

/** Keeps only the first of any identical labels that would overlap. */
function withoutOverlaps<T extends StageMessage>(
  all: readonly T[],
  boxes: ReadonlyMap<string, Box>,
): T[] {
  const kept: [T, Point][] = [];
  for (const one of all) {
    const [x, y] = wayOf(one, boxes)(WAITS_AT);
    const isCovered = kept.some(([{ label }, [left, top]]) =>
      label === one.label && Math.abs(x - left) < (label.length + 1) * LETTER &&
      Math.abs(y - top) < LETTER
    );
    if (!isCovered) kept.push([one, [x, y]]);
  }
  return kept.map(([one]) => one);
}

/** Draws a shot's wires and messages. `duration` is the length of the shot in milliseconds. */
export function Wires({ shot: wanted, duration }: { shot: Shot; duration: number }) {
  const layer = useRef<HTMLDivElement>(null);
  const [laid, lay] = useState<{ shot: Shot; boxes: Map<string, Box> }>();
  useLayoutEffect(() => {
    const stage = layer.current!.parentElement!;
    const measure = () => lay({ shot: wanted, boxes: boxesIn(stage) });
    const observer = new ResizeObserver(measure);
    observer.observe(stage);
    measure();
    return () => observer.disconnect();
  }, [wanted]);
  const { shot, boxes } = laid ?? { shot: wanted, boxes: new Map<string, Box>() };
  const drawn = <T extends StageMessage>(all: readonly T[]) =>
    all.filter(({ from, to }) => boxes.has(from) && boxes.has(to));
  const flights = drawn(shot.flights);
  const trails = drawn(shot.trails ?? []);
  const wires = firstOfEach(
    [...trails.map((one) => ({ ...one, start: -1, end: -1 })), ...flights],
    directionOf,
  );
  // At rest, show one label per pair of nodes: the waiting reply, or else the first message.
  const labelled = firstOfEach([...wires.filter(({ end }) => end >= 0), ...wires], pairOf);
  return (
    <div class="wires" ref={layer} aria-hidden>
      <svg>
        <marker
          id="head"
          viewBox="0 0 8 8"
          refX="7"
          refY="4"
          markerWidth="6"
          markerHeight="6"
          orient="auto"
        >
          <path d="M0 0 8 4 0 8z" />
        </marker>
        {wires.map((one) => (
          <polyline
            key={directionOf(one)}
            class={one.end < 0 ? one.fate ?? "travelled" : ""}
            data-to={one.to}
            points={pointsOn(wayOf(one, boxes), 0, one.fate === "lost" ? LOST_AT : 1).join(" ")}
          />
        ))}
      </svg>
      {(shot.trails ? withoutOverlaps(labelled, boxes) : flights).map((one, nth) => (
        <Pill key={nth} flight={one} way={wayOf(one, boxes)} shot={shot} duration={duration} />
      ))}
    </div>
  );
}

interface PillProps {
  /** The message in flight. Its start and end are negative if it arrived in an earlier shot. */
  readonly flight: Shot["flights"][number];
  readonly way: Way;
  readonly shot: Shot;
  readonly duration: number;
}

function Pill(
  { flight: { label, hue, fate, isRoutine, start, end }, way, shot, duration }: PillProps,
) {
  const pill = useRef<HTMLSpanElement>(null);
  const shift = ([x, y]: Point) => `${x}px ${y}px`;
  useLayoutEffect(() => {
    if (start === end) return;
    const translate = pointsOn(way, start, end).map(shift);
    const motion = pill.current!.animate({ translate }, { duration, easing: "ease-in-out" });
    return () => motion.cancel();
  }, [shot]);
  const rest = end >= 0 ? end : fate === "lost" ? LOST_AT : WAITS_AT;
  return (
    <span ref={pill} style={{ translate: shift(way(rest)) }}>
      {isRoutine
        ? <b class="pill routine" />
        : (
          <b class={`pill ${hueOf(hue)} ${end < 0 ? "past" : ""} ${fate ?? ""}`}>
            {fate && end < 0
              ? (
                <>
                  <s>{label}</s> <span>{fate === "lost" ? "✕" : fate}</span>
                </>
              )
              : label}
          </b>
        )}
    </span>
  );
}
