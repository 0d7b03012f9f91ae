/**
 * Transactions, marks and clones that overlap a backtrack of their volume. A backtrack takes effect at
 * one instant, so each of them belongs before it, or after it. A history is correct if some choice of
 * sides is, and each choice is a history without such overlaps.
 *
 * @module
 */
import {
  FIRST_VOLUME,
  HistoryError,
  type HistoryEvent,
  isOfOperation,
  isOfReader,
  verbOf,
} from "./event.ts";

/** An event with its line. */
export type Entry = readonly [line: number, event: HistoryEvent];

/** The most choices that are tried for one history. */
const MOST_PLACINGS = 256;

/** The operations whose result depends on their side of a backtrack. */
const ON_ONE_SIDE = ["txn", "mark", "clone"];

/** An operation, by the indices of its invocation and its completion. */
interface Span {
  readonly verb: string;
  readonly volume: string;
  readonly begin: number;
  /** The length of the history, if the operation has no completion. */
  end: number;
}

function spansOf(entries: readonly Entry[]): Span[] {
  const open = new Map<unknown, Span>();
  const spans = [];
  for (const [i, [, event]] of entries.entries()) {
    const { type, process = 0, volume = FIRST_VOLUME } = event;
    if (!isOfOperation(event)) continue;
    if (type === "invoke") {
      spans.push({ verb: verbOf(event), volume, begin: i, end: entries.length });
      open.set(process, spans.at(-1)!);
    } else if (open.has(process)) {
      open.get(process)!.end = i;
      open.delete(process);
    }
  }
  return spans;
}

/** The sets of transactions that can all come after an instant, the smallest first; or more than enough. */
function laterSets(transactions: readonly Span[]): Span[][] {
  const [first, ...rest] = transactions;
  if (first === undefined) return [[]];
  const sets = laterSets(rest);
  if (sets.length > MOST_PLACINGS) return sets;
  const successors = rest.filter(({ begin }) => first.end < begin);
  const fitting = sets.filter((set) => successors.every((one) => set.includes(one)));
  return [...sets, ...fitting.map((set) => [first, ...set])];
}

/** Makes a backtrack one instant, just before its completion, and moves some transactions behind it. */
function placed(entries: readonly Entry[], backtrack: Span, later: readonly Span[]): Entry[] {
  const events = entries.slice();
  // A transaction that has moved may pass the next one of its process.
  for (const { begin, end } of later) {
    const process = `${entries[begin]![1].process} at line ${entries[begin]![0]}`;
    for (const i of [begin, end].filter((one) => one < entries.length)) {
      events[i] = [entries[i]![0], { ...entries[i]![1], process }];
    }
  }
  const [line, completion] = entries[backtrack.end]!;
  // A transaction that comes after a backtrack shows that the backtrack has taken effect.
  const end: Entry = [line, later.length > 0 ? { ...completion, type: "ok" } : completion];
  const moved = later.flatMap(({ begin, end }) => [begin, end]);
  const before = events.slice(0, backtrack.end);
  // What a reader has seen meanwhile must stay behind the transactions that had begun.
  const firstMoved = Math.min(...moved);
  moved.push(...before.flatMap(([, event], i) => i > firstMoved && isOfReader(event) ? [i] : []));
  return [
    ...before.filter((_, i) => i !== backtrack.begin && !moved.includes(i)),
    entries[backtrack.begin]!,
    end,
    ...before.filter((_, i) => moved.includes(i)),
    ...events.slice(backtrack.end + 1),
  ];
}

/**
 * The histories that the events may stand for. Without an overlap, that is the history itself.
 *
 * @param skipped The number of backtracks at the start that are already placed.
 * @throws {HistoryError} If there are too many choices.
 */
export function placingsOf(entries: readonly Entry[], skipped = 0): (readonly Entry[])[] {
  const spans = spansOf(entries);
  const backtrack = spans.filter(({ verb }) => verb === "backtrack")[skipped];
  if (backtrack === undefined || backtrack.end === entries.length) return [entries];
  const overlapping = spans.filter(({ verb, volume, begin, end }) =>
    ON_ONE_SIDE.includes(verb) && volume === backtrack.volume && begin < backtrack.end &&
    end > backtrack.begin
  );
  const [line, { type }] = entries[backtrack.end]!;
  const tooMany = new HistoryError(
    line,
    "too many transactions overlap backtracks to try every order",
  );
  const placings = [];
  for (const later of type === "failed" || type === "fail" ? [[]] : laterSets(overlapping)) {
    placings.push(...placingsOf(placed(entries, backtrack, later), skipped + 1));
    if (placings.length > MOST_PLACINGS) throw tooMany;
  }
  return placings;
}
