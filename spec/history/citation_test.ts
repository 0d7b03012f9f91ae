import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { examples } from "../testing/runs.ts";
import { type HistoryEvent, LEVELS, listOf, valueOf } from "./mod.ts";
import { historyOf, resultOf } from "./testing/histories.ts";
import { RandomStore } from "./testing/random_store.ts";

/** The sorts of statement in an argument, each with the test of its words against a history. */
function statementsOn(
  events: readonly HistoryEvent[],
): [RegExp, (...words: string[]) => boolean][] {
  const stepsOf = (line: string, key: string) =>
    events[Number(line) - 1]!.value!.filter((step) => `${step[1]}` === key);
  const listsIn = (steps: ReturnType<typeof stepsOf>) =>
    steps.map((step) => (listOf(step) ?? []).map(String));
  const listsOf = (key: string) =>
    events.flatMap(({ type, value }, i) =>
      type === "ok" && value ? listsIn(stepsOf(`${i + 1}`, key)) : []
    );
  const hasAppended = (line: string, value: string, key: string) =>
    stepsOf(line, key).some((step) => `${valueOf(step)}` === value);
  const beginOf = (line: string) =>
    events.findLastIndex(({ type, process }, i) =>
      i < Number(line) && type === "invoke" && process === events[Number(line) - 1]!.process
    ) + 1;
  return [
    [/T(\d+) appended (\d+) to key (\w+)/g, hasAppended],
    [
      /T(\d+) read key (\w+) as \[([\d, ]*)\]/g,
      (line, key, list) => listsIn(stepsOf(line, key)).some((one) => one.join(", ") === list),
    ],
    [/T(\d+) ended before T(\d+) began/g, (first, second) => Number(first) < beginOf(second)],
    [
      /key (\w+) has (\d+) of T(\d+) before (\d+) of T(\d+)/g,
      (key, first, by, second, then) =>
        hasAppended(by, first, key) && hasAppended(then, second, key) &&
        listsOf(key).some((list) =>
          list.includes(first) && list.indexOf(first) < list.indexOf(second)
        ),
    ],
    [
      /key (\w+) has \d+ of T\d+, and no read of it has (\d+)/g,
      (key, value) => listsOf(key).every((list) => !list.includes(value)),
    ],
  ];
}

it("the appends, reads and orders that an argument states are facts of its history", () => {
  const counts = new Map<string, number>();
  for (let seed = 1; seed <= examples(3000, 600); seed++) {
    const traits = {
      level: LEVELS[seed % 4]!,
      errorShare: 0.3,
      hasReplicas: false,
      hasBranches: false,
    };
    const { events } = new RandomStore(seed, traits);
    const lines = resultOf(events).verdicts.flatMap(({ anomaly }) => anomaly?.given ?? []);
    for (const [pattern, isTrue] of statementsOn(events)) {
      for (const [text, ...words] of lines.join("\n").matchAll(pattern)) {
        assert(isTrue(...words), `seed ${seed}: ${text}`);
        counts.set(pattern.source, (counts.get(pattern.source) ?? 0) + 1);
      }
    }
  }
  assertEquals(counts.size, statementsOn([]).length);
});

it("half a transaction is named so at every level, if a read has shown its other half", () => {
  const history = historyOf("unknown y+1 x+2; crash n1; restart n1; y=1; x+3; x=3 y=1");
  for (const level of LEVELS) {
    const { verdicts, passesAt } = resultOf(history, level);
    const { rule, name } = verdicts.find(({ anomaly }) => anomaly)!.anomaly!;
    assertEquals([rule, name, passesAt], ["transactions-are-atomic", "half a transaction", []]);
  }
});
