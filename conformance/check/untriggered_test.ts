import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { defineInvariant } from "../../spec/mod.ts";
import { conforms } from "./conforms.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const ONE_GROUP = "traces/conforming/first_commit.trace";
const TWO_GROUPS = "traces/conforming/two_groups_ordered_commit.trace";
const VIOLATING = "conformance/cli/testdata/acked_at_three.trace";

/** Writes an invariant that only a trace with a second group triggers, into a new folder. */
function withInvariant(use: (check: string[], folder: string) => Promise<void>) {
  return inTempFolder(async (folder) => {
    await Deno.writeTextFile(
      `${folder}/mine.ts`,
      `import { defineInvariant } from "${import.meta.resolve("../package/monitor.ts")}";
      export default defineInvariant({ id: "mine", statement: "Mine." }, {
        write: (_, { pg }) => pg === "p0" ? undefined : true,
      });`,
    );
    await use(["check", "--separate", "--invariants", `${folder}/mine.ts`], folder);
  });
}

describe("a user's own invariant passes only if some trace triggers it", () => {
  for (
    const [situation, args, expected] of [
      ["no trace triggers the user's invariant", [ONE_GROUP], 2],
      ["--allow-unknown is given for an untriggered invariant", [ONE_GROUP, "--allow-unknown"], 2],
      ["one of two traces triggers the user's invariant", [ONE_GROUP, TWO_GROUPS], 0],
      ["another invariant than the untriggered one is violated", [VIOLATING], 1],
    ] as const
  ) {
    it(`\`check\` exits with ${expected} if ${situation}`, () =>
      withInvariant(async (check) => {
        const { code, out } = await runCli(...check, ...args);
        assertEquals([code, out.includes("mine was never triggered")], [expected, expected === 2]);
      }));
  }

  it("merged shards of `check` pass if only one of them triggers the user's invariant", () =>
    withInvariant(async (check, folder) => {
      for (const shard of ["1/2", "2/2"]) {
        await runCli(...check, ONE_GROUP, TWO_GROUPS, "--shard", shard, "--results", folder);
      }
      assertEquals((await runCli("merge", folder)).code, 0);
    }));

  it("`conforms` throws if the trace does not trigger the user's invariant", async () => {
    const mine = defineInvariant(
      { id: "mine", code: "mine", statement: "Mine.", source: "" },
      { write: () => undefined },
    );
    const error = await assertRejects(() => conforms(ONE_GROUP, { invariants: [mine] }), Error);
    assertStringIncludes(error.message, "mine was never triggered");
  });
});
