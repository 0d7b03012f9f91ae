/**
 * The scenarios with changes of members. Stores lose data where a new member counts before it has the
 * data, or where the old members and the new members each form a quorum.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";

const [QUORUM, , FAILOVER] = MECHANISMS;

const replace = (set: string) => `remove-member ${set}; add-member ${set}`;

/** The named scenarios that remove and add members. Every run ends by adding all nodes again. */
export const WITH_MEMBER_CHANGES: readonly Scenario[] = [
  story(
    "members-replaced-in-turn",
    [QUORUM],
    "A new member is a complete copy: commits survive when all members are replaced, one set at a time.",
    `commit 20; ${replace("losable2")}; clients 0; ${replace("losable3")}; ${replace("losable1")}`,
    { down: "node" },
  ),
  story(
    "crashed-member-replaced",
    [QUORUM, FAILOVER],
    "A member that is down is replaced, and the writer dies as soon as the new member has joined.",
    "commit 5; crash node2; commit 10; remove-member node2; commit 5; add-member node2; " +
      "crash writer; commit 5",
    { down: "node" },
  ),
  story(
    "removed-member-returns",
    [QUORUM],
    "The first writer's node is cut off and removed. It returns with its old data, and nothing is lost.",
    "commit 5; isolate node1; commit 5; remove-member node1; commit 5; heal all; commit 5; wait 50",
    { down: "node" },
  ),
  story(
    "fewer-members-split",
    [QUORUM, FAILOVER],
    "After a removal the writer is cut off, and at most one side of the remaining members commits.",
    "commit 5; remove-member node2; commit 5; isolate writer; commit 10; heal all; commit 5",
    { down: "node" },
  ),
  story(
    "member-removed-while-another-lags",
    [QUORUM, FAILOVER],
    "A member misses commits and a removal, and returns just as the writer dies.",
    "commit 5; isolate node3; commit 10; remove-member node2; crash writer; heal node3; commit 5",
    { down: "node" },
  ),
  story(
    "members-change-before-power-cuts",
    [QUORUM],
    "All nodes lose power directly after a removal, and directly after an addition.",
    "commit 5; clients 0; remove-member node1; cut-power all; heal all; commit 5; " +
      "add-member node1; cut-power all",
    { down: "node" },
  ),
];
