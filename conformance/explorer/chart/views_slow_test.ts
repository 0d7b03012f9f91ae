import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import {
  type ActorStep,
  actorStepsOf,
  explore,
  stateProperties,
} from "../../../model/checker/mod.ts";
import type { SegmentContext } from "../../../model/mod.ts";
import {
  clusterOptionsOf,
  FULL,
  type Plan,
  Scheduler,
  SimulatedCluster,
} from "../../../model/simulation/mod.ts";
import { systemOfScope } from "../../../spec/verification.ts";
import { recordView, type View } from "./views.ts";

type Visit = (step: ActorStep) => void;

/** Calls `visit` for each step of an actor that the search of a scope makes. */
function search(scope: string, visit: Visit): void {
  const none = stateProperties({});
  const { complete } = explore(systemOfScope(scope), {
    properties: {
      ...none,
      onTransition(transition, ...rest) {
        actorStepsOf(transition).forEach(visit);
        return none.onTransition(transition, ...rest);
      },
    },
  });
  assert(complete, scope);
}

/** A small cluster that often backtracks and fails over, and whose window moves quickly. */
const REWINDING: Plan = {
  ...FULL,
  groups: 1,
  copies: 3,
  lal: 3,
  window: 2,
  replicas: 0,
  rates: { loss: 100, backtrack: 20, failover: 10 },
};

/** Calls `visit` for each step of an actor in a random run of the simulated cluster. */
function simulate(seed: number, visit: Visit): void {
  const observer = { onStep: (_: unknown, step: ActorStep) => visit(step), onEvent() {} };
  const scheduler = new Scheduler(
    new SimulatedCluster(clusterOptionsOf(REWINDING), observer),
    REWINDING,
    seed,
  );
  for (let steps = 0; steps < 3000; steps++) scheduler.step();
}

/** Lists every change of a view's state that a machine makes in the steps that `run` visits. */
function changesIn<Context, Item>(
  view: View<Context, Item>,
  machine: string,
  itemsOf: (context: Context) => readonly Item[],
  run: (visit: Visit) => void,
): string[] {
  const changes = new Set<string>();
  run(({ machine: id, before, event, after }) => {
    if (id !== machine) return;
    for (const item of [...itemsOf(before.context), ...itemsOf(after.context)]) {
      const source = view.stateOf(before.context, item);
      const target = view.stateOf(after.context, item);
      if (source && target && source !== target) changes.add(`${source} ${event.type} ${target}`);
    }
  });
  return [...changes].sort();
}

function arrowsOf({ root }: Pick<View<never, never>, "root">): string[] {
  return root.states.flatMap(({ transitions }) => transitions)
    .map(({ source, event, targets }) => `${source} ${event} ${targets}`).sort();
}

it("the arrows in the view of a record are exactly the changes that segments make in backtracks", () => {
  const records = ({ hotLog, hidden, inBlocks }: SegmentContext) =>
    [...hotLog, ...hidden, ...inBlocks].map(({ lsn }) => lsn);
  const changes = changesIn(recordView, "segment", records, (visit) => {
    search("backtrack-forward", visit);
    for (const seed of [1, 2, 3]) simulate(seed, visit);
  });
  assertEquals(changes, arrowsOf(recordView));
});
