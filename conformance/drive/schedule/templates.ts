/**
 * The templates of random schedules: a few steps that belong together, with values that are drawn.
 *
 * @module
 */
import { losesData } from "../../../spec/history/mod.ts";
import type { Random } from "../../../checker/mod.ts";
import { DRAWN_FAULTS, type Fault } from "../faults/of_nodes.ts";
import { nodeSetText } from "./node_sets.ts";
import type { ScheduleState } from "./state.ts";

/** One of some items, or undefined if there are none. */
export function pick<T>(random: Random, items: readonly T[]): T | undefined {
  return items[Math.floor(random.fraction() * items.length)];
}

/** Draws the values for a template. Each set of nodes that a tolerance covers can be drawn. */
export function drawValues(state: ScheduleState, random: Random) {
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

/** The values that fill one template. */
export type TemplateValues = ReturnType<typeof drawValues>;

/** The text of some steps, separated by semicolons. */
export type StepTemplate = (values: TemplateValues) => string;

const MARK: StepTemplate = (v) => `mark ${v.volume} ${v.newMark}`;
const BACKTRACK: StepTemplate = (v) => `backtrack ${v.volume} ${v.mark}`;
const CLONE: StepTemplate = (v) => `clone ${v.volume} ${v.newVolume}`;
const DELETE: StepTemplate = (v) => `delete ${v.volume}`;
const MAINTAIN: StepTemplate = (v) => `maintain ${v.volume} ${v.maintenance}`;
const COMMIT: StepTemplate = (v) => `commit ${v.count}`;

/** The steps that may separate two templates. */
export const PAUSES: readonly StepTemplate[] = [
  COMMIT,
  COMMIT,
  (v) => `wait ${v.count}`,
  (v) => `wait ${10 * v.count}`,
  () => "heal all",
  (v) => `heal all; commit ${v.count}`,
  (v) => `heal ${v.node}`,
  (v) => `heal ${v.az}`,
  () => "clients 0",
  (v) => `clients ${v.count}`,
  (v) => `bulk-insert ${8 * v.count}`,
  () => "bulk-delete",
  (v) => `client-on ${v.node}; heal ${v.node}`,
];

/** The operations that may come directly before all nodes are killed. */
const BEFORE_DEATH: readonly StepTemplate[] = [
  () => "commit 1",
  () => "crash all; heal all; commit 1",
  () => "failover",
  (v) => `wipe ${v.losable}; heal all`,
  MARK,
  BACKTRACK,
  CLONE,
  DELETE,
];

function dataLosses({ name, effect, precededBy }: Fault): StepTemplate[] {
  const on = (v: TemplateValues) => effect === "rollback" ? v.revertible : v.losable;
  const before = (v: TemplateValues) =>
    precededBy ? `${precededBy.name} ${on(v)}; ${COMMIT(v)};` : "";
  return [
    (v) => `${before(v)} ${name} ${on(v)}`,
    (v) => `${before(v)} crash all; ${name} ${on(v)}; heal all`,
    ...precededBy ? [] : [(v: TemplateValues) => `${name} ${v.node}`],
  ];
}

/** A disk fault often does its harm only after a restart, more commits and a power cut. */
function diskFaults({ name }: Fault): StepTemplate[] {
  const sets: StepTemplate[] = [() => "all", (v) => v.node, () => "writer"];
  const ending: StepTemplate = (v) => `heal all; ${COMMIT(v)}; cut-power all; heal all`;
  return sets.flatMap((set): StepTemplate[] => [
    (v) => `${name} ${set(v)}`,
    (v) => `${name} ${set(v)}; ${COMMIT(v)}; ${ending(v)}`,
    (v) => `${name} ${set(v)}; ${COMMIT(v)}; crash all; ${ending(v)}`,
  ]);
}

/** The templates of a fault, which follow from its effect. */
export function templatesOf(fault: Fault): StepTemplate[] {
  const { name, effect, isOnDisk } = fault;
  if (effect === "none") return [];
  if (effect === "disk") return diskFaults(fault);
  if (losesData(effect)) return dataLosses(fault);
  const outages: StepTemplate[] = [
    (v) => `${name} ${v.node}`,
    (v) => `${name} ${v.az}`,
    (v) => `${name} ${v.azAndNode}`,
    (v) => `${name} all-but-${v.az}`,
    () => `${name} writer`,
  ];
  if (effect !== "death") return outages;
  const afterOperations = BEFORE_DEATH.map((operation): StepTemplate => (v) =>
    `clients 0; ${operation(v)}; ${name} all; heal all; clients ${v.count}`
  );
  return [() => `${name} all; heal all`, ...outages, ...isOnDisk ? afterOperations : []];
}

/** The faults that keep all synced data, and take a node out of service. */
const OUTAGES = DRAWN_FAULTS.filter(({ effect, isClean }) =>
  effect !== "none" && !losesData(effect) && !isClean
);

export const FAILOVERS: readonly StepTemplate[] = [
  () => "crash writer",
  () => "pause writer",
  () => "isolate writer",
  () => "failover",
  () => "crash writer; failover",
  (v) =>
    `isolate ${v.node}; wait ${10 * v.count}; crash writer; heal ${v.node}; failover ${v.node}`,
];

export const BACKTRACKS: readonly StepTemplate[] = [
  (v) => `${MARK(v)}; ${COMMIT(v)}; backtrack ${v.volume} ${v.newMark}`,
  MARK,
  BACKTRACK,
  (v) => `${BACKTRACK(v)}; ${COMMIT(v)}; ${MARK(v)}`,
  (v) => `${MARK(v)}; expire ${v.volume} ${v.mark}`,
];

export const CLONES: readonly StepTemplate[] = [
  CLONE,
  (v) => `${CLONE(v)} ${v.mark}`,
  DELETE,
  (v) => `${CLONE(v)}; ${COMMIT(v)}; ${DELETE(v)}`,
];

export const MAINTENANCE: readonly StepTemplate[] = [
  MAINTAIN,
  (v) => `commit ${10 * v.count}; ${MAINTAIN(v)}`,
  (v) => `${MARK(v)}; ${COMMIT(v)}; ${MAINTAIN(v)}; ${BACKTRACK(v)}`,
  (v) => `${CLONE(v)}; ${COMMIT(v)}; ${MAINTAIN(v)}`,
  (v) => `clients 0; ${MAINTAIN(v)}; cut-power all; heal all; clients ${v.count}`,
  ...DRAWN_FAULTS.filter(({ effect }) => effect === "disk").map(({ name }): StepTemplate => (v) =>
    `${name} all; ${MAINTAIN(v)}; heal all`
  ),
];

export const STALE_CONNECTIONS: readonly StepTemplate[] = [
  () => "use c2",
  () => "use c1",
  () => "use any",
  ...[COMMIT, MAINTAIN, MARK, BACKTRACK, CLONE, DELETE].flatMap((step): StepTemplate[] => [
    (v) => `use c1; ${step(v)}; use c2`,
    (v) => `use c2; ${step(v)}; use c1`,
  ]),
];

export const MEMBERS: readonly StepTemplate[] = [
  (v) => `remove-member ${v.node}`,
  (v) => `remove-member ${v.losable}`,
  (v) => `remove-member ${v.node}; add-member all`,
  (v) => `remove-member ${v.node}; ${COMMIT(v)}; add-member all`,
  (v) => `remove-member ${v.node}; failover; add-member all`,
  ...["crash", "pause", "isolate", "block-in"].flatMap((fault) =>
    [(v: TemplateValues) => `${fault} ${v.otherNode}`, () => `${fault} writer`].flatMap((
      hit,
    ): StepTemplate[] => [
      (v) => `${hit(v)}; remove-member ${v.node}; ${COMMIT(v)}; heal all; add-member all`,
      (v) => `remove-member ${v.node}; ${hit(v)}; add-member all; ${COMMIT(v)}; heal all`,
    ])
  ),
];

/** An operation runs once without the fault, which shows how long it takes. */
export const INTERRUPTIONS: readonly StepTemplate[] = OUTAGES.flatMap(({ name, effect }) => {
  const sets: StepTemplate[] = [() => "writer", (v) => v.az];
  if (effect === "death" || effect === "disk") sets.unshift(() => "all");
  return sets.flatMap((set): StepTemplate[] => {
    const during = (operation: string, v: TemplateValues) =>
      `${COMMIT(v)}; during ${operation} at ${v.moment}% ${name} ${set(v)}`;
    const back: StepTemplate = (v) => `backtrack ${v.volume} ${v.newMark}`;
    return [
      (v) => `${MAINTAIN(v)}; ${during(MAINTAIN(v), v)}`,
      (v) => `${MARK(v)}; ${COMMIT(v)}; ${back(v)}; ${during(back(v), v)}`,
      (v) => `${during(MARK(v), v)}; ${COMMIT(v)}; ${back(v)}`,
      (v) => during(CLONE(v), v),
      (v) => `failover; ${during("failover", v)}`,
    ];
  });
});
