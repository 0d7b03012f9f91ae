import { defineDesign } from "@redoubt/redoubt/model";

export default defineDesign({
  name: "three-of-six",
  summary: "A commit needs three of six copies, and a recovery reads four.",
  copies: [2, 2, 2],
  write: 3,
  read: 4,
  survives: { azs: 1, nodes: 1 },
  givesUp: ["write-quorums-meet"],
});
