/**
 * A model checker for any XState 5 machine, or a system of several. See `docs/library/checker.md`.
 *
 * @module
 */
export {
  alwaysEventually,
  checkLiveness,
  eventually,
  eventuallyAlways,
  type Exploration,
  explore,
  type GlobalState,
  leadsTo,
  type LoggedEvent,
  type LogReport,
  type MachineReport,
  ModelError,
  type Move,
  replayLog,
  type Specification,
  type StateOf,
  stateProperties,
  strongEach,
  type System,
  verifyMachine,
  weakEach,
} from "../checker/mod.ts";
export { assertMachine } from "../conformance/machines/test_machine.ts";
export { importWatched } from "../conformance/machines/watched_import.ts";
