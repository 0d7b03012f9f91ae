/**
 * Draws what happens to a log while one of its readers is away, after a moment, or beside a held
 * transaction. The fixed stories try each of these steps alone, and the drawn stories combine them.
 *
 * @module
 */
import type { Random } from "../../../../checker/mod.ts";
import type { Store } from "../../api/adapter.ts";
import { pick } from "../templates.ts";

/** The number of steps that a round combines. */
const STEPS = 3;

const COMMITS = ["commit 1", "bulk-insert 8", "bulk-delete?"];
const RESTARTS = ["crash all; heal all", "cut-power all?; heal all", "close all?; heal all"];

/**
 * Draws a few steps, after which every node is in service. A kind of step is drawn first, so that a
 * store's many maintenance operations do not crowd out the rest.
 *
 * @param mark If given, a step may be a backtrack to this mark.
 */
export function drawSteps(
  { maintenance }: Pick<Store, "maintenance">,
  random: Random,
  mark?: string,
): string {
  const kinds = [
    COMMITS,
    RESTARTS,
    ["failover?"],
    [...maintenance.map((name) => `maintain v1 ${name}?`), "outgrow-log?"],
    ...mark === undefined ? [] : [[`backtrack v1 ${mark}?`]],
  ];
  const drawn = Array.from({ length: STEPS }, () => pick(random, pick(random, kinds)!));
  return drawn.join("; ");
}

/** Joins the steps of some rounds, which are numbered from 1. */
export function inRounds(length: number, stepsOf: (round: number) => string): string {
  return Array.from({ length }, (_, index) => stepsOf(index + 1)).join("; ");
}
