/**
 * Proof obligations that the model's actual quorum rules satisfy the quorum axiom.
 *
 * @module
 */
import {
  type Group,
  groupOf,
  layoutOf,
  type Member,
  type QuorumRule,
  sixCopies,
  sixWithTails,
  threeOfFour,
} from "../../model/mod.ts";

const SIX = groupOf(layoutOf(sixCopies, 0));

/** The published quorum configurations. Source: S17 §2.1, S18 §4.2, S18 §4.1. */
const GROUPS: Readonly<Record<string, Group>> = {
  "four-and-three-of-six": SIX,
  "full-and-tail": groupOf(layoutOf(sixWithTails, 0)),
  "three-and-two-of-four": { members: SIX.members.slice(0, 4), ...threeOfFour },
};

/** A quorum rule as an SMT term over the Booleans `<quorum>.<segment>`, one for each member. */
function termOf(rule: QuorumRule, members: readonly Member[], quorum: string): string {
  const terms = (rules: readonly QuorumRule[]) => rules.map((one) => termOf(one, members, quorum));
  if ("and" in rule) return `(and ${terms(rule.and).join(" ")})`;
  if ("or" in rule) return `(or ${terms(rule.or).join(" ")})`;
  const counted = members.filter(({ kind }) => rule.of === "all" || rule.of === kind);
  const ones = counted.map(({ segment }) => `(ite ${quorum}.${segment} 1 0)`);
  return `(>= (+ ${ones.join(" ")}) ${rule.count})`;
}

/**
 * A solver query for a write quorum and another quorum of a group that have no segment in common.
 */
export function quorumObligation(name: string, { members, write, read }: Group) {
  const says = "A write quorum of these rules shares a segment with every read or write quorum.";
  const lines = members.flatMap(({ segment }) => [
    `(declare-const write.${segment} Bool)`,
    `(declare-const other.${segment} Bool)`,
    `(assert (not (and write.${segment} other.${segment})))`,
  ]);
  const script = [
    `; quorums ${name}: ${says}`,
    "(set-logic QF_LIA)",
    ...lines,
    `(assert ${termOf(write, members, "write")})`,
    `(assert (or ${termOf(read, members, "other")} ${termOf(write, members, "other")}))`,
    "(check-sat)\n",
  ].join("\n");
  return { name, kind: "quorums" as const, says, script };
}

/** The obligations of the published quorum rules. */
export function quorumObligations() {
  return Object.entries(GROUPS).map(([name, group]) => quorumObligation(name, group));
}
