/**
 * A trace that is kept in memory, judged in every order in which its lines may have happened or, where
 * these are too many, in those that are most likely to disagree.
 *
 * @module
 */
import type { Finding, Invariant } from "../invariant.ts";
import { TraceChecker, type Verdict } from "../trace_checker.ts";
import { AllowedOrders, SKEWS } from "./allowed_orders.ts";
import { isFault, isLoss } from "./fault_races.ts";
import {
  disagreementAt,
  leastViolating,
  type Line,
  type LineSink,
  type MovableLine,
  OF_ANSWERS,
  type OrderJudge,
  withFirstConclusion,
} from "./order_judge.ts";
import { isBrokenInEveryOrder, withoutCopies } from "./order_proof.ts";
import { PROMISES, rivalCommits } from "./rival_commits.ts";

/** Budget of lines for trying every order. */
const LINES_FOR_ALL_ORDERS = 5000;

/** In a longer trace, no search through all orders would end. */
const MOST_LINES_FOR_PROOF = 1000;

/** Budget of lines for selected orders, and the minimum number of such orders. */
const [LINES_FOR_CHOSEN_ORDERS, FEWEST_ORDERS] = [100_000, 3 + SKEWS];

/** So many orders may excuse a violation where there are faults, however long the trace is. */
const ORDERS_WITH_FAULTS = 32;

/** Limit on the violating lines for which a valid place is sought one by one. */
export const MOST_SUSPECTS = 8;

/** Explaining a violation is slow: the approximate limit for one invariant in one pass. */
const MOST_ARGUED = 256;

/**
 * The search for a hint judges the whole trace again for several errors. Beyond so many lines, the
 * hint is taken from those around the line in doubt.
 */
export const MOST_LINES_FOR_HINTS = 5000;

/** Limit for each of these errors, in which a line counts once for each of its readings. */
const MOST_COST_FOR_HINTS = ORDERS_WITH_FAULTS * MOST_LINES_FOR_HINTS;

/** Which error would decide one line, by those around it. `isBroken`: is it wrong as it is written? */
export type NearHint = (
  lines: readonly MovableLine[],
  line: number,
  code: string,
  isBroken: boolean,
) => string;

type Order<L = MovableLine> = readonly L[];

/** What the orders say of an invariant that one of them breaks. */
interface Disagreement {
  /** The line of an event that breaks it. */
  readonly line: number;
  /** Does every order break it? */
  readonly isAgreed: boolean;
  /** The lines that break it in every order; none if each breaks it at another line. */
  readonly always: ReadonlySet<number>;
  /** Why the violation is in doubt in one of the orders. */
  readonly doubt?: string | undefined;
}

/** Judges a trace once it is complete. */
export class WholeTrace<L extends Line> implements OrderJudge<L> {
  isExhaustive = true;
  signOfSkew: string | undefined;
  readonly #asked: readonly Invariant[];
  readonly #error: number;
  readonly #release: LineSink<L>;
  readonly #nearHint: NearHint;
  /** The invariants whose line in doubt breaks them in the order that is released. */
  readonly #brokenAsReleased = new Set<string>();
  readonly #lines: MovableLine<L>[] = [];
  #found: ReadonlyMap<string, Disagreement> = new Map();
  #settlement: Settlement | undefined;
  /** The line that is judged. */
  #judged = 0;

  /** Asks these invariants. `error`: by how many microseconds the clocks of two nodes may differ. */
  constructor(
    asked: readonly Invariant[],
    error: number,
    release: LineSink<L>,
    nearHint: NearHint,
  ) {
    this.#nearHint = nearHint;
    this.#asked = asked;
    this.#error = error;
    this.#release = release;
  }

  take(line: MovableLine<L>): void {
    this.#lines.push(line);
  }

  /** Judges the trace, and releases its lines. */
  end(): void {
    const parts = partsOf(this.#lines);
    const orders = new OrderSearch(parts, this.#error);
    this.isExhaustive = orders.all !== undefined;
    const lead = worstLead(parts, this.#error);
    this.signOfSkew = lead && `the clocks differ by more than \`error\` says: ${lead}`;
    const found = this.#found = new Map(orders.judge(this.#asked));
    const doubtful = () => this.#asked.filter(({ code }) => found.get(code)?.isAgreed === false);
    for (const settle of [blamedForRivals, blamedByProof, blamedForLoss, blamedForAnswer]) {
      for (const [code, always] of settle(doubtful(), orders)) {
        found.set(code, { ...found.get(code)!, isAgreed: true, always, doubt: undefined });
      }
    }
    this.#settlement = new Settlement(parts, doubtful(), { upto: this.#error });
    // If the file order blames lines that are valid elsewhere, it would misexplain the real
    // violation.
    const misleads = [...this.#found.values()].some(({ line, always, isAgreed }) =>
      isAgreed && always.size > 0 && !always.has(line)
    );
    for (const { of } of misleads ? orders.copiesFirst() : orders.asWritten) {
      this.#judged = of.line;
      this.#release(of);
    }
  }

  /** A violation counts if every order has one, at this line if there is any such line. */
  compare(code: string, finding: Finding): Finding {
    if (typeof finding === "number") return finding;
    const found = this.#found.get(code);
    if (found?.line === this.#judged) this.#brokenAsReleased.add(code);
    return found?.isAgreed && (found.always.size === 0 || found.always.has(this.#judged))
      ? finding
      : 0;
  }

  /** Where the orders disagree, and how exact the clocks would have to be. */
  doubt({ invariant: { code }, verdict, inDoubt }: Verdict): string | undefined {
    const found = this.#found.get(code);
    if (found === undefined || verdict === "violated") return found?.doubt;
    // Where the orders agree, the clocks are not what is in doubt.
    if (found.isAgreed && inDoubt) return undefined;
    return disagreementAt(found.line) + (found.isAgreed ? "" : this.#hint(code, found.line));
  }

  #hint(code: string, line: number): string {
    return this.#lines.length > MOST_LINES_FOR_HINTS
      ? this.#nearHint(this.#lines, line, code, this.#brokenAsReleased.has(code))
      : this.#settlement!.hint(code, line);
  }
}

/** The lines that are to blame, by the code of an invariant. */
type Blamed = ReadonlyMap<string, ReadonlySet<number>>;

/** Two commits that no log can hold both settle what the orders leave open. */
function blamedForRivals(doubtful: readonly Invariant[], orders: OrderSearch<MovableLine>): Blamed {
  const blamed = new Map<string, ReadonlySet<number>>();
  for (const { code } of doubtful.filter(({ code }) => code in PROMISES)) {
    const rivals = rivalCommits(orders.asWritten.map(({ event }) => event), PROMISES[code]!);
    // Other answers may merely seem early.
    const suspects = orders.asWritten
      .filter(({ event }) => event.kind !== "commit-acked" || rivals.includes(event));
    if (rivals.length > 0) blamed.set(code, new Set(suspects.map(({ of }) => of.line)));
  }
  return blamed;
}

/**
 * So does a search that finds no order to keep an invariant. Lines are blamed as in the order in which
 * the copies are early, where few answers merely seem so.
 */
function blamedByProof(doubtful: readonly Invariant[], orders: OrderSearch<MovableLine>): Blamed {
  const lines = orders.asWritten;
  if (orders.all !== undefined || lines.length > MOST_LINES_FOR_PROOF) return new Map();
  const broken = brokenIn(orders.copiesFirst(), doubtful).broken;
  let open = doubtful.filter(({ code }) => broken.get(code)!.size > 0);
  for (const order of orders.extremes()) {
    if (open.length === 0) break;
    const { broken } = brokenIn(order, open);
    open = open.filter(({ code }) => broken.get(code)!.size > 0);
  }
  const isProved = (invariant: Invariant, some: Order) =>
    isBrokenInEveryOrder(invariant, partsOf(some).map((of) => new AllowedOrders(of, orders.error)));
  const proved = open.filter((invariant) =>
    invariant.code in PROMISES && isProved(invariant, withoutCopies(lines)) ||
    isProved(invariant, lines)
  );
  return new Map(proved.map(({ code }) => [code, broken.get(code)!]));
}

/** So does a loss that each chosen order shows, be it at one truncation or at the next. */
function blamedForLoss(doubtful: readonly Invariant[], orders: OrderSearch<MovableLine>): Blamed {
  const blamed = new Map<string, ReadonlySet<number>>();
  const losses = new Set(orders.asWritten.filter(isLoss).map(({ of }) => of.line));
  if (orders.all !== undefined || losses.size === 0) return blamed;
  for (const invariant of doubtful.filter(({ code }) => code in PROMISES)) {
    const { code } = invariant;
    const lostIn = (order: Order) => {
      const { broken, doubts } = brokenIn(order, [invariant], () => losses);
      return doubts.has(code) ? new Set<number>() : broken.get(code)!;
    };
    const lines = lostIn(orders.copiesFirst());
    if (lines.size > 0 && orders.areAllWrong(invariant, lines, lostIn)) blamed.set(code, lines);
  }
  return blamed;
}

/** And a wrong answer to one commit that each of them shows, at whichever line comes last. */
function blamedForAnswer(doubtful: readonly Invariant[], orders: OrderSearch<MovableLine>): Blamed {
  const blamed = new Map<string, ReadonlySet<number>>();
  for (const invariant of doubtful.filter(({ code }) => OF_ANSWERS.includes(code))) {
    const { code } = invariant;
    const same = withFirstConclusion(invariant);
    const wrongIn = (order: Order) => {
      const { broken, doubts } = brokenIn(order, [same]);
      return doubts.has(code) ? new Set<number>() : broken.get(code)!;
    };
    const lines = wrongIn(orders.asWritten);
    if (lines.size > 0 && orders.areAllWrong(same, lines, wrongIn)) blamed.set(code, lines);
  }
  return blamed;
}

/** The lines between those that keep their places. */
export function partsOf<L extends MovableLine>(lines: readonly L[]): L[][] {
  const parts: L[][] = [];
  for (const line of lines) {
    if (line.isFixed || parts.at(-1)?.at(-1)?.isFixed !== false) parts.push([line]);
    else parts.at(-1)!.push(line);
  }
  return parts;
}

/** Looks for orders that disagree, where clocks differ by a given time. */
class OrderSearch<L extends MovableLine> {
  /** Every order; undefined if these are too many. */
  readonly all: readonly Order<L>[] | undefined;
  /** The order that is nearest to that of the file. */
  readonly asWritten: readonly L[];
  readonly error: number;
  readonly #parts: readonly Order<L>[];
  readonly #allowed: readonly AllowedOrders<L>[];
  readonly #nodes: number;

  constructor(parts: readonly Order<L>[], error: number) {
    this.error = error;
    this.#parts = parts;
    this.#allowed = parts.map((lines) => new AllowedOrders(lines, error));
    this.#nodes = this.#allowed.reduce((most, { nodes }) => Math.max(most, nodes), 0);
    this.asWritten = this.#allowed.flatMap((part) => part.asWritten());
    this.all = allOrders(this.#allowed, this.asWritten.length);
  }

  /** What the orders say of each invariant that one of them breaks. `budget`: lines for selected orders. */
  judge(
    asked: readonly Invariant[],
    budget = LINES_FOR_CHOSEN_ORDERS,
    mostCost = Infinity,
  ): ReadonlyMap<string, Disagreement> {
    const count = this.all?.length ?? Math.max(FEWEST_ORDERS, budget / this.asWritten.length);
    const most = this.asWritten.some(isFault) ? Math.max(count, ORDERS_WITH_FAULTS) : count;
    const orders: Order<L>[] = [];
    const found = new Map<string, Disagreement>();
    let spent = 0;
    for (const order of this.all ?? this.extremes().take(most)) {
      if (spent >= mostCost && orders.length >= FEWEST_ORDERS && !this.all) break;
      const turn = orders.push(order) - 1;
      const open = asked.filter(({ code }) => found.get(code)?.isAgreed ?? turn < count);
      if (open.length === 0) break;
      const suspects = (code: string) => this.all ? undefined : found.get(code)?.always;
      const { broken, doubts, cost } = brokenIn(order, open, suspects);
      spent += cost;
      for (const [code, lines] of broken) {
        const known = found.get(code);
        const [line] = known ? [known.line] : lines;
        if (line === undefined) continue;
        const isAgreed = lines.size > 0 && (turn === 0 || known !== undefined);
        const always = known?.always.intersection(lines) ?? lines;
        found.set(code, { line, isAgreed, always, doubt: known?.doubt ?? doubts.get(code) });
      }
    }
    for (const invariant of this.all ? [] : asked) {
      const known = found.get(invariant.code);
      if (!known?.isAgreed) continue;
      const always = this.#confirmed(invariant, known.always, orders);
      found.set(invariant.code, { ...known, isAgreed: always.size > 0, always });
    }
    return found;
  }

  /** The order of the file, and those in which some lines are as early as they can be; the most telling first. */
  *extremes(): Generator<Order<L>> {
    yield this.asWritten;
    yield this.#earliest(({ event }) => event.kind === "commit-acked");
    yield this.copiesFirst();
    for (let turn = 0; turn < SKEWS; turn++) {
      yield this.#allowed.flatMap((part) => part.skewed(turn));
    }
    yield this.#earliest(({ event }) => !("seg" in event));
    yield this.#earliest(({ event }) => event.kind !== "commit-acked");
    const kinds = [
      ...new Set(this.asWritten.flatMap(({ event, isFixed }) => isFixed ? [] : event.kind)),
    ];
    for (let turn = 0; turn < Math.max(kinds.length, 2 * this.#nodes); turn++) {
      if (turn < 2 * this.#nodes) yield this.#allowed.flatMap((part) => part.byNodes(turn));
      if (turn < kinds.length) yield this.#earliest(({ event }) => event.kind === kinds[turn]);
    }
  }

  /** The order in which records reach the copies as early as they can. */
  copiesFirst(): L[] {
    return this.#allowed.flatMap((part) => part.copiesFirst());
  }

  /** Has each chosen order a wrong line, be it one of these or another? */
  areAllWrong(
    invariant: Invariant,
    lines: ReadonlySet<number>,
    wrongIn: (order: Order) => ReadonlySet<number>,
  ): boolean {
    return [this.kindest(invariant, lines), this.extremes().take(ORDERS_WITH_FAULTS)]
      .every((some) => Iterator.from(some).every((order) => wrongIn(order).size > 0));
  }

  /** The orders that are most likely to excuse these lines. */
  kindest(invariant: Invariant, broken: ReadonlySet<number>): Order<L>[] {
    return [this.#leastViolating(invariant, broken), ...this.#causesFirst()];
  }

  /** The order in which lines wait for all that may have caused them; none unless LSNs are reused. */
  #causesFirst(): Order<L>[] {
    if (!this.#allowed.some((part) => part.hasRivalCauses)) return [];
    return [
      this.#allowed.flatMap((part) => part.hasRivalCauses ? part.causesFirst() : part.asWritten()),
    ];
  }

  #earliest(isEarly: (line: L) => boolean): L[] {
    return this.#allowed.flatMap((part) => part.earliest(isEarly));
  }

  /**
   * The lines that violate an invariant in these orders, from the first that is valid in no place.
   */
  #confirmed(
    invariant: Invariant,
    broken: ReadonlySet<number>,
    orders: readonly Order<L>[],
  ): ReadonlySet<number> {
    const kindest = this.kindest(invariant, broken);
    const left = kindest.reduce(
      (lines, order) => brokenIn(order, [invariant], () => lines).broken.get(invariant.code)!,
      broken,
    );
    const suspects = this.asWritten.filter(({ of }) => left.has(of.line));
    const first = suspects.slice(0, MOST_SUSPECTS).findIndex((line) =>
      ![...kindest, ...orders].some((order) => this.#isRightSomewhere(line, invariant, order))
    );
    return new Set(first < 0 ? [] : suspects.slice(first).map(({ of }) => of.line));
  }

  /** The order that {@link leastViolating} leads to or, where that takes too long, one with these lines late. */
  #leastViolating(invariant: Invariant, broken: ReadonlySet<number>): Order<L> {
    const isBroken = ({ of }: MovableLine) => broken.has(of.line);
    if (this.#allowed.some((part) => !part.canBeChosen)) {
      return this.#earliest((line) => !isBroken(line));
    }
    const checker = new TraceChecker([invariant]);
    const order: L[] = [];
    const choose = leastViolating<L>(checker, isBroken);
    let suspects = 0;
    for (const part of this.#allowed) {
      for (
        const line of part.chosen((next) => suspects < MOST_SUSPECTS ? choose(next) : next[0]!)
      ) {
        if (
          suspects < MOST_SUSPECTS && isBroken(line) && checker.wouldViolate(line.event)
        ) suspects++;
        checker.follow(line.event);
        order.push(line);
      }
    }
    return order;
  }

  /** Does a line keep the invariant at any place that it can be moved to in this order? */
  #isRightSomewhere(line: L, invariant: Invariant, order: Order<L>): boolean {
    const part = this.#parts.findIndex((lines) => lines.includes(line));
    const start = this.#parts.slice(0, part).flat().length;
    const { before, concurrent } = this.#allowed[part]!
      .around(line, order.slice(start, start + this.#parts[part]!.length));
    const checker = new TraceChecker([invariant]);
    for (const { event } of [...order.slice(0, start), ...before]) checker.follow(event);
    const stride = Math.ceil(concurrent.length / MOST_ARGUED);
    for (const [at, other] of concurrent.entries()) {
      if (at % stride === 0 && !checker.wouldViolate(line.event)) break;
      checker.follow(other.event);
    }
    checker.take(line.event, line.of.line);
    return checker.violations.length === 0;
  }
}

/**
 * The lines that break each invariant in one order; only its `suspects` are asked, if it has any.
 * Behind the first {@link MOST_ARGUED} of them, lines stay suspect without being asked. `cost`: how
 * many lines were judged, in all readings together.
 */
function brokenIn(
  order: Order,
  asked: readonly Invariant[],
  suspects?: (code: string) => ReadonlySet<number> | undefined,
): { broken: Blamed; doubts: ReadonlyMap<string, string>; cost: number } {
  const broken = new Map(asked.map(({ code }) => [code, new Set<number>()]));
  let [now, cost] = [0, 0];
  const checker = new TraceChecker(asked.map((invariant) => {
    const [only, lines] = [suspects?.(invariant.code), broken.get(invariant.code)!];
    return {
      ...invariant,
      check(view, event) {
        if (only?.has(now) === false) return 0;
        const isAsked = lines.size < MOST_ARGUED;
        const finding = isAsked ? invariant.check(view, event) : 0;
        if (!isAsked || typeof finding !== "number") lines.add(now);
        return finding;
      },
    };
  }));
  for (const { event, of: { line } } of order) {
    now = line;
    checker.take(event, line);
    cost += 1 + (checker.view.reading?.others.length ?? 0);
  }
  const { violations, doubts } = checker;
  const violated = new Set(violations.map(({ invariant }) => invariant.code));
  for (const [code, lines] of broken) if (!violated.has(code) && !doubts.has(code)) lines.clear();
  return { broken, doubts, cost };
}

/** Every order of the whole trace, or undefined if these are too many. */
export function allOrders<L extends MovableLine>(
  parts: readonly AllowedOrders<L>[],
  lines: number,
): L[][] | undefined {
  let orders: L[][] = [[]];
  for (const part of parts) {
    const next = part.all(LINES_FOR_ALL_ORDERS / lines / orders.length);
    if (next === undefined) return undefined;
    orders = orders.flatMap((order) => next.map((more) => [...order, ...more]));
  }
  return orders;
}

/** Names the line that the clocks put furthest before its cause: a fault, or `error` is too small. */
function worstLead(parts: readonly Order[], error: number): string | undefined {
  const [worst] = parts.flatMap((part) => new AllowedOrders(part, error).beforeTheirCauses())
    .sort((one, other) => other.lead - one.lead);
  const named = ({ event, node, of }: MovableLine) =>
    `the \`${event.kind}\` of ${node} on line ${of.line}`;
  return worst &&
    `${named(worst.effect)} is ${formatMicros(worst.lead)} before its cause, ${named(worst.cause)}`;
}

// Orders disagree less, the less the clocks may differ. From some difference on they agree.

/** Finds by how much clocks may differ for all orders to agree. */
export class Settlement {
  readonly #parts: readonly (readonly MovableLine[])[];
  readonly #doubtful: readonly Invariant[];
  readonly #found = new Map<number, ReadonlyMap<string, Disagreement>>();
  readonly #budget: number | undefined;
  readonly #upto: number;
  #differences: readonly number[] | undefined;
  /** The invariants that the largest of these leaves in doubt, where that one is tried first. */
  #open: readonly Invariant[] | undefined;

  /**
   * `budget`: how many lines may be judged in selected orders, for each error that is tried. `upto`: an
   * error at which the orders are known to disagree; no larger one is tried.
   */
  constructor(
    parts: readonly Order[],
    doubtful: readonly Invariant[],
    { budget, upto = Infinity }: { budget?: number; upto?: number },
  ) {
    this.#upto = upto;
    this.#budget = budget;
    this.#parts = parts;
    this.#doubtful = doubtful;
  }

  /** What would settle an invariant, to follow a sentence that names a line. */
  hint(code: string, named: number): string {
    const settled = this.of(code);
    if (settled === undefined) return this.#whyNever();
    if (settled.below === Infinity) return "";
    const { line } = settled;
    const verdict = line === undefined
      ? "holds"
      : `is violated${line === named ? "" : ` on line ${line}`}`;
    const bound = formatMicros(settled.below);
    const hint = `; the invariant ${verdict} if the clocks differ by less than ${bound}`;
    const lead = line === undefined ? undefined : worstLead(this.#parts, settled.below - 1);
    return lead === undefined ? hint : `${hint}, but they may well differ more: ${lead}`;
  }

  /**
   * Below which error the orders agree on an invariant, and which line breaks it then, if any does;
   * undefined if they never agree.
   */
  of(code: string): { below: number; line: number | undefined } | undefined {
    const differences = this.#differences ??= differencesIn(this.#parts, this.#upto);
    // The last one at which the orders agree, and the first one at which they do not.
    let [low, high] = [0, differences.length];
    // Mostly the next power of ten below the error of the trace is enough, and saves the search.
    if (this.#upto < Infinity && !isFew(this.#parts)) {
      this.#open ??= this.#doubtful.filter(({ code }) =>
        this.isDoubtful(code, differences.at(-1)!)
      );
    }
    if (this.#open?.every((invariant) => invariant.code !== code)) low = high - 1;
    else if (this.isDoubtful(code, differences[0]!)) return undefined;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.isDoubtful(code, differences[middle]!)) high = middle;
      else low = middle;
    }
    const below = isFew(this.#parts) ? differences[high] ?? Infinity : differences[low]! + 1;
    const found = this.#at(differences[low]!).get(code);
    const [line = found?.line] = found?.always ?? [];
    return { below, line };
  }

  /** Why no clocks would be exact enough. */
  #whyNever(): string {
    const isUntimed = this.#parts.flat().some(({ time, isFixed }) =>
      !isFixed && time === undefined
    );
    return isUntimed ? "; lines without `t=` may have happened at any time" : "";
  }

  /** Do the orders disagree on an invariant, where clocks differ by so much? */
  isDoubtful(code: string, error: number): boolean {
    return this.#at(error).get(code)?.isAgreed === false;
  }

  #at(error: number): ReadonlyMap<string, Disagreement> {
    const asked = this.#open ?? this.#doubtful;
    const known = this.#found.get(error) ??
      new OrderSearch(this.#parts, error).judge(asked, this.#budget, MOST_COST_FOR_HINTS);
    this.#found.set(error, known);
    return known;
  }
}

/** Are the lines few enough to try the difference between each two? */
const isFew = (parts: readonly Order[]) => parts.flat().length <= 256;

/**
 * The differences between the times of lines, at which more orders become possible; of many lines, one
 * below each power of ten. The first is the least that clocks must differ, since one of them went back
 * by so much; mostly 0.
 */
function differencesIn(parts: readonly Order[], upto: number): number[] {
  const lines = parts.flat().filter(({ time, isFixed }) => time !== undefined && !isFixed);
  const latest = new Map<string, number>();
  let least = 0;
  for (const { node, time = 0 } of lines) {
    latest.set(node, Math.max(time, latest.get(node) ?? time));
    least = Math.max(least, latest.get(node)! - time);
  }
  const differences = isFew(parts)
    ? lines.flatMap((one) =>
      lines.filter(({ node }) => node !== one.node).map(({ time }) => time! - one.time!)
    )
    : Array.from({ length: 10 }, (_, power) => 10 ** power - 1);
  const more = [...new Set(differences)].filter((difference) =>
    difference > least && difference <= upto
  );
  return [least, ...more.sort((one, other) => one - other)];
}

/** A time in the largest unit that leaves two digits, rounded down. */
export function formatMicros(micros: number): string {
  const [unit, size] = micros >= 1e7 ? ["s", 1e6] : micros >= 1e4 ? ["ms", 1e3] : ["us", 1];
  return `${Math.floor(micros / size)} ${unit}`;
}
