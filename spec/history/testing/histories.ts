/**
 * A short notation for client histories in tests.
 *
 * @module
 */
import {
  checkHistory,
  type Claims,
  History,
  type HistoryEvent,
  type HistoryResult,
  type Level,
  type Step,
} from "../mod.ts";

/** The claims of a store that commits on two of its three nodes. */
export const CLAIMS: Claims = {
  consistency: "strict-serializable",
  nodes: ["n1", "n2", "n3"].map((name) => ({ name, az: name })),
  instances: 1,
  tolerates: { down: "node", wiped: "node" },
  recoverySeconds: 20,
};

/**
 * Parses a history whose operations are separated by newlines or `;`. `x+1` appends, `x=1,2`
 * reads, `x-1,2` deletes those values, and `x!1,2,3` overwrites `1,2`. Each may be preceded by a volume, `replica`, a node, `failed` or `unknown`, and `malformed`. `A<` begins
 * the operation of process A, and `A>` ends it. The other operations are `mark v1 m1`, `backtrack v1
 * m1`, `clone v1 v2 [m1]`, `delete v1`, `crash n1`, `restart n1`, `failover` and `heal`.
 * `claims` states the {@link CLAIMS}, and `timeout commit` that the operator has waited in vain.
 * The reader `r1` receives a change with `r1 @7 x+1`, and has `r1 resumes @7`, `r1 gone` and `r1 timeout`.
 * The position of a transaction is written in the same way.
 */
export function historyOf(text: string): HistoryEvent[] {
  const open = new Map<string, HistoryEvent>();
  return text.trim().split(/\s*[\n;]\s*/).flatMap((line) => {
    const [, process = "p", part, rest] = /^(?:(\w)([<>]) ?)?(.*)$/.exec(line)!;
    if (part === ">") return open.get(process)!;
    const words = rest!.split(" ");
    if (words[0] === "claims") return { type: "claims", claims: CLAIMS };
    if (/^r\d$/.test(words[0]!)) return readerEventOf(words);
    if (words[0] === "timeout") return timeoutOf(words);
    const type = words.find((word) => word === "failed" || word === "unknown") ?? "ok";
    const end: HistoryEvent = { type, process, ...fieldsOf(words) };
    const value = end.value?.map((step) =>
      step.filter((part) => !Array.isArray(part)) as unknown as Step
    );
    const begin: HistoryEvent = { ...end, type: "invoke", ...value && { value } };
    open.set(process, end);
    return part ? [begin] : [begin, end];
  });
}

function readerEventOf([reader, ...words]: readonly string[]): HistoryEvent {
  const position = words.find((word) => word.startsWith("@"))?.slice(1);
  const fields = { reader: reader!, ...position && { position } };
  if (words[0] === "resumes") return { type: "resume", ...fields };
  if (words[0] === "gone") return { type: "gone", ...fields };
  if (words[0] === "timeout") return { type: "timeout", awaited: "changes", ...fields };
  const { value: writes = [] } = fieldsOf(words);
  return { type: "change", position: "p", ...fields, writes };
}

function timeoutOf([, awaited, ...names]: readonly string[]): HistoryEvent {
  const details = awaited === "restore" ? { mark: names[0] } : { nodes: names };
  return { type: "timeout", awaited, volume: "v1", ...details } as HistoryEvent;
}

function fieldsOf(words: readonly string[]): Partial<HistoryEvent> {
  const [volume, as] = words.filter((word) => /^v\d$/.test(word));
  const mark = words.find((word) => /^m\d$/.test(word));
  const f = words.find((word) =>
    /^(mark|backtrack|clone|delete|crash|restart|failover|heal)$/.test(word)
  );
  const node = words.find((word) => /^n\d$/.test(word));
  const place = { ...volume && { volume }, ...node && { node } };
  if (f === "crash") return { f, ...place, effect: "death" };
  if (f) return { f, ...place, ...as && { as }, ...mark && { mark } };
  const value = words.flatMap((word): Step[] => {
    const [, key, sign, list] = /^(\w+)([-+=!])(.*)$/.exec(word) ?? [];
    const values = list?.split(",").filter(Boolean).map(Number);
    if (values === undefined) return [];
    if (sign === "+") return [["append", key!, values[0]!]];
    if (sign === "!") return [["overwrite", key!, values.at(-1)!, values.slice(0, -1)]];
    return [[sign === "-" ? "delete" : "read", key!, values]];
  });
  const position = words.find((word) => /^@\d+$/.test(word))?.slice(1);
  return {
    value,
    ...position && { position: Number(position) },
    ...place,
    ...words.includes("replica") && { replica: true },
    ...words.includes("malformed") && { malformed: "a list is missing" },
  };
}

/** Checks events that stand on the lines 1, 2, and so on. */
export function resultOf(
  events: readonly HistoryEvent[],
  level?: Level,
  isCutOff = false,
): HistoryResult {
  const history = new History();
  history.isCutOff = isCutOff;
  events.forEach((event, i) => history.add(event, i + 1));
  return checkHistory(history, level);
}
