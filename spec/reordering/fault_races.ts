/**
 * Faults whose place among the lines of other nodes the clocks leave open. A few extreme orders can
 * stand for all while copies only gain records; around a fault, the one valid order may lie between.
 *
 * @module
 */
import type { EventKind } from "../../traces/mod.ts";
import type { MovableLine } from "./order_judge.ts";

const FAULTS: ReadonlySet<string> = new Set<EventKind>([
  ...["crash", "restart", "freeze", "thaw", "disk-loss", "discard"] as const,
  ...["az-down", "az-up", "partition", "heal"] as const,
]);

/** Does a fault begin or end at this line? */
export const isFault = ({ event }: MovableLine): boolean => FAULTS.has(event.kind);

const LOSSES: ReadonlySet<string> = new Set<EventKind>(["truncate", "disk-loss", "discard"]);

/** Does a segment drop records at this line? Of several such lines, any may be the last straw. */
export const isLoss = ({ event }: MovableLine): boolean => LOSSES.has(event.kind);

/** The node or AZ that a line is about. */
function subjectOf({ event }: MovableLine): string | undefined {
  if ("node" in event) return event.node;
  return "seg" in event ? event.seg : "az" in event ? event.az : undefined;
}

/** Stands for every node and AZ. */
const ALL = Symbol("all");

type Subject = string | typeof ALL | undefined;

/**
 * About whom later lines may be judged otherwise if a fault and another line change places. A lost
 * disk counts for whole quorums, and so does who is down. Beside any other fault, the place of an
 * SCL decides only whether its copy may report less next time.
 */
function affectedBy(fault: MovableLine, other: MovableLine): Subject {
  const { kind } = fault.event;
  const subject = subjectOf(fault);
  if (subject === subjectOf(other)) {
    if (kind === "disk-loss" || kind === "discard" || isFault(other)) return ALL;
  } else if (kind !== "az-down") return undefined;
  return other.event.kind === "scl" ? other.event.seg : undefined;
}

/** Finds the fault that might excuse a line in an order that was not tried. */
export class FaultRaces {
  readonly #error: number;
  readonly #near = new WeakMap<MovableLine, MovableLine>();
  /** The first fault whose place matters for later lines about someone. */
  readonly #lasting = new Map<Subject, MovableLine>();

  /** `error`: by how many microseconds the clocks of two nodes may differ. */
  constructor(error: number) {
    this.#error = error;
  }

  /** Takes lines that are put in order together. */
  note(lines: readonly MovableLine[]): void {
    if (this.#lastingFor(ALL, lines[0]!) !== undefined) return;
    for (const fault of lines.filter(isFault)) {
      for (const other of lines) {
        const isOrdered = this.#isBefore(fault, other) || this.#isBefore(other, fault);
        if (isOrdered || other.node === fault.node) continue;
        this.#near.set(other, fault);
        const affected = affectedBy(fault, other);
        if (affected && !this.#lasting.has(affected)) this.#lasting.set(affected, fault);
      }
    }
  }

  /** The number of the line of such a fault. */
  excusing(line: MovableLine): number | undefined {
    const fault = this.#lastingFor(ALL, line) ?? this.#lastingFor(subjectOf(line), line);
    return (fault ?? this.#near.get(line))?.of.line;
  }

  #lastingFor(subject: Subject, line: MovableLine): MovableLine | undefined {
    const fault = this.#lasting.get(subject);
    return fault && !this.#isBefore(line, fault) ? fault : undefined;
  }

  #isBefore({ time = Infinity }: MovableLine, other: MovableLine): boolean {
    return time + this.#error < (other.time ?? -Infinity);
  }
}
