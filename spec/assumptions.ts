/**
 * What a verdict leans on and the trace does not show: what copies hold where no store is told, an
 * order that was taken from clocks, records from before the trace begins.
 *
 * @module
 */
import type { Clock } from "../traces/mod.ts";
import type { Invariant } from "./invariant.ts";
import type { View } from "./view.ts";

/** Something that is taken for granted. */
interface Assumption {
  /** In one sentence, without its full stop. */
  readonly statement: string;
  /** Does a verdict on the invariant lean on it, in this view? */
  readonly bears: (invariant: Invariant, view: View) => boolean;
}

/** Does the invariant look at what copies hold? Not where an announced VDL tells it enough. */
function looksAtCopies({ needs }: Invariant, view: View): boolean {
  return needs.some((kinds) =>
    kinds.includes("store") && !(kinds.includes("vdl") && view.isVisible("vdl"))
  );
}

const ASSUMPTIONS: readonly Assumption[] = [
  {
    statement:
      "copies hold what they report with an SCL or an acknowledgement: no `store` is shown",
    bears: (invariant, view) =>
      looksAtCopies(invariant, view) && !view.isVisible("store") && view.areHoldersVisible(),
  },
  {
    statement: "VDL is the last CPL that the copies have proved durable: no `vdl` is shown",
    bears: (invariant, view) =>
      invariant.needs.some((kinds) => kinds.includes("vdl") && kinds.includes("write")) &&
      !view.isVisible("vdl"),
  },
  {
    statement: "what was written before the trace begins is on every copy",
    bears: (invariant, view) =>
      view.log.isStarted && !view.log.isWhole && looksAtCopies(invariant, view),
  },
  {
    statement: "copies are lost one at a time: their AZs are not known",
    bears: ({ code }, { config }) =>
      code === "D1" && config.groups.some(({ areAzsKnown }) => !areAzsKnown),
  },
];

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
    ...ASSUMPTIONS.filter(({ bears }) => views.some((view) => bears(invariant, view)))
      .map(({ statement }) => statement),
  ];
}
