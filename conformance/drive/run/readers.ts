/**
 * The two readers of a store's change feed, which run beside the clients. The first stays connected. The
 * second stops now and then, and resumes on any node from its last position.
 *
 * @module
 */
import { Random } from "../../../model/checker/mod.ts";
import {
  FIRST_VOLUME,
  hasChanged,
  type HistoryEvent,
  type Scalar,
  type Step,
  valueOf,
} from "../../../spec/history/mod.ts";
import type { FeedChange, Reply } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import type { Values } from "./workload/values.ts";

/** The time between two requests of a reader, and after an error. Unit: timeouts. */
const PACE = { asking: 0.05, afterError: 0.1 };

/** How often the second reader stops after a request, and its longest stop. Unit: timeouts. */
const STOPS = { share: 0.15, longest: 0.5 };

/** What the readers need of their run. */
export interface ReaderSite {
  readonly connection: AdapterConnection;
  readonly values: Values;
  /** The nodes that take transactions. Empty if they have no names. */
  readonly nodes: readonly string[];
  record(event: HistoryEvent): number;
}

/** Names a write. A delete has no value, so the deletes of a key share a name. */
function nameOf(step: Step): Scalar {
  return valueOf(step) ?? `delete ${step[1]}`;
}

/** What a reader lacks, so that the operator knows when to stop waiting. `check` gives the verdict. */
class Arrears {
  /** For each write, how often it was acknowledged less how often it arrived, with its last commit. */
  readonly #balances = new Map<Scalar, { count: number; began: number; ended: number }>();
  /** The history line of the invocation of the newest commit that the reader has received. */
  #newest = 0;

  /** @param since The line of the reader's first change. */
  constructor(readonly since: number) {}

  /** Notes a write of a commit that began and ended on two lines. */
  expect(step: Step, began: number, ended: number): void {
    if (began > this.since) this.#add(step, 1, { began, ended });
  }

  receive(step: Step): void {
    this.#add(step, -1);
  }

  #add(step: Step, change: number, lines = {}): void {
    const { count = 0, began = 0, ended = 0 } = { ...this.#balances.get(nameOf(step)), ...lines };
    this.#balances.set(nameOf(step), { count: count + change, began, ended });
    if (count + change !== 0) return;
    this.#balances.delete(nameOf(step));
    this.#newest = Math.max(this.#newest, began);
  }

  /** @param hasOneOrder If true, a write that a later commit has overtaken is skipped, and not awaited. */
  awaited(hasOneOrder: boolean): number {
    return this.#balances.values()
      .filter(({ count, ended }) => count > 0 && !(hasOneOrder && ended < this.#newest))
      .toArray().length;
  }
}

/** One reader. */
export class FeedReader {
  /** When the reader sends its next request. Unit: milliseconds. */
  due = -Infinity;
  /** The last error of its feed, unless a change has come since. */
  error: string | undefined;
  /** Present from the reader's first change until it begins anew. */
  arrears: Arrears | undefined;
  node: string | undefined;
  /** True once the reader has got a commit after it has resumed from a position. */
  hasResumed = false;
  readonly #site: ReaderSite;
  #position: Scalar | undefined;
  #stream = 1;
  #isAsking = false;
  /** A resume is recorded only with its first result, because a reader may try a dead node many times. */
  #resume: HistoryEvent | undefined;

  constructor(readonly name: string, node: string | undefined, site: ReaderSite) {
    this.node = node;
    this.#site = site;
  }

  /** Drops the reader's stream. Its next request opens another on a node, by default on the next one. */
  resume(node = this.#nextNode()): void {
    const position = this.#position;
    this.#stream++;
    this.node = node;
    this.#resume = { type: "resume", ...this.#fields, ...position !== undefined && { position } };
  }

  #nextNode(): string | undefined {
    const { nodes } = this.#site;
    return nodes[(nodes.indexOf(this.node!) + 1) % nodes.length];
  }

  /** Forgets the reader's position. */
  beginAnew(): void {
    this.#position = undefined;
    this.arrears = undefined;
    this.resume();
  }

  get #fields() {
    return { reader: this.name, volume: FIRST_VOLUME, ...this.node && { node: this.node } };
  }

  /** Sends a request if one is due. `onAnswer` is called if the stream goes on. */
  work(onAnswer: () => void): void {
    const { connection } = this.#site;
    if (this.#isAsking || this.due > connection.now) return;
    const stream = this.#stream;
    const from = this.#position;
    this.#isAsking = true;
    const request = { ...this.#fields, stream, ...from !== undefined && { from } };
    connection.send("changes", request, (reply) => {
      this.#isAsking = false;
      if (stream !== this.#stream) return;
      const pace = reply.outcome === "ok" ? PACE.asking : PACE.afterError;
      this.due = connection.now + pace * connection.store.timeoutSeconds * 1000;
      if (reply.outcome !== "ok") return this.#fail(reply);
      if (reply.changes!.length > 0) this.error = undefined;
      for (const change of reply.changes!) this.#receive(change);
      onAnswer();
    });
  }

  #fail({ outcome, error = outcome, isGone }: Reply): void {
    const position = this.#position;
    this.error = error;
    if (!isGone || position === undefined) return this.resume();
    this.#record({ type: "gone", ...this.#fields, position, error });
    this.beginAnew();
  }

  #receive({ position, writes: received = [] }: FeedChange): void {
    const writes = received.map((write) => this.#site.values.stepOfFeed(write));
    this.#position = position;
    if (writes.length === 0 && this.arrears !== undefined) return;
    this.hasResumed ||= this.#resume?.position !== undefined;
    const line = this.#record({ type: "change", ...this.#fields, position, writes });
    this.arrears ??= new Arrears(line);
    for (const step of new Map(writes.map((one) => [nameOf(one), one])).values()) {
      this.arrears.receive(step);
    }
  }

  #record(event: HistoryEvent): number {
    if (this.#resume !== undefined) this.#site.record(this.#resume);
    this.#resume = undefined;
    return this.#site.record(event);
  }
}

/** The readers of one run. They follow the first volume. */
export class Readers {
  readonly all: readonly [steady: FeedReader, roaming: FeedReader];
  /** True while no reader sends a request. */
  areStopped = false;
  /** False once the second reader stops only where the schedule says so. */
  stopsAtRandom = true;
  /** True once the volume is deleted, or the run has ended. */
  hasEnded = false;
  readonly #site: ReaderSite;
  readonly #random: Random;
  /** The line on which the open transaction of each process began. */
  readonly #began = new Map<unknown, number>();
  #isBacktracking = false;

  constructor(site: ReaderSite, seed: number) {
    this.#site = site;
    this.#random = new Random(seed);
    this.all = [
      new FeedReader("r1", this.#drawNode(), site),
      new FeedReader("r2", this.#drawNode(), site),
    ];
  }

  #drawNode(): string | undefined {
    const { nodes } = this.#site;
    return nodes[Math.floor(this.#random.fraction() * nodes.length)];
  }

  /** Ends the readers. The answers to their open requests are ignored. */
  end(): void {
    this.hasEnded = true;
    for (const reader of this.all) reader.resume();
  }

  /** Sends the requests that are due. */
  work(): void {
    if (this.hasEnded || this.areStopped || this.#isBacktracking) return;
    const [steady, roaming] = this.all;
    steady.work(() => {});
    roaming.work(() => {
      if (!this.stopsAtRandom || this.#random.fraction() >= STOPS.share) return;
      const { timeoutSeconds } = this.#site.connection.store;
      roaming.due += this.#random.fraction() * STOPS.longest * timeoutSeconds * 1000;
      roaming.resume(this.#drawNode());
    });
  }

  /**
   * Ends a stop. The second reader resumes from its position, and the first goes on with its stream.
   *
   * @param nodes If given, both readers resume on these nodes, and stay there.
   */
  resume(nodes: readonly string[] = []): void {
    this.areStopped = false;
    if (nodes.length === 0) return this.all[1].resume(this.#drawNode());
    this.stopsAtRandom = false;
    this.all.forEach((reader, i) => reader.resume(nodes[i % nodes.length]));
  }

  /** Follows the commits, the backtracks and the deletion of the volume. */
  observe({ type, f, process, volume, value = [] }: HistoryEvent, line: number): void {
    if (volume !== FIRST_VOLUME) return;
    if (f === "delete" && type === "invoke") this.end();
    if (f === "backtrack") this.#observeBacktrack(type, line);
    if (f === "txn" && type === "invoke") this.#began.set(process, line);
    if (f !== "txn" || type !== "ok") return;
    for (const step of value.filter(hasChanged)) {
      for (const { arrears } of this.all) arrears?.expect(step, this.#began.get(process)!, line);
    }
  }

  #observeBacktrack(type: HistoryEvent["type"], line: number): void {
    const { hidesBacktracks } = this.#site.connection.store.feed;
    // Such a feed may pass the restored volume on as it likes, so its readers wait for the end.
    this.#isBacktracking = hidesBacktracks === true && type === "invoke";
    for (const reader of this.all) {
      if (hidesBacktracks) reader.beginAnew();
      else if (type !== "invoke" && type !== "failed") reader.arrears &&= new Arrears(line);
    }
  }
}
