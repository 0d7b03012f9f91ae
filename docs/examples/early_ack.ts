import { defineDesign } from "@redoubt/redoubt/model";

export default defineDesign({
  name: "early-ack",
  summary: "A commit is acknowledged as soon as its own record is on a write quorum.",
  guards: { "writer.isAtOrBelowVdl": "isOnWriteQuorum" },
});
