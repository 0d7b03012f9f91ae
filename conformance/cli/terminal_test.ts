import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import {
  capturedIo,
  countOf,
  formatCount,
  printable,
  progressLine,
  shellQuoted,
  statusLine,
  styleFor,
  wrap,
} from "./terminal.ts";

Deno.test("counts in reports have a comma between every three digits", () => {
  assertEquals(
    [0, 7, 999, 1000, 12345, 123456, 1234567].map(formatCount),
    ["0", "7", "999", "1,000", "12,345", "123,456", "1,234,567"],
  );
  assertEquals(formatCount(2n ** 64n - 1n), "18,446,744,073,709,551,615");
});

Deno.test("a noun in a report is singular after a count of 1, and plural otherwise", () => {
  assertEquals(
    [countOf(1, "event"), countOf(0, "event"), countOf(1200, "event")],
    ["1 event", "0 events", "1,200 events"],
  );
});

Deno.test("text wrapping breaks between words, and never inside a long word", () => {
  assertEquals(wrap("a commit waits", 8), ["a commit", "waits"]);
  assertEquals(wrap("unbreakable word", 4), ["unbreakable", "word"]);
});

Deno.test("terminal output contains colour escapes only if colour is enabled", () => {
  assertEquals(styleFor(false).bad("violated"), "violated");
  assertEquals(styleFor(true).good("holds"), "\x1b[32mholds\x1b[39m");
});

it("the progress line is redrawn at most five times a second, fits the terminal, and is cleared", () => {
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

it("a pipe gets a line of progress every ten seconds", () => {
  const { io, written } = capturedIo({ terminal: false });
  let now = 0;
  const { show } = progressLine(io, () => now);
  for (; now <= 25_000; now += 5000) show(() => `at ${now}`);
  assertEquals(written.err, "at 10000\nat 20000\n");
});

it("control characters from an input file are replaced before they reach the terminal", () => {
  assertEquals(printable("a\x1b[31m\tb\u202e"), "a\u241b[31m b\ufffd");
});

Deno.test("a path in a suggested command is quoted for the shell", () => {
  assertEquals(shellQuoted("it's mine.trace"), `'it'\\''s mine.trace'`);
});
