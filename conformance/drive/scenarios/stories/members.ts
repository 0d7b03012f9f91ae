/**
 * The scenarios with changes of members. Stores lose data where a new member counts before it has the
 * data.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";

const [QUORUM] = MECHANISMS;

const replace = (set: string) => `remove-member ${set}; add-member ${set}`;

/** The named scenarios that remove and add members. Every run ends by adding all nodes again. */
export const WITH_MEMBER_CHANGES: readonly Scenario[] = [
  story(
    "members-replaced-in-turn",
    [QUORUM],
    "A new member is a complete copy: commits survive when all members are replaced, one set at a time.",
    `commit 20; ${replace("losable2")}; clients 0; ${replace("losable3")}; ${replace("losable1")}`,
    {
      down: "node",
      earnedBy: ["plain remove-member", "plain add-member", "bug joins-without-data"],
    },
  ),
];
