/**
 * Plants a mutant in the machines of a host: the simulator, or the real cluster.
 *
 * @module
 */
import { enqueueActions } from "xstate";
import type { Machine } from "../../checker/mod.ts";
import {
  type Bounds,
  FIRST_EPOCH,
  type MessageOf,
  storageScopes,
  withLsns,
  type WriterContext,
} from "../../model/basics.ts";
import { type Mutant, type Rule, withMutant } from "./mutant.ts";

/** The machines that a host runs. */
const HOSTED_MACHINES =
  /^(volume|writer|newWriter|recovery|watchdog|segment|layers|membership|replica|clone|controlPlane|failover|archiver|restore)\./;

/** Does a host run the rule of a mutant? None has custom endpoints, or endpoints of instances. */
export function isHosted({ rule, scope }: Pick<Mutant, "rule" | "scope">): boolean {
  return HOSTED_MACHINES.test(rule) && scope !== "failover-endpoints";
}

/**
 * Returns a function that applies a mutant to the machine that it targets, and leaves other
 * machines unchanged. `newWriter` mutants target `writer`, the one machine of all writers.
 */
export function mutating(
  mutant: Rule,
  { volume, lal }: Pick<Bounds, "volume" | "lal">,
): (machine: Machine) => Machine {
  const bounds = { ...storageScopes["tiny"]!.bounds, volume, lal };
  const rule = mutant.rule.replace("newWriter.", "writer.");
  const { also, ...own } = mutant;
  return (correct) => {
    const machine = also ? mutating(also, bounds)(correct) : correct;
    if (!rule.startsWith(`${machine.id}.`)) return machine;
    const planted = rule === "writer.cutBatch" ? onSubmission(own, bounds) : { ...own, rule };
    return withMutant({ [machine.id]: machine }, bounds, planted)[machine.id]!;
  };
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
