import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { durationOption, type Options, readArguments, UsageError } from "./command.ts";

const OPTIONS = {
  json: { type: "boolean", summary: "as JSON" },
  only: { type: "list", summary: "only these" },
  seconds: { type: "number", to: 9, fraction: true, summary: "so long" },
  steps: { type: "number", from: 0, summary: "so many" },
  list: { type: "boolean", summary: "lists them", besides: ["only"] },
} as const satisfies Options;

describe("the option parser reads valid command lines, and rejects invalid ones", () => {
  it("the option parser returns options by name, and other arguments in order", () => {
    const { values, positionals } = readArguments(["a", "--only", "C1", "--json", "-"], OPTIONS);
    assertEquals(values, { only: ["C1"], json: true });
    assertEquals(positionals, ["a", "-"]);
  });

  it("the option parser suggests the nearest option for a misspelled one", () => {
    assertThrows(
      () => readArguments(["--jsn"], OPTIONS),
      UsageError,
      "there is no option --jsn; did you mean --json?",
    );
  });

  it("the option parser suggests nothing for an unknown option that resembles no other", () => {
    const error = assertThrows(() => readArguments(["--colour"], OPTIONS), UsageError);
    assertEquals(error.message, "there is no option --colour");
  });

  it("the option parser rejects a second value of an option that has only one", () => {
    assertThrows(
      () => readArguments(["--steps", "1", "--steps=2"], OPTIONS),
      UsageError,
      "--steps may be given only once",
    );
  });

  it("the option parser rejects a missing value, and a value for a flag", () => {
    assertThrows(() => readArguments(["--only"], OPTIONS), UsageError, "--only");
    assertThrows(() => readArguments(["--json=yes"], OPTIONS), UsageError, "--json");
  });

  it("the option parser splits a list at commas, and joins repeated list options", () => {
    const { values } = readArguments(["--only", "C1,C2", "--only", "L1"], OPTIONS);
    assertEquals(values.only, ["C1", "C2", "L1"]);
  });

  it("the option parser converts numbers, and rejects malformed or out-of-range values", () => {
    const { values } = readArguments(["--seconds", "2.5", "--steps", "0"], OPTIONS);
    assertEquals(values, { seconds: 2.5, steps: 0 });
    const errorOf = (...args: string[]) =>
      assertThrows(() => readArguments(args, OPTIONS), UsageError).message;
    assertEquals(errorOf("--seconds", "10"), "--seconds takes a number from 1 to 9, not 10");
    assertEquals(errorOf("--steps", "1.5"), "--steps takes a whole number from 0 up, not 1.5");
    assertEquals(errorOf("--steps", ""), "--steps takes a whole number from 0 up, not nothing");
  });

  it("the option parser rejects two options that cannot be combined", () => {
    const message = "--list and --json cannot be given together";
    assertThrows(() => readArguments(["--list", "--json"], OPTIONS), UsageError, message);
    assertEquals(readArguments(["--list", "--only", "C1"], OPTIONS).values.list, true);
  });

  it("the option parser treats everything after -- as plain arguments", () => {
    assertEquals(readArguments(["--", "--json"], OPTIONS).positionals, ["--json"]);
  });
});

it("a duration is a number and one unit, of up to 72 hours", () => {
  const seconds = ["90s", "0.5s", "3m", "1.5h", "3d"].map((text) => durationOption("time", text));
  assertEquals(seconds, [90, 0.5, 180, 5400, 259_200]);
  for (const text of ["", "90", "0s", "-5s", "5 s", "5ms", "1M", "1,5h", "1e3s", "x5s", "73h"]) {
    assertThrows(() => durationOption("time", text), UsageError, "takes a duration of up to 72h");
  }
});
