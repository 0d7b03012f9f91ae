/**
 * The stories in which a new history overtakes the history that a backtrack has undone. The two
 * histories then share their log positions, and a store that identifies a state by its position alone
 * mixes them.
 *
 * @module
 */
import { readAfterReturn } from "../../schedule/evidence.ts";
import { nthNode } from "../../schedule/node_sets.ts";
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";

const [QUORUM, , FAILOVER, BACKTRACK] = MECHANISMS;

/**
 * Maintenance runs on both histories, and may leave a snapshot of each in an archive. No client works
 * in the background, because the undone history must stay shorter than the new history.
 */
const MARK = "clients 0; commit 5; maintain v1 all?; mark v1 m1";

/**
 * Both histories begin with new keys, half of which no later commit writes. In a store that logs whole
 * values, a later write would hide an undone value that has come back.
 */
const ONCE = "bulk-insert 4";
const UNDONE = `${ONCE}; commit 10; maintain v1 all?; mark v1 m2`;
const OVERTAKE = `backtrack v1 m1; ${ONCE}; commit 40`;

/** A store may read only on its writer, so a node's data shows only once it becomes the writer. */
const asWriter = (node: string) => `commit 3; failover ${node}?; commit 3`;

const maintainedAfterOvertake = (operation: string) =>
  story(
    "maintenance-after-an-overtake",
    [BACKTRACK],
    "After a backtrack, the new history outgrows the old. Maintenance then brings no undone commit back.",
    `${MARK}; ${UNDONE}; ${OVERTAKE}; maintain v1 ${operation}; commit 3`,
  );

const STORIES: readonly Scenario[] = [
  story(
    "member-returns-after-an-overtake",
    [QUORUM, BACKTRACK],
    "A member misses a backtrack, and returns when the new history is longer than its own.",
    `${MARK}; ${UNDONE}; crash node3; ${OVERTAKE}; heal all; ${asWriter("node3")}`,
    { down: "node", needs: [readAfterReturn(nthNode(3))] },
  ),
  story(
    "member-returns-after-a-term-is-reused",
    [FAILOVER, BACKTRACK],
    "A failover comes between two marks, so that the new history may reuse the term of the undone history.",
    `${MARK}; crash writer; commit 1; heal all; ${UNDONE}; crash node1; ${OVERTAKE}; heal all; ` +
      asWriter("node1"),
    { down: "node", needs: [readAfterReturn(nthNode(1))] },
  ),
  story(
    "member-is-repaired-after-an-overtake",
    [QUORUM, BACKTRACK],
    "After a backtrack, the new history outgrows the old. A repaired member gets no undone commit.",
    `${MARK}; ${UNDONE}; ${OVERTAKE}; wipe node2; heal all; ${asWriter("node2")}`,
    { needs: [readAfterReturn(nthNode(2))] },
  ),
  story(
    "member-is-added-after-an-overtake",
    [QUORUM, BACKTRACK],
    "After a backtrack, the new history outgrows the old. A new member gets no undone commit.",
    `${MARK}; ${UNDONE}; ${OVERTAKE}; remove-member node2; add-member node2; ${asWriter("node2")}`,
    { down: "node", needs: [readAfterReturn(nthNode(2))] },
  ),
  {
    ...maintainedAfterOvertake("next"),
    // Each operation has its own run, because one operation could repair what the next would show.
    plans(store, budget) {
      const operations = store.maintenance.length > 0 ? store.maintenance : ["next"];
      const all = operations.map((one) => maintainedAfterOvertake(one).plans(store, budget));
      return all.find((plans) => typeof plans === "string") ??
        all.flatMap((plans) => typeof plans === "string" ? [] : plans);
    },
  },
];

export const AFTER_OVERTAKES: readonly Scenario[] = STORIES
  .map((one) => ({ ...one, groups: [...one.groups, "overtakes"] }));
