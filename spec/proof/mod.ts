/**
 * The proof for systems of any size: its rules and theorems, the solver queries, and the check that
 * the machines obey the rules (the "tie"). See `docs/proof.md`.
 *
 * @module
 */
export { type Binding, evaluatorOf, type Value, type World } from "./evaluate.ts";
export { type Obligation, obligations } from "./obligations.ts";
export { ASSUMPTIONS, QUORUMS_MEET, RULES, START, type Statement } from "./rules.ts";
export {
  type Breach,
  ONE_TAIL,
  REPLACEMENT,
  runIn,
  runScript,
  simplestRunScript,
  type SmallRun,
  WORLDS,
  worldWithout,
} from "./small_world.ts";
export { NOT_PROVED, THEOREMS } from "./theorems.ts";
export { CHECKED, COVERED, PRESUPPOSITIONS } from "./tie.ts";
export { tieOfScope } from "./tie_of_scopes.ts";
