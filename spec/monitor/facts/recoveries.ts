/**
 * Facts about recoveries: the LSNs that they annul, and who has used each volume epoch.
 * Source: S17 §4.3, S18 §2.4.
 *
 * @module
 */
import { type Lsn, maxLsn } from "../../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { countWhile } from "../collections.ts";
import type { Moment } from "../time.ts";
import { type Branch, contains, isRecord, type Position } from "../tree.ts";
import { derive, type Known, Unknown } from "../truth.ts";
import type { Line } from "../volumes.ts";

/**
 * A recovery that permanently annuls a range of LSNs, as in Aurora. An election annuls nothing: a
 * later leader may bring back a record that the elected leader lacks.
 */
export interface Annulment {
  readonly vepoch: number;
  /** The exclusive lower bound of the annulled LSNs. */
  readonly from: Lsn;
  /** The last annulled LSN. */
  readonly to: Lsn;
  /** The highest `to` of this recovery and all earlier recoveries. */
  readonly highest: Lsn;
  /** The branch that the recovery starts. */
  readonly branch: Branch;
  /** The last LSN that the previous writer had written before the recovery, or 0. */
  readonly lastWritten: Lsn;
  readonly at: Moment;
}

/** The position that a backtrack has begun to go to. Its ancestors return if they were annulled. */
interface Target {
  readonly position: Position;
  /** How many of the volume's first annulments the backtrack overrules: all, until it has ended. */
  overrules: number;
}

/** A line that uses a volume epoch. */
export type EpochUse = EventOf<"recovery" | "open">;

const UNANNOUNCED = new Unknown<never>("a backtrack may be under way: record `start`");

/** The recoveries of a volume. */
export class Recoveries extends Part {
  static readonly kinds = ["lal", "recovery", "open", "promote", "start", "backtrack"] as const;
  readonly #annulments: Annulment[] = [];
  readonly #targets: Target[] = [];
  readonly #last = this.timeline<Annulment | undefined>(undefined);
  readonly #unopened = this.timeline<Annulment | undefined>(undefined);
  readonly #kept = this.timeline<Position | undefined>(undefined);
  readonly #hasBacktracked = this.timeline(false);
  readonly #epoch = this.timeline(0);
  readonly #firstUses = new Map<string, Line>();
  #lal: Lsn | undefined;

  apply(event: TraceEvent, line: Line): void {
    if (event.kind === "lal") this.#lal = event.records;
    else if (event.kind === "recovery") this.#recover(event, line);
    else if (event.kind === "start") this.#noteTarget(line);
    else if (event.kind === "backtrack") this.#endBacktracks(line);
    else if (event.kind === "promote") this.#unopened.set(undefined);
    else if (event.kind === "open" && event.role === "writer") {
      if ((event.vepoch ?? Infinity) >= this.#epoch.latest) this.#unopened.set(undefined);
      this.#use(event, line);
    }
  }

  #noteTarget({ position }: Line): void {
    if (position !== undefined) this.#targets.push({ position, overrules: Infinity });
  }

  /**
   * The recovery of the backtrack which ends replaces the interrupted ones. If the last recovery
   * annuls the point reached, the line of the backtrack's own recovery is still to come.
   */
  #endBacktracks(line: Line): void {
    this.#noteTarget(line);
    this.#kept.set(line.position);
    this.#hasBacktracked.set(true);
    const { lsn } = line.position!;
    const last = this.#annulments.at(-1);
    const isLastOwn = last !== undefined && (lsn <= last.from || lsn > last.to);
    const earlier = this.#annulments.length - (isLastOwn ? 1 : 0);
    for (const target of this.#targets) target.overrules = Math.min(target.overrules, earlier);
  }

  #use({ kind, vepoch }: EpochUse, line: Line): void {
    if (vepoch === undefined) return;
    if (vepoch > this.#epoch.latest) this.#epoch.set(vepoch);
    if (!this.#firstUses.has(`${kind} ${vepoch}`)) this.#firstUses.set(`${kind} ${vepoch}`, line);
  }

  #recover(event: EventOf<"recovery">, line: Line): void {
    const { vepoch, from, to } = event;
    const { writer: branch, at } = line;
    this.#use(event, line);
    if (vepoch < this.#epoch.latest || to === undefined || branch.hasTerms) return;
    if (to <= from && !this.areRangesStored) return;
    const previous = this.context.volume.newest.preceding;
    const lastWritten = previous !== branch && isRecord(previous.end) ? previous.end.lsn : 0n;
    const highest = maxLsn(to, this.#last.latest?.highest ?? 0n);
    const annulment = { vepoch, from, to, highest, branch, lastWritten, at };
    this.#annulments.push(annulment);
    this.#last.set(annulment);
    this.#unopened.set(annulment);
    this.#kept.set(branch.at(from));
  }

  /** The LSN allocation limit, if the trace states it. */
  get lal(): Lsn | undefined {
    return this.#lal;
  }

  /** Whether segments store annulled ranges: with the Aurora profile or a `lal`, and no terms. */
  get areRangesStored(): boolean {
    const { isAurora, hasTerms } = this.context.recording;
    return !hasTerms && (isAurora || this.#lal !== undefined);
  }

  /** Unknown unless `store` is recorded, since a recovery copies records without `ack` lines. */
  get unrecordedWriteBack(): Unknown<never> | undefined {
    return this.gap("store");
  }

  /**
   * Unknown if a backtrack may be under way whose `start` line the trace lacks: because the kind is
   * not recorded, or because the backtrack began before the trace.
   */
  get unannouncedBacktrack(): Unknown<never> | undefined {
    if (!this.context.recording.declares("backtrack")) return undefined;
    if (this.gap("start")) return UNANNOUNCED;
    return this.#hasBacktracked.least ? undefined : this.unknownStart;
  }

  /** The highest epoch of a recovery or of a writer that opened the volume; 0 if there is none. */
  epoch(): Known<number> {
    return this.#epoch.get();
  }

  /** The last recovery that annulled a range. */
  last(): Known<Annulment | undefined> {
    return this.#last.get();
  }

  /** Whether a recovery may have annulled a range before the current line. */
  get hasAnnulled(): boolean {
    return this.#annulments.length > 0 && this.#last.most !== undefined;
  }

  /** The range that the current line annuls, if any. */
  get annulledNow(): Annulment | undefined {
    const last = this.#last.latest;
    return last?.at === this.context.clock.now ? last : undefined;
  }

  /** The last recovery that annulled a range, unless a writer has opened the volume since. */
  unopened(): Known<Annulment | undefined> {
    return this.#unopened.get();
  }

  /** The end of the log that the next writer opens: that of the last annulment or backtrack. */
  kept(): Known<Position | undefined> {
    return this.#kept.get();
  }

  /** The end of the last annulled range if a writer may have started above it, and 0 otherwise. */
  lastSkippedByWriter(): Known<Lsn> {
    const skipped = (last: Annulment) =>
      derive(this.unopened(), (unopened) => unopened && last.branch.isEmpty ? 0n : last.to);
    return derive(this.last(), (last) => last === undefined ? 0n : skipped(last));
  }

  /** The first line of a kind that used an epoch, unless that is the current line. */
  earlierUse(kind: EpochUse["kind"], vepoch: number): EpochUse | undefined {
    const line = this.#firstUses.get(`${kind} ${vepoch}`);
    return line && line.at.index < this.context.clock.now.index
      ? line.event as EpochUse
      : undefined;
  }

  /** The first recovery that annulled an LSN, unless a backtrack brings its record back. */
  annulling(lsn: Lsn): Known<Annulment | undefined> {
    const { clock, volume } = this.context;
    const all = this.#annulments;
    if (lsn > (all.at(-1)?.highest ?? 0n)) return undefined;
    const position = volume.resolve(lsn, undefined);
    if (position.lsn === lsn && contains(volume.newest.most.end, position) === true) {
      return undefined;
    }
    const returning = this.#targets.findLast((target) =>
      position.lsn === lsn && contains(target.position, position) === true
    );
    const first = Math.max(returning?.overrules ?? 0, countWhile(all, (one) => one.highest < lsn));
    for (let i = first; i < all.length; i++) {
      const { from, to, at } = all[i]!;
      if (lsn <= from || lsn > to || clock.isFuture(at)) continue;
      const doubt = clock.isPast(at) ? this.unannouncedBacktrack : clock.unordered(at, clock.now);
      return doubt ? new Unknown(doubt.unknown, [all[i], undefined]) : all[i];
    }
    return undefined;
  }
}
