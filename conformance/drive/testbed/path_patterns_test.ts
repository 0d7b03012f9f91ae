import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { patternOf } from "./path_patterns.ts";

it("the pattern of a path has a star for each number, random name and character that no step can have", () => {
  const patterns = {
    "db/000003.log": "db/*.log",
    "log-8c910a28-5783-480d-bdd5-56e097b6984d": "log*",
    "data.k3j9xq2mzpa.tmp": "data.*.tmp",
    "ib_logfile0": "ib_logfile*",
    "data/.tmpXk3fQz": "data/.tmp*",
    "jetstream/$G/a (1); b": "jetstream/*G/a*b",
  };
  assertEquals(Object.keys(patterns).map(patternOf), Object.values(patterns));
});
