/**
 * What a verdict leans on and the trace does not show: what copies hold where no store is told, an
 * order that was taken from clocks, records from before the trace begins.
 *
 * @module
 */
import type { Clock } from "../traces/mod.ts";
import type { Invariant } from "./invariant.ts";
import type { View } from "./view.ts";

/** What a verdict on the invariant takes for granted in one view, each in a sentence. */
function* assumptionsIn(view: View, { code, needs }: Invariant): Generator<string> {
  const seesVdl = view.isVisible("vdl");
  // An announced VDL may tell an invariant enough of what copies hold.
  const looksAtCopies = needs.some((kinds) =>
    kinds.includes("store") && !(kinds.includes("vdl") && seesVdl)
  );
  if (looksAtCopies && !view.isVisible("store") && view.areHoldersVisible()) {
    yield "copies hold what they report with an SCL or an acknowledgement: no `store` is shown";
  }
  if (!seesVdl && needs.some((kinds) => kinds.includes("vdl") && kinds.includes("write"))) {
    yield "VDL is the last CPL that the copies have proved durable: no `vdl` is shown";
  }
  if (looksAtCopies && view.log.isStarted && !view.log.isWhole) {
    yield "what was written before the trace begins is on every copy";
  }
  if (code === "D1" && view.config.groups.some(({ areAzsKnown }) => !areAzsKnown)) {
    yield "copies are lost one at a time: their AZs are not known";
  }
}

const ORDER_OF_CLOCKS = "lines of different nodes stand in the order of their clocks";

/** What a verdict on the invariant leans on, in any of these views of a trace. */
export function assumptionsOf(
  invariant: Invariant,
  views: readonly View[],
  clock: Clock | undefined,
): string[] {
  // Of a group nothing came before that could be out of order.
  const isOrdered = clock !== "wall" || invariant.on.every((kind) => kind === "group");
  return [
    ...isOrdered ? [] : [ORDER_OF_CLOCKS],
    ...new Set(views.flatMap((view) => [...assumptionsIn(view, invariant)])),
  ];
}
