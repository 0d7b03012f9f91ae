/**
 * What the logs of several nodes can be trusted with as one trace. The header of a log is a promise
 * about that log alone: that it lacks no line of some kinds, and that its clock is so exact.
 *
 * @module
 */
import {
  type EventKind,
  type EventOf,
  type Located,
  type TraceEvent,
  VERSION,
} from "../traces/mod.ts";
import { printable } from "./terminal.ts";

/** The lines of a log, as they are read. */
export type Batches = AsyncGenerator<readonly Located[]>;

/** The kinds that a copy records about itself (`seg`), so that only its own log can lack none. */
const OWN_KINDS: readonly EventKind[] = [
  ...["receive", "store", "gossip", "baseline", "scl", "truncate"] as const,
  ...["coalesce", "stage", "collect", "scrub", "volume-epoch", "membership-epoch"] as const,
];

/** What a whole log shows of itself. */
export interface Survey {
  /** What a report calls it. */
  readonly shownAs: string;
  /** The node of its lines without `by`, which is named like the file. */
  readonly node: string;
  header?: EventOf<"trace">;
  hasTimes: boolean;
  hasTruncations: boolean;
  /** The kinds that it declares. */
  readonly kinds: Set<string>;
  /** The kinds of its lines without `seg`. */
  readonly kindsWithoutCopy: Set<string>;
  /** The nodes that write records in it, and those that note an `ack` of their own copy. */
  readonly writers: Set<string>;
  readonly selfAcking: Set<string>;
  /** The members of its groups. */
  readonly members: Set<string>;
  /** Whose log it is: by its name, by who recorded its lines, and by the copies that it reports on. */
  readonly owners: Set<string>;
}

/** Reads a log to its end. `name` is its path below the folder that holds all. */
export async function surveyOf(name: string, batches: Batches): Promise<Survey> {
  const node = name.replace(/(\.(trace|jsonl))?(\.gz)?$/, "");
  const log: Survey = {
    shownAs: printable(name),
    node,
    hasTimes: false,
    hasTruncations: false,
    kinds: new Set(),
    kindsWithoutCopy: new Set(),
    writers: new Set(),
    selfAcking: new Set(),
    members: new Set(),
    owners: new Set([node, name.split(/[/.]/)[0]!]),
  };
  for await (const batch of batches) {
    for (const { event } of batch) {
      if (event.kind === "trace") log.header = event;
      if (event.kind === "declares") event.kinds.forEach((kind) => log.kinds.add(kind));
      if (event.kind === "group") event.members.forEach(({ segment }) => log.members.add(segment));
      if (event.kind === "store" || event.kind === "scl") log.owners.add(event.seg);
      if (event.kind === "write" || event.kind === "ack") log.writers.add(event.by ?? node);
      if (event.kind === "ack" && event.seg === (event.by ?? node)) log.selfAcking.add(event.seg);
      if (event.by !== undefined) log.owners.add(event.by);
      if (!isOfCopy(event)) log.kindsWithoutCopy.add(event.kind);
      log.hasTimes ||= event.t !== undefined;
      log.hasTruncations ||= event.kind === "truncate";
    }
  }
  return log;
}

const isOfCopy = (event: TraceEvent) => "seg" in event && event.seg !== undefined;

/** Does a member write, and note no `ack` of its own copy? Its log may have another name than it. */
function leadsUnacked(
  { writers, selfAcking, owners, node }: Survey,
  members: readonly string[],
): boolean {
  return [...writers.difference(selfAcking)].some((writer) =>
    members.includes(writer) ||
    writer === node && selfAcking.size === 0 && members.some((member) => owners.has(member))
  );
}

const isLogical = ({ header }: Survey) => header?.clock === "logical";

/** The header of the merged trace, and the lines that it can answer for. */
export class Trust {
  /** Are all times those of a logical clock, by which a cause is earlier than its effect? */
  readonly isLogical: boolean;
  readonly #logs: readonly Survey[];
  /** The logs whose times count: those of a logical clock cannot be compared with a wall clock. */
  readonly #timed: readonly Survey[];
  /** The kinds that some log declares and that cannot be relied on, each with the reason. */
  readonly #leftOut = new Map<string, string>();
  /** The members of which no log shows what they hold, where that of the others is kept. */
  readonly #unseen = new Set<string>();

  constructor(logs: readonly Survey[]) {
    this.#logs = logs;
    const timed = logs.filter(({ hasTimes }) => hasTimes);
    this.isLogical = timed.length > 0 && timed.every(isLogical);
    this.#timed = this.isLogical ? timed : timed.filter((log) => !isLogical(log));
    const members = [...new Set(logs.flatMap(({ members }) => [...members]))];
    for (const kind of OWN_KINDS) {
      const blind = this.#blindTo(kind, members);
      if (blind.length === 0) continue;
      const whose = blind.map((member) => this.#described(member)).join(", ");
      this.#leftOut.set(kind, `they are not declared for ${whose}`);
    }
    this.#leaveOutDependents(members);
    // A truncation may lose a commit, whoever else records none.
    if (logs.some(({ hasTruncations }) => hasTruncations)) this.#keepInPart("truncate", members);
  }

  /** The members whose logs do not declare a kind, though another does. */
  #blindTo(kind: string, members: readonly string[]): string[] {
    const declaring = this.#logs.filter(({ kinds }) => kinds.has(kind));
    if (declaring.length === 0) return [];
    return members.filter((member) => !declaring.some(({ owners }) => owners.has(member)));
  }

  /** Some kinds do not tell all that a copy holds once others are left out. */
  #leaveOutDependents(members: readonly string[]): void {
    const logs = this.#logs;
    const isLeftOut = (kind: string) => this.#leftOut.has(kind);
    const isKept = (kind: string) => !isLeftOut(kind) && logs.some(({ kinds }) => kinds.has(kind));
    if (["gossip", "baseline"].some(isLeftOut) && isKept("store")) {
      this.#leftOut.set("store", "a copy may fetch records that its log does not show");
    }
    const partial = ["store", "scl"].find(isLeftOut);
    if (partial === undefined || isKept("store") || isKept("scl")) return;
    // Acks show neither the copy of a leader that sends itself none, nor how a lost disk is filled.
    const doAcksTell = isKept("ack") && !logs.some((log) => leadsUnacked(log, members)) &&
      !this.#hasLineWithoutCopy("disk-loss");
    if (doAcksTell) return;
    for (const kind of [partial, "gossip", "baseline"]) this.#keepInPart(kind, members);
  }

  /** Keeps the lines of a kind, and tells the judge of the members that do not record it. */
  #keepInPart(kind: string, members: readonly string[]): void {
    this.#leftOut.delete(kind);
    for (const member of this.#blindTo(kind, members)) this.#unseen.add(member);
  }

  /** The first line, and `declares`. */
  get header(): TraceEvent[] {
    const headers = this.#logs.flatMap(({ header }) => header ?? []);
    const system = headers.find(({ system }) => system !== undefined)?.system;
    const error = this.#error;
    const except = this.#unseen.size > 0 && { except: [...this.#unseen] };
    // An epoch is also raised, and learned of, by nodes that are no copies.
    const kinds = [...new Set(this.#logs.flatMap(({ kinds }) => [...kinds]))]
      .filter((kind) => !this.#leftOut.has(kind) || this.#hasLineWithoutCopy(kind));
    return [{
      kind: "trace",
      version: VERSION,
      clock: "wall",
      ...error !== undefined && { error },
      ...system !== undefined && { system },
      terms: headers.some(({ terms }) => terms),
    }, ...kinds.length > 0 ? [{ kind: "declares", kinds, ...except } as const] : []];
  }

  /** The lines of a log without the kinds that are left out, and without times that do not count. */
  async *kept(log: Survey, batches: Batches): Batches {
    const dropsTimes = log.hasTimes && !this.#timed.includes(log);
    for await (const batch of batches) {
      const lines = batch.filter(({ event }) => !this.#leftOut.has(event.kind) || !isOfCopy(event));
      yield dropsTimes ? lines.map(untimed) : lines;
    }
  }

  /** What is left out, and why. */
  get notes(): string[] {
    const alike = Map.groupBy(this.#leftOut.keys(), (kind) => this.#leftOut.get(kind)!);
    return [
      ...Array.from(
        this.#unseen,
        (member) => `no log shows all that ${this.#described(member)} holds`,
      ),
      ...Array.from(alike, ([why, kinds]) => leftOutText(kinds, why)),
      ...this.#logs.filter((log) => log.hasTimes && !this.#timed.includes(log)).map(({ shownAs }) =>
        `the times of ${shownAs} are left out: its clock is logical, and others are not`
      ),
    ];
  }

  /** What single logs lack for a verdict on an invariant, to follow the reason why there is none. */
  hint(unjudged: string): string {
    const missed = /does not show (.*)/.exec(unjudged)?.[1]?.split(" or ");
    const kind = missed?.find((kind) => this.#leftOut.has(kind));
    if (kind !== undefined) return `; ${leftOutText([kind], this.#leftOut.get(kind)!)}`;
    const lacking = this.#timed.filter(({ header }) => header?.error === undefined);
    const isTheCause = lacking.length > 0 && lacking.length < this.#timed.length;
    if (!isTheCause || this.isLogical || !unjudged.includes("that the clocks allow")) return "";
    return `; no \`error\` is told by ${lacking.map(({ shownAs }) => shownAs).join(", ")}`;
  }

  /**
   * The largest error, if each clock has one. A logical clock has none: only lines with the same time
   * may change places.
   */
  get #error(): bigint | undefined {
    if (this.isLogical) return 0n;
    if (this.#timed.some(({ header }) => header?.error === undefined)) return undefined;
    const errors = this.#logs.flatMap(({ header }) => header?.error ?? []);
    return errors.length > 0 ? errors.reduce((one, other) => one > other ? one : other) : undefined;
  }

  #hasLineWithoutCopy(kind: string): boolean {
    return this.#logs.some(({ kindsWithoutCopy }) => kindsWithoutCopy.has(kind));
  }

  /** A member with its logs. */
  #described(member: string): string {
    const logs = this.#logs.filter(({ owners }) => owners.has(member));
    return `${printable(member)} (${logs.map(({ shownAs }) => shownAs).join(", ") || "no log"})`;
  }
}

const leftOutText = (kinds: readonly string[], why: string) =>
  `the ${kinds.join(", ")} lines of all copies are left out: ${why}`;

function untimed({ event: { t: _, ...event }, line, text }: Located): Located {
  return { event: event as TraceEvent, line, text };
}
