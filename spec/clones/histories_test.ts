/**
 * Histories of volumes and their clones, made step by step: a plain second model, for tests. Each
 * volume keeps all versions of all its pages. It may have one bug.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import { walkPath } from "../../checker/mod.ts";
import type { Lsn, PageId, PhysicalId, VolumeId } from "../../model/basics.ts";
import { type CloneBounds, cloneSystem, pageTableIn } from "../../model/mod.ts";
import { locate, type Located, print, type TraceEvent } from "../../traces/mod.ts";
import { exampleTrace } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { examples } from "../testing/runs.ts";
import { checkLines } from "../testing/verdicts.ts";
import { TraceChecker } from "../trace_checker.ts";
import { traceOfPath } from "../verify.ts";
import { observableClones } from "./refinement.ts";
import { CloneFamilies } from "./view.ts";

/** What may go wrong in a family. */
type CloneBug =
  | "clone above VDL"
  | "page missing in the clone"
  | "written in place"
  | "read of a relative"
  | "freed though needed"
  | "charged to each"
  | "never freed"
  | "freed with the deleted"
  | "limit ignored";

/** How many clones may share the pages of a family. */
const CLONE_LIMIT = 2;
const MAX_VOLUMES = 6;
const PAGE_NAMES = ["1", "2", "3"];

interface HistoryVolume {
  readonly name: VolumeId;
  readonly family: VolumeId;
  readonly fork: Lsn;
  readonly versions: Map<PageId, Lsn[]>;
  readonly pointers: Map<PageId, PhysicalId>;
  highest: Lsn;
  vdl: Lsn;
  cpls: Lsn[];
}

/** One history, as far as it has got. */
class CloneHistory {
  readonly events: TraceEvent[] = [];
  readonly #bug: CloneBug | undefined;
  #volumes: HistoryVolume[] = [];
  /** The record that each physical page holds, and its family. */
  readonly #held = new Map<PhysicalId, { readonly lsn: Lsn; readonly family: VolumeId }>();
  #named = 0;
  #allocated = 0;
  #epoch = 1;

  /** Two volumes that have nothing to do with each other. */
  constructor(bug?: CloneBug) {
    this.#bug = bug;
    for (const name of ["v0", "v00"]) this.#volumes.push(newVolume(name, name));
  }

  /** Takes one of the steps that are possible now. */
  step(choice: number): void {
    const one = this.#volumes[Math.floor(choice / 12) % this.#volumes.length];
    if (one === undefined) return;
    const page = PAGE_NAMES[Math.floor(choice / 96) % PAGE_NAMES.length]!;
    const some = Math.floor(choice / 512);
    switch (choice % 12) {
      case 0:
      case 1:
        return this.#write(one, page, some);
      case 2:
      case 3:
        return this.#announce(one, some);
      case 4:
      case 5:
        return this.#apply(one, page);
      case 6:
      case 7:
        return this.#read(one, page, some);
      case 8:
        return some % 4 === 0 ? this.#cut(one, some) : this.#use(one);
      case 9:
        return some % 4 === 0 ? this.#delete(one) : this.#collect(some);
      case 10:
        return this.#clone(one, some);
      default:
        return this.#use(one);
    }
  }

  /** Nothing is in flight any more. */
  end(): void {
    while (this.#garbage().length > 0) this.#collect(0);
    this.events.push({ kind: "end" });
  }

  #write(one: HistoryVolume, page: PageId, some: number): void {
    const pages = some % 2 === 0 ? [page] : [page, PAGE_NAMES[some % PAGE_NAMES.length]!];
    pages.forEach((page, nth) => {
      const prev = one.highest;
      one.highest += BigInt(1 + some % 3);
      const cpl = nth === pages.length - 1;
      const own = { lsn: one.highest, pg: "p0", prev, page, ...cpl && { cpl } };
      this.events.push({ kind: "write", ...own, volume: one.name });
      one.versions.set(page, [...versionsOf(one, page), one.highest]);
      if (cpl) one.cpls.push(one.highest);
    });
  }

  #announce(one: HistoryVolume, some: number): void {
    const next = one.cpls.filter((cpl) => cpl > one.vdl);
    if (next.length === 0) return;
    one.vdl = next[some % next.length]!;
    this.events.push({ kind: "vdl", lsn: one.vdl, volume: one.name });
  }

  /** A page is brought to VDL: in place, if all that point at it have that record as well. */
  #apply(one: HistoryVolume, page: PageId): void {
    const lsn = lastVersionAt(one, page, one.vdl);
    const physical = one.pointers.get(page);
    if (lsn === 0n || physical !== undefined && this.#held.get(physical)?.lsn === lsn) return;
    const shares = (other: HistoryVolume) => other.pointers.get(page) === physical;
    const mayChange = physical !== undefined && (this.#bug === "written in place" ||
      this.#volumes.filter(shares).every((other) =>
        other === one || lastVersionAt(other, page, other.vdl) === lsn && lsn <= other.fork
      ));
    this.#point(one, page, mayChange ? physical! : `x${++this.#allocated}`, lsn);
  }

  #point(one: HistoryVolume, page: PageId, physical: PhysicalId, lsn: Lsn): void {
    one.pointers.set(page, physical);
    this.#held.set(physical, { lsn, family: one.family });
    this.events.push({ kind: "page", page, physical, lsn, volume: one.name });
  }

  #read(one: HistoryVolume, page: PageId, some: number): void {
    const points = [one.vdl, ...one.cpls.filter((cpl) => cpl >= one.fork && cpl <= one.vdl)];
    const at = points[some % points.length]!;
    const other = this.#volumes.find((other) => other !== one && other.family === one.family);
    const from = this.#bug === "read of a relative" ? other ?? one : one;
    const lsn = lastVersionAt(from, page, from === one ? at : from.vdl);
    this.events.push({ kind: "read", page, at, lsn, volume: one.name });
  }

  /** A recovery or a backtrack takes back what lies above a point. */
  #cut(one: HistoryVolume, some: number): void {
    const points = one.cpls.filter((cpl) => cpl >= one.fork && cpl <= one.vdl);
    const actual = some % 8 === 0 ? one.vdl : points[some % (points.length || 1)] ?? one.vdl;
    if (actual === one.vdl) {
      const [vepoch, to] = [++this.#epoch, one.highest + 5n];
      const range = { vcl: actual, vdl: actual, from: actual, to };
      const said = { vepoch, responders: ["a1"], ...range, volume: one.name };
      this.events.push({ kind: "recovery", ...said });
      one.highest = to;
    } else this.events.push({ kind: "backtrack", target: actual, actual, volume: one.name });
    one.vdl = actual;
    one.cpls = one.cpls.filter((cpl) => cpl <= actual);
    for (const [page, versions] of one.versions) {
      one.versions.set(page, versions.filter((lsn) => lsn <= actual));
      const physical = one.pointers.get(page);
      if (physical === undefined || this.#held.get(physical)!.lsn <= actual) continue;
      this.#point(one, page, `x${++this.#allocated}`, lastVersionAt(one, page, actual));
    }
  }

  #clone(of: HistoryVolume, some: number): void {
    if (this.#volumes.length >= MAX_VOLUMES) return;
    const sharers =
      this.#volumes.filter(({ name, family }) => family === of.family && name !== family).length;
    const isFull = this.#bug !== "limit ignored" && (sharers >= CLONE_LIMIT || some % 5 === 0);
    const as = `v${++this.#named}`;
    const at = this.#bug === "clone above VDL" ? of.highest : of.vdl;
    if (at === 0n) return;
    const one = newVolume(as, isFull ? as : of.family, of, at);
    this.#volumes.push(one);
    const full = isFull && { full: true };
    this.events.push({ kind: "clone", of: of.name, as, at, ...full });
    if (this.#bug === "page missing in the clone") one.versions.delete(PAGE_NAMES[0]!);
    if (!isFull) return;
    for (const page of [...one.pointers.keys()]) {
      this.#point(one, page, `x${++this.#allocated}`, lastVersionAt(one, page, at));
    }
  }

  #delete(one: HistoryVolume): void {
    if (this.#volumes.length === 1) return;
    this.#volumes = this.#volumes.filter((other) => other !== one);
    this.events.push({ kind: "delete-volume", name: one.name });
    if (this.#bug !== "freed with the deleted") return;
    for (const physical of one.pointers.values()) this.#free(physical);
  }

  #collect(some: number): void {
    const garbage = this.#garbage();
    const physical = garbage[some % (garbage.length || 1)];
    if (physical !== undefined) this.#free(physical);
  }

  #free(physical: PhysicalId): void {
    this.#held.delete(physical);
    if (this.#bug !== "never freed") this.events.push({ kind: "free", physical });
  }

  #use({ name, family }: HistoryVolume): void {
    const all = this.#volumes.filter((other) => other.family === family)
      .flatMap(({ pointers }) => [...pointers.values()]);
    const pages = this.#bug === "charged to each" ? all.length : new Set(all).size;
    this.events.push({ kind: "usage", of: name, pages });
  }

  #garbage(): PhysicalId[] {
    const isUsed = (physical: PhysicalId, { name, pointers }: HistoryVolume) =>
      (this.#bug !== "freed though needed" || name.length > 2) &&
      [...pointers.values()].includes(physical);
    return [...this.#held.keys()]
      .filter((physical) => !this.#volumes.some((one) => isUsed(physical, one)));
  }
}

/** A volume, of nothing or as another one is at a point. */
function newVolume(
  name: VolumeId,
  family: VolumeId,
  of?: HistoryVolume,
  at: Lsn = 0n,
): HistoryVolume {
  const versions = [...of?.versions ?? []]
    .map(([page, lsns]) => [page, lsns.filter((lsn) => lsn <= at)] as const);
  return {
    name,
    family,
    fork: at,
    versions: new Map(versions),
    pointers: new Map(of?.pointers),
    highest: at,
    vdl: at,
    cpls: of ? [at] : [],
  };
}

function versionsOf({ versions }: HistoryVolume, page: PageId): readonly Lsn[] {
  return versions.get(page) ?? [];
}

function lastVersionAt(one: HistoryVolume, page: PageId, at: Lsn): Lsn {
  return versionsOf(one, page).findLast((lsn) => lsn <= at) ?? 0n;
}

/** Invariants asked of histories of volumes that are cloned, written, rewound and deleted in any order. */

const KINDS = [
  ...["write", "vdl", "read", "clone", "page", "free", "usage", "delete-volume"],
  ...["recovery", "backtrack"],
];
const asked = invariants.filter(({ code }) => code.startsWith("K"));

interface Recorder {
  readonly bug?: CloneBug;
  /** What it cannot see. That history is taken back, it can. */
  readonly unseen?: readonly string[];
  /** How many events it comes too late for. */
  readonly late?: number;
}

function told(choices: readonly number[], { bug, unseen = [], late = 0 }: Recorder): Located[] {
  const history = new CloneHistory(bug);
  for (const choice of choices) history.step(choice);
  history.end();
  const kinds = KINDS.filter((kind) => !unseen.includes(kind));
  const seen = history.events.slice(late)
    .filter(({ kind }) => kind === "end" || kinds.includes(kind));
  const limit = `clone-limit clones=${CLONE_LIMIT}`;
  return locate(exampleTrace(kinds.join(), limit, ...seen.map((event) => print(event))));
}

const judged = (events: readonly Located[]) => checkLines(events, asked);

/** The invariants that break, each with its reason. */
function broken(events: readonly Located[]): string[] {
  return judged(events).violations.map(({ invariant, violation }) =>
    `${invariant.code}: ${violation.why}`
  );
}

const steps = fc.array(fc.nat({ max: 1 << 20 }), { minLength: 150, maxLength: 150 });

/** For each bug the invariant that must catch it. */
const CAUGHT: readonly (readonly [CloneBug, string])[] = [
  ["written in place", "K1"],
  ["read of a relative", "K1"],
  ["clone above VDL", "K2"],
  ["page missing in the clone", "K2"],
  ["freed though needed", "K3"],
  ["charged to each", "K3"],
  ["never freed", "K3"],
  ["freed with the deleted", "K4"],
  ["limit ignored", "K5"],
];

describe("in histories of clones", () => {
  it("no invariant breaks, and each is met", () => {
    const met = new Set<string>();
    fc.assert(
      fc.property(steps, (choices) => {
        const checker = judged(told(choices, {}));
        assertEquals(checker.violations.map(({ violation }) => violation.why), []);
        for (const { checks, invariant } of checker.finish()) {
          if (checks > 0) met.add(invariant.code);
        }
      }),
      { seed: 20191, numRuns: examples(150) },
    );
    assertEquals([...met].sort(), asked.map(({ code }) => code));
  });

  it("no invariant breaks for a recorder that is late, or does not see all of it", () => {
    const recorder = fc.record({
      unseen: fc.subarray(KINDS.slice(0, -2)),
      late: fc.oneof(fc.constant(0), fc.nat({ max: 100 })),
    });
    fc.assert(
      fc.property(steps, recorder, (choices, recorder) => {
        assertEquals(broken(told(choices, recorder)), []);
      }),
      { seed: 20192, numRuns: examples(400) },
    );
  });

  for (const [bug, code] of CAUGHT) {
    it(`${bug}: ${code} finds it`, () => {
      const { failed } = fc.check(
        fc.property(steps, (choices) => {
          return !broken(told(choices, { bug })).some((why) => why.startsWith(code));
        }),
        { seed: 20193, numRuns: 100, endOnFailure: true },
      );
      assert(failed);
    });
  }
});

/** Pages 1 to 4; the source writes page 1 after the fork, the clone page 4. */
const CLONE_AND_DELETE: CloneBounds = {
  volumes: {
    v1: { workload: [["1", "2", "3", "4"], ["1"]] },
    v2: { of: "v1", workload: [["4"]] },
  },
  sharing: 15,
};

const times = (count: number, name: string) => Array<string>(count).fill(name);
const writes = (volume: string, records: number) => [
  `${volume}.allocates`,
  ...times(records, `${volume}.completes`),
  ...times(records, `${volume}.applies`),
];
const AFTER_CLONE = ["v1.is.created", ...writes("v1", 4), "v2.clones.v1", ...writes("v1", 1)];
const BOTH_WRITE = [...AFTER_CLONE, ...writes("v2", 1)];
const DELETED = [...BOTH_WRITE, "v1.is.deleted", "v1.1.5.is.freed", "v1.4.4.is.freed"];
const READ = [...DELETED, ..."1 2 3 4".split(" ").map((page) => `v2.reads.${page}`)];

describe("four pages, a clone, a write on each side, and the source is deleted", () => {
  const system = observableClones(cloneSystem("story", CLONE_AND_DELETE));
  const after = (path: readonly string[]) => pageTableIn(walkPath(system, path).at(-1)!.after);

  it("makes six physical pages, and leaves four", () => {
    assertEquals(Object.keys(after(BOTH_WRITE).contents).length, 6);
    assertEquals(after(BOTH_WRITE).charged, { v1: 6 });
    assertEquals(Object.keys(after(DELETED).contents).sort(), [
      "v1.1.1",
      "v1.2.2",
      "v1.3.3",
      "v2.4.5",
    ]);
    assertEquals(after(DELETED).charged, { v1: 4 });
  });

  it("shows so to the outside: what is free, and what the clone reads", () => {
    const lines = traceOfPath(system, READ).map((event) => print(event));
    assertEquals(lines.filter((line) => line.startsWith("free")), [
      "free physical=v1.1.5",
      "free physical=v1.4.4",
    ]);
    assertEquals(lines.slice(-4), [
      "read page=1 at=5 lsn=1 volume=v2",
      "read page=2 at=5 lsn=2 volume=v2",
      "read page=3 at=5 lsn=3 volume=v2",
      "read page=4 at=5 lsn=5 volume=v2",
    ]);
  });

  it("keeps every invariant, and asks each of the family", () => {
    const checker = new TraceChecker(invariants);
    traceOfPath(system, READ, true).forEach((event, at) => checker.take(event, at + 1));
    assertEquals(checker.violations, []);
    const asked = checker.finish().filter(({ invariant, verdict }) =>
      invariant.code.startsWith("K") && verdict === "holds"
    );
    assertEquals(asked.map(({ invariant }) => invariant.code), ["K1", "K2", "K3", "K4"]);
  });
});

it("those who point at a physical page are named in the order in which they began to", () => {
  const families = new CloneFamilies();
  const clone = (of: VolumeId, as: VolumeId) => families.clone({ kind: "clone", of, as, at: 0n });
  clone("v1", "early");
  families.point("v1", "7", { physical: "A" });
  clone("v1", "late");
  families.point("early", "8", { physical: "A" });
  families.point("v1", "7", { physical: "A" });
  clone("late", "last");
  assertEquals(families.referrers("A"), ["v1", "late", "early", "last"]);
  for (const volume of ["v1", "late", "early"]) families.delete(volume);
  assertEquals([families.referrers("A"), families.garbage.size], [["last"], 0]);
  families.delete("last");
  assertEquals([...families.garbage.keys()], ["A"]);
});
