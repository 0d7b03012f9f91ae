/**
 * What the explorer shows at one moment, as plain data. The engine makes it in a worker, and the
 * page only draws it. LSNs are texts, as the trace writes them.
 *
 * @module
 */
import type { Column, Figures } from "../../spec/trial.ts";
import type { Outcome, Verdict } from "../check/report.ts";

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
  /** The storage, if the system is one. */
  readonly scene?: Scene;
  /** The steps so far, in words. */
  readonly steps: readonly string[];
  /** What the last step changed, a phrase each. */
  readonly changes: readonly string[];
  readonly choices: readonly Choice[];
  /** Where known: all who may ever have a choice. */
  readonly movers?: readonly Mover[];
  readonly actors: readonly ActorFrame[];
  readonly lamps: readonly Lamp[];
  /** The code of the lamp to explain first, if not the first. */
  readonly featured?: string | undefined;
  /** A condition that could be searched for. */
  readonly example: string;
}

export interface Mover {
  readonly who: string;
  /** True if it has so few choices that it can share a line with others. */
  readonly isBrief: boolean;
}

/** Something that can happen next. */
export interface Choice {
  readonly move: string;
  /** Who does it, and what: `a1`, `stores LSN 1`. */
  readonly who: string;
  readonly what: string;
  readonly isFault?: boolean;
  /** The message that arrives by it, on the wire of a copy. */
  readonly message?: {
    readonly copy: string;
    readonly isReply: boolean;
    readonly label: string;
    /** The copy that it comes from, if it is gossip. */
    readonly peer?: string;
  };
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
  /** Where known: those that it took on the whole path. */
  readonly allEvents?: readonly string[];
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

/** The storage at one moment. */
export interface Scene {
  readonly volumes: readonly VolumeScene[];
  /** For each page of related volumes, the physical page that each volume points to. */
  readonly pages: Readonly<Record<string, Readonly<Record<string, PageScene>>>>;
  /** True where pages will come, even if there is none yet. */
  readonly sharesPages?: boolean;
}

export interface PageScene {
  readonly physical: string;
  /** The last record in it. */
  readonly lsn: string | undefined;
}

export interface VolumeScene {
  readonly name: string;
  readonly writer: Node;
  /** Readers, and writers that were replaced. */
  readonly others: readonly Node[];
  readonly commits: readonly { readonly txn: string; readonly state: CommitState }[];
  /** What a client has just read, in words. */
  readonly read: string | undefined;
  /** The last records of the log: the columns of every strip. */
  readonly records: readonly RecordScene[];
  /** Where known: how many records are to come in all. */
  readonly columns?: number;
  /** Empty where nothing is told of what copies hold. */
  readonly groups: readonly GroupScene[];
  /** True if the log is drawn as a tree, which a backtrack makes of it. */
  readonly isBranched: boolean;
}

export type CommitState = "waits" | "committed" | "failed" | "gets no answer" | "lost" | "undone";

/** An instance or a copy. */
export interface Node {
  readonly name: string;
  readonly isDown: boolean;
  /** True if it is out of reach, and may be running. */
  readonly isCutOff: boolean;
  /** Such as `epoch 2` or `reader`. */
  readonly notes: readonly string[];
  /** Where only its place is drawn: why, such as `not a member`. */
  readonly absence?: string;
}

export interface RecordScene {
  readonly lsn: string;
  readonly pg: string;
  /** The transaction that it commits. */
  readonly commits: string | undefined;
  /** The page that it changes. */
  readonly page: string | undefined;
  /** The column of the record before it; -1 if that is not shown. */
  readonly parent: number;
  readonly state: "pending" | "durable" | "annulled" | "undone";
  /** The points that stand on it: PGCL, VCL, VDL. */
  readonly points: readonly string[];
}

export interface GroupScene {
  readonly pg: string;
  /** The write and the read quorum, in words. */
  readonly write: string;
  readonly read: string;
  /** How many copies are a write quorum, if any such number is. */
  readonly needed: number | undefined;
  /** True where members will come and go, which takes longer rules. */
  readonly mayChange?: boolean;
  readonly copies: readonly CopyScene[];
}

/** What a copy has of a record. A hole is missing below one that is there; stale is annulled. */
export type Cell =
  | "other"
  | "missing"
  | "hole"
  | "refused"
  | "stored"
  | "fetched"
  | "acked"
  | "stale";

export interface CopyScene extends Node {
  readonly az: string | undefined;
  readonly cells: readonly Cell[];
  /** The column of its SCL; -1 before the first. */
  readonly scl: number;
}

/** A whole trace, checked. The log of a user's machine has neither lanes nor scenes. */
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
   * The scene after every `stride` events: shown at once, while the exact one is computed. A design
   * without a volume has none.
   */
  readonly scenes: readonly Scene[];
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

/** The comparison of the designs, ready to be shown. */
export interface ComparisonSheet {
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
