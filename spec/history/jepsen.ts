/**
 * Writes a history as Jepsen's list-append history, for Elle.
 *
 * @module
 */
import {
  FIRST_VOLUME,
  type HistoryEvent,
  isOfOperation,
  listOf,
  type Scalar,
  type Step,
  valueOf,
} from "./event.ts";

const TYPES: Readonly<Record<string, string>> = { failed: "fail", unknown: "info" };

/** An overwrite becomes the read and the append that it stands for. */
function stepText(step: Step): string {
  const list = listOf(step);
  const read = `[:r ${step[1]} ${list ? `[${list.join(" ")}]` : "nil"}]`;
  const append = `[:append ${step[1]} ${valueOf(step)}]`;
  return step[0] === "append" ? append : step[0] === "overwrite" ? `${read} ${append}` : read;
}

function deletedKeysIn(events: Iterable<HistoryEvent>): Set<Scalar> {
  const steps = Iterator.from(events).flatMap(({ value = [] }) => value);
  return new Set(steps.filter(([kind]) => kind === "delete").map(([, key]) => key));
}

/**
 * Converts a history to EDN lines for Jepsen. Jepsen has no branches or stale replicas, so only
 * transactions on the first volume's writer that begin before a backtrack or deletion are included.
 * It has no deletes either, so the steps on a key that is ever deleted are left out. Operator actions
 * become nemesis operations. Keys and values must be numbers.
 */
export function* toJepsen(history: Iterable<HistoryEvent>): Iterable<string> {
  // The events are read twice, which an iterator does not allow.
  const events: Iterable<HistoryEvent> = history instanceof Iterator ? [...history] : history;
  const deleted = deletedKeysIn(events);
  const running = new Set<Scalar>();
  let index = 0;
  let isOnFirstBranch = true;
  for (const event of Iterator.from(events).filter(isOfOperation)) {
    const { type, process = 0, f = "txn", value, volume, replica, node, time = 0 } = event;
    const isOnFirstVolume = (volume ?? FIRST_VOLUME) === FIRST_VOLUME;
    if ((f === "backtrack" || f === "delete") && isOnFirstVolume) isOnFirstBranch = false;
    const isIncluded = type === "invoke"
      ? isOnFirstBranch && isOnFirstVolume && !replica
      : running.has(process);
    if (!isIncluded) continue;
    if (type === "invoke") running.add(process);
    else running.delete(process);
    const fields = f === "txn"
      ? `:type :${TYPES[type] ?? type}, :process ${process}, :value [${
        value!.filter(([, key]) => !deleted.has(key)).map(stepText).join(" ")
      }]`
      : `:type :info, :process :nemesis, :value ${node ? JSON.stringify(node) : "nil"}`;
    yield `{:index ${index}, :time ${time}, :f :${f}, ${fields}}\n`;
    index++;
  }
}
