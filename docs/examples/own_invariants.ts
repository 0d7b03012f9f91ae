import { defineInvariant, must, or, violation } from "@redoubt/redoubt";

export const commitReachesZoneC = defineInvariant({
  id: "commit-reaches-zone-c",
  statement: "A commit is acknowledged only once c1 or c2 has stored its record.",
}, {
  "commit-acked"(facts, { txn, async }) {
    const commit = facts.line.position;
    if (async || commit === undefined) return undefined;
    return must(
      or(facts.disk("c1").held(commit), facts.disk("c2").held(commit)),
      () => violation("scn")`${txn} is acknowledged before zone C has ${commit}`,
    );
  },
});
