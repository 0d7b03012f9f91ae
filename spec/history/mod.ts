/**
 * Client histories: transactions that append unique values to lists and read them, checked by
 * value.
 *
 * @module
 */
export { checkHistory, type HistoryResult, type RuleVerdict } from "./check.ts";
export { type Anomaly, type CitedOperation, stepText } from "./citation.ts";
export { type Claims, covers, namedInstances, type Placement, type Tolerance } from "./claims.ts";
export { type Effect, kills, losesData } from "./effects.ts";
export { Health } from "./health.ts";
export { EventReader, readEvents } from "./edn.ts";
export {
  BYSTANDER,
  FIRST_VOLUME,
  HistoryError,
  type HistoryEvent,
  INITIAL_VOLUMES,
  isWrite,
  listOf,
  REMEDIES,
  type Scalar,
  type Step,
  valueOf,
  verbOf,
} from "./event.ts";
export { History } from "./history.ts";
export { toJepsen } from "./jepsen.ts";
export { DEFAULT_LEVEL, type Level, LEVELS } from "./levels.ts";
export { type Entry, placingsOf } from "./placings.ts";
export { type Rule, RULE_OF_LEVEL, type RuleName, RULES } from "./rules.ts";
export { STALE_READ } from "./cycles.ts";
