/**
 * The scenarios in which one operation runs inside another, on a store of one node: from the start of
 * the first, and while each of its writes is held.
 *
 * @module
 */
import type { CallPoint, Store } from "../api/adapter.ts";
import { isSameCall } from "../faults/of_calls.ts";
import type { Plan } from "./plan.ts";
import { inTurns, rotated, sampleOf, samplesOfLike, splitAtWatch, whyNoWatch } from "./points.ts";
import type { Mechanism, Scenario, Watched } from "./scenario.ts";
import { type ConnectionStep, type Schedule, type Step, stepText } from "./step.ts";
import { parseSchedule, parseStep } from "./step_grammar.ts";
import {
  supportedSteps,
  TAKES_TURNS,
  whyNoGateAlone,
  whyUnavailable,
  whyUnsupported,
} from "./support.ts";

/** An operation, and the steps that make what it acts on. */
interface Operation {
  readonly step: ConnectionStep;
  readonly needs: string;
}

/**
 * The operations of a store. A deletion and an expiry act on what the other operation does not use,
 * because nothing is promised of a volume or a mark once its removal has begun.
 *
 * @param n 1 for the first operation of a pair and 2 for the second, which keeps their names apart.
 */
function operationsOf(store: Store, n: 1 | 2): Operation[] {
  const all: (readonly [step: string, needs?: string])[] = [
    ["commit 1"],
    ["backtrack v1 m1", "mark v1 m1; commit 1"],
    ...store.maintenance.map((name) => [`maintain v1 ${name}`] as const),
    [`mark v1 m${n}0`],
    [`clone v1 v${n}0`],
    [`expire v1 m${n}1`, `mark v1 m${n}1; commit 1; mark v1 m${n}2; commit 1`],
    [`delete v${n}1`, `clone v1 v${n}1; commit 1; idle v${n}1`],
  ];
  return all.flatMap(([text, needs = ""]) => {
    const isSupported = whyUnsupported(parseSchedule(`${text}; ${needs}`), store) === undefined;
    return isSupported ? { step: parseStep(text) as ConnectionStep, needs } : [];
  });
}

/** Leaves data in the store's tables and in its log, and opens both connections. */
function startFor(operations: readonly Operation[], store: Store): Schedule {
  const needs = [...new Set(operations.map(({ needs }) => needs))].join("; ");
  const start = `clients 0; bulk-insert 4; maintain v1 next; commit 1; ${needs}; ` +
    "use c2; commit 1; use c1; commit 1";
  return supportedSteps(parseSchedule(start), store);
}

/** For each operation that can overlap a first one, the schedule of both. */
function pairsAt(first: Operation, at: CallPoint | number, store: Store): Schedule[] {
  return operationsOf(store, 2).flatMap((second) => {
    const step: Step = { do: "overlap", operation: first.step, at, concurrent: second.step };
    return whyUnsupported([step], store) ? [] : [[...startFor([first, second], store), step]];
  });
}

/** The plans that hold one write of a watched operation. Each pair has one before any has two. */
function holdsOf({ plan, calls }: Watched, store: Store): Plan[] {
  const { operation } = splitAtWatch(plan).watch;
  // The watched operation may have been given a kind, which its text then ends with.
  const { needs } = operationsOf(store, 1)
    .find(({ step }) => `${stepText(operation)} `.startsWith(`${stepText(step)} `))!;
  const first = { step: operation as ConnectionStep, needs };
  const writes = calls.filter(({ changes }) => changes);
  const points = inTurns(samplesOfLike(writes)).map((at) => ({
    at,
    pairs: pairsAt(first, at, store),
  }));
  // Work that runs without its lock mostly begins with its first write, or ends with its last.
  const { ends = [], others = [] } = Object.groupBy(
    points,
    ({ at }) => [writes[0], writes.at(-1)].some((end) => isSameCall(end!, at)) ? "ends" : "others",
  );
  const byPair = (ends[0]?.pairs ?? []).map((_, pair) =>
    [...ends, ...rotated(others, plan.seed + pair)].map(({ pairs }) => ({
      ...plan,
      steps: pairs[pair]!,
    }))
  );
  return inTurns(rotated(byPair, plan.seed));
}

/** @param limit The most runs that hold a write. A third as many begin both operations together. */
function overlapsOf(
  subject: string,
  verb: Step["do"],
  mechanism: Mechanism,
  limit: number,
): Scenario {
  return {
    name: `overlaps-of-${subject}`,
    summary:
      `Each operation runs inside the store's ${subject}: from the start, and while each of ` +
      "the writes is held.",
    mechanisms: [mechanism],
    about: ["watch", "overlap"],
    plans(store, { seed, states = limit }) {
      const firsts = operationsOf(store, 1)
        .filter((first) => first.step.do === verb && pairsAt(first, 0, store).length > 0);
      const reason = whyNoGateAlone(store) ?? whyUnavailable("overlap", store) ??
        (verb === "commit" ? undefined : whyUnavailable(verb, store));
      if (reason !== undefined || firsts.length === 0) return reason ?? TAKES_TURNS;
      const together = inTurns(
        firsts.map((first, i) => rotated(pairsAt(first, 0, store), seed + i)),
      );
      const watches = firsts.map((first): Schedule => [
        ...startFor([first], store),
        { do: "watch", operation: first.step },
      ]);
      return [...together.slice(0, Math.ceil(states / 3)), ...whyNoWatch(store) ? [] : watches]
        .map((steps) => ({ seed, steps }));
    },
    followUps: (watched, store, { states = limit }) =>
      sampleOf(inTurns(watched.map((one) => holdsOf(one, store))), states, "held writes"),
  };
}

export const OVERLAPS: readonly Scenario[] = [
  overlapsOf("maintenance", "maintain", "ordered commit", 72),
  overlapsOf("commits", "commit", "ordered commit", 12),
  overlapsOf("marks", "mark", "backtrack", 12),
  overlapsOf("backtracks", "backtrack", "backtrack", 12),
  overlapsOf("expiry", "expire", "backtrack", 6),
  overlapsOf("clones", "clone", "clones", 12),
  overlapsOf("deletions", "delete", "clones", 6),
];
