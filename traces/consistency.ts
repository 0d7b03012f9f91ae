/**
 * Checks across the lines of a trace: names are declared, and clocks do not go back.
 *
 * @module
 */
import { columnOf, type Misread, nearest, type Place, TraceError } from "./error.ts";
import type { EventOf, TraceEvent } from "./events.ts";
import { Names } from "./names.ts";
import type { Located } from "./parse.ts";

type What = "copy" | "group" | "az";

// A copy, group or AZ that no `group` line names is most likely misspelt, and no invariant would
// notice. A `write` that gives a page to a second group is an error as well.

/** The names that the `group` lines of one volume declare. */
type Known = Readonly<Record<What, Names>>;

/** A name that was not declared when it was used first. */
interface Use {
  readonly what: What;
  readonly name: string;
  readonly volume: string;
  /** The field that holds it. */
  readonly field: string;
  readonly place: Place;
}

const EXPECTED: Readonly<Record<What, string>> = { copy: "a copy", group: "a group", az: "an AZ" };

/** Limit on the names that are used before they are declared. */
const WAITING_MOST = 1000;

/**
 * Checks the names in one trace. A name may be used before the line that declares it, because a new
 * copy is filled before it becomes a member. Names are not checked in a trace without any `group`
 * line, nor where a `node` may be an instance.
 */
export class Declared {
  readonly #file: string;
  readonly #known = new Map<string, Known>();
  /** The volumes whose traces show when groups are added. */
  readonly #growing = new Set<string>();
  readonly #waiting = new Map<string, Use>();
  /** The group of each page, by volume and name. */
  readonly #pages = new Map<string, Map<string, string>>();
  #hasGroups = false;

  /** `file` is the name of the trace in errors. */
  constructor(file: string) {
    this.#file = file;
  }

  /**
   * Checks the next event. Throws a {@link TraceError} for a page of two groups, and for a name that
   * is not declared when too many wait.
   */
  take(located: Located): void {
    const { event } = located;
    switch (event.kind) {
      case "group":
        return this.#declare(event);
      case "disks":
        return this.#checkDisks(event, located);
      case "instance":
        if (event.az !== undefined) this.#of(event.volume ?? "").az.add(event.az);
        return;
      case "geometry-epoch":
        this.#growing.add(event.volume ?? "");
        return;
      case "delete-volume":
        return void this.#pages.delete(event.name);
      case "write":
        // Where the volume grows, an invariant judges writes to a group that does not exist yet.
        if (this.#growing.has(event.volume ?? "")) return;
        this.#write(event, located);
        return this.#use("group", "pg", event.pg, located);
      case "pgcl":
      case "pgmrpl":
        return this.#use("group", "pg", event.pg, located);
      case "membership-epoch":
        this.#use("group", "pg", event.pg, located);
        return this.#use("copy", "seg", event.seg, located);
      case "gossip":
      case "baseline":
      case "scrub":
        this.#use("copy", "seg", event.seg, located);
        return this.#use("copy", "from", event.from, located);
      case "ship":
      case "receive":
      case "store":
      case "ack":
      case "scl":
      case "coalesce":
      case "stage":
      case "collect":
      case "damage":
      case "read":
      case "volume-epoch":
      case "discard":
      case "truncate":
      case "fence":
        return this.#use("copy", "seg", event.seg, located);
      case "disk-loss":
        // A disk may hold copies of several volumes, and need not name one.
        if (event.volume === undefined && this.#isCopyOfAny(event.node)) return;
        return this.#use("copy", "node", event.node, located);
      case "recovery":
        return event.responders.forEach((name) => this.#use("copy", "responders", name, located));
      case "az-down":
      case "az-up":
        return this.#use("az", "az", event.az, located);
    }
  }

  /** Checks the names at the end. Throws a {@link TraceError} for the first that is not declared. */
  finish(): void {
    if (!this.#hasGroups) return;
    for (const use of this.#waiting.values()) {
      if (!this.#isKnown(use)) throw new TraceError(use.place, this.#misread(use));
    }
  }

  #declare({ pg, members, volume = "" }: EventOf<"group">): void {
    const known = this.#of(volume);
    this.#hasGroups = true;
    known.group.add(pg);
    for (const { segment, az } of members) {
      known.copy.add(segment);
      if (az !== undefined) known.az.add(az);
    }
  }

  #write({ page, pg, volume = "" }: EventOf<"write">, { line, text }: Located): void {
    if (page === undefined) return;
    const pages = this.#pages.get(volume) ?? new Map<string, string>();
    const home = pages.get(page) ?? pg;
    this.#pages.set(volume, pages.set(page, home));
    if (home === pg) return;
    throw new TraceError({ file: this.#file, line, text }, {
      column: columnOf(text, page, fieldAt(text, "page")),
      length: page.length,
      expected: `a page of group ${pg}`,
      hint: `an earlier line writes page "${page}" to group ${home}`,
    });
  }

  #checkDisks({ nodes, quorum }: EventOf<"disks">, { line, text }: Located): void {
    const hasTwice = new Set(nodes).size < nodes.length;
    if (!hasTwice && quorum >= 1 && quorum <= nodes.length) return;
    const [field, value] = hasTwice ? ["nodes", nodes[0]!] : ["quorum", `${quorum}`];
    throw new TraceError({ file: this.#file, line, text }, {
      column: columnOf(text, value, fieldAt(text, field) + field.length + 1),
      length: value.length,
      expected: hasTwice ? "each disk once only" : `a quorum from 1 to ${nodes.length}`,
    });
  }

  #of(volume: string): Known {
    let known = this.#known.get(volume);
    if (known === undefined) {
      known = { copy: new Names(), group: new Names(), az: new Names() };
      this.#known.set(volume, known);
    }
    return known;
  }

  #use(what: What, field: string, name: string | undefined, located: Located): void {
    const { volume = "" } = located.event;
    if (name === undefined || this.#known.get(volume)?.[what].has(name)) return;
    const key = JSON.stringify([what, volume, name]);
    if (this.#waiting.has(key)) return;
    if (this.#waiting.size >= WAITING_MOST) {
      this.finish();
      this.#waiting.clear();
    }
    const { line, text } = located;
    this.#waiting.set(key, { what, name, volume, field, place: { file: this.#file, line, text } });
  }

  #isCopyOfAny(name: string): boolean {
    return this.#known.values().some(({ copy }) => copy.has(name));
  }

  /** An AZ counts as declared if any volume has copies in it. */
  #isKnown({ what, name, volume }: Use): boolean {
    if (what !== "az") return this.#of(volume)[what].has(name);
    return [...this.#known.values()].some(({ az }) => az.has(name));
  }

  #misread({ what, name, volume, field, place }: Use): Misread {
    const known = this.#of(volume);
    const of = volume === "" ? "" : ` of volume ${volume}`;
    return {
      column: columnOf(place.text, name, fieldAt(place.text, field)),
      length: name.length,
      expected: `${EXPECTED[what]} that a \`group\` line${of} names`,
      hint: known.group.size === 0
        ? `no \`group\` line is${of === "" ? " without a volume" : of}`
        : hintFor(name, [...known[what]]),
    };
  }
}

/** The index at which a field begins, in either encoding. */
function fieldAt(text: string, field: string): number {
  return Math.max(0, text.search(new RegExp(`[ \\t{,"]${field}("[ \\t]*:|=)`)));
}

function hintFor(name: string, known: readonly string[]): string {
  const same = known.find((other) => other.toLowerCase() === name.toLowerCase());
  const meant = same ?? nearest(name, known);
  return meant === undefined ? `none names "${name}"` : `did you mean "${meant}"?`;
}

// The node that recorded a line, and the check that its clock does not go back.

/**
 * The node that recorded an event. A line without `by` counts as recorded where it became true: by
 * its copy, its instance, its client, or the writer.
 */
export function recorderOf(event: TraceEvent): string {
  if (event.by !== undefined) return event.by;
  if ("node" in event) return event.node;
  if ("az" in event || "nodes" in event || event.kind === "heal") return NETWORK;
  if (event.kind === "ship" || event.kind === "ack") return WRITER;
  if ("seg" in event && event.seg !== undefined) return event.seg;
  if ("instance" in event && event.instance !== undefined) return event.instance;
  const isOfClient = "txn" in event && event.kind !== "write" && event.kind !== "rolled-back";
  return isOfClient ? `client of ${event.txn}` : WRITER;
}

const WRITER = "writer";

/** What happens to several nodes at once is recorded by none of them. */
const NETWORK = "network";

/** The year 5138. Nanoseconds would make the `error` of the clocks a thousand times too small. */
export const MAX_MICROS: bigint = 10n ** 17n;

/** Checks that the clock of no node goes back by more than the clocks of a trace may differ. */
export class NodeClocks {
  readonly #file: string;
  readonly #latest = new Map<string, bigint>();
  #error: bigint | undefined;

  /** `file` is the name of the trace in errors. */
  constructor(file: string) {
    this.#file = file;
  }

  /** Checks the next line. Throws a {@link TraceError} for one whose time cannot be right. */
  take(located: Located): void {
    const { event } = located;
    if (event.kind === "trace" && event.clock === "wall") this.#error = event.error;
    if (this.#error === undefined || event.t === undefined) return;
    const { t } = event;
    const node = recorderOf(event);
    const latest = this.#latest.get(node) ?? t;
    if (t >= MAX_MICROS) throw this.#wrong(located, "microseconds", "this seems to be nanoseconds");
    if (t >= latest) this.#latest.set(node, t);
    else if (latest - t > this.#error) {
      throw this.#wrong(
        located,
        `a time of ${latest - this.#error} or later`,
        `the clock of ${node} goes back by ${latest - t} us here, and the header says that ` +
          `clocks differ by ${this.#error} us at most (error=${this.#error})`,
      );
    }
  }

  #wrong({ event: { t }, line, text }: Located, expected: string, hint: string): TraceError {
    const column = columnOf(text, `${t}`, Math.max(0, text.search(/[ \t{,"]t("[ \t]*:|=)/)));
    const place = { file: this.#file, line, text };
    return new TraceError(place, { column, length: `${t}`.length, expected, hint });
  }
}
