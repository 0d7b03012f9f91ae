/**
 * What caused an event of a trace: the write of its record, the store at the peer, the request that it
 * answers.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";

interface WrittenRecord {
  readonly lsn: Lsn;
  readonly at: number;
}

/** The causal dependencies among some lines, which are identified by index. */
export class Causes {
  readonly #lines: readonly { readonly event: TraceEvent }[];
  readonly #known: (readonly number[])[] = [];
  /** The first line of each name. */
  readonly #named = new Map<string, number>();
  /** By volume, in the order of LSNs; where an LSN was given again, its first write comes last. */
  readonly #writes: ReadonlyMap<string, readonly WrittenRecord[]>;

  constructor(lines: readonly { readonly event: TraceEvent }[]) {
    this.#lines = lines;
    const writes = new Map<string, WrittenRecord[]>();
    for (const [at, { event }] of lines.entries()) {
      const name = nameAsCause(event);
      if (name !== undefined && !this.#named.has(name)) this.#named.set(name, at);
      if (event.kind !== "write") continue;
      const { lsn, volume = "" } = event;
      const known = writes.get(volume);
      if (known === undefined) writes.set(volume, [{ lsn, at }]);
      else known.push({ lsn, at });
    }
    for (const some of writes.values()) {
      some.sort((one, other) => Number(one.lsn - other.lsn) || other.at - one.at);
    }
    this.#writes = writes;
  }

  /** The lines that caused the one at this place. */
  of(at: number): readonly number[] {
    return this.#known[at] ??= this.#find(at);
  }

  #find(at: number): number[] {
    const { event } = this.#lines[at]!;
    if (event.kind === "write") return [];
    const causes = namesOfCauses(event).flatMap((name) => this.#named.get(name) ?? []);
    const lsn = highestLsnOf(event);
    const write = lsn === undefined ? undefined : this.#writeUpTo(event.volume ?? "", lsn);
    if (write !== undefined) causes.push(write);
    return causes.filter((cause) => cause !== at);
  }

  /** The write of the highest LSN up to this one: its node wrote what is below before. */
  #writeUpTo(volume: string, lsn: Lsn): number | undefined {
    const writes = this.#writes.get(volume) ?? [];
    let [low, high] = [0, writes.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (writes[middle]!.lsn <= lsn) low = middle + 1;
      else high = middle;
    }
    return writes[low - 1]?.at;
  }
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
