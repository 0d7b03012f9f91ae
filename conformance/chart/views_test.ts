import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type ActorStep, actorStepsOf, explore, stateProperties } from "../../checker/mod.ts";
import { systemOfScope } from "../../spec/verification.ts";
import { pageView, recordView, type View } from "./views.ts";

/** Calls `visit` for each step of an actor that the search of a scope makes. */
function forEachStep(scope: string, visit: (step: ActorStep) => void): void {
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

/** Lists every change of a view's state that a machine makes in some scopes. */
function changesIn<Context, Item>(
  view: View<Context, Item>,
  machine: string,
  itemsOf: (context: Context) => readonly Item[],
  scopes: readonly string[],
): string[] {
  const changes = new Set<string>();
  const visit = (step: ActorStep) => {
    if (step.machine !== machine) return;
    for (const item of itemsOf(step.before.context)) {
      const source = view.stateOf(step.before.context, item);
      const target = view.stateOf(step.after.context, item);
      if (source && target && source !== target) {
        changes.add(`${source} ${step.event.type} ${target}`);
      }
    }
  };
  for (const scope of scopes) forEachStep(scope, visit);
  return [...changes].sort();
}

function arrowsOf({ root }: Pick<View<never, never>, "root">): string[] {
  return root.states.flatMap(({ transitions }) => transitions)
    .map(({ source, event, targets }) => `${source} ${event} ${targets}`).sort();
}

it("the arrows in the view of a record are exactly the changes that segments make in backtracks", () => {
  const records = ({ hotLog, hidden, inBlocks }: Parameters<typeof recordView.stateOf>[0]) =>
    [...hotLog, ...hidden, ...inBlocks].map(({ lsn }) => lsn);
  const scopes = ["backtrack-far", "backtrack-collected", "backtrack-forward", "backtrack-window"];
  assertEquals(changesIn(recordView, "segment", records, scopes), arrowsOf(recordView));
});

it("the arrows in the view of a page are exactly the changes that the machine `pages` makes", () => {
  const scopes = ["clone-of-clone", "clone-rewound"];
  const changes = changesIn(pageView, "pages", ({ contents }) => Object.keys(contents), scopes);
  assertEquals(changes, arrowsOf(pageView));
});
