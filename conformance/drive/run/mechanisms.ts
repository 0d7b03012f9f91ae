/**
 * Which of the five mechanisms a run has used.
 *
 * @module
 */
import { type Mechanism, MECHANISMS } from "../../../spec/mechanisms.ts";
import { hasMechanism } from "../schedule/mechanisms.ts";
import type { Operator } from "./operator.ts";

/** The kind that a moment and its restores have in the history. */
export const KIND_OF_MOMENTS = "time";

/** What a run counts besides its actions: each restore that a gap in the archive excuses. */
export const REFUSED_RESTORE = "refused-restore";

/** What counts as evidence of a mechanism. */
export interface Evidence {
  /** Which events of the operator's requests count. */
  readonly type: "ok" | "invoke";
  /** The last history line that counts. */
  readonly until: number;
  /** True to count failover although there was no new writer. */
  readonly hasLostWriter: boolean;
}

/** The mechanisms of which a run has evidence. */
export function mechanismsOf(
  { session: { recorder: { history }, connection: { store } }, nodes }: Operator,
  { type, until, hasLostWriter }: Evidence,
): Mechanism[] {
  const requests = history.actions.filter((one) => one.type === type && one.line <= until);
  const has = (verb: string) => requests.some(({ f }) => f === verb);
  const evidence: Record<Mechanism, boolean> = {
    "quorum writes": nodes.hitSomeAt < until || has("remove-member"),
    "ordered commit": true,
    // A request that has left the writer as it was may be to blame, but is no evidence of a failover.
    failover: type === "invoke" && has("failover") || nodes.mayHaveNewWriter(until) ||
      hasLostWriter,
    backtrack: has("backtrack") || requests.some(({ f, mark }) => f === "clone" && mark),
    clones: requests.some(({ f, kind }) => f === "clone" && kind !== KIND_OF_MOMENTS),
  };
  return MECHANISMS.filter((mechanism) => evidence[mechanism] && hasMechanism(store, mechanism));
}
