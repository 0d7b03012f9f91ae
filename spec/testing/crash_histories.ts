/**
 * Random histories of crashes and recoveries, for tests: the segments, and the instances that
 * recover a volume and write to it.
 *
 * @module
 */
import type { EventOf, TraceEvent } from "../../traces/mod.ts";

/** The segments of each group, and the quorum sizes that all groups share. */
export interface QuorumShape {
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly write: number;
  readonly read: number;
}

/** The protocol bugs that can be planted in a history. */
export type ProtocolBug =
  | "cut at VCL"
  | "cut one CPL too low"
  | "too few responders"
  | "one group is not heard"
  | "read before the fence"
  | "copies do not check epochs"
  | "epoch on too few copies"
  | "the same epoch twice"
  | "range in memory only"
  | "ranges without versions"
  | "gossip takes annulled records"
  | "epoch learned without the range"
  | "range ends with what was seen"
  | "range given again"
  | "link into the range"
  | "no write-back";

/** Whether `names` includes at least `size` segments of every group. */
function isQuorum({ groups }: QuorumShape, names: ReadonlySet<string>, size: number): boolean {
  return Object.values(groups)
    .every((members) => members.filter((name) => names.has(name)).length >= size);
}

export interface HistoryRecord {
  readonly lsn: number;
  readonly pg: string;
  /** The LSN of the previous record in the same group. */
  readonly prev: number;
  /** The LSN of the previous record in the volume. */
  readonly vprev: number;
  readonly cpl: boolean;
}

/** A range of annulled LSNs. */
export interface AnnulledRange {
  readonly from: number;
  readonly to: number;
  readonly epoch: number;
}

/** A segment's acknowledgement of a record. */
interface SegmentAnswer {
  readonly seg: string;
  readonly lsn: bigint;
  readonly scl: bigint;
}

function isAnnulledIn(ranges: readonly AnnulledRange[], lsn: number): boolean {
  return ranges.some(({ from, to }) => lsn > from && lsn <= to);
}

/** The longest gap-free chain of records from the start of the log. */
function unbrokenChain(records: Iterable<HistoryRecord>, link: "prev" | "vprev"): HistoryRecord[] {
  const after = new Map([...records].map((record) => [record[link], record]));
  const links: HistoryRecord[] = [];
  for (let at = after.get(0); at !== undefined; at = after.get(at.lsn)) links.push(at);
  return links;
}

/** A simulated segment. */
class HistorySegment {
  readonly name: string;
  readonly pg: string;
  epoch = 1;
  /** Whether the segment knows the annulled ranges of its epoch. Until then it does not gossip. */
  isReady = true;
  readonly held = new Map<number, HistoryRecord>();
  ranges: readonly AnnulledRange[] = [];
  /**
   * The epoch in which the segment learned `ranges`. The newest ranges win, because a later
   * recovery may keep records that an unfinished recovery annulled.
   */
  learned = 1;

  constructor(name: string, pg: string) {
    this.name = name;
    this.pg = pg;
  }

  get scl(): number {
    return unbrokenChain(this.held.values(), "prev").at(-1)?.lsn ?? 0;
  }

  isAnnulled(lsn: number): boolean {
    return isAnnulledIn(this.ranges, lsn);
  }

  /** Stores a record. Returns false if the record is already stored, or is annulled. */
  store(record: HistoryRecord): boolean {
    if (this.held.has(record.lsn) || this.isAnnulled(record.lsn)) return false;
    this.held.set(record.lsn, record);
    return true;
  }

  fence(epoch: number): void {
    this.epoch = epoch;
    this.isReady = false;
  }

  learn(epoch: number, ranges: readonly AnnulledRange[]): void {
    this.epoch = epoch;
    this.isReady = true;
    this.ranges = ranges;
    this.learned = epoch;
    for (const lsn of this.held.keys()) if (this.isAnnulled(lsn)) this.held.delete(lsn);
  }
}

/** A simulated instance, which recovers the volume, opens it, and writes. */
class HistoryWriter {
  readonly name: string;
  readonly epoch: number;
  isOpen = false;
  isGone = false;
  /** Whether the annulled range is stored on a write quorum. */
  isCut = false;
  readonly fenced = new Set<string>();
  readonly heard = new Set<string>();
  readonly told = new Set<string>();
  readonly refusedBy = new Set<string>();
  readonly seen = new Map<number, HistoryRecord>();
  range: AnnulledRange | undefined;
  ranges: readonly AnnulledRange[] = [];
  log: HistoryRecord[] = [];
  answers: SegmentAnswer[] = [];
  next = 1;
  #points = { vcl: 0, vdl: 0 };
  #announced = 0;
  /** The epoch that the known annulled ranges come from. */
  #version = 0;
  #acked = 0;
  readonly #acks = new Map<number, Set<string>>();
  #kept = 0;

  constructor(name: string, epoch: number) {
    this.name = name;
    this.epoch = epoch;
  }

  /** The LSN from which the LSN allocation limit (LAL) is counted. */
  get base(): number {
    return Math.max(this.#points.vdl, this.range?.to ?? 0);
  }

  /** Asks a segment for its records and its annulled ranges, during a recovery. */
  ask(copy: HistorySegment, hasNoVersions: boolean): void {
    this.heard.add(copy.name);
    for (const [lsn, record] of copy.held) this.seen.set(lsn, record);
    if (hasNoVersions) this.ranges = [...this.ranges, ...copy.ranges];
    else if (copy.learned > this.#version) this.ranges = copy.ranges;
    this.#version = Math.max(this.#version, copy.learned);
  }

  /** Computes VCL and VDL from the answers of the segments. */
  compute(isTooLow: boolean): { vcl: number; vdl: number } {
    const left = [...this.seen.values()].filter(({ lsn }) => !isAnnulledIn(this.ranges, lsn));
    const links = unbrokenChain(left, "vprev");
    const cpls = links.filter(({ cpl }) => cpl).map(({ lsn }) => lsn);
    if (isTooLow) cpls.pop();
    return { vcl: links.at(-1)?.lsn ?? 0, vdl: cpls.at(-1) ?? 0 };
  }

  /** Sets the range to annul, and the VCL and VDL that the writer starts from. */
  cut(range: AnnulledRange, points: { vcl: number; vdl: number }): void {
    const left = [...this.seen.values()].filter(({ lsn }) => !isAnnulledIn(this.ranges, lsn));
    this.log = unbrokenChain(left, "vprev").filter(({ lsn }) => lsn <= range.from);
    this.range = range;
    this.ranges = [...this.ranges, range];
    this.#points = points;
  }

  recovery(): EventOf<"recovery"> {
    const vcl = BigInt(this.#points.vcl);
    const vdl = BigInt(this.#points.vdl);
    const from = BigInt(this.range!.from);
    const to = BigInt(this.range!.to);
    const responders = [...this.heard].sort();
    return { kind: "recovery", vepoch: this.epoch, responders, vcl, vdl, from, to };
  }

  open(isRangeGivenAgain: boolean, linksIntoRange: boolean): void {
    this.isOpen = true;
    this.answers = [];
    this.#kept = this.log.length;
    this.#announced = this.#points.vdl;
    this.#acked = this.#points.vdl;
    if (this.range === undefined) return;
    this.next = (isRangeGivenAgain ? this.range.from : this.range.to) + 1;
    const dead = [...this.seen.values()].find(({ lsn }) => lsn > this.range!.from);
    if (linksIntoRange && dead !== undefined) this.log.push(dead);
    this.#kept = this.log.length;
  }

  /** Counts an acknowledgement, and yields the resulting events. */
  *hear({ seg, lsn }: SegmentAnswer, copyOf: string, write: number): Generator<TraceEvent> {
    const ackers = this.#acks.get(Number(lsn)) ?? new Set();
    this.#acks.set(Number(lsn), ackers.add(seg));
    let vcl = this.#announced;
    let { vdl } = this.#points;
    for (const record of this.log.slice(this.#kept)) {
      if ((this.#acks.get(record.lsn)?.size ?? 0) < write) break;
      vcl = record.lsn;
      if (record.cpl) vdl = record.lsn;
    }
    const by = this.name;
    if (vcl > this.#announced) {
      const pgcl = this.log.findLast(({ pg, lsn }) => pg === copyOf && lsn <= vcl);
      if (pgcl !== undefined) yield { kind: "pgcl", pg: copyOf, lsn: BigInt(pgcl.lsn), by };
      yield { kind: "vcl", lsn: BigInt(vcl), by };
    }
    if (vdl > this.#points.vdl) yield { kind: "vdl", lsn: BigInt(vdl), by };
    this.#announced = vcl;
    this.#points = { vcl, vdl };
    for (const record of this.log.slice(this.#kept)) {
      if (!record.cpl || record.lsn > vdl || record.lsn <= this.#acked) continue;
      this.#acked = record.lsn;
      yield { kind: "commit-acked", txn: `t${record.lsn}-${by}`, scn: BigInt(record.lsn) };
    }
  }
}

// Step-by-step histories of crashes and recoveries: a second, simple model of the protocol for
// tests. One bug from the catalogue may be planted in a history.

/** LSN Allocation Limit of every history. */
export const LAL = 6;
const MAX_INSTANCES = 6;
/** An instance starts or crashes in one of this many steps. */
const ONE_IN = 24;

/** A history under construction. */
export class CrashHistory {
  readonly events: TraceEvent[] = [];
  readonly #shape: QuorumShape;
  readonly #bug: ProtocolBug | undefined;
  readonly #copies: readonly HistorySegment[];
  readonly #instances: HistoryWriter[] = [];
  #epoch = 1;

  /** Starts with a volume that is opened for the first time. */
  constructor(shape: QuorumShape, bug?: ProtocolBug) {
    this.#shape = shape;
    this.#bug = bug;
    this.#copies = Object.entries(shape.groups)
      .flatMap(([pg, names]) => names.map((name) => new HistorySegment(name, pg)));
    const first = new HistoryWriter("w1", 1);
    this.#instances.push(first);
    this.#open(first);
  }

  /** Takes one of the enabled steps. Occasionally the step starts or crashes an instance. */
  step(choice: number): void {
    const isRare = choice % ONE_IN === 0;
    const steps = [...isRare ? this.#changes() : this.#steps()];
    steps[Math.floor(choice / ONE_IN) % steps.length]?.();
  }

  get #alive(): HistoryWriter[] {
    return this.#instances.filter(({ isGone }) => !isGone);
  }

  *#changes(): Generator<() => void> {
    const alive = this.#alive;
    if (alive.length > 1) { for (const one of alive) yield () => this.#crash(one); }
    if (alive.length < 3 && this.#instances.length < MAX_INSTANCES) yield () => this.#begin();
  }

  *#steps(): Generator<() => void> {
    for (const one of this.#alive) yield* one.isOpen ? this.#writing(one) : this.#recovering(one);
    for (const copy of this.#copies) {
      for (const peer of this.#copies) yield* this.#gossip(copy, peer);
    }
  }

  #says(event: TraceEvent): void {
    this.events.push(event);
  }

  #has(...bugs: readonly ProtocolBug[]): boolean {
    return this.#bug !== undefined && bugs.includes(this.#bug);
  }

  #begin(): void {
    if (!this.#has("the same epoch twice") || this.#epoch === 1) this.#epoch++;
    const instance = new HistoryWriter(`w${this.#instances.length + 1}`, this.#epoch);
    this.#instances.push(instance);
    this.#says({ kind: "volume-epoch", vepoch: instance.epoch, instance: instance.name });
  }

  #crash(instance: HistoryWriter): void {
    instance.isGone = true;
    this.#says({ kind: "crash", node: instance.name });
  }

  *#writing(writer: HistoryWriter): Generator<() => void> {
    const groups = Object.keys(this.#shape.groups);
    for (const [i, size] of [[0, 1], [1, 1], [0, 2]] as const) {
      if (writer.next + size - 1 > writer.base + LAL) continue;
      yield () => this.#write(writer, [...groups, ...groups].slice(i, i + size));
    }
    for (const copy of this.#copies.filter(({ name }) => !writer.refusedBy.has(name))) {
      const record = writer.log.find(({ pg, lsn }) => pg === copy.pg && !copy.held.has(lsn));
      if (record !== undefined) yield () => this.#send(writer, copy, record);
    }
    const [answer, ...others] = writer.answers;
    if (answer !== undefined) {
      yield () => {
        writer.answers = others;
        this.#says({ kind: "ack", ...answer, vepoch: writer.epoch, by: writer.name });
        const { pg } = this.#copies.find(({ name }) => name === answer.seg)!;
        for (const event of writer.hear(answer, pg, this.#shape.write)) this.#says(event);
      };
    }
  }

  /** Writes a mini-transaction with a record for each of these groups. */
  #write(writer: HistoryWriter, groups: readonly string[]): void {
    for (const [i, pg] of groups.entries()) {
      const cpl = i === groups.length - 1;
      const vprev = writer.log.at(-1)?.lsn ?? 0;
      const prev = writer.log.findLast((record) => record.pg === pg)?.lsn ?? 0;
      const record: HistoryRecord = { lsn: writer.next, pg, prev, vprev, cpl };
      writer.next++;
      const txn = `t${record.lsn}-${writer.name}`;
      const lsn = BigInt(record.lsn);
      const by = writer.name;
      const commit = { ...cpl && { txn, cpl, commit: true } };
      if (cpl) this.#says({ kind: "commit-requested", txn });
      const links = { prev: BigInt(prev), vprev: BigInt(vprev) };
      this.#says({ kind: "write", lsn, pg, ...links, ...commit, by });
      writer.log.push(record);
    }
  }

  #send(writer: HistoryWriter, copy: HistorySegment, record: HistoryRecord): void {
    const lsn = BigInt(record.lsn);
    if (copy.epoch > writer.epoch && !this.#has("copies do not check epochs")) {
      writer.refusedBy.add(copy.name);
      this.#says({ kind: "fence", seg: copy.name, vepoch: writer.epoch, lsn });
      return;
    }
    if (copy.epoch < writer.epoch || !copy.isReady) this.#teach(writer, copy);
    if (!copy.store(record)) return;
    this.#says({ kind: "store", seg: copy.name, lsn, vepoch: writer.epoch });
    writer.answers.push({ seg: copy.name, lsn, scl: BigInt(copy.scl) });
  }

  /** Tells a segment the writer's epoch and all annulled ranges. */
  #teach(writer: HistoryWriter, copy: HistorySegment): void {
    const isNews = copy.epoch < writer.epoch;
    if (copy.epoch > writer.epoch) return;
    const isForgotten = this.#has("epoch learned without the range") && copy.held.size > 0;
    if (isNews) this.#installed(writer, copy);
    this.#tell(writer, copy, isForgotten ? [] : writer.ranges);
  }

  #tell({ epoch }: HistoryWriter, copy: HistorySegment, ranges: readonly AnnulledRange[]): void {
    copy.learn(epoch, ranges);
    const told = { kind: "truncate", seg: copy.name, vepoch: epoch } as const;
    for (const { from, to } of ranges) this.#says({ ...told, from: BigInt(from), to: BigInt(to) });
  }

  #installed({ epoch, name }: HistoryWriter, copy: HistorySegment): void {
    this.#says({ kind: "volume-epoch", vepoch: epoch, seg: copy.name, instance: name });
  }

  *#gossip(copy: HistorySegment, peer: HistorySegment): Generator<() => void> {
    if (copy === peer || copy.pg !== peer.pg || !copy.isReady || !peer.isReady) return;
    const isCareless = this.#has("gossip takes annulled records");
    if (copy.epoch !== peer.epoch && !isCareless) return;
    const record = [...peer.held.values()].find(({ lsn }) => !copy.held.has(lsn));
    if (record === undefined || copy.isAnnulled(record.lsn) && !isCareless) return;
    yield () => {
      copy.held.set(record.lsn, record);
      const seg = copy.name;
      const from = peer.name;
      this.#says({ kind: "gossip", seg, from, lsn: BigInt(record.lsn), vepoch: copy.epoch });
    };
  }

  *#recovering(instance: HistoryWriter): Generator<() => void> {
    const { write, read } = this.#shape;
    const { fenced, heard, range, epoch } = instance;
    const mine = this.#copies.filter((copy) => copy.epoch === epoch);
    const quorum = this.#has("epoch on too few copies") ? write - 1 : write;
    const isFenced = isQuorum(this.#shape, fenced, quorum);
    const isEnough = this.#has("epoch on too few copies") && isFenced;
    for (const copy of isEnough ? [] : this.#copies) {
      const isNew = copy.epoch < epoch ||
        copy.epoch === epoch && this.#has("the same epoch twice") && !fenced.has(copy.name);
      if (isNew && range === undefined) yield () => this.#fence(instance, copy);
    }
    if (range === undefined) {
      const isEarly = this.#has("read before the fence");
      if (!isEarly && !isFenced) return;
      for (const copy of isEarly ? this.#copies : mine) {
        if (!heard.has(copy.name)) {
          yield () => instance.ask(copy, this.#has("ranges without versions"));
        }
      }
      const needed = this.#has("too few responders") ? read - 1 : read;
      const isHeard = isQuorum(this.#heardOf, heard, needed);
      if (isHeard && isFenced) yield () => this.#compute(instance);
      return;
    }
    yield* instance.isCut ? this.#writingBack(instance, mine) : this.#truncating(instance, mine);
  }

  /** The groups from which a recovery waits for answers. */
  get #heardOf(): QuorumShape {
    const [first] = Object.entries(this.#shape.groups);
    const isPart = this.#has("one group is not heard");
    return isPart ? { ...this.#shape, groups: Object.fromEntries([first!]) } : this.#shape;
  }

  #fence(instance: HistoryWriter, copy: HistorySegment): void {
    copy.fence(instance.epoch);
    instance.fenced.add(copy.name);
    this.#installed(instance, copy);
  }

  #compute(instance: HistoryWriter): void {
    const { vcl, vdl } = instance.compute(this.#has("cut one CPL too low"));
    const from = this.#has("cut at VCL") ? vcl : vdl;
    const highest = Math.max(from, ...instance.seen.keys());
    const end = Math.max(from, ...instance.ranges.map(({ to }) => to));
    const to = this.#has("range ends with what was seen") ? highest : end + LAL;
    instance.cut({ from, to, epoch: instance.epoch }, { vcl, vdl });
  }

  *#truncating(instance: HistoryWriter, mine: readonly HistorySegment[]): Generator<() => void> {
    const quorum = this.#has("epoch on too few copies") ? 1 : this.#shape.write;
    for (const copy of mine.filter(({ name }) => !instance.told.has(name))) {
      yield () => {
        this.#tell(instance, copy, this.#has("range in memory only") ? [] : instance.ranges);
        instance.told.add(copy.name);
        if (!isQuorum(this.#shape, instance.told, quorum) || instance.isCut) return;
        instance.isCut = true;
        this.#says(instance.recovery());
      };
    }
  }

  *#writingBack(instance: HistoryWriter, mine: readonly HistorySegment[]): Generator<() => void> {
    const lacking = (record: HistoryRecord) =>
      mine.filter(({ pg, isReady, held }) => isReady && pg === record.pg && !held.has(record.lsn));
    const has = ({ lsn }: HistoryRecord) => this.#copies.filter(({ held }) => held.has(lsn)).length;
    for (const record of instance.log) {
      for (const copy of lacking(record)) yield () => this.#send(instance, copy, record);
    }
    const isBack = instance.log.every((record) => has(record) >= this.#shape.write);
    if (isBack || this.#has("no write-back")) yield () => this.#open(instance);
  }

  #open(instance: HistoryWriter): void {
    instance.open(this.#has("range given again"), this.#has("link into the range"));
    const { name, epoch } = instance;
    this.#says({ kind: "open", instance: name, role: "writer", vepoch: epoch });
  }
}
