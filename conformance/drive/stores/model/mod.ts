/**
 * The adapter of the model: the XState machines as a simulated cluster, in virtual time.
 *
 * @module
 */
import { placedGroups } from "../../../../model/simulation/mod.ts";
import { hostedMutants, mutating } from "../../../../spec/hosting.ts";
import type { Adapter, Hello, Reply } from "../../api/adapter.ts";
import type { Task } from "./engine.ts";
import { ACTION_MS, SimulatedStore } from "./store.ts";

/** Matches the rules of the machines that this adapter runs. Other mutants would have no effect. */
const MACHINES = /^(volume|writer|newWriter|recovery|segment|membership|replica|clone|pages)\./;

const SIMULATED = hostedMutants.filter(({ rule }) => MACHINES.test(rule));

/** The mutants that this adapter can run, each with a summary of its bug. */
export const MISCONFIGURATIONS: Readonly<Record<string, string>> = Object.fromEntries(
  SIMULATED.map(({ name, summary }) => [name, summary]),
);

/** The faults that the simulated cluster lacks, each with the reason. */
const UNAVAILABLE = {
  "fill-disk": "a write to a disk never fails in the model",
  "fail-sync": "a write to a disk never fails in the model",
  damage: "the simulated cluster neither damages nor scrubs blocks",
};

/** Makes an adapter for the model, or for the mutant that `misconfig` names. */
export function open({ misconfig }: { misconfig?: string }): Adapter {
  const mutant = SIMULATED.find(({ name }) => name === misconfig);
  const shape = { volume: { groups: { p1: "sixCopies" } }, lal: 1n } as const;
  const { p1 } = placedGroups({ ...shape, ...mutant && { mutate: mutating(mutant, shape) } });
  const hello: Hello = {
    name: mutant ? `model with ${mutant.name}` : "model",
    nodes: p1!.members.map(({ segment, az }) => ({ name: segment, az: az! })),
    // Aurora's limit: a writer and 15 replicas. The model starts an instance when it needs one.
    instances: 16,
    tolerates: { down: "az", wiped: "az+1" },
    unavailable: UNAVAILABLE,
    replicas: true,
    maintenance: ["gc"],
    transactionSize: 3,
    clients: 3,
    timeoutSeconds: 0.4,
    recoverySeconds: 10,
  };
  let store: SimulatedStore;
  const act = (task: Task, outcome: Reply["outcome"]) =>
    store.start(task, ACTION_MS, () => ({ outcome, error: "timed out" }));
  return {
    hello: () => hello,
    reset(request) {
      store = new SimulatedStore(request, mutant);
      return { outcome: "ok" };
    },
    tick: ({ ms }) => store.tick(ms),
    events: () => ({ outcome: "ok", events: store.events }),
    transact: (request) => store.transact(request),
    writer: () => ({ outcome: "ok", node: store.writer }),
    crash: ({ node }) => store.harm(node, "crash"),
    "cut-power": ({ node }) => store.cutPower(node),
    pause: ({ node }) => store.harm(node, "pause"),
    isolate: ({ node }) => store.harm(node, "isolate"),
    partition: (request) => store.partition(request),
    wipe: ({ node }) => store.wipe(node),
    restart: ({ node }) => store.restore(node),
    heal: ({ node }) => store.restore(node),
    "remove-member": ({ node }) => store.removeMember(node),
    "add-member": ({ node }) => store.addMember(node),
    failover: () => store.failOver(),
    mark: (request) => act(store.mark(request), "unknown"),
    backtrack: (request) => act(store.backtrack(request), "unknown"),
    clone: (request) => act(store.clone(request), "failed"),
    delete: ({ volume }) => act(store.delete(volume), "failed"),
    maintain: ({ volume }) => act(store.collectGarbage(volume), "failed"),
  };
}
