/**
 * The readers of a change feed. They run in most scenarios, and these steps stop and resume them.
 *
 * @module
 */
import { impossible, type Miss } from "../schedule/miss.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { isRole, NodeLayout, type NodeSet, nthNode } from "../schedule/node_sets.ts";
import type { Operator } from "../run/operator.ts";
import { commitStep, meanwhile, repairAll } from "./walk.ts";
import type { Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import type { Store } from "../api/adapter.ts";
import { FeedReader } from "../run/readers.ts";
import { awaitChanges, awaitReaders } from "../run/await_changes.ts";
import type { Step } from "../schedule/step.ts";
import { whyNoRoles } from "./faults.ts";

const FIRST_POSITION = "without `from`, a feed must yield a position or stay open";

/** Takes the step `start-readers`, `stop-readers` or `resume-readers`. */
async function take(step: Step, { session, nodes }: Operator): Promise<Miss | undefined> {
  const { clients, clients: { readers } } = session;
  if (readers === undefined) return impossible("this run has no readers");
  if (readers.hasEnded) return impossible(`there is no ${FIRST_VOLUME}`);
  if (step.do === "resume-readers") {
    readers.resume(step.on && nodes.layout.frontendsAmong(await nodes.select(step.on)));
    session.count(step.do);
  }
  if (step.do === "start-readers") readers.all.forEach((reader) => reader.beginAnew());
  readers.areStopped = false;
  // A feed need not report progress, so a reader may get its first position only from a commit.
  const hasStarted = (reader: FeedReader) => reader.arrears !== undefined;
  if (!readers.all.every(hasStarted)) {
    using _ = clients.atLeastOne();
    const [late] = await awaitReaders(session, (reader) => Number(!hasStarted(reader)));
    if (late) {
      return {
        kind: "failed",
        reason: `no change came (${late.error ?? "no error"}); ${FIRST_POSITION}`,
      };
    }
  }
  if (step.do !== "stop-readers") return undefined;
  using _ = clients.resting();
  await session.drain();
  await awaitChanges(session);
  readers.areStopped = true;
  return undefined;
}

function whyNoReadersOn(set: NodeSet, store: Store): string | undefined {
  const layout = new NodeLayout(store);
  if (isRole(set)) return whyNoRoles(set, store);
  const hasFrontend = layout.frontendsAmong(layout.select(set)).length > 0;
  return hasFrontend ? undefined : "the store's storage nodes serve no readers";
}

const OF_READERS = { request: "changes", take };

const verbs = [
  verb({
    ...OF_READERS,
    name: "start-readers",
    meaning: "the readers of a change feed begin anew, without a position",
    move: {
      kind: "operation",
      weight: 0.5,
      draw: ({ away }) => away.length === 0 ? {} : undefined,
    },
  }),
  verb({
    ...OF_READERS,
    name: "stop-readers",
    meaning: "the readers of a change feed catch up, and then stop reading",
    inWords: () => "Let the readers of the change feed catch up, and stop them.",
  }),
  verb({
    ...OF_READERS,
    name: "resume-readers",
    takes: ["on?"],
    example: "resume-readers node2",
    meaning:
      "both readers resume on this node, and stay; without a node, one resumes anywhere and one reads on",
    title: "resumed reader",
    move: {
      kind: "operation",
      draw: (draft) =>
        draft.chance(0.5) ? {} : { on: nthNode(draft.upTo(draft.layout.all.length)) },
    },
    whyUnsupported: ({ on }, store) => on && whyNoReadersOn(on, store),
    inWords: ({ on }, nodes) =>
      `Resume ${on ? `the readers on ${nodes}` : "a reader"} from the last position.`,
  }),
];

const STOPPED_READERS: Episode = {
  name: "stopped-readers",
  summary: "The readers stop, and resume from their positions after some moves.",
  weight: 3,
  draw(draft) {
    draft.add({ do: "bulk-insert", count: 4 }, { do: "stop-readers" });
    if (draft.chance(0.3)) draft.add({ do: "bulk-delete" });
    meanwhile(draft);
    if (!draft.isTolerated) repairAll(draft);
    draft.add(commitStep(draft.upTo(5)), { do: "resume-readers" });
  },
};

export const FEEDS: Subject = {
  name: "feeds",
  summary: "readers of a change feed that stop and resume",
  mechanism: "ordered commit",
  about: ["resume-readers"],
  verbs,
  episodes: [STOPPED_READERS],
};
