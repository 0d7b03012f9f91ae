import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Options, readArguments, UsageError } from "./command.ts";
import { searchProgress, searchProgressText } from "../commands/search.ts";
import { findTraces } from "../runtime/files.ts";
import { capturedIo, countOf, formatCount, statusLine, styleFor, wrap } from "./terminal.ts";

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

const root = new URL("../..", import.meta.url).pathname.replace(/\/$/, "");
const names = async (...paths: string[]) =>
  (await findTraces(paths, capturedIo().io)).map(({ name }) => name);

Deno.test("findTraces walks folders in sorted order and takes traces only", async () => {
  const found = await names(`${root}/conformance/testdata/folder`);
  assertEquals(
    found.map((name) => name.slice(`${root}/conformance/testdata/folder/`.length)),
    ["a.trace", "deeper/b.jsonl", "z.trace"],
  );
});

Deno.test("findTraces takes a file of any name, and each only once", async () => {
  const readme = `${root}/conformance/testdata/folder/README.md`;
  assertEquals(await names(readme, readme), [readme]);
});

Deno.test("findTraces rejects a path that does not exist and a folder without traces", async () => {
  await assertRejects(() => names("no/such.trace"), UsageError, "there is no file no/such.trace");
  await assertRejects(() => names(`${root}/.ci/std-assert`), UsageError, "holds no trace");
});

Deno.test("findTraces reads standard input for -", async () => {
  const [source] = await findTraces(["-"], capturedIo({ stdin: "end\n" }).io);
  assertEquals(source!.name, "standard input");
  assertEquals(await new Response(await source!.open()).text(), "end\n");
});

Deno.test("findTraces names the link in a folder that leads nowhere", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.symlink(`${folder}/gone`, `${folder}/a.trace`);
    await assertRejects(() => names(folder), UsageError, `there is no file ${folder}/a.trace`);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("formatCount separates every three digits, and nothing else", () => {
  assertEquals(
    [0, 7, 999, 1000, 12345, 123456, 1234567].map(formatCount),
    ["0", "7", "999", "1,000", "12,345", "123,456", "1,234,567"],
  );
  assertEquals(formatCount(2n ** 64n - 1n), "18,446,744,073,709,551,615");
});

Deno.test("countOf says one thing or many things", () => {
  assertEquals(
    [countOf(1, "event"), countOf(0, "event"), countOf(1200, "event")],
    ["1 event", "0 events", "1,200 events"],
  );
});

Deno.test("wrap breaks between words, and leaves a long word whole", () => {
  assertEquals(wrap("a commit waits", 8), ["a commit", "waits"]);
  assertEquals(wrap("unbreakable word", 4), ["unbreakable", "word"]);
});

Deno.test("style without colour writes no escape, with colour it does", () => {
  assertEquals(styleFor(false).bad("violated"), "violated");
  assertEquals(styleFor(true).good("holds"), "\x1b[32mholds\x1b[39m");
});

describe("the line of a search", () => {
  const progress = { states: 5000, frontier: 1000, transitions: 9000, depth: 3, bytes: 1_234_567 };

  it("says how much time is left where the growth of the levels slows down", () => {
    // Levels grew by 8, 4 and 2, so the next are estimated at 2,000, 1,000, 250, 31 and 2 states.
    const levels = [250, 1000, 2000];
    assertEquals(
      searchProgressText("small", { ...progress, levels: [31, 250, 1000, 2000] }, 2),
      "small  5,000 states  1,000 to go  depth 3  2,000 states/s  2 MB  about 1 s left",
    );
    assertEquals(
      searchProgressText("small", { ...progress, levels }, 2),
      "small  5,000 states  1,000 to go  depth 3  2,000 states/s  2 MB",
    );
  });

  it("counts what is left in seconds, minutes or hours", () => {
    // 3,281 million states are known, and 3,283 million follow: 82,056 s at 80,000 a second.
    const left = (seconds: number) =>
      /about (.*) left/.exec(
        searchProgressText("s", { ...progress, levels: [31.25e6, 250e6, 1000e6, 2000e6] }, seconds),
      )?.[1];
    assertEquals([left(0.05), left(2), left(0.0001)], ["23 h", "912 h", "3 min"]);
  });

  it("is silent without a terminal", () => {
    const { io, written } = capturedIo();
    const { show, done } = searchProgress(io, "small");
    show({ ...progress, levels: [1] });
    done();
    assertEquals(written.err, "");
  });
});

describe("a line", () => {
  it("is drawn five times a second at most, fits the terminal, and is cleared", () => {
    const { io, written } = capturedIo({ terminal: true, columns: 10 });
    let now = 0;
    const { show, done } = statusLine(io, () => now);
    const at = (time: number, text: string) => {
      now = time;
      show(() => text);
    };
    at(100, "too early");
    at(200, "one, and much longer");
    at(300, "too early");
    at(450, "two");
    done();
    assertEquals(written.err.split("\x1b[1G\x1b[2K"), ["", "one, and ", "two", ""]);
  });
});
