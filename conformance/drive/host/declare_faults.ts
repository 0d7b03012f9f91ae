/**
 * Which faults the testbed declares for a store.
 *
 * @module
 */
import type { ServerStore } from "../api/define_store.ts";
import { type Fault, FAULTS, requestOf } from "../faults/of_nodes.ts";
import { whyNoInterceptor } from "../testbed/interceptor/launcher.ts";
import { whyNoClockSteps } from "../testbed/clock/wall_clock.ts";
import { whyNoRelay } from "../testbed/relay/relay.ts";
import { missingFeatures, type TestbedOptions } from "../testbed/testbed.ts";
import { nodesOf, tolerancesOf } from "./roles.ts";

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

/** Sorts the faults into available, unavailable and untestable, for a store. */
export async function declareFaults(
  store: ServerStore,
  options: TestbedOptions,
): Promise<DeclaredFaults> {
  const nodes = nodesOf(store).length;
  const usesDisks = store.commitsTo !== "bucket";
  const canRepair = store.repair !== undefined;
  const survivesWipes = canRepair || tolerancesOf(store).wiped !== "none";
  const interceptor = await whyNoInterceptor(options.launcher);
  const features = missingFeatures(options);
  const relay = features.network ?? (nodes > 1 ? await whyNoRelay() : undefined);
  const missing = { ...features, interceptor, relay, clock: interceptor ?? whyNoClockSteps() };
  const capabilities = new Set<string>();
  const unavailable: Record<string, string> = {};
  const untestable: Record<string, string> = {};
  for (const fault of FAULTS) {
    const request = requestOf(fault);
    const ofStore = whyUnavailable(fault, store, nodes, survivesWipes);
    const lacksRepair = needsRepair(fault) && !canRepair;
    const lack = lacksRepair ? WIPES_WITHOUT_REPAIR : fault.needs && missing[fault.needs];
    if (ofStore !== undefined) unavailable[request] = ofStore;
    else capabilities.add(request);
    if (ofStore === undefined && lack !== undefined) untestable[request] = lack;
  }
  if (store.bucket) capabilities.add("intercept").add("release");
  else unavailable["intercept"] = "the store has no `bucket`";
  if (usesDisks) capabilities.add("intercept-call").add("release");
  else unavailable["intercept-call"] = IN_BUCKET;
  if (usesDisks && interceptor !== undefined) untestable["intercept-call"] = interceptor;
  if (nodes > 1) capabilities.add("intercept-message").add("release");
  else unavailable["intercept-message"] = ONE_NODE;
  if (nodes > 1 && relay !== undefined) untestable["intercept-message"] = relay;
  if (nodes > 1) unavailable["load"] = "the store has several nodes";
  else if (store.bucket) unavailable["load"] = "a crash state would lack the state of the bucket";
  else {
    capabilities.add("load");
    if (options.whyNoStrace) untestable["load"] = options.whyNoStrace;
  }
  return { capabilities: [...capabilities], unavailable, untestable };
}

function needsRepair({ effect }: Fault): boolean {
  return effect === "erasure" || effect === "damage";
}

function whyUnavailable(fault: Fault, store: ServerStore, nodes: number, survivesWipes: boolean) {
  if (fault.isOnDisk && store.commitsTo === "bucket") return IN_BUCKET;
  if (fault.isClean && store.close === undefined) return "the store has no `close`";
  const needsPeers = ["network", "relay", "interceptor"].includes(fault.needs ?? "");
  if (nodes === 1 && (needsRepair(fault) || needsPeers)) return ONE_NODE;
  return needsRepair(fault) && !survivesWipes ? "the store has no `repair`" : undefined;
}
