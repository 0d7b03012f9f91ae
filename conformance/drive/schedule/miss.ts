/**
 * Why a step of a schedule did not happen.
 *
 * @module
 */
import type { Reply } from "../api/adapter.ts";
import { type Step, stepText } from "./step.ts";

/** Why a step did not happen. */
export interface Miss {
  /**
   * - `unsupported`: the store does not declare that it can take the step now.
   * - `impossible`: the run so far rules the step out, such as a backtrack to a missing mark.
   * - `failed`, `unknown`: the adapter replied with this outcome.
   */
  readonly kind: "unsupported" | "impossible" | "failed" | "unknown";
  readonly reason: string;
}

/** A step of a run that did not happen. */
export interface MissedStep extends Miss {
  readonly step: Step;
  /** The faults and operations of the step, as reports count them. */
  readonly actions: readonly string[];
  /** True if the store was asked for the step while no node had a fault. */
  readonly wasPromised: boolean;
}

/** Says which step did not happen, and why. */
export function missText({ step, reason }: MissedStep): string {
  return `"${stepText(step)}" did not happen: ${reason}`;
}

/** Begins the reason why an operation may fail beside a held transaction, or a stopped archiver. */
export const REJECTED_BESIDE = "the store rejects this beside";

/** A step that the run so far rules out. */
export const impossible = (reason: string): Miss => ({ kind: "impossible", reason });

/** A step that the store does not declare it can take. */
export const unsupported = (reason: string): Miss => ({ kind: "unsupported", reason });

/** Why a request took no effect, unless its reply is `ok`. */
export function missOf({ outcome, error }: Reply): Miss | undefined {
  if (outcome === "ok") return undefined;
  return { kind: outcome, reason: `the store answered "${outcome}"${error ? `: ${error}` : ""}` };
}

/**
 * Says why requests to several nodes did not all succeed, or returns undefined if they did. If the
 * reasons differ, each gets a line with the names of its nodes.
 *
 * @param replies The reply of each node, in the order of `nodes`.
 */
export function missOfNodes(nodes: readonly string[], replies: readonly Reply[]): Miss | undefined {
  const misses = replies.map(missOf);
  const first = misses.find(Boolean);
  const byReason = Map.groupBy(nodes, (_, i) => misses[i]?.reason);
  byReason.delete(undefined);
  if (byReason.size < 2) return first;
  const lines = [...byReason].map(([reason, some]) => `${some.join(", ")}: ${reason}`);
  return { ...first!, reason: lines.join("\n") };
}

/** Was the store asked for a step, and did not carry it out? */
export function isRefusal(miss: Miss | undefined): boolean {
  return miss?.kind === "failed" || miss?.kind === "unknown";
}
