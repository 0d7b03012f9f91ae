/**
 * The free walk, in which any fault, repair or operation may follow any other. It is pulled towards a bare
 * quorum, because there the store commits and the next fault matters.
 *
 * @module
 */
import { allBut, WRITER } from "../schedule/node_sets.ts";
import { HEAL_ALL, type Step } from "../schedule/step.ts";
import type { Draft } from "./draft.ts";

/** The step that waits for some commits. */
export const commitStep = (count: number): Step => ({ do: "commit", count });

/** A fault comes, and the nodes that were away return at once. So the next quorum has a node that lags. */
export function exchangeFault(draft: Draft, fault: Step | undefined): void {
  if (fault === undefined) return;
  // The writer is hit first, so that it cannot bring the returning nodes up to date.
  if (fault.on === WRITER) draft.add(fault, { do: "heal", on: allBut(WRITER) });
  else draft.add(HEAL_ALL, fault);
}

function changeFaults(draft: Draft): void {
  const addFault = () => draft.add(draft.propose("fault"));
  const repair = () => draft.add(draft.propose("repair"));
  if (draft.away.length === 0) {
    if (draft.chance(draft.pace.faults)) addFault();
  } else if (draft.chance(draft.isTolerated ? 0.3 : 0.85)) repair();
  else if (draft.isTolerated && draft.chance(0.5)) exchangeFault(draft, draft.propose("fault"));
  else addFault();
}

function operate(draft: Draft): void {
  const operation = draft.propose("operation");
  if (operation && draft.chance(0.25)) draft.withoutClients(() => draft.add(operation));
  else draft.add(operation);
}

/** Adds some moves. Each changes the faults, may have an operation, and mostly lets the clients work. */
export function walk(draft: Draft, moves: number): void {
  for (let nth = 0; nth < moves; nth++) {
    changeFaults(draft);
    if (draft.isSilent) {
      // Nodes that run without a quorum still change their state, for example by raising their terms.
      if (draft.chance(0.15)) draft.pause();
      continue;
    }
    if (draft.chance(0.2)) draft.add(draft.propose("load"));
    if (draft.chance(draft.pace.operations)) operate(draft);
    if (draft.chance(0.85)) draft.pause();
  }
}

/** Adds what happens in the middle of an episode: a short walk, or another episode. */
export function meanwhile(draft: Draft): void {
  const isEpisode = draft.away.length === 0 && draft.chance(0.35) && draft.addEpisode();
  if (!isEpisode) walk(draft, draft.upTo(3));
}

/** Draws a step of one of the run's operations, if that is possible now. */
export function proposeOperation(draft: Draft, verb: string): Step | undefined {
  return draft.propose("operation", ({ name }) => name === verb);
}

/** Ends every fault, and all else that has a repair. */
export function repairAll(draft: Draft): void {
  draft.add(HEAL_ALL);
  for (let step = draft.propose("repair"); step; step = draft.propose("repair")) draft.add(step);
}
