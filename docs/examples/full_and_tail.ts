import { defineDesign } from "@redoubt/redoubt/model";

export default defineDesign({
  name: "full-and-tail",
  summary: "Each AZ has one full segment, and one tail segment that keeps only the log.",
  write: "4/all|3/full",
  read: "3/all&1/full",
  survives: { azs: 1, nodes: 1 },
});
