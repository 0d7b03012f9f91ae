/**
 * The stories of a transaction that stays open, or prepared. Each round holds one across something else,
 * commits it or rolls it back, and reads every copy.
 *
 * @module
 */
import type { Store } from "../../api/adapter.ts";
import { happening } from "../../schedule/evidence.ts";
import { fittedStory, type Scenario, story } from "../scenario.ts";
import { MECHANISMS } from "../../schedule/mechanisms.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK] = MECHANISMS;

const ENDS = ["commit-held", "roll-back-held"];

/**
 * The log moves on if the store lets it, and nothing waits for that. The read during the transaction lets
 * each copy draw conclusions from what it has so far.
 */
const roundOf = (begin: string, middle: string, end: string) =>
  `${begin}; clients 1; wait 5; clients 0; ${middle}; read-held; ${end}; read`;

/** A node that stops cleanly writes a checkpoint, from which it and its replicas start. */
function restartsOf({ nodes }: Pick<Store, "nodes">): string[] {
  const replicas = "close all-but-writer; heal all";
  const all = "close all; heal all";
  return nodes.length === 1
    ? [all]
    : [replicas, `close writer; heal all; wait 20; ${replicas}`, all];
}

function storiesOf(kind: "open" | "prepared"): Scenario[] {
  const begin = kind === "open" ? "begin" : "prepare";
  const subject =
    `A transaction that stays ${kind} has no effect before its commit, and all after it,`;
  const rounds = (middles: readonly string[]) =>
    middles.flatMap((middle) => ENDS.map((end) => roundOf(begin, middle, end))).join("; ");
  const ends = { needs: [happening("finish")] };
  // An open transaction need not outlast its session.
  const afterFaults = kind === "prepared" ? ends : {};
  const marks = ENDS.map((end, nth) =>
    `${roundOf(begin, `mark v1 m${2 * nth + 2}`, end)}; mark v1 m${2 * nth + 3}`
  );
  return [
    fittedStory(
      `${kind}-transaction-across-restarts`,
      [ORDER, QUORUM],
      `${subject} across clean restarts of each role.`,
      (store) => `clients 0; ${rounds(restartsOf(store))}`,
      afterFaults,
    ),
    story(
      `${kind}-transaction-across-marks`,
      [BACKTRACK],
      `${subject} also in the marks.`,
      `clients 0; commit 5; mark v1 m1; ${marks.join("; ")}`,
      { ...ends, triesEachVariant: true },
    ),
    fittedStory(
      `${kind}-transaction-across-maintenance`,
      [ORDER],
      `${subject} across maintenance, and across a crash after that.`,
      ({ maintenance }) => {
        const each = maintenance.map((name) => `maintain v1 ${name}`);
        return `clients 0; ${rounds([...each, "maintain v1 next; crash all; heal all"])}`;
      },
      ends,
    ),
    story(
      `${kind}-transaction-across-a-failover`,
      [FAILOVER],
      `${subject} across a failover.`,
      `clients 0; ${rounds(["failover"])}`,
      afterFaults,
    ),
    story(
      `${kind}-transaction-across-a-new-reader`,
      [ORDER],
      `${subject} also for a reader that begins meanwhile.`,
      `clients 0; ${rounds(["start-readers"])}; stop-readers`,
      ends,
    ),
  ];
}

/** The scenarios that need `begin` or `prepare`. */
export const OF_HELD_TRANSACTIONS: readonly Scenario[] = [
  ...storiesOf("prepared"),
  ...storiesOf("open"),
];
