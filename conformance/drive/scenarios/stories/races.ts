/**
 * The stories of the moment after a fault, in which the operator does not wait for the store to
 * settle, and of writes that go on while the quorum is gone.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";

const [QUORUM, , FAILOVER] = MECHANISMS;

export const OF_RACES: readonly Scenario[] = [
  story(
    "node-is-used-right-after-crash",
    [QUORUM],
    "A client uses a node from the moment at which its crash ends, and gets no wrong answer.",
    "commit 5; crash node2; commit 20; client-on node2; heal all; wait 100; commit 5",
    { down: "node", earnedBy: ["loss in MinIO"] },
  ),
  // A store may still take the lock for a write with a node whose disk fails, and begin the write.
  story(
    "quorum-is-lost-to-failed-sync",
    [QUORUM],
    "An AZ is down, and one more node fails. Further writes and deletes destroy nothing.",
    // The keys of the second insert have no redundant copy.
    "bulk-insert 16; crash az2; commit 2; bulk-insert 32; fail-sync az2+1; wait 200; heal all; commit 5",
    { down: "az", earnedBy: ["loss in MinIO"] },
  ),
  story(
    "lagging-node2-is-promoted",
    [QUORUM, FAILOVER],
    "A node that lags is promoted while another is far ahead. Alone, it then commits nothing.",
    "commit 5; isolate node2; bulk-insert 128; crash writer; heal node2; failover node2; " +
      "commit 1; clients 0; wait 100; crash all-but-writer; commit 1",
    { earnedBy: ["loss in PostgreSQL"] },
  ),
];
