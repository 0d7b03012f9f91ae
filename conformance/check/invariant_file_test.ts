import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkTrace } from "./check_trace.ts";
import { loadInvariants } from "./invariant_file.ts";
import { conforms } from "./conforms.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const EXAMPLE = "docs/examples/own_invariants.ts";
const GOOD = "traces/conforming/first_commit.trace";

/** Builds a trace with a commit that is acknowledged at time 500. */
const trace = (clock: string, kinds: string, ...lines: string[]) => `trace version=2 clock=${clock}
declares kinds=write,commit-acked${kinds}
group pg=p members=a1,c1,c2 write=2/all read=2/all
write lsn=1 pg=p prev=0 txn=t1 cpl commit t=100
${lines.join("\n")}
commit-acked txn=t1 scn=1 t=500
`;

describe("a user-defined invariant is checked against a trace like a built-in one", () => {
  const inA = "store seg=a1 lsn=1 t=200";
  const inC = "store seg=c2 lsn=1 t=495";
  for (
    const [verdict, situation, text] of [
      ["holds", "zone C has the record", trace("order", ",store", inC)],
      ["violated", "zone C lacks the record", trace("order", ",store", inA)],
      ["holds", "an SCL in zone C covers the record", trace("order", ",scl", "scl seg=c1 lsn=1")],
      ["unknown", "`store` events are not recorded", trace("order", "")],
      ["unknown", "SCLs are only polled", trace("order", " polled=scl", "scl seg=c1 lsn=0")],
      ["unknown", "one segment is not recorded", trace("order", ",store except=c2", inA)],
      ["unknown", "clock error hides the order of events", trace("wall error=10", ",store", inC)],
    ] as const
  ) {
    it(`a custom invariant that commits must reach zone C reports "${verdict}" if ${situation}`, async () => {
      const invariants = await loadInvariants([EXAMPLE]);
      const options = { invariants, only: ["commit-reaches-zone-c"] };
      assertEquals((await checkTrace(text, options)).verdict, verdict);
    });
  }

  it("a user-defined invariant is checked with the built-in ones, and fails a test if it is undecided", async () => {
    const { code, out } = await runCli("check", GOOD, "--invariants", EXAMPLE);
    assertMatch(out, /holds +commit-reaches-zone-c +1 check\n\n +holds +\d\d invariants/);
    assertEquals(code, 0);
    const invariants = await loadInvariants([EXAMPLE]);
    const unknown = "commit-reaches-zone-c is unknown at line 6: record `store`";
    await assertRejects(() => conforms(trace("order", ""), { invariants }), Error, unknown);
  });

  it("the custom invariant shown in docs/add_an_invariant.md matches its example file", () => {
    const page = Deno.readTextFileSync("docs/add_an_invariant.md");
    assertStringIncludes(page, Deno.readTextFileSync(EXAMPLE));
  });
});

describe("`check --invariants` explains a mistake in the user's file of custom invariants, and exits with 3", () => {
  const defined = (id: string, checks: string) =>
    `defineInvariant({ id: "${id}", statement: "" }, { ${checks} })`;
  for (
    const [mistake, message, exported] of [
      ["exports no invariant", "exports no invariant", "7"],
      ["throws while it loads", "cannot import", "nothing"],
      [
        "gives two invariants one name",
        "two invariants are named mine",
        `[${defined("mine", "")}, ${defined("mine", "")}]`,
      ],
      ["reuses the code of a built-in invariant", "two invariants are named c2", defined("C2", "")],
      [
        "misspells an event kind",
        "not a kind of event; did you mean write?",
        defined("mine", "wirte: () => true"),
      ],
      [
        "has a check that throws",
        "invariant mine failed on line",
        defined("mine", "write: (facts) => facts.no.such"),
      ],
      [
        "has a check that returns a number",
        "it returned a value of type number",
        defined("mine", "write: () => 1"),
      ],
    ] as const
  ) {
    it(`\`check --invariants\` exits with 3 and no stack trace if the user's module ${mistake}`, () =>
      inTempFolder(async (folder) => {
        const library = import.meta.resolve("../package/monitor.ts");
        const code = `import { defineInvariant } from "${library}"; export default ${exported};`;
        await Deno.writeTextFile(`${folder}/mine.ts`, code);
        const result = await runCli("check", GOOD, "--invariants", `${folder}/mine.ts`);
        assertStringIncludes(result.err, message);
        assertEquals([result.code, result.out, result.err.includes("    at ")], [3, "", false]);
      }));
  }
});
