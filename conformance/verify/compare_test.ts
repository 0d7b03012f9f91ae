import { assertEquals, assertMatch } from "@std/assert";
import { runCli } from "../cli/testing/commands.ts";

Deno.test("`compare --out` prints cost tables of the database designs, and writes the chart shown in the docs", async () => {
  const chart = await Deno.readTextFile(
    new URL("../../docs/reference/comparison.svg", import.meta.url),
  );
  const file = await Deno.makeTempFile({ suffix: ".svg" });
  try {
    await Deno.writeTextFile(file, chart.slice(0, 200));
    const { code, out } = await runCli("compare", "--out", file);
    assertEquals(code, 0);
    assertMatch(out, /^ {2}Aurora +\d/m);
    assertEquals(await Deno.readTextFile(file), chart);
  } finally {
    await Deno.remove(file);
  }
});
