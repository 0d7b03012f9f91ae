/**
 * A simulated Aurora-like store, independent of the model: protection groups, recoveries that annul
 * a range of LSNs, undo, joint memberships, gossip, and a replica with read views.
 *
 * Sources: Verbitski and others, "Amazon Aurora: Design Considerations for High Throughput
 * Cloud-Native Relational Databases", 2017, and "Amazon Aurora: On Avoiding Distributed Consensus
 * for I/Os, Commits, and Membership Changes", 2018.
 *
 * @module
 */
import type { AuroraFault } from "./faults.ts";
import { Dice, Process, Run, sideBySide } from "./run.ts";

/** What a transaction asks the writer to log. */
interface Change {
  readonly txn: string;
  readonly group?: Group;
  readonly page?: string | undefined;
  readonly undoes?: number;
  /** A `commit` ends a mini-transaction, too. */
  readonly ends?: "cpl" | "commit";
}

interface LogRecord extends Change {
  readonly group: Group;
  readonly lsn: number;
  /** The LSN of the previous record in the same group. */
  readonly prev: number;
  /** The highest number of members that have held the record at one time. */
  mostHolders: number;
}

function lastLsn(log: readonly LogRecord[], test = (_: LogRecord) => true): number {
  return log.findLast(test)?.lsn ?? 0;
}

/** The members of a group in one epoch: one set, or two while a segment is replaced. */
class Membership {
  readonly segments: readonly Segment[];

  constructor(readonly epoch: number, readonly sets: readonly (readonly Segment[])[]) {
    this.segments = [...new Set(sets.flat())];
  }

  /** Whether at least `size` segments of every member set pass the test. */
  hasQuorum(size: number, test: (segment: Segment) => boolean): boolean {
    return this.sets.every((set) => set.filter(test).length >= size);
  }
}

class Group {
  members: Membership;

  constructor(readonly volume: Volume, readonly name: string) {
    this.members = new Membership(1, [volume.zones.map((az) => new Segment(this, az))]);
  }

  get line(): string {
    const { sets, segments } = this.members;
    const rule = (size: number, operator: string) =>
      sets.length === 1 ? `${size}/all` : sets.map((set) => `${size}/{${set}}`).join(operator);
    return `group pg=${this.name} members=${segments.map((it) => `${it}@${it.az}`)} ` +
      `write=${rule(this.volume.writeQuorum, "&")} read=${rule(this.volume.readQuorum, "|")}`;
  }

  somePage(): string {
    return `${this.name}/${this.volume.dice.below(2)}`;
  }

  /** Starts to replace a segment, or finishes the change once the new segment has caught up. */
  changeMembers(): void {
    const { writer, writeQuorum, dice } = this.volume;
    const old = this.members.sets[0]!;
    const next = this.members.sets[1];
    if (old.some((it) => it.isRefilling)) return;
    if (!this.members.hasQuorum(writeQuorum, (it) => it.isUp)) return;
    if (next === undefined) {
      const leaver = dice.pick(old);
      const newcomer = new Segment(this, leaver.az);
      newcomer.vepoch = 0;
      newcomer.isRefilling = true;
      return this.#regroup([old, old.map((it) => it === leaver ? newcomer : it)]);
    }
    writer.flush();
    const isFilled = !next.some((it) => it.isRefilling);
    if (isFilled && writer.complete === writer.log.length) this.#regroup([next]);
  }

  #regroup(sets: Membership["sets"]): void {
    const { writer } = this.volume;
    const next = new Membership(this.members.epoch + 1, sets);
    writer.say(`membership-epoch pg=${this.name} mepoch=${next.epoch}`);
    for (const segment of new Set([...this.members.segments, ...next.segments])) {
      if (segment.isUp) segment.learn(writer.epoch, next.epoch);
    }
    this.members = next;
    writer.say(this.line);
    writer.learnMembers(this);
  }
}

class Segment extends Process {
  readonly volume: Volume;
  readonly records = new Set<LogRecord>();
  vepoch = 1;
  mepoch = 1;
  /** True if the segment is new or has lost its disk, and has not caught up yet. */
  isRefilling = false;
  /** The number of annulled ranges that the segment knows. */
  #ranges = 0;

  constructor(readonly group: Group, readonly az: string) {
    super(group.volume, group.volume.newName("s"));
    this.volume = group.volume;
  }

  get scl(): number {
    const inOrder = [...this.records].sort((a, b) => a.lsn - b.lsn);
    return inOrder.reduce((scl, { prev, lsn }) => prev === scl ? lsn : scl, 0);
  }

  /** Whether the segment is up and knows of every recovery. */
  get isCurrent(): boolean {
    const { writer, annulled } = this.volume;
    return this.isUp && this.vepoch === writer.epoch && this.#ranges === annulled.length;
  }

  /** Installs newer epochs, and drops the records that the recoveries up to `vepoch` annulled. */
  learn(vepoch: number, mepoch = this.group.members.epoch): void {
    if (this.vepoch < vepoch) this.say(`volume-epoch vepoch=${vepoch} seg=${this}`);
    this.vepoch = Math.max(this.vepoch, vepoch);
    for (const { epoch, from, to } of this.volume.annulled.slice(this.#ranges, vepoch - 1)) {
      this.#ranges++;
      this.say(`truncate seg=${this} vepoch=${epoch} from=${from} to=${to}`);
      for (const it of this.records) if (it.lsn > from && it.lsn <= to) this.records.delete(it);
    }
    if (this.mepoch >= mepoch || !this.volume.has("changes")) return;
    this.mepoch = mepoch;
    this.say(`membership-epoch pg=${this.group.name} mepoch=${mepoch} seg=${this}`);
  }

  receive(writer: Writer, record: LogRecord): void {
    const mepoch = writer.members.get(this.group)!.epoch;
    if (!this.isUp || this.mepoch > mepoch) return;
    // A segment that lost its disk has also lost its epoch, so it cannot fence old writers.
    if (this.isRefilling && writer !== this.volume.writer) return;
    if (this.vepoch > writer.epoch) {
      return this.say(`fence seg=${this} vepoch=${writer.epoch} lsn=${record.lsn}`);
    }
    this.learn(writer.epoch, mepoch);
    if (!this.records.has(record)) {
      const fields = `seg=${this} lsn=${record.lsn} ${this.volume.epochs(writer.epoch, mepoch)}`;
      writer.say(`ship ${fields}`);
      this.say(`receive ${fields}`);
      this.say(`store ${fields}`);
      this.#keep([record]);
    }
    writer.acks.push({ segment: this, record, scl: this.scl, mepoch });
    // A loss at a random moment seldom falls between two acks of one record.
    if (this.volume.fault === "counts-lost-disks" && this.volume.dice.chance(0.2)) this.loseDisk();
  }

  gossipWith(peer: Segment): void {
    if (!this.isUp || peer === this || !peer.isCurrent) return;
    for (const segment of [this, peer]) segment.learn(peer.vepoch);
    const missing = [...peer.records.difference(this.records)];
    const epochs = this.volume.epochs(this.vepoch, this.mepoch);
    for (const { lsn } of missing) this.say(`gossip seg=${this} from=${peer} lsn=${lsn} ${epochs}`);
    this.#keep(missing);
  }

  #keep(records: readonly LogRecord[]): void {
    for (const record of records) {
      this.records.add(record);
      const holders = this.group.members.segments.filter((it) => it.records.has(record));
      record.mostHolders = Math.max(record.mostHolders, holders.length);
    }
    if (records.length > 0) this.say(`scl seg=${this} lsn=${this.scl}`);
    const lacks = (record: LogRecord) => record.group === this.group && !this.records.has(record);
    this.isRefilling &&= !this.isCurrent || this.volume.writer.log.some(lacks);
  }

  /**
   * Loses the disk. In a correct run a group loses one disk at a time, and none during a membership
   * change.
   */
  loseDisk(): void {
    const { sets, segments } = this.group.members;
    const isWhole = sets.length === 1 && !segments.some((it) => it.isRefilling);
    if (!this.isUp || !isWhole && this.volume.fault !== "many-lost-disks") return;
    this.say(`disk-loss node=${this}`);
    this.records.clear();
    this.vepoch = 0;
    this.mepoch = 0;
    this.#ranges = 0;
    this.isRefilling = true;
    if (this.volume.fault === "counts-lost-disks") {
      this.crash();
      return this.restart();
    }
    for (const writer of this.volume.writers) writer.forget(this);
  }
}

/** The LSN allocation limit (LAL). */
const LAL = 50;
/** How far above VDL a writer may get before it stops starting new work. */
const MOST_AHEAD = 20;

class Writer extends Process {
  readonly log: LogRecord[] = [];
  /** The length of the log prefix that the writer knows to be durable. */
  complete = 0;
  vdl = 0;
  /** The acks in flight to this writer. */
  acks: { segment: Segment; record: LogRecord; scl: number; mepoch: number }[] = [];
  /** The members of each group, as known to this writer. */
  readonly members = new Map<Group, Membership>();
  readonly #heard = new Map<LogRecord, Set<Segment>>();
  readonly #openTxns: string[] = [];
  /** The commits and the rollbacks that wait for VDL. */
  readonly #commits: LogRecord[] = [];
  readonly #rollbacks: { txn: string; lsn: number; isWrong: boolean }[] = [];
  /** The end of the range that this writer's recovery annulled. */
  #floor = 0;
  #allocated = 0;

  constructor(readonly volume: Volume, readonly epoch: number) {
    super(volume, volume.newName("w"));
    for (const group of volume.groups) this.members.set(group, group.members);
  }

  learnMembers(group: Group): void {
    this.say(`membership-epoch pg=${group.name} mepoch=${group.members.epoch} instance=${this}`);
    this.members.set(group, group.members);
    for (const record of this.log) if (record.group === group) this.#heard.delete(record);
  }

  forget(segment: Segment): void {
    this.acks = this.acks.filter((ack) => ack.segment !== segment);
    for (const segments of this.#heard.values()) segments.delete(segment);
  }

  override crash(): void {
    super.crash();
    const { client } = this.volume;
    for (const { txn } of this.#commits.splice(0)) client.say(`commit-unknown txn=${txn}`);
  }

  /** Requests a commit, or logs a mini-transaction of one or two records. */
  work(): void {
    const { dice, client } = this.volume;
    const open = this.#openTxns;
    if (this.#allocated - Math.max(this.#floor, this.vdl) >= MOST_AHEAD) return;
    if (open.length > 0 && dice.chance(0.55)) {
      client.say(`commit-requested txn=${open[0]}`);
      this.#commits.push(this.#write({ txn: open.shift()!, ends: "commit" }));
      return;
    }
    if (open.length === 0 || open.length === 1 && dice.chance(0.5)) {
      open.push(this.volume.newName("t"));
      client.say(`begin txn=${open.at(-1)}`);
    }
    const txn = dice.pick(open);
    if (dice.chance(0.4)) this.#write({ txn });
    this.#write({ txn, ends: "cpl" });
  }

  #write(change: Change): LogRecord {
    const { log, volume } = this;
    const { txn, undoes, ends, group = volume.dice.pick(volume.groups) } = change;
    const page = ends === "commit" ? undefined : change.page ?? group.somePage();
    this.#allocated++;
    const lsn = this.#allocated;
    const prev = lastLsn(log, (it) => it.group === group);
    const fields = [
      `write lsn=${lsn} pg=${group.name} prev=${prev}`,
      volume.has("back-links") && `vprev=${lastLsn(log)}`,
      page && `page=${page}`,
      page && volume.has("back-links") && `pprev=${lastLsn(log, (it) => it.page === page)}`,
      undoes ? `txn=${txn} undoes=${undoes}` : `txn=${txn}`,
      ends === "commit" ? "cpl commit" : ends,
      `vepoch=${this.epoch}`,
    ];
    this.say(fields.filter(Boolean).join(" "));
    log.push({ ...change, group, page, lsn, prev, mostHolders: 0 });
    return log.at(-1)!;
  }

  /** Sends one of the next records that are not durable to some of its segments. */
  ship(): void {
    const { dice } = this.volume;
    if (this.complete === this.log.length) return;
    const record = dice.pick(this.log.slice(this.complete, this.complete + 3));
    for (const segment of this.members.get(record.group)!.segments) {
      if (dice.chance(0.6)) segment.receive(this, record);
    }
  }

  /**
   * Sends each segment the records that it lacks or has not acknowledged, and receives all acks.
   */
  flush(): void {
    for (const [i, record] of this.log.entries()) {
      for (const segment of this.members.get(record.group)!.segments) {
        const isAwaited = i >= this.complete && !this.#heard.get(record)?.has(segment);
        if (isAwaited || !segment.records.has(record)) segment.receive(this, record);
      }
    }
    this.hearAcks(Infinity);
  }

  /** Receives up to `most` acks, usually in the order in which they were sent. */
  hearAcks(most: number): void {
    const { acks, volume } = this;
    for (let heard = 0; heard < most && acks.length > 0; heard++) {
      const next = volume.dice.chance(0.8) ? 0 : volume.dice.below(acks.length);
      const { segment, record, scl, mepoch } = acks.splice(next, 1)[0]!;
      if (mepoch !== this.members.get(segment.group)!.epoch) continue;
      const epochs = volume.epochs(this.epoch, mepoch);
      this.say(`ack seg=${segment} lsn=${record.lsn} scl=${scl} ${epochs}`);
      this.#heard.set(record, (this.#heard.get(record) ?? new Set<Segment>()).add(segment));
      this.#advancePoints();
      this.#answerCommits();
      this.#endRollbacks();
    }
  }

  #isDurable(record: LogRecord | undefined): boolean {
    const heard = record && this.#heard.get(record);
    const size = this.volume.writeQuorum - (this.volume.fault === "early-ack" ? 1 : 0);
    return !!heard && this.members.get(record.group)!.hasQuorum(size, (it) => heard.has(it));
  }

  #advancePoints(): void {
    const before = this.complete;
    while (this.#isDurable(this.log[this.complete])) this.complete++;
    const passed = this.log.slice(before, this.complete);
    for (const group of this.volume.groups) {
      const pgcl = lastLsn(passed, (it) => it.group === group);
      if (pgcl > 0) this.say(`pgcl pg=${group.name} lsn=${pgcl}`);
    }
    if (passed.length > 0) this.say(`vcl lsn=${lastLsn(passed)}`);
    const vdl = lastLsn(passed, (it) => it.ends !== undefined);
    if (vdl === 0) return;
    this.vdl = vdl;
    this.say(`vdl lsn=${vdl}`);
  }

  #answerCommits(): void {
    const { volume } = this;
    const isDue = (commit: LogRecord) =>
      commit.lsn <= this.vdl || volume.fault === "own-record-only" && this.#isDurable(commit);
    while (this.#commits[0] && isDue(this.#commits[0])) {
      const commit = this.#commits.shift()!;
      this.say(`commit-acked txn=${commit.txn} scn=${commit.lsn}`);
      volume.acked.push(commit);
      const weak = this.log.find(({ mostHolders }) => mostHolders < volume.writeQuorum);
      if (weak && weak.lsn <= commit.lsn && !volume.has("changes")) {
        volume.broken.set("C2", `${commit.txn} is acknowledged before ${weak.lsn} is durable`);
      }
    }
  }

  /** Keeps the responders' gap-free prefix of the log up to its last CPL, and annuls the rest. */
  recover(log: readonly LogRecord[], responders: Segment[], fenced: Segment[]): void {
    const { volume, epoch } = this;
    // The segments first drop what earlier recoveries annulled. The new range is not known yet.
    for (const segment of fenced) segment.learn(epoch);
    const gap = log.findIndex((record) => !responders.some((it) => it.records.has(record)));
    const found = gap < 0 ? log : log.slice(0, gap);
    const vdl = lastLsn(volume.fault === "low-cut" ? found.slice(0, -1) : found, (it) => !!it.ends);
    const to = Math.max(volume.annulled.at(-1)?.to ?? 0, vdl) + LAL;
    volume.annulled.push({ epoch, from: vdl, to });
    for (const segment of fenced) segment.learn(epoch);
    const points = `vcl=${lastLsn(found)} vdl=${vdl} from=${vdl} to=${to}`;
    this.say(`recovery vepoch=${epoch} responders=${responders} ${points}`);
    this.log.push(...found.filter(({ lsn }) => lsn <= vdl));
    this.complete = this.log.length;
    this.vdl = vdl;
    this.#floor = to;
    this.#allocated = to;
    if (volume.has("changes")) volume.groups.forEach((group) => this.learnMembers(group));
    // Records found on a read quorum must reach a write quorum before the volume is opened.
    for (const record of this.log) {
      const lacking = fenced.filter((it) => it.group === record.group && !it.records.has(record));
      for (const segment of lacking) segment.receive(this, record);
    }
    this.hearAcks(Infinity);
  }

  /** Logs the undo of every transaction that a recovery found unfinished. */
  undo(): void {
    const { fault, rolledBack } = this.volume;
    for (const [txn, records] of Map.groupBy(this.log, ({ txn }) => txn)) {
      const isCommitted = records.some(({ ends }) => ends === "commit");
      if (rolledBack.has(txn) || isCommitted && fault !== "undo-committed") continue;
      const isUndone = ({ lsn }: LogRecord) => records.some(({ undoes }) => undoes === lsn);
      const changes = records.filter((it) => it.page && !it.undoes && !isUndone(it));
      const skips = fault === "undo-skips" && changes.length > 1;
      const order = fault === "undo-forwards" ? changes : changes.slice(skips ? 1 : 0).reverse();
      for (const { group, page, lsn } of order) {
        this.#write({ txn, group, page, undoes: lsn, ends: "cpl" });
      }
      const hasPageTwice = new Set(changes.map(({ page }) => page)).size < changes.length;
      const isWrong = isCommitted || skips || fault === "undo-forwards" && hasPageTwice;
      this.#rollbacks.push({ txn, lsn: lastLsn(this.log), isWrong });
    }
    this.#endRollbacks();
  }

  #endRollbacks(): void {
    if (this !== this.volume.writer) return;
    while (this.#rollbacks[0] && this.#rollbacks[0].lsn <= this.vdl) {
      const { txn, isWrong } = this.#rollbacks.shift()!;
      this.say(`rolled-back txn=${txn}`);
      this.volume.rolledBack.add(txn);
      if (isWrong) this.volume.broken.set("U1", `${txn} is not undone as it must be`);
    }
  }
}

class Replica extends Process {
  /** The replica's VDL; -1 until the replica has heard from a new writer. */
  #vdl = 0;
  #readPoint = 0;
  /** The open read views, oldest first. */
  #views: { readonly name: string; readonly at: number }[] = [];

  constructor(readonly volume: Volume) {
    super(volume, volume.newName("r"));
  }

  reopen(): void {
    this.crash();
    this.restart();
    this.say(`open instance=${this} role=replica vepoch=${this.volume.writer.epoch}`);
    this.#vdl = -1;
    this.#views = [];
  }

  step(segment: Segment): void {
    if (this.#vdl < 0) return this.#openView();
    this.volume.dice.takeOne(
      [30, () => this.#openView()],
      [10, () => this.#closeView()],
      [15, () => this.#reportReadPoint()],
      [45, () => this.#read(segment)],
    );
  }

  #openView(): void {
    const at = this.volume.writer.vdl;
    if (at > this.#vdl) this.say(`replica-vdl instance=${this} lsn=${at}`);
    this.#vdl = at;
    if (at === 0 || this.#views.length === 2) return;
    const name = this.volume.newName("v");
    this.#views.push({ name, at });
    this.say(`read-view instance=${this} view=${name} at=${at}`);
  }

  #closeView(): void {
    const view = this.#views.shift();
    if (view) this.say(`read-view instance=${this} view=${view.name} at=${view.at} closed`);
  }

  #reportReadPoint(): void {
    const { fault, groups, broken } = this.volume;
    const oldest = this.#views[0]?.at ?? this.#vdl;
    const lsn = fault === "high-read-point" ? this.#vdl : oldest;
    if (lsn <= this.#readPoint) return;
    this.#readPoint = lsn;
    for (const { name } of groups) this.say(`pgmrpl pg=${name} lsn=${lsn} instance=${this}`);
    if (lsn > oldest) broken.set("P6", `the read point ${lsn} is above a view at ${oldest}`);
  }

  #read(segment: Segment): void {
    const { dice, writer, fault, broken } = this.volume;
    if (this.#views.length === 0 || !segment.isCurrent) return;
    const { name, at } = dice.pick(this.#views);
    const visible = writer.log.filter(({ group, lsn }) => group === segment.group && lsn <= at);
    if (segment.scl < lastLsn(visible)) return;
    const page = segment.group.somePage();
    const changes = visible.filter((record) => record.page === page);
    if (fault === "stale-page" && changes.length > 0) {
      changes.pop();
      broken.set("P1", `${page} is stale at ${at}`);
    }
    const fields = `instance=${this} view=${name} lsn=${lastLsn(changes)} vepoch=${writer.epoch}`;
    segment.say(`read page=${page} at=${at} seg=${segment} ${fields}`);
  }
}

class Volume extends Run {
  override profile = "aurora";
  readonly #counts = new Map<string, number>();
  readonly zones = this.dice.pick(["ABC", "ABC", "AABBCC"]).split("");
  readonly writeQuorum = this.zones.length === 3 ? 2 : 4;
  readonly readQuorum = this.zones.length === 3 ? 2 : 3;
  readonly groups: readonly Group[];
  readonly writers: Writer[];
  readonly client: Process;
  readonly #replica: Replica;
  readonly annulled: { readonly epoch: number; readonly from: number; readonly to: number }[] = [];
  readonly acked: LogRecord[] = [];
  readonly rolledBack = new Set<string>();

  constructor(dice: Dice, readonly fault: AuroraFault | undefined, readonly prefix = "") {
    super(dice);
    const lostDisks = fault?.endsWith("lost-disks") ? 1 : this.zones.length === 6 ? 0.4 : 0;
    this.mayHave("lost-disks", lostDisks, "disk-loss");
    this.mayHave("zombies", fault === "no-fence" ? 1 : 0.5);
    this.mayHave("changes", 0.3);
    this.mayHave("gossip", this.has("changes") ? 1 : 0.5, "gossip");
    this.mayHave("back-links", 0.5);
    this.needed.add("recovery");
    this.maySee("vcl", "pgcl", "ship", "receive", "fence", "begin", "rolled-back");
    this.maySee("read", "read-view", "pgmrpl", "replica-vdl");
    if (fault?.startsWith("undo")) this.needed.add("rolled-back");
    // An ack does not show whether it was sent before or after the loss of the disk.
    if (fault === "counts-lost-disks") this.needed.add("store");
    if (fault === "stale-page") this.needed.add("read");
    if (fault === "high-read-point") this.needed.add("pgmrpl").add("read-view");
    this.groups = dice.pick([["g0"], ["g0", "g1"]]).map((name) => new Group(this, name));
    this.header.push(...this.groups.map(({ line }) => line), "initial lsn=0");
    if (dice.chance(0.5)) this.header.push(`lal records=${LAL}`);
    this.writers = [new Writer(this, 1)];
    this.client = new Process(this, this.newName("c"));
    this.#replica = new Replica(this);
  }

  /** The latest writer, which is always up. */
  get writer(): Writer {
    return this.writers.at(-1)!;
  }

  get #segments(): Segment[] {
    return this.groups.flatMap(({ members }) => members.segments);
  }

  newName(letter: string): string {
    this.#counts.set(letter, (this.#counts.get(letter) ?? 0) + 1);
    return `${this.prefix}${letter}${this.#counts.get(letter)}`;
  }

  epochs(vepoch: number, mepoch: number): string {
    return `vepoch=${vepoch}${this.has("changes") ? ` mepoch=${mepoch}` : ""}`;
  }

  /** Runs this number of random steps. */
  play(steps: number): this {
    this.writer.say(`open instance=${this.writer} role=writer vepoch=1`);
    this.#replica.say(`open instance=${this.#replica} role=replica vepoch=1`);
    for (let step = 0; step < steps; step++) this.#step();
    if (this.dice.chance(0.6) || this.fault) {
      for (const segment of this.#segments) segment.restart();
      if (this.fault) this.#failOver();
      this.writer.flush();
      for (const old of this.writers.slice(0, -1)) old.crash();
      this.hasEnded = this.dice.chance(0.6);
    }
    const lost = this.acked.find((commit) => !this.writer.log.includes(commit));
    if (lost) this.broken.set("D1a", `${lost.txn} at ${lost.lsn} is lost`);
    return this;
  }

  #step(): void {
    const { dice } = this;
    const writer = dice.pick(this.writers.filter(({ isUp }) => isUp));
    const segment = dice.pick(this.#segments);
    const { group } = segment;
    dice.takeOne(
      [12, () => writer.work()],
      [28, () => writer.ship()],
      [20, () => writer.hearAcks(4)],
      [4, () => this.#failOver()],
      [2, () => segment.crash()],
      [6, () => segment.restart()],
      [4, () => this.has("gossip") && segment.gossipWith(dice.pick(group.members.segments))],
      [2, () => this.writer.flush()],
      [2, () => this.has("lost-disks") && segment.loseDisk()],
      [3, () => this.has("changes") && group.changeMembers()],
      [17, () => this.#replica.step(segment)],
    );
  }

  /** A new writer fences a write quorum of each group, and asks a read quorum among them. */
  #failOver(): void {
    const { fault, writer: old } = this;
    const quorums = this.groups.map(({ members }) => this.#someWriteQuorum(members));
    if (!quorums.every((quorum) => quorum !== undefined)) return;
    const responders = quorums.flatMap((quorum) =>
      quorum.filter((it) => it.group.members.sets[0]!.includes(it))
        .slice(0, fault === "few-responders" ? 1 : this.readQuorum)
    );
    if (!this.has("zombies")) old.crash();
    const writer = new Writer(this, old.epoch + 1);
    this.writers.push(writer);
    writer.say("start op=recovery");
    writer.say(`volume-epoch vepoch=${writer.epoch} instance=${writer}`);
    writer.recover(old.log, responders, fault === "no-fence" ? [] : quorums.flat());
    writer.say(`open instance=${writer} role=writer vepoch=${writer.epoch}`);
    if (fault === "no-fence") {
      // The old writer was not fenced, so it keeps writing.
      old.work();
      old.work();
      old.flush();
    }
    this.#replica.reopen();
    writer.undo();
  }

  #someWriteQuorum(members: Membership): Segment[] | undefined {
    const chosen: Segment[] = [];
    for (const it of this.dice.shuffled(members.segments)) {
      if (it.isUp && (!it.isRefilling || this.fault === "many-lost-disks")) chosen.push(it);
      if (members.hasQuorum(this.writeQuorum, (one) => chosen.includes(one))) return chosen;
    }
  }
}

/** Simulates one volume, or two on shared or separate nodes. Only the first volume gets `fault`. */
export function auroraRun(dice: Dice, steps: number, fault?: AuroraFault): Run {
  if (dice.chance(0.8)) return new Volume(dice, fault).play(steps);
  const areApart = dice.chance(0.5);
  const second = new Volume(new Dice(dice.next()), undefined, areApart ? "x" : "");
  return sideBySide([new Volume(dice, fault).play(steps), second.play(steps)], areApart);
}
