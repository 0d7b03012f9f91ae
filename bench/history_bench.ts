/**
 * Measures `check` on long client histories: time and peak memory, beside another revision.
 *
 *     deno run -A bench/history_bench.ts [FOLDER_OF_OTHER_REVISION] [TRANSACTIONS]
 *
 * @module
 */
import { Random } from "../checker/mod.ts";
import { type HistoryEvent, type Step, toJepsen } from "../spec/history/mod.ts";
import { formatUsages, HERE, measure } from "./revisions.ts";

const CLIENTS = 8;
const ACTIVE_KEYS = 16;
const APPENDS_PER_KEY = 32;
/** With this lag, the cycles of stale reads overlap, and join the whole history into one component. */
const LAG = 100;

/**
 * Generates transactions of one to four reads or appends, eight at once. A full list is replaced by
 * a new key. A share of the read-only transactions sees the state of `LAG` transactions ago.
 */
function* historyEvents(transactions: number, staleShare: number): Iterable<HistoryEvent> {
  const random = new Random(1);
  const below = (limit: number) => Math.floor(random.fraction() * limit);
  const slots = Array.from({ length: ACTIVE_KEYS }, (_, key) => ({ key, list: [] as number[] }));
  /** The last value that each of the latest transactions has left. */
  const recent: number[] = [];
  const open: HistoryEvent[] = [];
  let values = 0;
  for (let i = 0; i < transactions; i++) {
    const kinds = Array.from({ length: 1 + below(4) }, () => below(2) === 0 ? "r" : "append");
    const isStale = !kinds.includes("append") && random.fraction() < staleShare;
    const value = kinds.map((kind): Step => {
      const slot = slots[below(ACTIVE_KEYS)]!;
      const { key, list } = slot;
      if (kind === "r") return [kind, key, list.filter((one) => !isStale || one <= recent[0]!)];
      values++;
      list.push(values);
      if (list.length === APPENDS_PER_KEY) {
        Object.assign(slot, { key: key + ACTIVE_KEYS, list: [] });
      }
      return [kind, key, values];
    });
    recent.push(values);
    if (recent.length > LAG) recent.shift();
    const invoked = value.map((step): Step => step[0] === "append" ? step : ["r", step[1], null]);
    yield { type: "invoke", process: i % CLIENTS, f: "txn", value: invoked };
    open.push({ type: "ok", process: i % CLIENTS, f: "txn", value });
    if (open.length === CLIENTS) yield open.shift()!;
  }
  yield* open;
}

function* toJsonLines(events: Iterable<HistoryEvent>): Iterable<string> {
  for (const event of events) yield `${JSON.stringify(event)}\n`;
}

const [other, count = "1000000"] = Deno.args;
const histories = {
  "JSON Lines": () => toJsonLines(historyEvents(Number(count), 0)),
  EDN: () => toJepsen(historyEvents(Number(count), 0)),
  "stale reads": () => toJsonLines(historyEvents(Number(count), 1)),
};
const file = await Deno.makeTempFile();
try {
  for (const [name, lines] of Object.entries(histories)) {
    await Deno.writeTextFile(file, [...lines()].join(""));
    const exitCode = name === "stale reads" ? 1 : 0;
    const jobs = [HERE, ...other ? [other] : []].map((folder) =>
      [folder, ["check", file], exitCode] as const
    );
    console.log(`${name.padEnd(12)}${formatUsages(await measure(jobs))}`);
  }
} finally {
  await Deno.remove(file);
}
