/**
 * The stories of the moment after a fault, in which the operator does not wait for the store to
 * settle, and of writes that go on while the quorum is gone.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";

const [QUORUM, , FAILOVER] = MECHANISMS;

/** The outages after which a node returns with all of its data, with their titles. */
const OUTAGES = { crash: "crash", isolate: "isolation" };

const RETURNS = Object.entries(OUTAGES).flatMap(([fault, title]) => [
  story(
    `node-is-used-right-after-${title}`,
    [QUORUM],
    `A client uses a node from the moment at which its ${title} ends, and gets no wrong answer.`,
    `commit 5; ${fault} node2; commit 20; client-on node2; heal all; wait 100; commit 5`,
    { down: "node" },
  ),
  story(
    `${title}-moves-from-az-to-az`,
    [QUORUM, FAILOVER],
    `As soon as one AZ is back from its ${title}, the next AZ gets the same fault. No answer is wrong.`,
    // A store need not commit until the returned AZ has caught up, so `commit` cannot be used here.
    `commit 5; ${fault} az2; bulk-insert 16; commit 5; heal az2; ${fault} az3; outlast; wait 100; ` +
      `heal az3; ${fault} az1; outlast; wait 100`,
    { down: "az" },
  ),
]);

/** A store may still take the lock for a write with a node whose disk fails, and begin the write. */
const LAST_STRAWS = { ...OUTAGES, "fill-disk": "full-disk", "fail-sync": "failed-sync" };

const WITHOUT_QUORUM = Object.entries(LAST_STRAWS).map(([fault, title]) =>
  story(
    `quorum-is-lost-to-${title}`,
    [QUORUM],
    "An AZ is down, and one more node fails. Further writes and deletes destroy nothing.",
    // The keys of the second insert have no redundant copy.
    `bulk-insert 16; crash az2; commit 2; bulk-insert 32; ${fault} az2+1; wait 200; heal all; commit 5`,
    { down: "az" },
  )
);

const AFTER_FAILOVER = [
  story(
    "no-commit-without-quorum-after-failover",
    [QUORUM, FAILOVER],
    "A new writer commits, and stops committing when the other copies are unavailable.",
    "commit 5; failover; commit 2; crash all-but-writer; outlast",
  ),
  ...["node2", "node3"].map((node) =>
    story(
      `lagging-${node}-is-promoted`,
      [QUORUM, FAILOVER],
      "A node that lags is promoted while another is far ahead. Alone, it then commits nothing.",
      `commit 5; isolate ${node}; bulk-insert 128; crash writer; heal ${node}; failover ${node}; ` +
        "commit 1; clients 0; wait 100; crash all-but-writer; commit 1",
    )
  ),
];

export const OF_RACES: readonly Scenario[] = [...RETURNS, ...WITHOUT_QUORUM, ...AFTER_FAILOVER];
