/**
 * Marks, and backtracks to them.
 *
 * @module
 */
import type { Draft, Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { commitStep, meanwhile, repairAll } from "./walk.ts";
import { DrawnVolumes, mayDiscard, ON_A_VOLUME, whyNoKind } from "./drawn_volumes.ts";
import type { StepArguments } from "../schedule/step.ts";

/** The most marks that a drawn run keeps, because its end restores each. */
const MOST_MARKS = 8;

function drawMark(draft: Draft): StepArguments | undefined {
  const volumes = DrawnVolumes.of(draft);
  const isFull = new Set(volumes.all.flatMap(({ marks }) => marks)).size >= MOST_MARKS;
  return isFull ? undefined : { volume: volumes.pick().name, mark: volumes.newMark };
}

const drawExisting = (draft: Draft) => DrawnVolumes.of(draft).pickMark();

const verbs = [
  verb({
    ...ON_A_VOLUME,
    name: "mark",
    takes: ["volume", "mark", "kind?"],
    example: "mark v1 m1 by dump",
    meaning: "names a state; `by` selects a kind, also for `backtrack` and `clone`",
    mechanism: "backtrack",
    request: "mark",
    move: { kind: "operation", weight: 2, draw: drawMark },
    whyUnsupported: whyNoKind,
    asCause: () => "backup",
    inWords: ({ volume, mark }) => `Back up the database ${volume} as ${mark}.`,
  }),
  verb({
    ...ON_A_VOLUME,
    name: "backtrack",
    takes: ["volume", "mark", "kind?"],
    example: "backtrack v1 m1",
    meaning: "returns a volume to a mark",
    mechanism: "backtrack",
    group: "backtrack",
    request: "backtrack",
    move: {
      kind: "operation",
      weight: 2,
      draw: (draft) => mayDiscard(draft) ? drawExisting(draft) : undefined,
    },
    whyUnsupported: whyNoKind,
    asCause: () => "restore",
    inWords: ({ volume, mark }) => `Restore the database ${volume} from ${mark}.`,
  }),
  verb({
    ...ON_A_VOLUME,
    name: "expire",
    takes: ["volume", "mark"],
    example: "expire v1 m1",
    meaning: "removes a mark",
    mechanism: "backtrack",
    request: "expire",
    move: { kind: "operation", draw: drawExisting },
  }),
];

const UNDONE_HISTORY: Episode = {
  name: "undone-history",
  summary: "A backtrack undoes some moves. The new history then grows, often beyond the old.",
  draw(draft) {
    const mark = drawMark(draft);
    if (!mark || !draft.add({ do: "mark", ...mark })) return;
    draft.pause();
    if (draft.chance(0.7)) meanwhile(draft);
    if (!draft.isTolerated || !mayDiscard(draft)) repairAll(draft);
    const hasMark = DrawnVolumes.of(draft).all.some(({ name, marks }) =>
      name === mark.volume && marks.includes(mark.mark!)
    );
    if (hasMark) {
      draft.add({ do: "backtrack", ...mark }, commitStep(draft.between(1, 40)));
    }
  },
};

export const BACKTRACKS: Subject = {
  name: "backtracks",
  summary: "marks and backtracks",
  mechanism: "backtrack",
  about: ["backtrack"],
  verbs,
  episodes: [UNDONE_HISTORY],
};
