import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { LIMITS } from "../../traces/mod.ts";
import { EventReader, HistoryError, readEvents, toJepsen } from "./mod.ts";
import { historyOf } from "./testing/histories.ts";

function read(text: string): unknown[] {
  const all: unknown[] = [];
  readEvents(text, (event, line) => all.push([line, event]));
  // The text must give the same events wherever it is cut into two pieces.
  for (let cut = 0; cut < text.length; cut++) {
    const again: unknown[] = [];
    const reader = new EventReader((event, line) => again.push([line, event]));
    reader.write(text.slice(0, cut));
    reader.write(text.slice(cut));
    reader.close();
    assertEquals(again, all, `cut at ${cut}`);
  }
  return all;
}

describe("the history parser reads Jepsen's EDN format and JSON, and rejects malformed input", () => {
  const event = { type: "ok", value: [["r", 1, null]] };
  const edn = "{:type :ok, :value [[:r 1 nil]]}";
  const json = JSON.stringify(event);
  const forms = {
    "one EDN map a line": `${edn}\n\n${edn}`,
    "tagged maps with comments": `#jepsen.history.Op${edn} ; one\n;\n#jepsen.history.Op ${edn}\n`,
    "an EDN vector": `[${edn}\n\n ${edn}]`,
    "an EDN list": `(${edn}\n\n ${edn})\n`,
    "discarded events and lists": `#_[1] [${edn} #_${edn}\n#_ #_ a b\n${edn} #_{}] #_c`,
    "JSON Lines": `${json}\n\n${json}\n`,
    "JSON Lines with carriage returns": `${json}\r\n\r\n${json}\r\n`,
    "a JSON array": `[${json},\n\n{ "type" : "ok",\n"value": [["r", 1, null]] }]`,
  };
  for (const [name, text] of Object.entries(forms)) {
    it(`the history parser reads events from ${name}`, () =>
      assertEquals(read(text), [[1, event], [3, event]]));
  }

  it("the history parser reads the EDN sets, tagged objects and characters in Jepsen's errors", () => {
    const text = '{:a ##Inf :b #{1 2} :c #object[X 0x1f "}\n"] :d \\} :e 3N :f -1.5 :g a/b}';
    const fields = { a: "##Inf", b: [1, 2], c: ["X", "0x1f", "}\n"], d: "\\}", e: 3, f: -1.5 };
    assertEquals(read(text), [[1, { ...fields, g: "a/b" }]]);
  });

  it("the history parser reads discards, metadata, regular expressions and vars, as Clojure prints them", () => {
    const text = String.raw`{#_:x :a [1 #_ 2] :b #_#_ 1 2 #"\d\"]" :c #'a/b :d ^:m ^{:n 1} [3]
      {:toString 1} #t #_x 4 #_[#_1]}`;
    const fields = { a: [1], b: String.raw`\d\"]`, c: "#'a/b", d: [3], '{"toString":1}': 4 };
    assertEquals(read(text), [[1, fields]]);
  });

  it("the history parser ends a comment at a carriage return", () =>
    assertEquals(read(`; one\r${edn}\r`), [[1, event]]));

  it("the history parser reads a string with millions of escapes", () => {
    const lengths: unknown[] = [];
    const text = `{:error "${"\\n".repeat(2_400_000)}\\\\"}`;
    readEvents(text, ({ error }) => lengths.push(error!.length));
    assertEquals(lengths, [2_400_001]);
  });

  it("the history parser names a title as the cause of its error", () => {
    for (const title of ["Run 3", "# Run 3", "2027-01-09", '"Run 3"', "[Run 3]"]) {
      assertThrows(() => read(`${title}\n${edn}`), HistoryError, "a title");
    }
  });

  it("the history parser has the same limit of nesting for EDN and JSON", () => {
    for (const key of [":a ", '"a":']) {
      const nested = (levels: number) =>
        `{${key}${"[".repeat(levels - 1)}${"]".repeat(levels - 1)}}\n`;
      assertEquals(read(nested(LIMITS.nesting)).length, 1);
      assertThrows(() => read(nested(LIMITS.nesting + 1)), HistoryError, "nested more than 128");
    }
    for (const prefix of ["#_", "^", "#t "]) {
      assertThrows(() => read(`{:a ${prefix.repeat(50_000)}1}`), HistoryError, "nested more than");
    }
  });

  it("the history parser rejects an overlong event as soon as it passes the limit", () => {
    const reader = new EventReader(() => {});
    reader.write(`${json}\n\n{"error":"`);
    const piece = "x".repeat(100_000);
    let length = 0;
    const error = assertThrows(() => {
      for (; length < 3 * LIMITS.historyEvent; length += piece.length) reader.write(piece);
    }, HistoryError);
    assertEquals([error.line, length], [3, LIMITS.historyEvent - piece.length]);
    const whole = `{"error":"${"x".repeat(LIMITS.historyEvent)}"}\n`;
    assertThrows(() => readEvents(whole, () => {}), HistoryError, "more than 5000000 characters");
  });

  it("the history parser rejects truncated or malformed input, and reports the line", () => {
    for (const rest of ["{:type :ok", '{"type":"o', "{:type}", "}", "[".repeat(10_000)]) {
      assertEquals(assertThrows(() => read(`${edn}\n${rest}`), HistoryError).line, 2, rest);
    }
    assertThrows(() => read(`[${edn}`), HistoryError, "cut off");
    assertThrows(() => read(`[${edn}] ${edn}`), HistoryError, "nothing after");
  });
});

it("exporting a history to Jepsen keeps the primary's transactions up to a backtrack, and operator actions", () => {
  const history = "unknown 1+1; replica 1=; mark v1 m1; A< 1=1; backtrack v1 m1; A>; 1+2";
  assertEquals(
    [...toJepsen(historyOf(history))],
    [
      "{:index 0, :time 0, :f :txn, :type :invoke, :process p, :value [[:append 1 1]]}\n",
      "{:index 1, :time 0, :f :txn, :type :info, :process p, :value [[:append 1 1]]}\n",
      "{:index 2, :time 0, :f :mark, :type :info, :process :nemesis, :value nil}\n",
      "{:index 3, :time 0, :f :mark, :type :info, :process :nemesis, :value nil}\n",
      "{:index 4, :time 0, :f :txn, :type :invoke, :process A, :value [[:r 1 nil]]}\n",
      "{:index 5, :time 0, :f :txn, :type :ok, :process A, :value [[:r 1 [1]]]}\n",
    ],
  );
});

Deno.test("a history exported for Jepsen leaves out a new volume that takes the first volume's name", () => {
  const value = [["read", 0, []]] as const;
  const lines = toJepsen([
    { type: "invoke", process: "operator", f: "delete", volume: "v1" },
    { type: "invoke", process: 0, f: "txn", volume: "v1", value },
    { type: "ok", process: 0, f: "txn", volume: "v1", value },
  ]);
  assertEquals([...lines], []);
});
