/**
 * Plants a mutant in the machines of a host: the simulator, or the real cluster.
 *
 * @module
 */
import { enqueueActions } from "xstate";
import type { Machine } from "../../model/checker/mod.ts";
import {
  type Bounds,
  FIRST_EPOCH,
  type MessageOf,
  storageScopes,
  withLsns,
  type WriterContext,
} from "../../model/basics.ts";
import { type Mutant } from "./mutant.ts";
import { replacedRules, type Rule, withRules } from "../designs/design.ts";

/** The machines that a host runs. */
const HOSTED_MACHINES =
  /^(volume|writer|newWriter|recovery|watchdog|segment|layers|membership|replica|clone|controlPlane|failover|archiver|restore)\./;

/** Does a host run the rule of a mutant? None has custom endpoints, or endpoints of instances. */
export function isHosted({ rule, scope }: Pick<Mutant, "rule" | "scope">): boolean {
  return HOSTED_MACHINES.test(rule) && scope !== "failover-endpoints";
}

/**
 * Returns a function that replaces the rules of a design in a machine, and leaves other machines
 * unchanged. The rules of `newWriter` apply to `writer`, the one machine of all writers.
 */
export function mutating(
  design: Partial<Rule>,
  { volume, lal }: Pick<Bounds, "volume" | "lal">,
): (machine: Machine) => Machine {
  const bounds = { ...storageScopes["tiny"]!.bounds, volume, lal };
  const rules = replacedRules(design).map((one) => {
    const rule = one.rule.replace("newWriter.", "writer.");
    return rule === "writer.cutBatch" ? onSubmission(one, bounds) : { ...one, rule };
  });
  return (correct) =>
    rules.reduce(
      (machine, rule) => withRules({ [machine.id]: machine }, bounds, rule)[machine.id]!,
      correct,
    );
}

/**
 * Adapts a mutant of `cutBatch`, which expects a fixed workload, to mini-transactions that clients
 * submit: the mutant gets a workload whose next mini-transaction is the submitted one.
 */
function onSubmission({ replacementFor, ...mutant }: Rule, bounds: Bounds): Rule {
  const replacement = enqueueActions<WriterContext, MessageOf<"submit">, undefined>(
    ({ context: { log, start }, event: { mtr }, enqueue }) => {
      const done = log.slice(start.records.length).filter(({ undoes }) => undoes === undefined);
      const workload = [done.map(({ pg }) => ({ pg })), mtr];
      const isPlanted = mutant.rule.startsWith("writer.") || start.epoch > FIRST_EPOCH;
      if (!isPlanted) return enqueue.assign({ batch: withLsns({ log, start }, mtr) });
      enqueue(replacementFor!({ ...bounds, workload, recovery: { workload } } as never) as never);
    },
  );
  return { ...mutant, rule: "writer.takeBatch", replacement };
}
