import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { allInvariants } from "../spec/invariants/catalogue.ts";
import { type SourceFile, sourceFiles } from "./text_rules.ts";

// Tests of the source code rules that keep special cases out of the monitor.

const code = ["spec/", "conformance/"].flatMap((folder) => sourceFiles(folder))
  .filter(({ path }) => /\.tsx?$/.test(path) && !/_test\.|\/(testing|exhaustive)\//.test(path));

const definesInvariants = ({ text }: SourceFile) => /= defineInvariant\(/.test(text);

/** Files that may name invariants, because they list which invariant must catch each bug. */
const EXPECTATIONS = /\/(\w*mutants|stories|allowed)\.ts$|^spec\/(claims|mutants)\//;

const CODES = allInvariants.map(({ code }) => code.replace(/[a-z]$/, ""));
const CODE_IN_A_STRING = new RegExp(`["'\`](${CODES.join("|")})[a-z]?["'\`]`);

const DEFINITION = /(\/invariants\/.*|liveness_requirements)\.ts:\d+: code: "\w+",$/;

/** The model names its transactions T1, T2 and T3, which are also invariant codes. */
const TRANSACTION_NAME = /\/(witnesses\/\w+|contenders)\.ts:\d+: .*"T[1-3]"/;

/** Adya's names of isolation anomalies, such as G1c, look like invariant codes. */
const ANOMALY_NAME = /^spec\/history\/cycles\.ts:\d+: .*"G1c"/;

/** Matches code that asks whether an event kind is declared. */
const DECLARATIONS =
  /\b(recording|isComplete|isUndeclared|undeclared|unlisted)\b|\.(declares|gap)\(/;

/** The lines of code, without comments, in which a pattern is found. */
function linesWith(pattern: RegExp, { path, text }: SourceFile): string[] {
  return text.split("\n").flatMap((line, i) =>
    !/^\s*(\/?\*|\/\/)/.test(line) && pattern.test(line) ? [`${path}:${i + 1}: ${line.trim()}`] : []
  );
}

describe("the monitor's source code has no special case for one invariant or one kind of trace", () => {
  it("no invariant's source code branches on which kinds of events a trace declares", () => {
    const checks = code.filter((file) =>
      file.path.startsWith("spec/") && !file.path.startsWith("spec/monitor/") &&
      (definesInvariants(file) || file.text.includes("EventChecks"))
    );
    assert(checks.length > 10);
    assertEquals(checks.flatMap((file) => linesWith(DECLARATIONS, file)), []);
  });

  it("no source file hard-codes the ID of an invariant, apart from that invariant's definition", () => {
    const naming = code.filter(({ path }) => !EXPECTATIONS.test(path))
      .flatMap((file) => linesWith(CODE_IN_A_STRING, file))
      .filter((line) =>
        ![DEFINITION, TRANSACTION_NAME, ANOMALY_NAME].some((one) => one.test(line))
      );
    assertEquals(naming, []);
  });

  it("the source scan for hard-coded special cases in the monitor finds two planted examples", () => {
    const file = (text: string) => ({ path: "spec/z.ts", text });
    assertEquals(linesWith(DECLARATIONS, file(`if (this.gap("store")) return;`)).length, 1);
    assertEquals(linesWith(CODE_IN_A_STRING, file(`if (code === "D1a") return;`)).length, 1);
  });
});
