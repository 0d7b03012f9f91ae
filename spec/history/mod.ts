/**
 * Client histories: transactions that append unique values to lists and read them, checked by
 * value.
 *
 * @module
 */
export type { Anomaly, CitedOperation } from "./anomalies.ts";
export { checkHistory, type RuleVerdict } from "./check.ts";
export { readEvents } from "./edn.ts";
export { FIRST_VOLUME, HistoryError, type HistoryEvent, type Scalar, type Step } from "./event.ts";
export { History } from "./history.ts";
export { toJepsen } from "./jepsen.ts";
export { type Rule, type RuleName, RULES } from "./rules.ts";
