/**
 * What the explorer shows at one moment, as plain data. The engine makes it in a worker, and the
 * page only draws it. LSNs are texts, as the trace writes them.
 *
 * @module
 */
import type { Anomaly } from "../../spec/history/mod.ts";
import type { Column, Figures } from "../../spec/trial.ts";
import type { Outcome, Verdict } from "../check/report.ts";
import type { Beat, Stage } from "./stage.ts";

/** What a page is opened with. */
export interface Opening {
  /** The address, without `#`, of what is shown first. */
  readonly start?: string;
  /** The traces inside the page, each the logs of one run. */
  readonly traces: readonly { readonly name: string; readonly files: readonly TextFile[] }[];
  /** The command line that replays a path, without the path. */
  readonly replay: string;
  /** True for the page of a user's machines: it shows nothing of the storage. */
  readonly isOwn?: boolean;
}

export interface TextFile {
  readonly name: string;
  readonly text: string;
}

/** One state on a path through a system. */
export interface Frame {
  /** Of a cluster: its picture before the latest moves, and then how those change it. */
  readonly beats?: readonly Beat[] | undefined;
  /** Of a cluster: a commit that is lost, and the number of the move in which it was acknowledged. */
  readonly loss?: { readonly label: string; readonly committedAt: number } | undefined;
  /** The steps so far, in words, where a terminal can replay them. */
  readonly steps: readonly string[];
  /** What the last step changed, a phrase each. */
  readonly changes: readonly string[];
  readonly choices: readonly Choice[];
  readonly actors: readonly ActorFrame[];
  readonly lamps: readonly Lamp[];
  /** A condition that could be searched for; absent where the system cannot be searched. */
  readonly example?: string;
}

/** Something that can happen next. */
export interface Choice {
  readonly move: string;
  /** Who does it, and what: `a1`, `stores LSN 1`. */
  readonly who: string;
  readonly what: string;
  readonly isFault?: boolean;
  /** The node, the zone or the volume on which the stage has a button for it. */
  readonly on?: string;
  /** The events that actors take by it: a click on one of those in a chart chooses it. */
  readonly events: readonly (readonly [actor: string, event: string])[];
}

/** One machine, and what is lit on its chart. */
export interface ActorFrame {
  readonly name: string;
  /** By which the engine knows its chart. */
  readonly chart: string;
  /** The ids of its active states, and of those before the last step. */
  readonly active: readonly string[];
  readonly before: readonly string[];
  /** The events that it took in the last step. */
  readonly events: readonly string[];
  /** Where known: which it took of the transitions without a target that a state has for an event. */
  readonly taken?: readonly {
    readonly state: string;
    readonly event: string;
    readonly nth: number;
  }[];
  readonly refusing: readonly RefusingGuard[];
  readonly context: Readonly<Record<string, string>>;
}

/** A guard that keeps something from happening. */
export interface RefusingGuard {
  readonly guard: string;
  /** What it asks for, and the source of that rule. */
  readonly rule?: string | undefined;
  /** What would happen but for it, in words. */
  readonly moves: readonly string[];
}

/** One invariant. */
export interface Lamp {
  /** Its name. A property of a user's machine has only a code. */
  readonly id?: string;
  readonly code: string;
  readonly statement: string;
  readonly source?: string;
  readonly verdict: Verdict;
  readonly checks: number;
  /** Why it could not be decided, and what to record. */
  readonly note?: string | undefined;
  readonly violation?: {
    /** The number of the step or of the event, from 1. */
    readonly at: number;
    /** Orders the violations of one event: causes come first. */
    readonly rank?: number;
    readonly why: string;
    readonly given: readonly string[];
    readonly so: readonly string[];
  };
}

/** A whole trace, checked. The log of a user's machine has neither lanes nor pictures. */
export interface TraceOverview {
  readonly system: string | undefined;
  /** The verdict that decides the exit code of the command line. */
  readonly verdict: Outcome;
  /** What the reader must know to trust the verdict, such as a log that is missing. */
  readonly warnings: readonly string[];
  /** The number of the event to show where nothing is violated: the first commit, or the last event. */
  readonly start: number;
  readonly lamps: readonly Lamp[];
  /** The nodes, each a lane of the space-time diagram. */
  readonly lanes: readonly string[];
  readonly events: readonly TraceRow[];
  /**
   * The picture after every `stride` events: shown at once, while the exact one is computed. A design
   * without a volume has none.
   */
  readonly stages: readonly Stage[];
  readonly stride: number;
}

export interface TraceRow {
  /** The number of its line or, in merged logs, `file:line`. */
  readonly place: string;
  readonly text: string;
  /** -1 for a line of the header, which happens nowhere. */
  readonly lane: number;
  readonly txn: string | undefined;
  /** The index of the event in which the message was sent that arrives here; else -1. */
  readonly cause: number;
  readonly isFault: boolean;
}

/** A client history, checked: the operations around its first anomaly. */
export interface HistoryOverview {
  readonly operations: number;
  /** The verdict on each rule. */
  readonly lamps: readonly Lamp[];
  /** The violated rules, the likely cause first; or one view of its first faults if there is none. */
  readonly views: readonly HistoryView[];
}

/** A part of a history. Time is counted in columns, one for each event that is shown. */
export interface HistoryView {
  readonly anomaly: Anomaly | undefined;
  readonly columns: number;
  /** The columns before which events are left out, and how many. */
  readonly gaps: readonly { readonly column: number; readonly events: number }[];
  readonly bars: readonly HistoryBar[];
}

/** An operation of a client or of the operator, from its beginning to its end. */
export interface HistoryBar {
  /** The line on which it ends, or begins if it never ends. */
  readonly line: number;
  /** 0 for the operator; the clients share the others. */
  readonly lane: number;
  readonly from: number;
  readonly to: number;
  readonly outcome: "ok" | "failed" | "unknown";
  readonly isFault: boolean;
  readonly text: string;
}

/** The comparison of the designs, ready to be shown. */
export interface ComparisonSheet {
  /** What the figures say, a sentence each. */
  readonly conclusions: readonly string[];
  /** As SVG, for three widths of a window. */
  readonly charts: Readonly<Record<"wide" | "medium" | "narrow", string>>;
  readonly columns: readonly Omit<Column, "of">[];
  /** Each with a cell for each column. */
  readonly designs: readonly (Figures & { readonly cells: readonly string[] })[];
  /** A table, its head first. */
  readonly published: readonly (readonly string[])[];
}

/** How far a search is, and what it has found once it stands still. */
export interface SearchStatus {
  readonly states: number;
  readonly transitions: number;
  /** The number of states at each distance from the first. */
  readonly levels: readonly number[];
  readonly isOver: boolean;
}

/** A state worth looking at. */
export interface Finding {
  readonly text: string;
  readonly isViolation: boolean;
  readonly path: readonly string[];
}
