/**
 * Which faults the testbed declares for a store.
 *
 * @module
 */
import { type Fault, FAULTS, requestOf } from "../faults/of_nodes.ts";
import { whyNoInterceptor } from "../testbed/interceptor/interceptor.ts";
import { whyNoRelay } from "../testbed/relay/relay.ts";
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

const ONE_NODE = "the store has one node";
const IN_BUCKET = "the store commits to its bucket";
const WIPES_WITHOUT_REPAIR =
  "the store declares `tolerates.wiped`, and needs `repair` to test that";

/** What decides which faults a store can have. */
type Traits = Readonly<
  Record<"canRepair" | "toleratesWipes" | "hasBucket" | "usesDisks" | "canClose", boolean>
>;

/** Sorts the faults into available, unavailable and untestable, for a store with a number of nodes. */
export async function declareFaults(
  nodes: number,
  { canRepair, toleratesWipes, hasBucket, usesDisks, canClose }: Traits,
  options: TestbedOptions,
): Promise<DeclaredFaults> {
  const interceptor = usesDisks ? await whyNoInterceptor(options.launcher) : undefined;
  const features = missingFeatures(options);
  const relay = features.network ?? (nodes > 1 ? await whyNoRelay() : undefined);
  const missing = { ...features, interceptor, relay };
  const capabilities = new Set<string>();
  const unavailable: Record<string, string> = {};
  const untestable: Record<string, string> = {};
  for (const fault of FAULTS) {
    const request = requestOf(fault);
    const ofStore = !usesDisks && fault.isOnDisk
      ? IN_BUCKET
      : fault.isClean && !canClose
      ? "the store has no `close`"
      : whyUnavailable(fault, nodes, canRepair || toleratesWipes);
    const lacksRepair = needsRepair(fault) && !canRepair;
    const lack = lacksRepair ? WIPES_WITHOUT_REPAIR : fault.needs && missing[fault.needs];
    if (ofStore !== undefined) unavailable[request] = ofStore;
    else capabilities.add(request);
    if (ofStore === undefined && lack !== undefined) untestable[request] = lack;
  }
  if (hasBucket) capabilities.add("intercept").add("release");
  else unavailable["intercept"] = "the store has no `bucket`";
  if (usesDisks) capabilities.add("intercept-call").add("release");
  else unavailable["intercept-call"] = IN_BUCKET;
  if (interceptor !== undefined) untestable["intercept-call"] = interceptor;
  if (nodes > 1) capabilities.add("intercept-message").add("release");
  else unavailable["intercept-message"] = ONE_NODE;
  if (nodes > 1 && relay !== undefined) untestable["intercept-message"] = relay;
  if (nodes > 1) unavailable["load"] = "the store has several nodes";
  else if (hasBucket) unavailable["load"] = "a crash state would lack the state of the bucket";
  else {
    capabilities.add("load");
    if (options.whyNoStrace) untestable["load"] = options.whyNoStrace;
  }
  return { capabilities: [...capabilities], unavailable, untestable };
}

function needsRepair({ effect }: Fault): boolean {
  return effect === "erasure" || effect === "damage";
}

function whyUnavailable(fault: Fault, nodes: number, survivesWipes: boolean) {
  const needsPeers = ["network", "relay", "interceptor"].includes(fault.needs ?? "");
  if (nodes === 1 && (needsRepair(fault) || needsPeers)) return ONE_NODE;
  return needsRepair(fault) && !survivesWipes ? "the store has no `repair`" : undefined;
}
