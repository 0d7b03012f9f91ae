/**
 * The quorums of one membership epoch, as sets of segments.
 *
 * @module
 */
import { type Group, meets, type SegmentId } from "../../model/mod.ts";

/** The relations of the proof that say whether a set of segments is a quorum. */
export type QuorumKind = "writes" | "oldWrites" | "reads";

/** For each kind, whether a subset of the members is a quorum. A subset is a bit mask. */
export type QuorumTable = Readonly<Record<QuorumKind, readonly boolean[]>>;

/** The tables by shape. Memberships that differ only in the names of segments share a table. */
const tables = new Map<string, QuorumTable>();

const subsetOf = (members: readonly SegmentId[], mask: number) =>
  members.filter((_, bit) => mask & 1 << bit);

function tableOf(memberships: readonly Group[], members: readonly SegmentId[]): QuorumTable {
  const subsets = Array.from({ length: 2 ** members.length }, (_, mask) => subsetOf(members, mask));
  const column = (groups: readonly Group[], rule: "read" | "write") =>
    subsets.map((set) => groups.every((group) => meets(group[rule], set, group.members)));
  const old = memberships.slice(0, 1);
  return {
    writes: column(memberships, "write"),
    oldWrites: column(old, "write"),
    reads: column(old, "read"),
  };
}

/** The quorums of the memberships that are in effect together. The first has the old members. */
export class QuorumSets {
  /** The segments of all memberships. */
  readonly members: readonly SegmentId[];
  /** The memberships, as text. */
  readonly name: string;
  readonly table: QuorumTable;
  /** The members that keep only the log. */
  readonly tails: readonly SegmentId[];
  readonly #memberSet: ReadonlySet<SegmentId>;
  readonly #least = new Map<QuorumKind, ReadonlySet<SegmentId>[]>();

  constructor(memberships: readonly Group[]) {
    const names = memberships.map(({ members }) => members.map(({ segment }) => segment).sort());
    this.#memberSet = new Set(names.flat());
    this.members = [...this.#memberSet];
    this.tails = memberships.flatMap(({ members }) => members)
      .filter(({ kind }) => kind === "tail").map(({ segment }) => segment);
    this.name = names.map((one) => `{${one.join(" ")}}`).join(" and ");
    const shape = memberships.map(({ members, write, read }) => ({
      members: members.map(({ segment, kind }) => `${this.members.indexOf(segment)} ${kind}`),
      write,
      read,
    }));
    this.table = tables.getOrInsertComputed(
      JSON.stringify(shape),
      () => tableOf(memberships, this.members),
    );
  }

  /** Is a set of segments a quorum? Only `oldWrites` allows segments that are no members. */
  has(kind: QuorumKind, segments: ReadonlySet<SegmentId>): boolean {
    if (kind !== "oldWrites" && !segments.isSubsetOf(this.#memberSet)) return false;
    const mask = this.members.reduce((mask, one, bit) => mask | +segments.has(one) << bit, 0);
    return this.table[kind][mask]!;
  }

  /** The quorums from which no segment can be left out. */
  least(kind: QuorumKind): readonly ReadonlySet<SegmentId>[] {
    const isQuorum = this.table[kind];
    const isLeast = (mask: number) =>
      isQuorum[mask] &&
      !this.members.some((_, bit) => mask & 1 << bit && isQuorum[mask ^ 1 << bit]);
    return this.#least.getOrInsertComputed(
      kind,
      () => [...isQuorum.keys()].filter(isLeast).map((one) => new Set(subsetOf(this.members, one))),
    );
  }
}
