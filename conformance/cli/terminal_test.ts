import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { searchProgress, searchProgressText } from "../commands/search.ts";
import {
  capturedIo,
  countOf,
  formatCount,
  printable,
  shellQuoted,
  statusLine,
  styleFor,
  wrap,
} from "./terminal.ts";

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

describe("printable", () => {
  it("lets no control character of a file through", () => {
    assertEquals(printable("a\x1b[31m\tb\u202e"), "a\u241b[31m b\ufffd");
  });
});

Deno.test("shellQuoted quotes a path as a shell reads it", () => {
  assertEquals(shellQuoted("it's mine.trace"), `'it'\\''s mine.trace'`);
});
