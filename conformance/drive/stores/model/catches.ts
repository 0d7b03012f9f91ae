/**
 * Which mutants of the five mechanisms `drive model` catches from client values alone.
 *
 * @module
 */
import type { Mutant } from "../../../../spec/mod.ts";
import { MISCONFIGURATIONS } from "./mod.ts";
import recorded from "./catches.json" with { type: "json" };

/** The result of driving a mutant with the default budget. */
export interface Catch {
  /** A scenario that failed; absent if none failed. */
  readonly scenario?: string;
  readonly rule?: string;
  /** The runs of that scenario up to its failure, or of all scenarios if none failed. */
  readonly runs: number;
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
export function catchResultOf({ name, rule }: Mutant): readonly [result: string, detail: string] {
  const { scenario, rule: broken, runs } = CATCHES[name] ?? {};
  if (scenario) return ["caught", `by run ${runs} of ${scenario}: ${broken}`];
  if (name in HARMLESS) return ["harmless", HARMLESS[name]!];
  if (!(name in MISCONFIGURATIONS)) {
    return ["missed", `\`drive model\` plants no bug in the machine \`${rule.split(".")[0]}\``];
  }
  if (runs === undefined) return ["missed", "it has not been run"];
  return ["missed", `none of ${runs} runs showed harm`];
}
