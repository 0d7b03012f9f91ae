/**
 * Tests every record up to a position without testing any record again and again.
 *
 * @module
 */
import type { Lsn, PgId } from "../../model/basics.ts";
import type { PartContext } from "./part.ts";
import { Timeline } from "./time.ts";
import type { Branch, LogRecord, Position } from "./tree.ts";
import type { Known, Truth, Unknown } from "./truth.ts";

/** For each branch: the LSN up to which its log has passed a test. */
class Cursor {
  readonly #context: PartContext;
  readonly #byBranch = new Map<Branch, Timeline<Lsn>>();

  constructor(context: PartContext) {
    this.#context = context;
  }

  /** The LSN up to which the ancestors of a position had certainly passed before the current line. */
  below(position: Position, floor: Lsn): Lsn {
    for (let at: Position | undefined = position; at && at.lsn > floor; at = at.branch.fork) {
      const passed = this.#byBranch.get(at.branch)?.least ?? 0n;
      if (passed > floor) return passed < at.lsn ? passed : at.lsn;
    }
    return floor;
  }

  advance(branch: Branch, lsn: Lsn): void {
    let timeline = this.#byBranch.get(branch);
    if (!timeline) this.#byBranch.set(branch, timeline = new Timeline(this.#context.clock, 0n));
    if (lsn > timeline.latest) timeline.set(lsn);
  }
}

/**
 * A test of records whose answer can only change from false to unknown to true as time passes.
 * The records that the volume started with count as passed.
 */
export class Prefix {
  readonly #context: PartContext;
  readonly #test: (record: LogRecord) => Truth;
  readonly #cursors = new Map<PgId | undefined, { certain: Cursor; possible: Cursor }>();

  constructor(context: PartContext, test: (record: LogRecord) => Truth) {
    this.#context = context;
    this.#test = test;
  }

  /** The first record up to a position, of one group or of all, that fails the test. */
  firstFailing(upto: Position, pg?: PgId): Known<LogRecord | undefined> {
    const context = this.#context;
    let cursors = this.#cursors.get(pg);
    if (cursors === undefined) {
      this.#cursors.set(
        pg,
        cursors = { certain: new Cursor(context), possible: new Cursor(context) },
      );
    }
    const { branch, lsn } = upto;
    let after = cursors.certain.below(upto, context.volume.start?.lsn ?? 0n);
    if (after >= lsn) return undefined;
    let truth: Truth = branch.gap(after, lsn) ?? true;
    if (truth === true) {
      const open = branch.find(after, lsn, (record) => (truth = this.#test(record)) !== true, pg);
      cursors.certain.advance(branch, after = open === undefined ? lsn : open.lsn - 1n);
      if (open === undefined || !truth) return open;
    }
    // The answer is unknown at best, but a later record may still fail.
    after = cursors.possible.below(upto, after);
    const failing = branch.find(after, lsn, (record) => this.#test(record) === false, pg);
    cursors.possible.advance(branch, failing === undefined ? lsn : failing.lsn - 1n);
    return failing ?? truth as Unknown<never>;
  }
}
