/**
 * A chart with its layout, as plain coordinates.
 *
 * @module
 */
import type { ChartState, ChartTransition } from "./chart.ts";
import type { TextLine } from "./text_layout.ts";

/** Room between a box's border and its text. Unit: pixels. */
export const MARGIN = 10;

/** A rectangle. Unit: pixels, from the top left corner of the picture. */
export interface Area {
  /** The position of the left edge. */
  readonly x: number;
  /** The position of the top edge. The y axis points down. */
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** A state with its position. */
export interface Box extends Area {
  /** The state that the box represents. */
  readonly state: ChartState;
  /** The text at the top of the box. */
  readonly lines: readonly TextLine[];
  /** The number of ancestors of the state. */
  readonly depth: number;
  /** True if the state is a region of a parallel state. */
  readonly region: boolean;
}

/** A pseudo-state: the start dot of a compound state, or an "any state" box. */
export interface Mark extends Area {
  readonly kind: "start" | "any";
}

/** A point of the picture, in pixels. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** An arrow: a polyline and its label. */
export interface Wire {
  /** The points from tail to tip. Each segment is horizontal or vertical. */
  readonly points: readonly Point[];
  /** The transitions that the arrow represents; empty if it leaves a start dot. */
  readonly transitions: readonly ChartTransition[];
  /** The label and its position. */
  readonly label?: Area & { readonly lines: readonly TextLine[] };
}

/** A chart with its layout. Parent boxes are listed before their children. */
export interface Picture extends Area {
  /** The title of the chart. */
  readonly name: string;
  /** The text above the boxes. A brief chart has its title and summary here, and no root box. */
  readonly heading: readonly TextLine[];
  /** The boxes of the states. */
  readonly boxes: readonly Box[];
  /** Start dots and "any state" boxes. */
  readonly marks: readonly Mark[];
  readonly wires: readonly Wire[];
}
