/**
 * Which mutants of the five mechanisms and of the hosts `drive model` catches from client values alone.
 *
 * @module
 */
import { CLUSTER_MUTANTS } from "../../../cluster/mutants.ts";
import recorded from "./catches.json" with { type: "json" };

/** The result of driving a mutant with the default options, for a limited time. */
export interface Catch {
  /** The scenario that has failed, or else the one that is likeliest to. */
  readonly scenario?: string;
  /** The rule that was violated, and the number of the scenario's run. Absent if no run failed. */
  readonly rule?: string;
  readonly run?: number;
  /** The processor time of all runs that were made. Unit: seconds. */
  readonly seconds?: number;
}

/** The recorded results by mutant. `record_catches.ts` records them again. */
export const CATCHES: Readonly<Record<string, Catch>> = recorded;

const PLACEMENT = "it chooses another instance, which has the same data";
const BILLING = "it changes only how much space is used or charged";

/** The mutants that cannot harm a client, each with the reason. Any other counts as harmful. */
export const HARMLESS: Readonly<Record<string, string>> = {
  "acknowledged-again": "a client takes the first answer, which is right",
  "highest-tier-promoted": PLACEMENT,
  "size-ignored": PLACEMENT,
  "readers-led-to-the-writer": PLACEMENT,
  "promoted-reader-stays-in-a-custom-endpoint": PLACEMENT,
  "newcomer-left-out-of-the-rest": PLACEMENT,
  "custom-endpoint-falls-back-to-the-writer": PLACEMENT,
  "instance-endpoint-follows-the-writer": PLACEMENT,
  "pages-of-the-deleted-stay": BILLING,
  "shared-pages-charged-to-each": BILLING,
  "clone-limit-ignored": BILLING,
  "clone-rewound-to-before-its-birth": "it allows a backtrack that Aurora rejects, to a true state",
};

/** Returns `caught` with the scenario, or `harmless` or `missed` with the reason. */
export function catchResultOf(
  { name, rule = "" }: { readonly name: string; readonly rule?: string },
): readonly [result: string, detail: string] {
  const { scenario, rule: broken, run, seconds } = CATCHES[name] ?? {};
  if (broken) return ["caught", `by run ${run} of ${scenario}: ${broken}`];
  if (name in HARMLESS) return ["harmless", HARMLESS[name]!];
  if (!(name in CLUSTER_MUTANTS)) {
    return ["missed", `\`drive model\` plants no bug in the machine \`${rule.split(".")[0]}\``];
  }
  if (seconds === undefined) return ["missed", "it has not been run"];
  return ["missed", `no run showed harm in ${seconds} s`];
}
