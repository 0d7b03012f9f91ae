/**
 * The phrases of random schedules: a few steps that belong together, with blanks that are drawn.
 *
 * @module
 */
import { losesData } from "../../../spec/history/mod.ts";
import type { Random } from "../../../checker/mod.ts";
import { type Fault, FAULTS } from "../testbed/faults/mod.ts";
import { nodeSetText } from "./node_sets.ts";
import type { ScheduleState } from "./state.ts";

/** One of some items, or undefined if there are none. */
export function pick<T>(random: Random, items: readonly T[]): T | undefined {
  return items[Math.floor(random.fraction() * items.length)];
}

/** Draws a value for each blank. Each set of nodes that a claim covers can be drawn. */
export function drawBlanks(state: ScheduleState, random: Random) {
  const { layout, volumes, store: { tolerates, maintenance } } = state;
  const upTo = (limit: number) => 1 + Math.floor(random.fraction() * limit);
  const setOf = (tolerance: "node" | "az" | "az+1") =>
    nodeSetText(pick(random, layout.setsOf(tolerance)) ?? { kind: "node", number: 1 });
  const volume = pick(random, [...volumes.keys()])!;
  return {
    volume,
    mark: pick(random, volumes.get(volume)!) ?? state.newMark,
    newMark: state.newMark,
    newVolume: state.newVolume,
    maintenance: pick(random, maintenance) ?? "next",
    count: upTo(6),
    moment: upTo(100) - 1,
    node: setOf("node"),
    otherNode: setOf("node"),
    az: setOf("az"),
    azAndNode: setOf("az+1"),
    losable: `losable${upTo(layout.setsOf(tolerates.wiped).length)}`,
    revertible: `revertible${upTo(layout.setsOf(tolerates.reverted ?? "none").length)}`,
  };
}

/** The values of the blanks of one phrase. */
export type Blanks = ReturnType<typeof drawBlanks>;

/** The text of some steps, separated by semicolons. */
export type Phrase = (blanks: Blanks) => string;

const MARK: Phrase = (b) => `mark ${b.volume} ${b.newMark}`;
const BACKTRACK: Phrase = (b) => `backtrack ${b.volume} ${b.mark}`;
const CLONE: Phrase = (b) => `clone ${b.volume} ${b.newVolume}`;
const DELETE: Phrase = (b) => `delete ${b.volume}`;
const MAINTAIN: Phrase = (b) => `maintain ${b.volume} ${b.maintenance}`;
const COMMIT: Phrase = (b) => `commit ${b.count}`;

/** The steps that may separate two phrases. */
export const PAUSES: readonly Phrase[] = [
  COMMIT,
  COMMIT,
  (b) => `wait ${b.count}`,
  (b) => `wait ${10 * b.count}`,
  () => "heal all",
  (b) => `heal all; commit ${b.count}`,
  (b) => `heal ${b.node}`,
  (b) => `heal ${b.az}`,
  () => "clients 0",
  (b) => `clients ${b.count}`,
  (b) => `bulk-insert ${8 * b.count}`,
  () => "bulk-delete",
  (b) => `client-on ${b.node}; heal ${b.node}`,
];

/** The operations that the death of all nodes may follow directly. */
const BEFORE_DEATH: readonly Phrase[] = [
  () => "commit 1",
  () => "crash all; heal all; commit 1",
  () => "failover",
  (b) => `wipe ${b.losable}; heal all`,
  MARK,
  BACKTRACK,
  CLONE,
  DELETE,
];

function dataLosses({ name, effect, precededBy }: Fault): Phrase[] {
  const on = (b: Blanks) => effect === "rollback" ? b.revertible : b.losable;
  const before = (b: Blanks) => precededBy ? `${precededBy.name} ${on(b)}; ${COMMIT(b)};` : "";
  return [
    (b) => `${before(b)} ${name} ${on(b)}`,
    (b) => `${before(b)} crash all; ${name} ${on(b)}; heal all`,
    ...precededBy ? [] : [(b: Blanks) => `${name} ${b.node}`],
  ];
}

/** A disk fault often does its harm only after a restart, more commits and a power cut. */
function diskFaults({ name }: Fault): Phrase[] {
  const sets: Phrase[] = [() => "all", (b) => b.node, () => "writer"];
  const ending: Phrase = (b) => `heal all; ${COMMIT(b)}; cut-power all; heal all`;
  return sets.flatMap((set): Phrase[] => [
    (b) => `${name} ${set(b)}`,
    (b) => `${name} ${set(b)}; ${COMMIT(b)}; ${ending(b)}`,
    (b) => `${name} ${set(b)}; ${COMMIT(b)}; crash all; ${ending(b)}`,
  ]);
}

/** The phrases of a fault, which follow from its effect. */
export function phrasesOf(fault: Fault): Phrase[] {
  const { name, effect, isOnDisk } = fault;
  if (effect === "none") return [];
  if (effect === "disk") return diskFaults(fault);
  if (losesData(effect)) return dataLosses(fault);
  const outages: Phrase[] = [
    (b) => `${name} ${b.node}`,
    (b) => `${name} ${b.az}`,
    (b) => `${name} ${b.azAndNode}`,
    (b) => `${name} all-but-${b.az}`,
    () => `${name} writer`,
  ];
  if (effect !== "death") return outages;
  const afterOperations = BEFORE_DEATH.map((operation): Phrase => (b) =>
    `clients 0; ${operation(b)}; ${name} all; heal all; clients ${b.count}`
  );
  return [() => `${name} all; heal all`, ...outages, ...isOnDisk ? afterOperations : []];
}

/** The faults that keep all synced data, and take a node out of service. */
const OUTAGES = FAULTS.filter(({ effect, isClean }) =>
  effect !== "none" && !losesData(effect) && !isClean
);

export const FAILOVERS: readonly Phrase[] = [
  () => "crash writer",
  () => "pause writer",
  () => "isolate writer",
  () => "failover",
  () => "crash writer; failover",
  (b) =>
    `isolate ${b.node}; wait ${10 * b.count}; crash writer; heal ${b.node}; failover ${b.node}`,
];

export const BACKTRACKS: readonly Phrase[] = [
  (b) => `${MARK(b)}; ${COMMIT(b)}; backtrack ${b.volume} ${b.newMark}`,
  MARK,
  BACKTRACK,
  (b) => `${BACKTRACK(b)}; ${COMMIT(b)}; ${MARK(b)}`,
  (b) => `${MARK(b)}; expire ${b.volume} ${b.mark}`,
];

export const CLONES: readonly Phrase[] = [
  CLONE,
  (b) => `${CLONE(b)} ${b.mark}`,
  DELETE,
  (b) => `${CLONE(b)}; ${COMMIT(b)}; ${DELETE(b)}`,
];

export const MAINTENANCE: readonly Phrase[] = [
  MAINTAIN,
  (b) => `commit ${10 * b.count}; ${MAINTAIN(b)}`,
  (b) => `${MARK(b)}; ${COMMIT(b)}; ${MAINTAIN(b)}; ${BACKTRACK(b)}`,
  (b) => `${CLONE(b)}; ${COMMIT(b)}; ${MAINTAIN(b)}`,
  (b) => `clients 0; ${MAINTAIN(b)}; cut-power all; heal all; clients ${b.count}`,
  ...FAULTS.filter(({ effect }) => effect === "disk").map(({ name }): Phrase => (b) =>
    `${name} all; ${MAINTAIN(b)}; heal all`
  ),
];

export const STALE_CONNECTIONS: readonly Phrase[] = [
  () => "use c2",
  () => "use c1",
  () => "use any",
  ...[COMMIT, MAINTAIN, MARK, BACKTRACK, CLONE, DELETE].flatMap((step): Phrase[] => [
    (b) => `use c1; ${step(b)}; use c2`,
    (b) => `use c2; ${step(b)}; use c1`,
  ]),
];

export const MEMBERS: readonly Phrase[] = [
  (b) => `remove-member ${b.node}`,
  (b) => `remove-member ${b.losable}`,
  (b) => `remove-member ${b.node}; add-member all`,
  (b) => `remove-member ${b.node}; ${COMMIT(b)}; add-member all`,
  (b) => `remove-member ${b.node}; failover; add-member all`,
  ...["crash", "pause", "isolate", "block-in"].flatMap((fault) =>
    [(b: Blanks) => `${fault} ${b.otherNode}`, () => `${fault} writer`].flatMap((hit): Phrase[] => [
      (b) => `${hit(b)}; remove-member ${b.node}; ${COMMIT(b)}; heal all; add-member all`,
      (b) => `remove-member ${b.node}; ${hit(b)}; add-member all; ${COMMIT(b)}; heal all`,
    ])
  ),
];

/** An operation runs once without the fault, which shows how long it takes. */
export const INTERRUPTIONS: readonly Phrase[] = OUTAGES.flatMap(({ name, effect }) => {
  const sets: Phrase[] = [() => "writer", (b) => b.az];
  if (effect === "death" || effect === "disk") sets.unshift(() => "all");
  return sets.flatMap((set): Phrase[] => {
    const during = (operation: string, b: Blanks) =>
      `${COMMIT(b)}; during ${operation} at ${b.moment}% ${name} ${set(b)}`;
    const back: Phrase = (b) => `backtrack ${b.volume} ${b.newMark}`;
    return [
      (b) => `${MAINTAIN(b)}; ${during(MAINTAIN(b), b)}`,
      (b) => `${MARK(b)}; ${COMMIT(b)}; ${back(b)}; ${during(back(b), b)}`,
      (b) => `${during(MARK(b), b)}; ${COMMIT(b)}; ${back(b)}`,
      (b) => during(CLONE(b), b),
      (b) => `failover; ${during("failover", b)}`,
    ];
  });
});
