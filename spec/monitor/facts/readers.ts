/**
 * Facts about readers: which logs a reader may still follow, and which commits were acknowledged
 * when its transaction began.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import type { Moment } from "../time.ts";
import type { Branch, Position } from "../tree.ts";
import { and, derive, given, type Known, not, or, type Truth, Unknown } from "../truth.ts";
import type { Line } from "../volumes.ts";
import { Backtracks } from "./backtracks.ts";
import { Instances } from "./instances.ts";
import type { Read } from "./pages.ts";
import { type Promised, Promises } from "./promises.ts";
import { type ReadView, ReadViews } from "./read_views.ts";
import { Replica } from "./replica.ts";

/** The state of the volume when a transaction began. */
interface Beginning {
  readonly at: Moment;
  readonly acked: Known<Promised | undefined>;
  readonly leader: Branch;
}

const NO_BEGIN = new Unknown<never>("record the `begin` of each transaction that reads");

/** The readers of a volume. All methods are about the `read` on the current line. */
export class Readers extends Part {
  static readonly kinds = ["begin"] as const;
  private readonly beginnings = this.table<Beginning | undefined>([], undefined);

  apply({ txn }: EventOf<"begin">, { at }: Line): void {
    const { recording } = this.context;
    if (!recording.declares("read") && !recording.declares("backtrack")) return;
    const { acked, certainLeader: leader } = this.part(Promises);
    this.beginnings.set(txn, { at, acked: acked.get(), leader });
  }

  /** The instance that reads, if the line names one: `by` may also name a segment or a client. */
  instanceOf({ instance, by }: Read): string | undefined {
    if (instance !== undefined || by === undefined) return instance;
    const { volume } = this.context;
    const isInstance = volume.branchOf(by) !== undefined || this.part(Instances).hasOpened(by);
    return isInstance ? by : undefined;
  }

  /** The open read view that a read names. */
  viewOf(read: Read): Known<ReadView | undefined> {
    const instance = read.view === undefined ? undefined : this.instanceOf(read);
    return instance === undefined ? undefined : this.part(ReadViews).find(instance, read.view!);
  }

  /** The read point of a read, from `at` or from its view; `undefined` for the latest value. */
  pointOf(read: Read): Known<Position | undefined> {
    return this.line.position ?? derive(this.viewOf(read), (view) => view?.point);
  }

  /** Whether the reader is the current writer. A read that names no instance is the writer's. */
  isWriter(read: Read): Truth {
    const instance = this.instanceOf(read);
    const own = this.ownLog(read);
    const isReplaced = own !== undefined && own.rank < this.context.volume.newest.most.rank &&
      given(this.part(Promises).leader(), ({ rank }) => own.rank < rank);
    return and(not(isReplaced), instance === undefined || this.hasRole(instance, "writer"));
  }

  /**
   * The branch that the reader wrote itself, if any, found by `vepoch` or by the instance. A read's
   * `term` is not used, because it identifies the record that was read.
   */
  private ownLog(read: Read): Branch | undefined {
    const { volume } = this.context;
    return read.vepoch === undefined
      ? volume.branchOf(this.instanceOf(read) ?? "")
      : this.line.writer;
  }

  private hasRole(instance: string, role: string): Truth {
    return given(this.part(Instances).roleOf(instance), (actual) => actual === role);
  }

  /** Did a transaction begin before a moment, and not again after it? */
  hasBegunBefore(txn: string, at: Moment): Truth {
    const isBefore = (begin?: Beginning) => !!begin && this.context.clock.before(begin.at, at);
    return this.gap("begin") ?? given(this.beginnings.recorded(txn), isBefore);
  }

  /** The log that had taken over when the reader's transaction began, or else before the read. */
  leaderBefore({ txn }: Read): Known<Branch> {
    if (txn === undefined) return this.part(Promises).certainLeader;
    return derive(this.beginnings.recorded(txn), (beginning) => beginning?.leader ?? NO_BEGIN);
  }

  /**
   * Tests the highest commit that was acknowledged before the reader's transaction began or,
   * outside a transaction, before the read.
   */
  withAckedBefore({ txn }: Read, test: (acked: Promised | undefined) => Truth): Truth {
    const now = () => given(this.part(Promises).acked.get(), test);
    const result = txn === undefined ? now() : given(
      this.beginnings.recorded(txn),
      (beginning) => beginning === undefined ? or(now(), NO_BEGIN) : given(beginning.acked, test),
    );
    return result && (this.gap("commit-acked") ?? result);
  }

  /**
   * Whether a test holds for some log that the reader may follow. The newest log is tried first.
   */
  onSomeLog(read: Read, test: (log: Branch) => Truth): Truth {
    const { volume } = this.context;
    const instance = this.instanceOf(read);
    const { branches } = volume;
    let result: Truth = false;
    for (let i = branches.length - 1; i >= 0 && result !== true; i--) {
      const log = branches[i]!;
      const mayFollow = log.rank <= volume.newest.most.rank && this.mayFollow(read, instance, log);
      if (mayFollow !== false) result = or(result, and(mayFollow, test(log)));
      else if (log.rank <= volume.newest.least.rank) break;
    }
    // A replaced writer goes on reading its own log.
    const own = this.ownLog(read);
    if (result === true || own === undefined || own.rank >= volume.newest.least.rank) return result;
    return or(result, and(!instance || this.hasRole(instance, "replica") !== true, test(own)));
  }

  /** Whether the reader may follow a log. If not, the reader cannot follow any older log either. */
  private mayFollow(read: Read, instance: string | undefined, { rank }: Branch): Truth {
    if (rank >= this.part(Promises).certainLeader.rank) return true;
    const wasCurrent = read.txn !== undefined && given(
      this.beginnings.recorded(read.txn),
      (beginning) => beginning === undefined ? NO_BEGIN : rank >= beginning.leader.rank,
    );
    const isKept = given(this.part(Backtracks).last(), (last) => rank >= (last?.writer.rank ?? 0));
    const lags = instance !== undefined &&
      and(isKept, this.hasRole(instance, "replica"), this.part(Replica, instance).mayFollow(rank));
    const isInView = given(this.viewOf(read), (view) => !!view && rank >= view.leader.rank);
    return or(this.part(Promises).hasStartedRewinding, wasCurrent, lags, isInView);
  }

  override prune(index: number): void {
    this.beginnings.deleteWhere((last) => last !== undefined && last.at.index <= index);
  }
}
