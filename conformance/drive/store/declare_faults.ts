/**
 * Which faults the testbed declares for a store.
 *
 * @module
 */
import { type Fault, FAULTS, requestOf } from "../faults/mod.ts";
import { missingFeatures, type TestbedOptions } from "../testbed/testbed.ts";

/** The parts of a hello that concern faults, each by the name of the request. */
export interface DeclaredFaults {
  /** The faults that the store can have, on any machine. */
  readonly capabilities: readonly string[];
  /** For each other fault, what the store lacks. */
  readonly unavailable: Readonly<Record<string, string>>;
  /** For some of the capabilities, what this machine lacks. */
  readonly untestable: Readonly<Record<string, string>>;
}

/** Sorts the faults for a store with a number of nodes. */
export function declareFaults(
  nodes: number,
  canRepair: boolean,
  options: TestbedOptions,
): DeclaredFaults {
  const missing = missingFeatures(options);
  const capabilities = new Set<string>();
  const unavailable: Record<string, string> = {};
  const untestable: Record<string, string> = {};
  for (const fault of FAULTS) {
    const request = requestOf(fault);
    const ofStore = whyUnavailable(fault, nodes, canRepair);
    const ofMachine = fault.needs && missing[fault.needs];
    if (ofStore !== undefined) unavailable[request] = ofStore;
    else capabilities.add(request);
    if (ofStore === undefined && ofMachine !== undefined) untestable[request] = ofMachine;
  }
  return { capabilities: [...capabilities], unavailable, untestable };
}

function whyUnavailable({ effect, needs }: Fault, nodes: number, canRepair: boolean) {
  const needsRepair = effect === "erasure" || effect === "damage";
  if (nodes === 1 && (needsRepair || needs === "network")) return "the store has one node";
  return needsRepair && !canRepair ? "the store has no `repair`" : undefined;
}
