/**
 * Messages between the nodes that come late or are held, and faults at a message of an election.
 *
 * @module
 */
import {
  drawToleratedSet,
  OUTAGES_IN_TURN,
  proposeFault,
  ROLL_CALL,
  verbsOfFaults,
} from "./faults.ts";
import { INTERCEPT_MESSAGE, whyNoRequest } from "../schedule/support.ts";
import { ALL, allBut, nodesIn, WRITER } from "../schedule/node_sets.ts";
import type { Draft, Episode } from "./draft.ts";
import type { Subject } from "./subject.ts";
import type { During } from "../schedule/step.ts";
import { replacesWriter } from "../schedule/mechanisms.ts";

const CALLER = nodesIn({ kind: "caller" });
const CALLEE = nodesIn({ kind: "callee" });

/** Stops the node that begins the next election, after a few messages. */
function interruptTakeover(draft: Draft, hasDeaths: boolean): void {
  const ofCaller = { do: hasDeaths && draft.chance(1 / 3) ? "crash" : "hold-traffic", on: CALLER };
  const ofCallee = hasDeaths ? proposeFault(draft, "death") : undefined;
  const step: During = {
    do: "during",
    outer: { do: "takeover" },
    at: { kind: "message", number: 1 + draft.between(1, 10) },
    meanwhile: ofCallee ? [ofCaller, { ...ofCallee, on: CALLEE }] : [ofCaller],
  };
  draft.add(step);
}

const INTERRUPTED_TAKEOVERS: Episode = {
  name: "interrupted-takeovers",
  summary:
    "The writer leaves, and each node that tries to take over is stopped at one of its first messages.",
  weight: 2,
  draw(draft) {
    if (whyNoRequest(INTERCEPT_MESSAGE, draft.store) || !replacesWriter(draft.store)) return;
    // A rare sequence needs the same kind of fault at each step, so an episode keeps to one kind.
    const hasDeaths = draft.chance(0.4) && draft.isPossible({ do: "crash", on: ALL });
    const departure = { do: hasDeaths ? "crash" : "hold-traffic" };
    const isOnWriter = draft.chance(2 / 3) && draft.add({ ...departure, on: WRITER });
    if (!isOnWriter && !draft.add({ ...departure, on: drawToleratedSet(draft) })) return;
    const healOthers = { do: "heal", on: allBut(CALLER) };
    interruptTakeover(draft, hasDeaths);
    for (let left = draft.between(1, 3) - Number(draft.chance(0.5)); left > 0; left--) {
      draft.add(healOthers);
      interruptTakeover(draft, hasDeaths);
    }
    // The last caller is replaced, or it is only slow, and goes on before the others notice.
    if (draft.chance(0.6)) draft.add(healOthers, { do: "takeover" });
    else draft.add({ do: "linger", count: draft.between(20, 60) });
  },
};

export const LATE_MESSAGES: Subject = {
  name: "late-messages",
  summary: "messages that come late, or are held",
  mechanism: "quorum writes",
  about: ["hold-traffic"],
  verbs: verbsOfFaults(["late-messages"], {
    "delay-traffic": { kind: "background", weight: 0.75, draw: () => ({ on: ALL }) },
    "hold-traffic": { kind: "fault", weight: 2 },
  }),
  actions: [{
    name: "at-message",
    title: "fault at a message",
    isFault: true,
    isCause: false,
    request: INTERCEPT_MESSAGE,
  }],
  episodes: [OUTAGES_IN_TURN, INTERRUPTED_TAKEOVERS, ROLL_CALL],
};
