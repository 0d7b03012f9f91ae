/**
 * The persistence model: what a crash can do to the acts that a store has not synced.
 *
 * It follows ext4 and XFS. Both keep names and sizes in one ordered journal, so a sync of any new
 * file makes all earlier names durable. Data has no such order. The model is that of Pillai et al.,
 * "All File Systems Are Not Created Equal", OSDI 2014, section 3, with each outcome sorted by whether
 * those file systems produce it. `block_level_live_test.ts` compares it with them.
 *
 * @module
 */
import { PAGE, pagesOf } from "./contents.ts";
import type { Change, Write } from "./disk.ts";
import { type Act, actText } from "./interpreter.ts";

/**
 * - `kill`: the process dies, and all its calls are kept.
 * - `lost`: a file's last unsynced writes or appends, or the last changes of names, are gone.
 * - `torn`: a write is cut at a page, leaves stale sectors, or leaves zeros in the file's last block.
 * - `zeros`: any other part of an append is zeros. Real file systems hardly do that.
 * - `posix`: one unsynced name is lost, and later names stay. Only POSIX allows that.
 */
export const CRASH_KINDS = ["kill", "lost", "torn", "zeros", "posix"] as const;

/** One of the {@link CRASH_KINDS}. */
export type CrashKind = typeof CRASH_KINDS[number];

/** Must a store survive a kind of crash? If not, a violation in such a crash state is only a note. */
export function isBinding(kind: CrashKind): boolean {
  return kind !== "zeros" && kind !== "posix";
}

/** The unit that a disk writes atomically. Unit: bytes. */
const SECTOR = 512;

/** How many of the oldest and of the newest unsynced acts of a kind get a state of their own. */
const AT_EACH_END = 3;

/** One way in which a crash departs from keeping all acts. */
export interface Damage {
  readonly kind: CrashKind;
  /** The damage in a word or two, more specific than `kind`. */
  readonly manner: string;
  /** The damaged act. A kill has none. */
  readonly act?: Act;
  /** What happens to the act, as a sentence. */
  readonly text: string;
  /** The changes that replace each act that is not kept intact. */
  replacements(): ReadonlyMap<Act, readonly Change[]>;
  /** A change that follows all others. */
  readonly last?: Change;
}

type WriteAct = Act & Write;

const isWrite = (act: Act): act is WriteAct => act.kind === "write";
const endOf = ({ offset, bytes }: Write) => offset + bytes.length;
const isInJournal = (act: Act) => !isWrite(act) || endOf(act) > act.sizeBefore;
const dropping = (acts: readonly Act[]) => new Map(acts.map((act) => [act, []]));

function ends<Item>(items: readonly Item[], count: number): readonly Item[] {
  return items.length <= 2 * count ? items : [...items.slice(0, count), ...items.slice(-count)];
}

/** The acts that POSIX does not promise to keep, at one moment. */
export class Unsynced {
  static readonly NONE: Unsynced = new Unsynced([], 0);
  /** Oldest first. */
  readonly #acts: readonly Act[];
  /** How many of the acts come before the last commit of the journal. */
  readonly #committed: number;

  private constructor(acts: readonly Act[], committed: number) {
    this.#acts = acts;
    this.#committed = committed;
  }

  after(act: Act): Unsynced {
    if (act.kind !== "sync") return new Unsynced([...this.#acts, act], this.#committed);
    if (act.only === undefined) {
      // A sync covers only what had ended when it began.
      return this.#synced(act.inode, ({ call }) => call.ended <= act.call.began);
    }
    const pages = pagesOf(act.only.offset, act.only.bytes.length);
    const sharesPage = (other: WriteAct) =>
      other.offset < pages.at(-1)! + PAGE && endOf(other) > pages[0]!;
    return this.#synced(act.inode, (other) => !isWrite(other) || sharesPage(other));
  }

  /** POSIX makes a name durable only by a sync of its folder. A journal needs only a sync of the file. */
  #synced(inode: number | "all", isCovered: (act: Act) => boolean): Unsynced {
    const isDurable = (act: Act) =>
      isCovered(act) && (inode === "all" ||
        (act.kind === "names"
          ? act.links.some(({ folder }) => folder === inode)
          : act.inode === inode));
    const commits = (act: Act) =>
      isInJournal(act) && (isDurable(act) || isCovered(act) && act.inode === inode);
    const committed = Math.max(this.#committed, this.#acts.findLastIndex(commits) + 1);
    const isLeft = (act: Act) => !isDurable(act);
    return new Unsynced(
      this.#acts.filter(isLeft),
      this.#acts.slice(0, committed).filter(isLeft).length,
    );
  }

  /**
   * The damages that a power cut can do now, the mildest first.
   *
   * @param mayTear Says which writes to tear. Tearing each at every moment would only repeat states.
   */
  damages(mayTear: (act: Act) => boolean): Damage[] {
    const files = [...Map.groupBy(this.#acts.filter(isWrite), ({ inode }) => inode).values()];
    const tears = files.flatMap((writes) =>
      ends(writes, AT_EACH_END).filter(mayTear).flatMap((write) => tearsOf(write, writes))
    );
    return [
      ...files.flatMap(lostWrites),
      ...files.flatMap((writes) => this.#lostAppends(writes)),
      ...this.#lostNames(),
      ...this.#totalLosses(),
      ...tears.filter(({ kind }) => kind === "torn"),
      ...tears.filter(({ kind }) => kind === "zeros"),
      ...this.#reorderedNames(),
    ];
  }

  /** The names and sizes that the journal has not committed. */
  get #uncommitted(): Act[] {
    return this.#acts.slice(this.#committed).filter((act) => !isWrite(act));
  }

  /** A file's new size is lost, but a later write inside its old size, such as to a header, is kept. */
  #lostAppends(writes: readonly WriteAct[]): Damage[] {
    const isOvertaken = (act: WriteAct) => {
      const later = this.#acts.slice(this.#acts.indexOf(act) + 1)
        .filter(({ inode }) => inode === act.inode);
      return later.some((one) => isWrite(one) && one.offset < act.sizeBefore) &&
        !later.some(({ kind }) => kind === "resize");
    };
    return ends(writes.filter(isInJournal), AT_EACH_END).filter(isOvertaken).map((act) => ({
      kind: "lost",
      manner: "size",
      act,
      text: `${actText(act)} was not synced`,
      replacements: () => new Map(),
      last: { kind: "resize", inode: act.inode, size: act.sizeBefore },
    }));
  }

  /** The journal ends before an act. A file that loses a change of its size loses its later writes too. */
  #lostNames(): Damage[] {
    return ends(this.#uncommitted, AT_EACH_END).toReversed().map((act) => ({
      kind: "lost",
      manner: "journal",
      act,
      text: `${actText(act)} was not synced`,
      replacements: () => {
        const lost = [];
        const shortened = new Set<Act["inode"]>();
        for (const later of this.#acts.slice(this.#acts.indexOf(act))) {
          if (isInJournal(later)) shortened.add(later.inode);
          if (shortened.has(later.inode)) lost.push(later);
        }
        return dropping(lost);
      },
    }));
  }

  #totalLosses(): Damage[] {
    const writes = this.#acts.filter(isWrite);
    const [act] = writes;
    if (act === undefined) return [];
    const text = `${actText(act)} and all later writes were not synced`;
    const all = [...writes, ...this.#uncommitted];
    return [
      { kind: "lost", manner: "all data", act, text, replacements: () => dropping(writes) },
      { kind: "lost", manner: "everything", act, text, replacements: () => dropping(all) },
    ];
  }

  #reorderedNames(): Damage[] {
    const acts = this.#acts.filter((act) => !isWrite(act));
    return ends(acts, AT_EACH_END).toReversed().map((act) => ({
      kind: "posix",
      manner: "one name",
      act,
      text: `${actText(act)} was not synced`,
      replacements: () =>
        dropping(
          acts.slice(acts.indexOf(act))
            .filter(({ inode, kind }) => inode === act.inode && kind === act.kind),
        ),
    }));
  }
}

/** The damages in which a file loses one unsynced write and all later writes. */
function lostWrites(writes: readonly WriteAct[]): Damage[] {
  return ends(writes, AT_EACH_END).toReversed().map((act) => ({
    kind: "lost",
    manner: "data",
    act,
    text: `${actText(act)} was not synced`,
    replacements: () => dropping(writes.slice(writes.indexOf(act))),
  }));
}

/** The first and the last multiple of a unit inside a write. */
function edgesIn(write: Write, unit: number): number[] {
  const first = (Math.floor(write.offset / unit) + 1) * unit;
  const last = Math.floor((endOf(write) - 1) / unit) * unit;
  return first > last ? [] : [...new Set([first, last])];
}

/** @param writes All unsynced writes of the file. */
function tearsOf(act: WriteAct, writes: readonly WriteAct[]): Damage[] {
  const { inode, offset, sizeBefore } = act;
  const fromHere = () => writes.slice(writes.indexOf(act));
  const tears: Damage[] = edgesIn(act, PAGE).filter((size) => size > sizeBefore).map((size) => ({
    kind: "torn",
    manner: "cut",
    act,
    text: `${actText(act)} was truncated at byte ${size}`,
    replacements: () => new Map(),
    last: { kind: "resize", inode, size },
  }));
  // A commit of ext4's journal records a new size inside the last block, without the block's data.
  const size = Math.min(endOf(writes.at(-1)!), Math.ceil(offset / PAGE) * PAGE);
  if (offset === sizeBefore && size > offset) {
    tears.push({
      kind: "torn",
      manner: "zeros",
      act,
      text: `${actText(act)} left only zeros, up to byte ${size}`,
      replacements: () => dropping(fromHere()),
      last: { kind: "resize", inode, size },
    });
  }
  const durableSize = Math.min(...writes.map((write) => write.sizeBefore));
  return [...tears, ...staleRanges(act).map((range) => staleOf(act, range, durableSize, fromHere))];
}

/** Sectors that have not reached the disk, with a word for their place in a write. */
type Range = readonly [place: string, from: number, to: number];

function staleRanges(write: Write): Range[] {
  const from = write.offset - write.offset % SECTOR;
  const to = Math.ceil(endOf(write) / SECTOR) * SECTOR;
  const edges = new Set([...edgesIn(write, PAGE), ...edgesIn(write, SECTOR)]);
  return [
    ["all", from, to],
    ...[...edges].flatMap((edge): Range[] => [
      ["head", from, edge],
      ["tail", edge, to],
      ["sector", edge, edge + SECTOR],
    ]),
  ];
}

/** A sector goes back in time as a whole, so it also loses the later writes to it. */
function staleOf(
  act: WriteAct,
  [place, from, to]: Range,
  durableSize: number,
  fromHere: () => readonly WriteAct[],
): Damage {
  const end = Math.min(to, endOf(act));
  const isNew = end > durableSize;
  const around = (write: WriteAct): Change[] => {
    const { inode, offset, bytes, sizeBefore } = write;
    const skipped = Math.max(0, to - offset);
    return [
      { kind: "resize", inode, size: Math.max(sizeBefore, endOf(write)) },
      { kind: "write", inode, offset, bytes: bytes.subarray(0, Math.max(0, from - offset)) },
      { kind: "write", inode, offset: offset + skipped, bytes: bytes.subarray(skipped) },
    ];
  };
  return {
    kind: isNew ? "zeros" : "torn",
    manner: `stale ${place}`,
    act,
    text: `bytes ${Math.max(from, act.offset)}-${end - 1} of ${actText(act)} ` +
      (isNew ? "are zeros" : "did not reach the disk"),
    replacements: () => new Map(fromHere().map((write) => [write, around(write)])),
  };
}
