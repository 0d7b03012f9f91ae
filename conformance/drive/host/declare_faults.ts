/**
 * Which faults the testbed declares for a store.
 *
 * @module
 */
import { type Fault, FAULTS, requestOf } from "../testbed/faults/mod.ts";
import { whyNoGate } from "../testbed/gate/gate.ts";
import { missingFeatures, type TestbedOptions } from "../testbed/testbed.ts";

/** The parts of a hello that concern faults, each by the name of the request. */
export interface DeclaredFaults {
  /** The faults that the store can have, on any machine. */
  readonly capabilities: readonly string[];
  /** For each other fault, what the store lacks. */
  readonly unavailable: Readonly<Record<string, string>>;
  /** For some of the capabilities, what this machine or the store's file lacks to test them. */
  readonly untestable: Readonly<Record<string, string>>;
}

const IN_BUCKET = "the store keeps its data in a bucket";
const CLAIM_WITHOUT_REPAIR = "the store claims `tolerates.wiped`, and needs `repair` to test that";

/** Sorts the faults for a store with a number of nodes. */
export async function declareFaults(
  nodes: number,
  { canRepair, claimsWipes, hasBucket, canClose }: Readonly<
    Record<"canRepair" | "claimsWipes" | "hasBucket" | "canClose", boolean>
  >,
  options: TestbedOptions,
): Promise<DeclaredFaults> {
  const missing = missingFeatures(options);
  const capabilities = new Set<string>();
  const unavailable: Record<string, string> = {};
  const untestable: Record<string, string> = {};
  for (const fault of FAULTS) {
    const request = requestOf(fault);
    const ofStore = hasBucket && fault.isOnDisk
      ? IN_BUCKET
      : fault.isClean && !canClose
      ? "the store has no `close`"
      : whyUnavailable(fault, nodes, canRepair || claimsWipes);
    const lacksRepair = needsRepair(fault) && !canRepair;
    const lack = lacksRepair ? CLAIM_WITHOUT_REPAIR : fault.needs && missing[fault.needs];
    if (ofStore !== undefined) unavailable[request] = ofStore;
    else capabilities.add(request);
    if (ofStore === undefined && lack !== undefined) untestable[request] = lack;
  }
  if (hasBucket) capabilities.add("intercept").add("release");
  else unavailable["intercept"] = "the store has no `bucket`";
  if (nodes > 1 || hasBucket) {
    unavailable["load"] = hasBucket ? IN_BUCKET : "the store has several nodes";
    unavailable["intercept-call"] = unavailable["load"];
  } else {
    capabilities.add("load").add("intercept-call").add("release");
    const lack = await whyNoGate(options.launcher);
    if (lack !== undefined) untestable["intercept-call"] = lack;
    if (options.whyNoStrace) untestable["load"] = options.whyNoStrace;
  }
  return { capabilities: [...capabilities], unavailable, untestable };
}

function needsRepair({ effect }: Fault): boolean {
  return effect === "erasure" || effect === "damage";
}

function whyUnavailable(fault: Fault, nodes: number, survivesWipes: boolean) {
  if (nodes === 1 && (needsRepair(fault) || fault.needs === "network")) {
    return "the store has one node";
  }
  return needsRepair(fault) && !survivesWipes ? "the store has no `repair`" : undefined;
}
