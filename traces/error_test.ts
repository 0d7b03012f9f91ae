import { assertEquals, assertThrows } from "@std/assert";
import { errorAt, nearest, TraceError } from "./error.ts";
import { LIMITS } from "./limits.ts";
import { parse, parseLine } from "./parse.ts";

// Tests that an error gives the file, line and column, and the expected input.

function errorOf(text: string): TraceError {
  return assertThrows(() => parseLine(text, "run.trace", 7), TraceError);
}

Deno.test("a trace syntax error shows its position, the line with a caret, and what was expected", () => {
  const error = errorOf("store seg=a1 lsn=one vepoch=2");
  assertEquals(
    error.message,
    [
      "run.trace:7:18",
      "> 7 | store seg=a1 lsn=one vepoch=2",
      "                       ^~~",
      "Expected an LSN such as 17 or 0/15232A8",
    ].join("\n"),
  );
  const { file, line, column, expected } = error;
  assertEquals(
    { file, line, column, expected },
    { file: "run.trace", line: 7, column: 18, expected: "an LSN such as 17 or 0/15232A8" },
  );
});

/** A line, the column of its mistake, and how the last line of the message starts. */
const CASES: readonly (readonly [line: string, column: number, says: string])[] = [
  ["stroe seg=a1 lsn=1", 1, 'Expected an event kind; did you mean "store"?'],
  ["STORE seg=a1 lsn=1", 1, 'Expected an event kind; did you mean "store"?'],
  ["fsync seg=a1", 1, "Expected an event kind; a kind of your own starts with x-"],
  ["healx", 1, 'Expected an event kind; did you mean "heal"?'],
  ["store", 6, 'Expected "seg="'],
  ["store seg=a1", 13, 'Expected "lsn="'],
  [
    "vdl lsm=1 t=5",
    5,
    'Expected "lsn=", "term=", "volume=", "by=", "t=" or the end of the line; did you mean "lsn="?',
  ],
  ["write lsn=1 pg=p0 prev=0 cpl=yes", 29, 'Expected "cpl" without a value'],
  ["store lsn=1 # note", 12, 'Expected "seg="'],
  ["store seg=a1 lsn=1 seg=a1", 20, 'Expected "seg" once only'],
  ["write lsn=1 cpl pg=p0 prev=0 cpl", 30, 'Expected "cpl" once only'],
  ["trace version=2 clock=order profile=mine", 37, 'Expected "aurora" or "neighbours"'],
  ["chekpoint redo=1", 1, "Expected an event kind; a kind of your own starts with x-"],
  ["store seg=a1 lsn = 1", 14, 'Expected "lsn="; no space may stand before or after ='],
  [
    "vdl lsn=1 disk=sda",
    11,
    'Expected "term=", "volume=", "by=", "t=" or the end of the line; a field of your own starts with x-',
  ],
  ["vdl lsn=1 x-a=1 x-a=2", 17, 'Expected "x-a" once only'],
  [
    "crash node=café",
    15,
    "Expected a space or the end of the line; other characters stand in quotes",
  ],
  ['crash node="a', 14, 'Expected a quote (")'],
  ['crash node="a\\x"', 14, "Expected an escape of JSON such as \\n or \\u00e9"],
  ['crash node="a\tb"', 14, 'Expected a quote (")'],
  [
    'crash node="a\u0007b"',
    14,
    "Expected a character that can be seen; in quotes this control character is written \\u0007",
  ],
  [
    "# a\u0000",
    4,
    "Expected a character that can be seen; in quotes this control character is written \\u0000",
  ],
  ["vdl lsn=18446744073709551616", 9, "Expected an LSN of at most 18446744073709551615 (2^64-1)"],
  ["vdl lsn=1/100000000", 9, "Expected an LSN of at most 18446744073709551615 (2^64-1)"],
  ["vdl lsn=-1", 9, "Expected an LSN such as 17 or 0/15232A8"],
  [
    "geometry-epoch gepoch=9007199254740992",
    23,
    "Expected a number of at most 9007199254740991 (2^53-1)",
  ],
  [
    "vdl lsn=1 t=18446744073709551616",
    13,
    "Expected a number of at most 18446744073709551615 (2^64-1)",
  ],
  ["scrub seg=a1 page=7 result=okay", 28, 'Expected "ok", "bad" or "repaired"'],
  ["declares kinds=store, vdl", 22, 'Expected a name or a quote (")'],
  [
    "group pg=p0 members=a1@ write=1/all read=1/all",
    24,
    'Expected a name without a colon or a quote (")',
  ],
  ["group pg=p0 members=a1@A write=2 read=1/all", 33, "Expected a rule such as 2/all"],
  ["group pg=p0 members=a1@A write=1/all read=2", 44, "Expected a rule such as 2/all"],
  ["group pg=p0 members=a1@A write=all read=1/all", 32, "Expected a rule such as 2/all"],
  ["group pg=p0 members=a1@A write=4/most read=1/all", 34, 'Expected "all", "full", "tail" or "{"'],
  [
    `group pg=p0 members=a1@A write=${"(".repeat(50_000)}`,
    32,
    "Expected a rule with fewer parentheses",
  ],
  ['{"kind":"vdl","lsn":1', 22, 'Expected "}"'],
  ['{kind:"vdl"}', 2, "Expected a text in quotes"],
  ['{"kind":"vdl",}', 15, "Expected a text in quotes"],
  ['{"kind":"heal"} x', 17, "Expected the end of the line"],
  ['{"kind":"vdl","lsn":1;}', 22, 'Expected "," or a closing bracket'],
  ['{"kind":"vdl",\u00a0"lsn":1}', 15, "Expected a text in quotes"],
  ['{"kind" "vdl"}', 9, 'Expected ":"'],
  ['{"kind":"vdl" "lsn":1}', 15, 'Expected "," or a closing bracket'],
  ['{"lsn":nul}', 8, 'Expected "{", "[", a text in quotes, a number, "true", "false" or "null"'],
  ['{"lsn":1.}', 8, "Expected a number such as 17 or 1.5"],
  ['{"kind":"vdl', 9, 'Expected a text that ends with a quote (")'],
  ['{"kind":"v\\x"}', 9, "Expected an escape of JSON such as \\n or \\u00e9"],
  ['{"kind":"heal"} // all', 17, "Expected JSON, which has no comments"],
  ['{"a":{"b":1},"b":{"c":1,"c":2}}', 25, "Expected each key once"],
  [
    `{"a":${"[".repeat(50_000)}`,
    5 + 2 * LIMITS.ruleNesting,
    "Expected values that are nested less",
  ],
  ['{"kind":"vdl"}', 1, 'Expected "lsn"; each vdl has it'],
  ['{"kind":"vdl","lsm":1}', 15, 'Expected a field of vdl; did you mean "lsn"?'],
  ['{"kind":"vdll","lsn":1}', 9, 'Expected an event kind; did you mean "vdl"?'],
  ['{"kind":"vdl","lsn":1,"lsn":2}', 23, "Expected each key once"],
  [
    '{"kind":"vdl","lsn":9007199254740993}',
    21,
    'Expected an LSN such as 17 or 0/15232A8; a number above 2^53-1 stands in quotes, up to "18446744073709551615"',
  ],
  ['{"kind":"vdl","lsn":1,"x-a":4}', 29, "Expected a text: fields of a vendor are texts"],
  ['{"kind":"partition","nodes":["a1",2]}', 35, "Expected a name: a text that is not empty"],
  ['{"kind":"partition","nodes":[]}', 29, "Expected a list of 1 or more names"],
  ['{"kind":"open","instance":"w","role":"reader"}', 38, 'Expected "writer" or "replica"'],
  [
    '{"kind":"group","pg":"p0","members":[{"segment":"a1","az":"A","rack":3}],"write":{"count":1,"of":"all"},"read":{"count":1,"of":"all"}}',
    63,
    "Expected one of segment, az, kind",
  ],
  [
    '{"kind":"group","pg":"p0","members":[{"segment":"a1","az":"A"}],"write":{"count":1,"of":"all","least":1},"read":{"count":1,"of":"all"}}',
    95,
    "Expected one of count, of",
  ],
  [
    '{"kind":"group","pg":"p0","members":[{"segment":"a1","az":"A"}],"write":{"count":1,"of":"all","or":1},"read":{"count":1,"of":"all"}}',
    74,
    "Expected one of or",
  ],
  [
    '{"kind":"group","pg":"p0","members":[{"segment":"a1","az":"A"}],"write":{"and":[{"count":1,"of":"all"}]},"read":{"count":1,"of":"all"}}',
    80,
    "Expected a list of 2 or more rules",
  ],
  ['{"kind":"heal"} {"kind":"heal"}', 17, "Expected the end of the line"],
];

for (const [line, column, says] of CASES) {
  const shown = line.length > 60 ? `${line.slice(0, 60)}...` : line;
  Deno.test(`the trace parser rejects ${JSON.stringify(shown)} with an error at column ${column}`, () => {
    const error = errorOf(line);
    assertEquals(
      { column: error.column, says: error.message.split("\n").at(-1) },
      { column, says },
    );
  });
}

Deno.test("a trace syntax error shortens a long line and escapes its control characters", () => {
  const shown = errorOf(`crash node=${"a".repeat(300)} # \u001b[2J`).message.split("\n");
  assertEquals(shown[1]!.indexOf("\u241b"), shown[2]!.indexOf("^"));
  assertEquals(shown[1]!.length < 120 && !shown[1]!.includes("\u001b"), true);
});

const TRACE = "trace version=1 clock=order";
const DECLARES = "declares kinds=vdl,x-fsync";

function rejection(...lines: string[]): string {
  const error = assertThrows(() => parse(lines.join("\n"), "t"), TraceError);
  return `${error.line}:${error.column} ${error.message.split("\n").at(-1)}`;
}

Deno.test("the trace parser accepts a header, declarations, events and an end marker, in this order", () => {
  const lines = [
    "# note",
    "",
    TRACE,
    "lal records=9",
    DECLARES,
    "setting name=a value=b",
    "vdl lsn=1",
    "lal records=8",
    "x-fsync",
    "end",
  ];
  assertEquals(parse(lines.join("\n")).map((event) => event.kind), [
    "trace",
    "lal",
    "declares",
    "setting",
    "vdl",
    "lal",
    "x-fsync",
    "end",
  ]);
});

Deno.test("the trace parser accepts sampled events and non-Aurora events when the header announces them", () => {
  const header = "trace version=2 clock=order profile=neighbours";
  const lines = [header, "declares kinds=decrypt polled=vdl", "vdl lsn=1", "decrypt key=k"];
  assertEquals(parse(lines.join("\n")).length, 4);
});

Deno.test("a trace error underlines the value of the named field, or else the end of the line", () => {
  const marked = (text: string, field: string | undefined) =>
    errorAt({ file: "t", line: 1, text }, field, "more").message.split("\n")[2]!.slice(6);
  const line = 'read value="a at=1" at=17 page=x # lsn=2';
  assertEquals(marked(line, "at"), `${" ".repeat(line.indexOf("17"))}^~`);
  assertEquals(marked(line, "lsn"), `${" ".repeat(line.indexOf(" #"))}^`);
  assertEquals(marked(line, undefined), marked(line, "lsn"));
  const json = '{"members":[{"kind":"full"}], "kind": "group" }';
  assertEquals(marked(json, "kind"), `${" ".repeat(json.indexOf('"group"'))}^~~~~~~`);
  assertEquals(marked(json, "pg"), `${" ".repeat(json.length - 1)}^`);
});

const NEEDS_PROFILE = "is a kind of the neighbouring designs: add profile=neighbours to the " +
  "`trace` line, or start a kind of your own with x-";

/** Lines that are out of place, and their errors. */
const REJECTED: readonly (readonly [why: string, lines: readonly string[], says: string])[] = [
  [
    "an empty trace",
    [""],
    "1:1 Expected the header first, such as `trace version=2 clock=order`; the trace is empty",
  ],
  [
    "an event before the header",
    [" vdl lsn=1"],
    "1:2 Expected the header first, such as `trace version=2 clock=order`",
  ],
  [
    "a format version that is too new",
    ["trace version=3 clock=order"],
    "1:15 Expected a version from 1 to 2; this reader does not know version 3",
  ],
  [
    "an unknown name in the header's list of sampled event types",
    [TRACE, "declares kinds=scl polled=scl,sc"],
    '2:31 Expected an event kind; did you mean "scl"?',
  ],
  [
    "a non-Aurora event type in the header unless the header enables such types",
    [TRACE, "declares kinds=vdl,vote"],
    `2:20 Expected an event kind; vote ${NEEDS_PROFILE}`,
  ],
  [
    "a non-Aurora declaration line unless the header enables such lines",
    [TRACE, "disks nodes=d quorum=1"],
    `2:1 Expected an event kind; disks ${NEEDS_PROFILE}`,
  ],
  [
    "a header that combines non-Aurora event types with wall-clock times",
    ["trace version=2 clock=wall error=1 profile=neighbours"],
    "1:23 Expected clock=order; profile=neighbours supports no other clock",
  ],
  ["a second header", [TRACE, DECLARES, TRACE], "3:1 Expected one header: a file holds one trace"],
  [
    "an event that comes before the header's list of recorded event types",
    [TRACE, "vdl lsn=1"],
    "2:1 Expected `declares kinds=...` before the first event; it lists the kinds that are recorded",
  ],
  [
    "an unknown name in the header's list of recorded event types",
    [TRACE, "declares kinds=vdl,vcd"],
    '2:20 Expected an event kind; did you mean "vcl"?',
  ],
  [
    "a cut-off name in the header's list of recorded event types",
    [TRACE, "declares kinds=vdl,declare"],
    '2:20 Expected an event kind; did you mean "declares"?',
  ],
  [
    "an event whose type the header does not list as recorded",
    [TRACE, DECLARES, "vdl lsn=1", " vcl lsn=1"],
    "4:2 Expected a kind of the `declares` line; add vcl to kinds=, or to polled= if some of its lines are missing",
  ],
  [
    "a second `end` line",
    [TRACE, DECLARES, "vdl lsn=1", "end", "end"],
    "5:1 Expected nothing after `end`",
  ],
  [
    "a list of recorded event types that comes after the first event",
    [TRACE, DECLARES, "vdl lsn=1", DECLARES],
    "4:1 Expected `declares` before the first event",
  ],
  [
    "a list of recorded event types after the first event, also under its alias `sees`",
    [TRACE, DECLARES, "vdl lsn=1", " sees kinds=vdl"],
    "4:2 Expected `declares` before the first event",
  ],
  [
    "an event after the `end` line",
    [TRACE, DECLARES, "end", "vdl lsn=1"],
    "4:1 Expected nothing after `end`",
  ],
  [
    "a setting after the `end` line",
    [TRACE, DECLARES, "end", "lal records=1"],
    "4:1 Expected nothing after `end`",
  ],
  [
    "a JSON line in a text trace",
    [TRACE, '{"kind":"end"}'],
    "2:1 Expected an event kind; one file is either JSON Lines or lines such as `vdl lsn=17`",
  ],
];

for (const [why, lines, says] of REJECTED) {
  Deno.test(`the trace parser rejects ${why}`, () => assertEquals(rejection(...lines), says));
}

Deno.test("the spelling suggestion finds the nearest name for a misspelt upper-case name", () => {
  assertEquals(nearest("SUBMIT_ORDR", ["CANCEL", "SUBMIT_ORDER"]), "SUBMIT_ORDER");
});
