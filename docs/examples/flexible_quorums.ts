import { defineDesign } from "@redoubt/redoubt/model";

export default defineDesign({
  name: "flexible-quorums",
  summary: "A commit needs two of four copies, and a recovery reads three.",
  copies: [1, 1, 1, 1],
  write: 2,
  read: 3,
  survives: { azs: 1, nodes: 0 },
  givesUp: ["write-quorums-meet"],
});
