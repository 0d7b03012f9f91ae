/**
 * What can be seen of a log-structured store from outside, and how it is written down: typed
 * events, the line language `.trace` and its twin JSON Lines.
 *
 * @module
 */

export type { CountedCopies, Lsn, QuorumRule, SegmentId } from "../model/basics.ts";
export { Declared, MAX_MICROS, NodeClocks, recorderOf } from "./consistency.ts";
export { nearest, TraceError } from "./error.ts";
export {
  allFieldsOf,
  type Clock,
  type Epochs,
  type EventKind,
  type EventOf,
  type Events,
  type Extension,
  type Field,
  type FieldsOf,
  type FieldType,
  isKind,
  KINDS,
  type Tail,
  type TraceEvent,
} from "./events.ts";
export { fromJson, type JsonEvent, printJson, toJson } from "./json.ts";
export { locate, type Located, parse, parseLine } from "./parse.ts";
export { print, type PrintOptions } from "./print.ts";
export { inflated, readTrace, type ReadTraceOptions } from "./read.ts";
export { Names } from "./names.ts";
export { hexOf, LSN_MAX, lsnOf, printRule } from "./values.ts";
export {
  CLUSTER_STATUSES,
  EVENTS,
  HEADER_KINDS,
  INSTANCE_STATUSES,
  TAIL_FIELDS,
  type ValueType,
  VENDOR_NAME,
  VERSION,
} from "./vocabulary.ts";
export { kindsTable } from "./reference.ts";
export { NEIGHBOUR_EVENTS } from "./neighbour_events.ts";
