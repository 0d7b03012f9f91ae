/**
 * The orders in which lines of a trace may have happened. The clocks of two nodes differ, so a line
 * may have happened before one of another node unless its time is later by more than clocks differ.
 * Lines of one node happened in their order, and causes before their effects.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { countWhile } from "../sorted.ts";

/** A line: what happened, on which node, and when by the clock of that node. */
export interface TimedLine {
  readonly event: TraceEvent;
  /** The node that recorded it. */
  readonly node: string;
  /** In microseconds; undefined for a line without a time. */
  readonly time: number | undefined;
}

/**
 * In which of six orders a node is early, a bit for each. Each has three bits, so of any two nodes
 * either one is early once while the other is not. Beyond twenty nodes the patterns repeat.
 */
const EARLY_IN = Array.from({ length: 64 }, (_, bits) => bits)
  .filter((bits) => bits.toString(2).replaceAll("0", "").length === 3);

/** How many orders {@link AllowedOrders.skewed} has. */
export const SKEWS = 6;

/** Is it a line about a copy, other than what the writer hears of it? */
export const isOfCopy = ({ event }: TimedLine): boolean => "seg" in event && event.kind !== "ack";

/** Some lines of a trace, in the orders in which they may have happened. */
export class AllowedOrders<L extends TimedLine> {
  readonly #lines: readonly L[];
  readonly #error: number;
  /** The line indices of each node; for each line, its node and its predecessor on that node. */
  readonly #nodes: readonly (readonly number[])[];
  readonly #nodeAt: Uint32Array;
  readonly #previous: Int32Array;
  /** The time interval of each line; all indices, sorted by the end of their intervals. */
  readonly #from: Float64Array;
  readonly #to: Float64Array;
  readonly #byEnd: readonly number[];
  readonly #causes: Causes;
  #places: ReadonlyMap<L, number> | undefined;
  /** What {@link around} keeps between calls: it is asked about one line in order after order. */
  #asked: { readonly line: L; readonly isEarlier: Uint8Array } | undefined;

  /** `error`: by how many microseconds the clocks of two nodes may differ. */
  constructor(lines: readonly L[], error: number) {
    this.#lines = lines;
    this.#error = error;
    this.#nodes = [...Map.groupBy(lines.keys(), (at) => lines[at]!.node).values()];
    this.#nodeAt = new Uint32Array(lines.length);
    this.#previous = new Int32Array(lines.length);
    this.#from = new Float64Array(lines.length);
    this.#to = new Float64Array(lines.length);
    this.#nodes.forEach((places, node) => this.#follow(places, node));
    this.#byEnd = [...lines.keys()].sort((one, other) =>
      this.#to[one]! < this.#to[other]! ? -1 : 1
    );
    this.#causes = new Causes(lines, (one, other) => this.#isBefore(one, other));
  }

  /** How many nodes recorded these lines. */
  get nodes(): number {
    return this.#nodes.length;
  }

  /** Is {@link chosen} quick enough? It looks at each node for each line. */
  get canBeChosen(): boolean {
    return this.#nodes.length * this.#lines.length <= 10_000_000;
  }

  /** The order that is nearest to that of the file, without the lines that were taken. */
  asWritten(isTaken?: (line: L) => boolean): L[] {
    return this.#arrange(this.#lines.keys(), isTaken);
  }

  /**
   * An order in which one node after the other is as early as it can be: only what must come before
   * its lines does. `turn` says with which node that begins, and in which direction it goes on. In
   * twice as many turns as there are nodes, each is once the earliest and once the latest.
   */
  byNodes(turn: number): L[] {
    const first = (turn >> 1) % this.#nodes.length;
    const nodes = [...this.#nodes.slice(first), ...this.#nodes.slice(0, first)];
    return this.#arrange((turn % 2 === 0 ? nodes : nodes.reverse()).flat());
  }

  /** One of {@link SKEWS} orders in which the clocks of half of the nodes are ahead. */
  skewed(turn: number, isTaken?: (line: L) => boolean): L[] {
    // The busiest first: a client for each transaction must not use the patterns up.
    const ranked = this.#nodes.toSorted((one, other) => other.length - one.length);
    const early = new Set(
      ranked.filter((_, rank) => EARLY_IN[rank % EARLY_IN.length]! >> turn & 1)
        .map(([first]) => this.#lines[first!]!.node),
    );
    return this.earliest(({ node }) => early.has(node), isTaken);
  }

  /** An order in which these lines are as early as they can be. */
  earliest(isEarly: (line: L) => boolean, isTaken?: (line: L) => boolean): L[] {
    const early = this.#byEnd.filter((at) => isEarly(this.#lines[at]!));
    return this.#arrange([...early, ...this.#lines.keys()], isTaken);
  }

  /** An order in which record after record reaches the copies as early as it can. */
  copiesFirst(isTaken?: (line: L) => boolean): L[] {
    const held = this.#lines.flatMap(({ event }, at) =>
      event.kind === "store" || event.kind === "gossip" || event.kind === "scl"
        ? { at, lsn: event.lsn }
        : []
    ).sort((one, other) => Number(one.lsn - other.lsn));
    return this.#arrange([...held.map(({ at }) => at), ...this.#lines.keys()], isTaken);
  }

  /** Does {@link causesFirst} differ from the other orders, and is it quick enough? */
  get hasRivalCauses(): boolean {
    return this.#causes.isAnyLsnReused && this.canBeChosen;
  }

  /**
   * An order in which a line waits for all that may have caused it, and the copies are early otherwise.
   * Where an LSN is reused, other orders put it behind the first record with that LSN only.
   */
  causesFirst(isTaken?: (line: L) => boolean): L[] {
    const order = new Set<L>();
    const isOut = (line: L) => order.has(line) || isTaken?.(line);
    const isFree = (line: L) => {
      const at = this.#placeOf(line);
      return this.#causes.candidates(at).flat()
        .every((cause) => isOut(this.#lines[cause]!) || this.#isBefore(at, cause));
    };
    const choose = (next: readonly L[]) =>
      next.find((line) => isOfCopy(line) && isFree(line)) ?? next.find(isFree) ?? next[0]!;
    for (const line of this.chosen(choose, isTaken)) order.add(line);
    return [...order];
  }

  /** The lines that the clocks put before a cause on another node, and by how many microseconds. */
  beforeTheirCauses(): { effect: L; cause: L; lead: number }[] {
    return this.#lines.flatMap((effect, at) =>
      this.#causes.of(at)
        .filter((cause) => this.#nodeAt[cause] !== this.#nodeAt[at] && this.#isBefore(at, cause))
        .map((cause) => ({
          effect,
          cause: this.#lines[cause]!,
          lead: this.#from[cause]! - this.#to[at]!,
        }))
    );
  }

  /** The lines of an order that must come before this one, and those that may come on either side. */
  around(line: L, order: readonly L[]): { before: L[]; concurrent: L[] } {
    const own = this.#placeOf(line);
    if (this.#asked?.line !== line) {
      this.#asked = { line, isEarlier: new Uint8Array(this.#lines.length) };
      for (const other of this.#arrange([own])) this.#asked.isEarlier[this.#placeOf(other)] = 1;
    }
    const { isEarlier } = this.#asked;
    const isLater = new Uint8Array(this.#lines.length).fill(1, own, own + 1);
    const [before, concurrent]: [L[], L[]] = [[], []];
    let end = this.#to[own]!;
    for (const other of order) {
      const at = this.#placeOf(other);
      if (at === own) continue;
      if (isEarlier[at] === 1) before.push(other);
      else if (
        isLater[this.#previous[at]!] === 1 || end + this.#error < this.#from[at]! ||
        this.#causes.of(at).some((cause) => isLater[cause] === 1)
      ) {
        isLater[at] = 1;
        end = Math.min(end, this.#to[at]!);
      } else concurrent.push(other);
    }
    return { before, concurrent };
  }

  /** Every order, or undefined if they are too many: about `most`. */
  all(most: number): L[][] | undefined {
    if (this.#lines.every((_, at) => at === 0 || this.#isBefore(at - 1, at))) {
      return [[...this.#lines]];
    }
    if (most < 4) return undefined; // not worth a search that is as deep as the trace is long
    // Counting them is much quicker than writing them down, and mostly they are too many.
    let count = 0;
    if (!this.#everyOrder(() => ++count <= most)) return undefined;
    const orders: L[][] = [];
    this.#everyOrder((order) => orders.push(order.map((at) => this.#lines[at]!)) > 0);
    return orders;
  }

  /** Does every order pass the test? The search ends at the first that does not. */
  #everyOrder(passes: (order: readonly number[]) => boolean): boolean {
    const order: number[] = [];
    const isOut = new Uint8Array(this.#lines.length);
    const goOn = (): boolean => {
      if (order.length === isOut.length) return passes(order);
      return this.#ready(isOut, this.#nodes.map(() => 0)).every((at) => {
        isOut[at] = order.push(at) && 1;
        const allPass = goOn();
        isOut[at] = 0;
        order.pop();
        return allPass;
      });
    };
    return goOn();
  }

  /** The order that comes about if `choose` says which of the lines that may come next does. */
  *chosen(choose: (next: readonly L[]) => L, isTaken?: (line: L) => boolean): Generator<L> {
    const isOut = Uint8Array.from(this.#lines, (line) => isTaken?.(line) ? 1 : 0);
    const passed = this.#nodes.map(() => 0);
    for (let left = isOut.filter((out) => out === 0).length; left > 0; left--) {
      const ready = this.#ready(isOut, passed).sort((one, other) => one - other);
      const line = choose(ready.map((at) => this.#lines[at]!));
      isOut[ready.find((at) => this.#lines[at] === line)!] = 1;
      yield line;
    }
  }

  #placeOf(line: L): number {
    this.#places ??= new Map(this.#lines.map((line, at) => [line, at]));
    return this.#places.get(line)!;
  }

  /** A line without a time happened between those around it on its node. */
  #follow(places: readonly number[], node: number): void {
    let [from, previous] = [-Infinity, -1];
    for (const at of places) {
      this.#nodeAt[at] = node;
      this.#previous[at] = previous;
      this.#from[at] = from = Math.max(from, this.#lines[at]!.time ?? from);
      previous = at;
    }
    let to = Infinity;
    for (const at of places.toReversed()) {
      this.#to[at] = to = Math.min(to, this.#lines[at]!.time ?? to);
    }
  }

  /** Is one line sure to have happened before another, by their node or by the clocks? */
  #isBefore(one: number, other: number): boolean {
    return this.#nodeAt[one] === this.#nodeAt[other]
      ? one < other
      : this.#to[one]! + this.#error < this.#from[other]!;
  }

  /** These lines in this order, but each behind all that must come before it. */
  #arrange(wanted: Iterable<number>, isTaken?: (line: L) => boolean): L[] {
    const order: L[] = [];
    const isSeen = Uint8Array.from(this.#lines, (line) => isTaken?.(line) ? 1 : 0);
    const underway: number[] = [];
    let ended = 0;
    const put = (at: number) => {
      if (isSeen[at] === 1) return;
      isSeen[at] = 1;
      underway.push(at);
      const earlier = [];
      for (
        let own = this.#previous[at]!;
        own >= 0 && isSeen[own] === 0;
        own = this.#previous[own]!
      ) {
        earlier.push(own);
      }
      while (earlier.length > 0) put(earlier.pop()!);
      while (this.#to[this.#byEnd[ended]!]! + this.#error < this.#from[at]!) {
        put(this.#byEnd[ended++]!);
      }
      for (const cause of this.#causes.of(at)) {
        if (isSeen[cause] === 0 && !underway.some((one) => this.#isBefore(one, cause))) put(cause);
      }
      underway.pop();
      order.push(this.#lines[at]!);
    };
    for (const at of wanted) put(at);
    return order;
  }

  /**
   * The lines that may come next. Where causes wait for each other, none is waited for.
   *
   * @param passed How many lines of each node are known to be out; brought up to date.
   */
  #ready(isOut: Uint8Array, passed: number[]): number[] {
    const heads: number[] = [];
    for (const [node, places] of this.#nodes.entries()) {
      while (isOut[places[passed[node]!]!] === 1) passed[node]!++;
      const head = places[passed[node]!];
      if (head !== undefined) heads.push(head);
    }
    const first = heads.reduce((one, other) => this.#to[other]! < this.#to[one]! ? other : one);
    const next = heads.filter((at) => !this.#isBefore(first, at));
    const free = next.filter((at) =>
      this.#causes.of(at).every((cause) => isOut[cause] === 1 || this.#isBefore(at, cause))
    );
    return free.length > 0 ? free : next;
  }
}

// What caused an event of a trace: the write of its record, the store at the peer, the request that it
// answers.

interface WrittenLsn {
  readonly lsn: Lsn;
  /** The lines that write it. */
  readonly places: readonly number[];
}

/** Is one line sure to have happened before another? */
type Precedence = (one: number, other: number) => boolean;

/** The causal dependencies among some lines, which are identified by index. */
class Causes {
  /** Is an LSN written more than once? */
  readonly isAnyLsnReused: boolean;
  readonly #lines: readonly { readonly event: TraceEvent }[];
  readonly #isBefore: Precedence;
  readonly #known: (readonly number[])[] = [];
  /** The lines of each name. */
  readonly #named = new Map<string, number[]>();
  /** By {@link logName}, in the order of LSNs. */
  readonly #writes = new Map<string, WrittenLsn[]>();

  constructor(lines: readonly { readonly event: TraceEvent }[], isBefore: Precedence) {
    this.#lines = lines;
    this.#isBefore = isBefore;
    const writes = new Map<string, Map<Lsn, number[]>>();
    // Else a segment may have had a record before the `gossip` that gives it back after a loss.
    const areStoresShown = lines.some(({ event }) => event.kind === "store");
    for (const [at, { event }] of lines.entries()) {
      const name = event.kind === "gossip" && !areStoresShown ? undefined : nameAsCause(event);
      if (name !== undefined) append(this.#named, name, at);
      if (event.kind !== "write") continue;
      for (const log of new Set([logName(event), logName(event, event.vepoch)])) {
        if (!writes.has(log)) writes.set(log, new Map());
        append(writes.get(log)!, event.lsn, at);
      }
    }
    for (const [log, byLsn] of writes) {
      const written = Array.from(byLsn, ([lsn, places]) => ({ lsn, places }));
      this.#writes.set(log, written.sort((one, other) => Number(one.lsn - other.lsn)));
    }
    this.isAnyLsnReused = this.#writes.values()
      .some((log) => log.some(({ places }) => places.length > 1));
  }

  /** The lines that caused the one at this place: of several that may have, one before all others. */
  of(at: number): readonly number[] {
    return this.#known[at] ??= this.candidates(at).flatMap(([first = at, ...others]) =>
      first !== at && others.every((other) => this.#isBefore(first, other)) ? first : []
    );
  }

  /** For each cause of a line, the lines that may be it. */
  candidates(at: number): (readonly number[])[] {
    const { event } = this.#lines[at]!;
    if (event.kind === "write") return [];
    const named = namesOfCauses(event).map((name) => this.#named.get(name) ?? []);
    const [lsn, term] = [highestLsnOf(event), termOf(event)];
    if (lsn === undefined) return named;
    const own = term === undefined ? undefined : this.#writesUpTo(logName(event, term), lsn);
    if (own === undefined) return [...named, this.#writesUpTo(logName(event), lsn) ?? []];
    // The leader of this term wrote the record, so lines of earlier terms speak of another one.
    const isOfRecord = (cause: number) => (termOf(this.#lines[cause]!.event) ?? term!) >= term!;
    return [...named.map((places) => places.filter(isOfRecord)), own];
  }

  /** The writes of the highest LSN up to this one: their nodes wrote what is below before. */
  #writesUpTo(log: string, lsn: Lsn): readonly number[] | undefined {
    const writes = this.#writes.get(log) ?? [];
    return writes[countWhile(writes, (written) => written.lsn <= lsn) - 1]?.places;
  }
}

function append<K>(lists: Map<K, number[]>, key: K, at: number): void {
  if (lists.get(key)?.push(at) === undefined) lists.set(key, [at]);
}

/** Names the records of a volume: all, or those that were written in one term. */
function logName({ volume = "" }: TraceEvent, term?: number): string {
  return term === undefined ? volume : `${volume} in term ${term}`;
}

/** The term of the leader that wrote or sent what an event speaks of. */
function termOf(event: TraceEvent): number | undefined {
  return "vepoch" in event ? event.vepoch : undefined;
}

/** The highest record that an event speaks of. */
function highestLsnOf(event: TraceEvent): Lsn | undefined {
  if ("lsn" in event) return event.lsn;
  if ("upto" in event) return event.upto;
  return "scn" in event ? event.scn : undefined;
}

/** The key under which later events find this one as their cause. */
function nameAsCause(event: TraceEvent): string | undefined {
  const { volume = "" } = event;
  switch (event.kind) {
    case "commit-requested":
      return `${volume} request of ${event.txn}`;
    case "write":
      return event.commit ? `${volume} record of ${event.txn}` : undefined;
    case "ship":
      return `${volume} ${event.lsn} sent to ${event.seg}`;
    case "store":
    case "gossip":
      return `${volume} ${event.seg} ${event.lsn}`;
    case "volume-epoch":
      return event.seg === undefined ? `${volume} epoch ${event.vepoch}` : undefined;
    case "membership-epoch":
      return isEpochRaise(event) ? `${volume} ${event.pg} epoch ${event.mepoch}` : undefined;
  }
}

/** The keys of the causes of an event. */
function namesOfCauses(event: TraceEvent): readonly string[] {
  const { volume = "" } = event;
  switch (event.kind) {
    case "commit-acked":
    case "commit-failed":
    case "commit-unknown":
      return [`${volume} request of ${event.txn}`, `${volume} record of ${event.txn}`];
    case "gossip":
      return [`${volume} ${event.from} ${event.lsn}`];
    case "receive":
    case "store":
      return [`${volume} ${event.lsn} sent to ${event.seg}`];
    case "ack":
      return [`${volume} ${event.seg} ${event.lsn}`];
    case "volume-epoch":
      return event.seg === undefined ? [] : [`${volume} epoch ${event.vepoch}`];
    case "truncate":
      return [`${volume} epoch ${event.vepoch}`];
    case "membership-epoch":
      return isEpochRaise(event) ? [] : [`${volume} ${event.pg} epoch ${event.mepoch}`];
    default:
      return [];
  }
}

/** Is a membership epoch raised, not learned of? */
function isEpochRaise({ seg, instance }: EventOf<"membership-epoch">): boolean {
  return seg === undefined && instance === undefined;
}
