/**
 * The mutants that a cluster can run: those of its machines, and those of its hosts.
 *
 * @module
 */
import type { Lsn } from "../../model/protocol/mod.ts";
import { hostedMutants, isHosted, mutating } from "../../spec/hosting.ts";
import { HOST_CONTRACT, type HostContract } from "./contract.ts";
import { LAYOUT } from "./directory.ts";
import type { HostRules } from "./host/host.ts";

/** A breach of the hosts' contract. */
interface HostMutant {
  readonly name: string;
  readonly summary: string;
  readonly breach: Partial<HostContract>;
}

const { volatile } = HOST_CONTRACT;

/** A mutant for each rule of the contract whose breach loses data, serves wrong data or stalls. */
export const HOST_MUTANTS: readonly HostMutant[] = [
  {
    name: "send-before-sync",
    summary: "A process sends the messages of a turn, and then syncs its disk.",
    breach: {
      endTurn({ sync, send }) {
        send();
        sync();
      },
    },
  },
  {
    name: "hot-log-not-saved",
    summary: "A storage node does not save which records its segments have above their cold logs.",
    breach: { volatile: { ...volatile, segment: { ...volatile["segment"], hotLog: [] } } },
  },
  {
    name: "damaged-pages-served",
    summary: "A storage node checks no sums, and goes on with a damaged disk.",
    breach: { checksumOf: () => 0 },
  },
  {
    name: "short-gossip-claims-the-run",
    summary: "A message of gossip has the bytes of only the first records that it names.",
    breach: { endOfRun: ({ wanted }) => wanted },
  },
  {
    name: "baseline-keeps-old-pages",
    summary: "A storage node keeps its old version of a page that is empty in a baseline.",
    breach: { endBaseline() {} },
  },
  {
    name: "backtrack-dated-too-early",
    summary: "A backtrack takes effect in the backup just before the first commit that it annuls.",
    breach: { dateSeal: ({ atVdl }) => atVdl() },
  },
];

const MACHINE_MUTANTS = hostedMutants.filter(isHosted);

/** The summary of each mutant, by its name. */
export const CLUSTER_MUTANTS: Readonly<Record<string, string>> = Object.fromEntries(
  [...MACHINE_MUTANTS, ...HOST_MUTANTS].map(({ name, summary }) => [name, summary]),
);

/** A recovery that misses the last mark waits for other segments, which would mask a mutant's loss. */
const WITHOUT_MARK_CHECK = { rule: "recovery.lacksLastMark", replacement: () => false };

/** The rules of a cluster with a mutant. `lal` is the cluster's LSN Allocation Limit. */
export function rulesWith(mutant: string, lal: Lsn): HostRules {
  const ofMachine = MACHINE_MUTANTS.find(({ name }) => name === mutant);
  const ofHost = HOST_MUTANTS.find(({ name }) => name === mutant);
  return {
    mutate: mutating({ ...WITHOUT_MARK_CHECK, also: ofMachine }, { volume: LAYOUT, lal }),
    contract: { ...HOST_CONTRACT, ...ofHost?.breach },
  };
}
