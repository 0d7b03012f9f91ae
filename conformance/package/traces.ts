/**
 * The language of traces: typed events, and their lines. See `docs/library.md`.
 *
 * @module
 */
export {
  type EventKind,
  type EventOf,
  type Located,
  parse,
  print,
  printJson,
  readTrace,
  TraceError,
  type TraceEvent,
} from "../../traces/mod.ts";
