/**
 * Measures the cost of a run: writes and bytes from its trace, and messages and rounds from the
 * messages between its machines.
 *
 * @module
 */
import { emittedBy, type ReplayedTransition } from "../../model/checker/mod.ts";
import type { Lsn, MessageOf } from "../../model/basics.ts";
import type { Shown } from "../../model/neighbours/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Contender } from "./contenders.ts";

/** The assumed record and page sizes, which are the same for every design. Unit: bytes. */
export const BYTES = { change: 80, commit: 40, page: 8192 } as const;

type Contents = { readonly page?: string; readonly commit?: boolean; readonly image?: boolean };

/** The assumed contents of a two-phase commit journal entry, which stands for one transaction. */
const ENTRY: Contents = { page: "", commit: true };

function sizeOf({ page, commit, image }: Contents): number {
  return (page === undefined ? 0 : BYTES.change) + (commit ? BYTES.commit : 0) +
    (image ? BYTES.page : 0);
}

export interface Cost {
  /** Writes sent by the writer, excluding writes to mirrors, as counted in S17 §3.2. */
  writes: number;
  bytes: number;
  /** The number of writes that are whole pages. `images` counts log records with a full page. */
  pageWrites: number;
  images: number;
  /** Writes on all disks. */
  diskWrites: number;
}

/** Accumulates costs from the trace of a run. */
export class Meter {
  readonly cost: Cost = { writes: 0, bytes: 0, pageWrites: 0, images: 0, diskWrites: 0 };
  readerWrites = 0;
  /** Records that the instance redoes before it opens; undefined without a crash. */
  replayed: number | undefined;
  /** The peak number of acknowledged commits that no node outside the writer's AZ had. */
  exposed = 0;
  /** The peak number of acknowledged commits that a reader missed; undefined without a reader. */
  late: number | undefined;

  readonly #design: Contender;
  readonly #records: Contents[] = [];
  readonly #ends = new Map<string, number>();
  #lastCopy: string | undefined;
  #acked = 0;
  #away = 0;
  #seen = 0;

  constructor(design: Contender, events: readonly TraceEvent[]) {
    this.#design = design;
    for (const event of events) this.#take(event);
  }

  #take(event: TraceEvent): void {
    const { reader, disks } = this.#design;
    switch (event.kind) {
      case "write":
      case "log-append":
        this.#records[Number(event.lsn) - 1] = event;
        this.#lastCopy = undefined;
        if ("image" in event) this.cost.images++;
        // In a model without disks, a commit is complete as soon as its record is written.
        if (disks === undefined && event.commit) this.#acked++;
        break;
      case "commit-acked":
        if (disks !== undefined) this.#acked++;
        break;
      case "store":
        // Consecutive records for the same segment count as one batched write (S17 §3.2).
        if (event.seg !== this.#lastCopy) this.#countWrite(event.seg);
        this.#lastCopy = event.seg;
        this.#countLog(event.seg, "redo", event.lsn);
        break;
      case "disk-write":
        this.#countWrite(event.node);
        if (event.page === undefined) this.#countLog(event.node, event.what, event.lsn);
        else if (disks!.test(event.node)) this.#countPage();
        break;
      case "crash-redo":
        this.replayed = Number(event.to - event.from);
        break;
      case "recovery":
        this.replayed = 0;
        break;
      case "apply":
        if (this.replayed !== undefined) this.replayed++;
        break;
      case "txn-snapshot":
        this.late = Math.max(this.late ?? 0, this.#acked - Number(event.at));
        break;
      case "commit-noted":
      case "txn-replay":
        if (("node" in event ? event.node : event.instance) === reader) this.#seen++;
    }
    this.exposed = Math.max(this.exposed, this.#acked - this.#away);
    if (reader !== undefined) this.late = Math.max(this.late ?? 0, this.#acked - this.#seen);
  }

  #countWrite(node: string): void {
    this.cost.diskWrites++;
    if (this.#design.disks!.test(node)) this.cost.writes++;
    if (node === this.#design.reader) this.readerWrites++;
  }

  #countPage(): void {
    this.cost.pageWrites++;
    this.cost.bytes += BYTES.page;
  }

  /** Counts the bytes that extend a log on a disk up to an LSN. */
  #countLog(node: string, what: string, upto: Lsn): void {
    const log = `${what} ${node}`;
    const { disks } = this.#design;
    const records = Array.from({ length: Number(upto) }, (_, nth) => this.#records[nth] ?? ENTRY);
    const added = disks!.test(node) ? records.slice(this.#ends.get(log)) : [];
    for (const record of added) this.cost.bytes += sizeOf(record);
    this.#ends.set(log, records.length);
    if (!this.#design.away?.test(node)) return;
    this.#away = Math.max(this.#away, records.filter(({ commit }) => commit).length);
  }
}

/** The messages that a commit acknowledgement waits for. */
export interface Wait {
  /** The number of messages that causally precede the acknowledgement. */
  readonly messages: number;
  /** The length of the longest causal chain of one-way messages. */
  readonly rounds: number;
  /** The actors along the longest chain of messages. */
  readonly chain: readonly string[];
}

/** A scope delivers an acknowledgement without `from`. The other designs have no such field. */
const SENDER_OF_ACK: keyof MessageOf<"ack"> = "segment";

/** Measures the causal past of the last acknowledgement in a list of steps. */
export function waitIn(steps: readonly ReplayedTransition[], { colocated = [] }: Contender): Wait {
  const nodeOf = (actor: string) => colocated.find((group) => group.test(actor)) ?? actor;
  const pasts = new Map<unknown, { messages: ReadonlySet<object>; chain: readonly string[] }>();
  const pastOf = (actor: string) =>
    pasts.get(nodeOf(actor)) ?? { messages: new Set<object>(), chain: [actor] };
  // The causal past of the acknowledgement. It stays undefined in the storage model, whose machines
  // show no lines, and the writer's causal past is used instead.
  let answered: ReturnType<typeof pastOf> | undefined;
  for (const { deliveries, receivers } of steps) {
    for (const [nth, delivery] of deliveries.entries()) {
      const { to, event } = delivery;
      const { type, from = event[SENDER_OF_ACK] } = event;
      // Skip `begin`: a DSQL transaction reads its own clock, which the adjudicator only simulates.
      if (typeof from === "string" && type !== "begin" && nodeOf(from) !== nodeOf(to)) {
        const sender = pastOf(from);
        const receiver = pastOf(to);
        pasts.set(nodeOf(to), {
          messages: new Set([...receiver.messages, ...sender.messages, delivery]),
          chain: receiver.chain.length > sender.chain.length
            ? receiver.chain
            : [...sender.chain, to],
        });
      }
      const shown = emittedBy<{ lines?: Shown[] }>(receivers[nth]!, event).flatMap(({ lines }) =>
        lines ?? []
      );
      if (shown.some(({ kind }) => kind === "commit-acked")) answered = pastOf(to);
    }
  }
  const { messages, chain } = answered ?? pastOf("writer");
  return { messages: messages.size, rounds: chain.length - 1, chain };
}
