import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Options, readArguments, UsageError } from "./command.ts";

const OPTIONS = {
  json: { type: "boolean", summary: "as JSON" },
  only: { type: "list", summary: "only these" },
  seconds: { type: "number", to: 9, fraction: true, summary: "so long" },
  steps: { type: "number", from: 0, summary: "so many" },
  list: { type: "boolean", summary: "lists them", besides: ["only"] },
} as const satisfies Options;

describe("readArguments", () => {
  it("gives options by name and the rest in order", () => {
    const { values, positionals } = readArguments(["a", "--only", "C1", "--json", "-"], OPTIONS);
    assertEquals(values, { only: ["C1"], json: true });
    assertEquals(positionals, ["a", "-"]);
  });

  it("names the option that was meant", () => {
    assertThrows(
      () => readArguments(["--jsn"], OPTIONS),
      UsageError,
      "there is no option --jsn; did you mean --json?",
    );
  });

  it("names no option where none is near", () => {
    const error = assertThrows(() => readArguments(["--colour"], OPTIONS), UsageError);
    assertEquals(error.message, "there is no option --colour");
  });

  it("rejects an option without its value, and a value without need", () => {
    assertThrows(() => readArguments(["--only"], OPTIONS), UsageError, "--only");
    assertThrows(() => readArguments(["--json=yes"], OPTIONS), UsageError, "--json");
  });

  it("splits lists at commas, given once or more often", () => {
    const { values } = readArguments(["--only", "C1,C2", "--only", "L1"], OPTIONS);
    assertEquals(values.only, ["C1", "C2", "L1"]);
  });

  it("reads numbers, and rejects what is none or out of bounds", () => {
    const { values } = readArguments(["--seconds", "2.5", "--steps", "0"], OPTIONS);
    assertEquals(values, { seconds: 2.5, steps: 0 });
    const refused = (...args: string[]) =>
      assertThrows(() => readArguments(args, OPTIONS), UsageError).message;
    assertEquals(refused("--seconds", "10"), "--seconds takes a number from 1 to 9, not 10");
    assertEquals(refused("--steps", "1.5"), "--steps takes a whole number from 0 up, not 1.5");
    assertEquals(refused("--steps", ""), "--steps takes a whole number from 0 up, not nothing");
  });

  it("rejects an option that would be ignored beside another", () => {
    const message = "--list and --json cannot be given together";
    assertThrows(() => readArguments(["--list", "--json"], OPTIONS), UsageError, message);
    assertEquals(readArguments(["--list", "--only", "C1"], OPTIONS).values.list, true);
  });

  it("takes what stands behind -- as no option", () => {
    assertEquals(readArguments(["--", "--json"], OPTIONS).positionals, ["--json"]);
  });
});
