/**
 * The adapter of `drive model`: the reference cluster in virtual time, with its real hosts and SQLite.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";
import type { Lsn } from "../../../../model/protocol/mod.ts";
import { CORRECT_RULES, type HostRules } from "../../../cluster/host/host.ts";
import { rulesWith } from "../../../cluster/mutants.ts";
import { VirtualCluster } from "../../../cluster/simulation/cluster.ts";
import { drawParameters } from "../../../cluster/simulation/parameters.ts";
import type { Adapter, Hello, Reply, Requests } from "../../api/adapter.ts";
import { CLUSTER_DECLARATIONS, CLUSTER_INSTANCES, LONG_WINDOW } from "../cluster/operator.ts";
import { VirtualStore } from "./store.ts";

/** The options of the suite that cost a simulation little, and that `drive model` therefore has. */
export const MODEL_DEFAULTS = { damageFiles: true, workload: { maxValueSize: 20_000 } } as const;

const OK: Reply = { outcome: "ok" };

const HELLO: Omit<Hello, "name"> = {
  ...CLUSTER_DECLARATIONS,
  instances: CLUSTER_INSTANCES,
  unavailable: {
    "fill-disk": "a write to a simulated disk never fails",
    "fail-sync": "a write to a simulated disk never fails",
  },
  maintenance: ["gc"],
  deletes: true,
  transactionSize: 8,
};

/**
 * The backups of a run with restores to a time. A short retention would let go of the moments. Each failed
 * request costs the archiver a timeout, which is longer than the declared lag.
 */
const RESTORABLE = { retention: LONG_WINDOW, bucketFailures: 0 };

/** Starts a run. `rulesFor` gets the LSN Allocation Limit that the seed has drawn. */
async function start(
  { volume, seed, faults }: Requests["reset"],
  rulesFor: (lal: Lsn) => HostRules,
) {
  const random = new Random(seed);
  const parameters = drawParameters(random);
  const rules = rulesFor(parameters.limits.lal);
  const backups = faults.includes("restore") && RESTORABLE;
  const options = { ...parameters, ...backups, ...rules, seed: random.next(), firstVolume: volume };
  const store = new VirtualStore(await VirtualCluster.create(options), random);
  await store.start();
  return store;
}

/**
 * Starts a run with a mutant. `drive` takes a store that never commits for a broken adapter. So a mutant
 * under which no table can be created comes like a bad upgrade: with each actor that starts after that.
 */
async function startWith(mutant: string, request: Requests["reset"]): Promise<VirtualStore> {
  try {
    return await start(request, (lal) => rulesWith(mutant, lal));
  } catch {
    let isPlanted = false;
    const store = await start(request, (lal) => {
      const { mutate, contract } = rulesWith(mutant, lal);
      return { contract, mutate: (machine) => isPlanted ? mutate(machine) : machine };
    });
    isPlanted = true;
    return store;
  }
}

/** Makes an adapter for the cluster, or for the cluster with one of `CLUSTER_MUTANTS`. */
export function open({ mutant }: { readonly mutant?: string | undefined } = {}): Adapter {
  let store: VirtualStore;
  const close = () => store?.cluster[Symbol.dispose]();
  return {
    hello: () => ({ ...HELLO, name: mutant ? `model with ${mutant}` : "model" }),
    close,
    async reset(request) {
      close();
      store = await (mutant ? startWith(mutant, request) : start(request, () => CORRECT_RULES));
      return OK;
    },
    async tick({ ms }) {
      await store.tick(ms);
      // A restart would hide the bug. Under a mutant, it is for the checks to find the harm.
      const [error] = store.cluster.errors;
      if (error !== undefined && mutant === undefined) throw error;
      return OK;
    },
    events: () => ({ ...OK, events: store.cluster.traces() }),
    transact: (request) => store.transact(request),
    writer: (request) => store.writer(request),
    crash: ({ node }) => store.harm(node, (cluster) => cluster.kill(node)),
    pause: ({ node }) => store.harm(node, (cluster) => cluster.pause(node)),
    "cut-power": ({ node }) => store.cutPower(node),
    "slow-sync": ({ node }) => store.slowDown(node),
    "step-clock"({ node, offset }) {
      store.cluster.setClock(node, 1000 * offset);
      return OK;
    },
    isolate: ({ node }) => store.isolate(node),
    partition: (request) => store.partition(request),
    wipe: ({ node }) => store.empty(node, (cluster) => cluster.wipe(node)),
    damage: ({ node, seed }) => store.empty(node, (cluster) => cluster.damage(node, seed)),
    restart: ({ node }) => store.restore(node),
    heal: ({ node }) => store.restore(node),
    "add-member": ({ node }) => store.restore(node),
    "remove-member": ({ node }) => store.removeMember(node),
    failover: () => store.act(() => store.operator.failOver()),
    mark: (request) => store.act(() => store.mark(request)),
    expire: (request) => store.act(() => store.operator.ask("expire", request)),
    backtrack: (request) => store.act(() => store.operator.backtrack(request)),
    clone: (request) => store.act(() => store.operator.clone(request)),
    restore: (request) => store.act(() => store.restoreToTime(request)),
    archiver({ runs }) {
      store.cluster.bucket.isDown = !runs;
      return OK;
    },
    "hide-object": (request) => store.hideObject(request),
    delete: (request) => store.act(() => store.operator.delete(request)),
    maintain: (request) => store.act(() => store.operator.collect(request)),
  };
}
