/**
 * What runs the code of the nodes.
 *
 * @module
 */
import type { NodeClocks, NodeEffect, NodeInput } from "../api/contract.ts";

/** The node that takes a step. */
export interface Stepper extends NodeClocks {
  /** The index of the node in the store. */
  readonly index: number;
}

/** The nodes of one run. */
export interface HostedRun {
  /** Takes one step. Throws a `ContractError` if the node breaks the contract. */
  step(node: Stepper, input: NodeInput): Promise<readonly NodeEffect[]>;
  /** Ends the run. Returns an error that a node has raised outside its steps, if there is one. */
  end(): Promise<string | undefined>;
}

/** Hosts one run after another. */
export interface NodeHost extends AsyncDisposable {
  /** How many runs it can host at the same time. */
  readonly width: number;
  /** @param isWatched Whether to look for uses of the real clock, which takes time. */
  open(seed: number, isWatched: boolean): HostedRun;
}
