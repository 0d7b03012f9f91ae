/**
 * A model checker for systems of XState 5 machines. See `docs/library.md`.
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
  ModelError,
  type Move,
  stateProperties,
  strongEach,
  type System,
  weakEach,
} from "../../model/checker/mod.ts";
