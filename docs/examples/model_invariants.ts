import { defineInvariant, must, some, violation } from "@redoubt/redoubt";

export const commitLeavesZoneA = defineInvariant({
  id: "commit-leaves-zone-a",
  statement: "A commit is acknowledged only once a segment outside zone A has stored its record.",
}, {
  "commit-acked"(facts, { txn }) {
    const commit = facts.line.position;
    if (commit === undefined) return undefined;
    const outside = facts.groups.segments().filter((segment) => !segment.startsWith("a"));
    return must(
      some(outside, (segment) => facts.disk(segment).held(commit)),
      () => violation("txn")`${txn} is acknowledged while only zone A has ${commit}`,
    );
  },
});
