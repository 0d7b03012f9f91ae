/**
 * What must be true of what can be seen: the view of a volume, and the invariants over it.
 *
 * @module
 */

export { applyEvent } from "./apply.ts";
export type { Invariant, InvariantStatement } from "./invariant.ts";
export { invariants } from "./invariants.ts";
export { lsnText, withLsnsAsWritten } from "./lsn_text.ts";
export type { Mutant } from "./mutant.ts";
export { nameRecords } from "./recovery/record_names.ts";
export type { ObservableSystem } from "./observable_system.ts";
export { type LineOrders, ORDERS_NOT_TRIED, ordersOf } from "./reordering/linearizations.ts";
export { type FirstViolation, TraceChecker, type Verdict } from "./trace_checker.ts";
export { View } from "./view.ts";
