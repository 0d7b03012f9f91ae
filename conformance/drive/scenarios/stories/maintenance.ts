/**
 * The scenarios with maintenance and with stale connections. Stores with branches lose data where
 * garbage collection overlooks a mark or a clone, or acts on what an idle connection last saw.
 *
 * @module
 */
import { anOverlap, needingOneOf, triggering } from "../../schedule/evidence.ts";
import { type Mechanism, MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story, times } from "../scenario.ts";
import { actionsIn, parseSchedule, STEPS, whyUnsupported } from "../../steps/mod.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

const MAINTENANCE: readonly Scenario[] = [
  story(
    "maintenance-under-load",
    [ORDER],
    "Maintenance under load does not change what clients read, even after a restart.",
    // A single client's transactions never wait for others, and so fit into a shorter maintenance.
    "fill-bystander?; use any?; bulk-insert 32; commit 30; maintain v1 all; " +
      "clients 1; commit 10; maintain v1 all; commit 1",
    { needs: [anOverlap] },
  ),
  story(
    "maintenance-with-a-node-down",
    [QUORUM, FAILOVER],
    "A node that was down during maintenance catches up, and can then take over.",
    "commit 5; crash node2; commit 30; maintain v1 all; heal all; commit 5; crash writer; commit 5",
    { down: "node" },
  ),
  story(
    "maintenance-keeps-marks",
    [BACKTRACK],
    "A mark can be restored after maintenance, and so can an older mark after more maintenance.",
    "commit 5; mark v1 m1; commit 5; mark v1 m2; commit 10; maintain v1 all; backtrack v1 m2; " +
      "maintain v1 all; commit 5; backtrack v1 m1; commit 5",
  ),
  story(
    "maintenance-of-a-source",
    [CLONES],
    "Maintenance of a source leaves its clone intact.",
    "commit 10; clone v1 v2; commit 10; maintain v1 all; commit 5",
  ),
  story(
    "maintenance-of-a-clone",
    [CLONES],
    "Maintenance of a clone leaves its source intact.",
    "commit 10; clone v1 v2; commit 10; maintain v2 all; commit 5",
  ),
  story(
    "maintenance-after-deletes",
    [CLONES],
    "Maintenance after a deletion keeps what the deleted volume shared with other volumes.",
    "commit 10; clone v1 v2; commit 5; clone v2 v3; commit 5; delete v2; maintain v1 all; " +
      "commit 2; delete v1; maintain v3 all; commit 2",
  ),
  story(
    "maintenance-under-an-idle-clone",
    [BACKTRACK, CLONES],
    "After a backtrack of a source, its maintenance keeps the undone commits that a clone needs.",
    "commit 3; mark v1 m1; commit 10; clone v1 v2; idle v2; backtrack v1 m1; commit 3; " +
      "maintain v1 all; commit 2",
  ),
];

/** The events that leave a volume in a state which no transaction has used yet. */
const UNUSED: readonly (readonly [event: string, Mechanism, steps: string, volume: string])[] = [
  ["a-backtrack", BACKTRACK, "mark v1 m1; commit 5; backtrack v1 m1", "v1"],
  ["a-clone", CLONES, "clone v1 v2", "v2"],
  ["recovery", ORDER, "crash all; heal all", "v1"],
];

/**
 * The scenarios in which maintenance is the first use of a volume. Any other use can refresh what a
 * store has cached, so each maintenance operation has a run of its own, without clients.
 */
const AS_FIRST_USE: readonly Scenario[] = UNUSED.map(([event, mechanism, steps, volume]) => {
  const stepsWith = (operation: string) =>
    parseSchedule(`clients 0; commit 10; ${steps}; maintain ${volume} ${operation}; commit 2`);
  return {
    name: `maintenance-right-after-${event}`,
    summary: `Maintenance as the first use after ${event.replace("-", " ")} changes nothing.`,
    mechanisms: [mechanism],
    groups: STEPS.groupsOf(["maintain", ...actionsIn(parseSchedule(steps))]),
    lacks: needingOneOf(["maintain"]),
    plans: (store, { seed }) =>
      whyUnsupported(stepsWith("all"), store) ??
        store.maintenance.map((operation) => ({ seed, steps: stepsWith(operation) })),
  };
});

/** What one connection does while the other is idle. `NEW` is the name of a new volume. */
const MISSED: readonly (readonly [name: string, mechanism: Mechanism, steps: string])[] = [
  ["commits", ORDER, "commit 5"],
  ["maintenance", ORDER, "commit 5; maintain v1 all; commit 2"],
  ["a-backtrack", BACKTRACK, "backtrack v1 m1; commit 2"],
  ["a-clone", CLONES, "commit 2; clone v1 NEW; idle NEW; commit 2"],
  ["a-delete", CLONES, "clone v1 NEW; commit 2; delete NEW; commit 2"],
];

/** What the idle connection does first when it wakes. */
const FIRST_ACTS = { commit: "commit 2", maintenance: "maintain v1 next" };

/**
 * A connection is stale only until its first request, so each round can try one maintenance operation.
 * Random schedules try the other operations.
 */
const ROUNDS = 3;

const STALE_CONNECTIONS: readonly Scenario[] = MISSED.flatMap(([missed, mechanism, steps]) =>
  Object.entries(FIRST_ACTS).map(([act, first]) => {
    const round = `use c2; commit 2; use c1; ${steps}; use c2; ${first}`;
    return story(
      `stale-${act}-after-${missed}`,
      [mechanism],
      `A connection sits idle during ${missed.replace("-", " ")}. Its next ${act} loses no data.`,
      [
        // Without clients, the step alone decides what the stale connection does first.
        "clients 0; commit 2",
        ...mechanism === BACKTRACK ? ["mark v1 m1"] : [],
        ...Array.from({ length: ROUNDS }, (_, nth) => round.replaceAll("NEW", `v${nth + 2}`)),
        "use c1; commit 2",
      ].join("; "),
    );
  })
);

/** The scenarios with a fixed schedule that need maintenance or named connections. */
export const WITH_MAINTENANCE: readonly Scenario[] = [
  ...MAINTENANCE,
  ...AS_FIRST_USE,
  story(
    "two-connections",
    [ORDER],
    "Transactions on two connections keep the consistency level of the store.",
    "use any; commit 100",
    { needs: [triggering("consistency")] },
  ),
  ...STALE_CONNECTIONS,
  story(
    "stale-commit-on-a-new-clone",
    [CLONES],
    "A connection sits idle on a source, and then commits on its new clone. No data is lost.",
    "clients 0; use c2; commit 2; use c1; commit 1; clone v1 v2; commit 3; idle v1; use c2; " +
      "commit 2",
  ),
  story(
    "stale-mark-after-commits",
    [BACKTRACK],
    "A connection sits idle during commits. Its next mark has those commits, and loses no data.",
    "clients 0; use c2; commit 2; use c1; commit 5; use c2; mark v1 m1; use c1; commit 2",
  ),
  story(
    "stale-maintenance-after-a-restore",
    [BACKTRACK, CLONES],
    "A connection sits idle while a restore replaces a volume. Its maintenance loses no data.",
    "clients 0; commit 2; mark v1 m1; commit 2; use c2; commit 2; use c1; clone v1 v2 m1; " +
      "delete v1; use c2; maintain v2 all; use c1; commit 2",
  ),
  story(
    "stale-commit-after-a-name-is-reused",
    [CLONES],
    "A connection sits idle while its volume is deleted and cloned again. Its commit loses no data.",
    // The source is idle, so the deleted volume has more versions than the clone that takes its name.
    "clients 0; commit 2; clone v1 v2; idle v1; " +
      times(ROUNDS, "use c2; commit 5; use c1; delete v2; clone v1 v2; commit 1; use c2; commit 1"),
    { declares: "reusesNames" },
  ),
];
