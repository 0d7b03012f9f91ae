/**
 * Facts about the points that writers and segments announce: PGCL, VCL, VDL and SCL. Source: S18
 * §2.3.
 *
 * @module
 */
import type { Lsn, PgId } from "../../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { getOrAdd } from "../collections.ts";
import { Part, segmentOf, type Table } from "../part.ts";
import { type Branch, NO_LIMIT, type Position, UNKNOWN_START } from "../tree.ts";
import { derive, type Known, type Truth, Unknown } from "../truth.ts";
import type { Line } from "../volumes.ts";
import { Groups } from "./groups.ts";

/** A line on which a writer announces a point. */
export type Announcement = EventOf<"pgcl" | "vcl" | "vdl">;

/** The keys of VCL and VDL. PGCLs are keyed by group name, and no group can have these names. */
const KEYS = { vcl: "", vdl: "\0" };

/** The points of each writer. Queries are about the writer of the current line. */
export class Points extends Part {
  static readonly kinds = ["pgcl", "vcl", "vdl", "recovery"] as const;
  readonly #byWriter = new Map<Branch, Table<Announcement | undefined>>();
  readonly #annulled = new Map<Branch, Lsn>();

  apply(event: EventOf<typeof Points.kinds[number]>, { writer }: Line): void {
    if (event.kind !== "recovery") {
      const table = getOrAdd(this.#byWriter, writer, () => this.table([], undefined));
      table.set(event.kind === "pgcl" ? event.pg : KEYS[event.kind], event);
    } else if (event.to !== undefined) this.#annulled.set(writer, event.to);
  }

  /** The last line on which the writer announced a point, ignoring possible unrecorded changes. */
  recorded(kind: Announcement["kind"], pg?: PgId): Known<Announcement | undefined> {
    const table = this.#byWriter.get(this.line.writer);
    return table?.recorded(kind === "pgcl" ? pg! : KEYS[kind]);
  }

  /** The current VCL, VDL or PGCL. Before the first announcement, the writer's starting LSN. */
  current(kind: Announcement["kind"], pg?: PgId): Known<Lsn> {
    const { writer } = this.line;
    const { volume } = this.context;
    const start = (writer.fork ?? volume.start)?.lsn ?? UNKNOWN_START;
    return this.gap(kind) ?? derive(this.recorded(kind, pg), (last) => last?.lsn ?? start);
  }

  /**
   * The last LSN that earlier writers may have used: the end of the range that the recovery
   * annulled, or else the LSN just below the current writer's first record.
   */
  lastSkipped(): Lsn {
    const { writer } = this.line;
    const { volume } = this.context;
    if (writer.fork === undefined && volume.start?.lsn === 0n && !this.gap("recovery")) return 0n;
    return this.#annulled.get(writer) ??
      (writer.find(writer.fork?.lsn ?? 0n, NO_LIMIT, () => true)?.lsn ?? 1n) - 1n;
  }
}

/** The SCL that one segment has announced. */
export class Scl extends Part {
  static readonly kinds = ["scl", "truncate", "crash", "restart", "disk-loss", "discard"] as const;
  static readonly keyOf = segmentOf;

  readonly #scl = this.timeline<Position | undefined>(undefined);

  apply(event: TraceEvent, { position }: Line): void {
    const scl = this.#scl.latest;
    if (event.kind === "scl") this.#scl.set({ branch: position!.branch, lsn: event.lsn });
    else if (event.kind !== "truncate") this.#scl.set(undefined);
    else if (scl && scl.lsn > event.from && (scl.lsn <= event.to || scl.branch.hasTerms)) {
      const pg = this.part(Groups).homeOf(event.seg);
      const kept = pg instanceof Unknown ? undefined : scl.branch.last("pg", pg, event.from);
      this.#scl.set(kept instanceof Unknown ? undefined : kept);
    }
  }

  /**
   * The last SCL that a line announced, without the records that were truncated since. `undefined`
   * if the segment has announced none since its last crash or disk loss.
   */
  recorded(): Known<Position | undefined> {
    return this.#scl.get();
  }

  /** Whether every change of the SCL is recorded, so that the last recorded SCL is current. */
  get isCurrent(): boolean {
    return this.gap("scl") === undefined;
  }

  /** Whether the SCL may have fallen because of an unrecorded crash or truncation. */
  get mayHaveFallen(): Truth {
    return this.gap("crash", "truncate") ?? false;
  }
}
