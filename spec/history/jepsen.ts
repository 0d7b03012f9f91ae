/**
 * Writes a history as Jepsen's list-append history, for Elle.
 *
 * @module
 */
import { FIRST_VOLUME, type HistoryEvent, type Scalar, type Step } from "./event.ts";

const TYPES: Readonly<Record<string, string>> = { failed: "fail", unknown: "info" };

function stepText([kind, key, operand]: Step): string {
  const value = Array.isArray(operand) ? `[${operand.join(" ")}]` : operand ?? "nil";
  return `[:${kind === "append" ? kind : "r"} ${key} ${value}]`;
}

/**
 * Converts a history to EDN lines for Jepsen. Jepsen has no branches or stale replicas, so only
 * transactions on the first volume's writer that begin before a backtrack or deletion are included.
 * Operator actions become nemesis operations. Keys and values must be numbers.
 */
export function* toJepsen(events: Iterable<HistoryEvent>): Iterable<string> {
  const running = new Set<Scalar>();
  let index = 0;
  let isOnFirstBranch = true;
  for (const { type, process = 0, f = "txn", value, volume, replica, node, time = 0 } of events) {
    if (type === "claims" || type === "timeout") continue;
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
        value!.map(stepText).join(" ")
      }]`
      : `:type :info, :process :nemesis, :value ${node ? JSON.stringify(node) : "nil"}`;
    yield `{:index ${index}, :time ${time}, :f :${f}, ${fields}}\n`;
    index++;
  }
}
