/**
 * The reference cluster with a bug in its machines or its hosts.
 *
 * @module
 */
import { download } from "../../../cli/programs.ts";
import { CLUSTER_MUTANTS } from "../../../cluster/mutants.ts";
import type { StoreDefinition } from "../../api/define_store.ts";
import { referenceCluster } from "./mod.ts";

// A store's file is loaded once outside the testbed, whose nodes cannot download their packages.
await download(["mutated_node"]);

/** The stores that `--mutant` selects. */
export const MUTATED_CLUSTERS: Readonly<Record<string, StoreDefinition>> = Object.fromEntries(
  Object.keys(CLUSTER_MUTANTS).map((mutant) => [mutant, referenceCluster(mutant)]),
);
