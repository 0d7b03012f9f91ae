/**
 * Changes of writer. The operator asks for a failover. In a takeover, the store replaces a faulty writer
 * and commits again. That duration is the unit of time in storms, so that a schedule means the same for a
 * store that elects in 0.2 s as for one that takes 5 s.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { ALL, hasRole, nodesIn } from "../schedule/node_sets.ts";
import { impossible, type Miss, missOf } from "../schedule/miss.ts";
import { isInjection, type Step, type StepArguments } from "../schedule/step.ts";
import type { Operator } from "../run/operator.ts";
import type { Draft } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { NO_INSTANCE } from "../run/commits.ts";
import { whyNoClientOn } from "./load.ts";
import { CHANGES_OF_WRITER } from "./faults.ts";

/** The least unit of time, for a store that takes over at once. Unit: timeouts of a client. */
const LEAST_UNIT = 0.1;

/** How long a takeover is awaited once its duration is known. Unit: takeovers. */
const PATIENCE = 5;

/** How often a roaming client begins a transaction. Unit: takeovers. */
const PACE = 0.25;

/** The least time between two reads of a burst on one node. Unit: takeovers. */
const GAP_IN_BURST = 0.005;

/**
 * Waits for a commit that begins from now on, and replaces a faulty writer if the store does not do that
 * itself. A further fault ends the wait. Nothing is promised, so a wait in vain is no stall.
 */
async function awaitTakeover({ session, nodes }: Operator): Promise<void> {
  const { clients, recorder, connection, timeout, measuredTakeover } = session;
  const { faultCount, isWriterAway } = nodes;
  const line = recorder.history.length;
  const began = connection.now;
  const end = began + Math.min(PATIENCE * (measuredTakeover ?? Infinity), session.recovery);
  const isOver = () =>
    recorder.hasCommittedAfter(line) || nodes.faultCount > faultCount || session.isCut();
  using _ = clients.atLeastOne();
  while (!isOver() && connection.now < end) {
    await nodes.replaceFaultyWriter();
    await session.work(Math.min(timeout / 2, end - connection.now), isOver);
  }
  if (!recorder.hasCommittedAfter(line) || nodes.faultCount > faultCount) return;
  if (measuredTakeover === undefined && isWriterAway) {
    session.measuredTakeover = Math.max(LEAST_UNIT * timeout, connection.now - began);
    clients.changeLoad({ pace: PACE * session.takeover });
  }
  await nodes.writer();
}

async function failOver({ on }: Step, { session, nodes }: Operator): Promise<Miss | undefined> {
  if (!session.clients.hasVolume(FIRST_VOLUME)) return impossible(`there is no ${FIRST_VOLUME}`);
  const [to] = on ? nodes.layout.frontendsAmong(await nodes.select(on)) : [];
  // During an election nobody may answer, and a second failover does no harm.
  const miss = missOf(await nodes.insist(() => nodes.failOver(to), ["failed", "unknown"]));
  if (miss === undefined) session.count("failover");
  return miss;
}

/** Draws any new writer, or a certain one: a follower, or the writer before the present one. */
function drawSuccessor(draft: Draft): StepArguments | undefined {
  // Without a quorum, each attempt would only wait for its timeout.
  if (!draft.isTolerated) return undefined;
  if (draft.chance(0.5)) return {};
  const follower = { kind: "follower", number: draft.upTo(draft.layout.all.length) } as const;
  return { on: nodesIn(draft.chance(0.3) ? { kind: "former-writer" } : follower) };
}

/** A burst is worth its many reads while the writer changes. */
function drawBurst(draft: Draft): StepArguments | undefined {
  return draft.isWriterAway ? { count: draft.between(100, 200) } : undefined;
}

const verbs = [
  verb({
    name: "failover",
    takes: ["on?"],
    example: "failover node2",
    meaning: "the writer is replaced, by the optional node if it is eligible",
    mechanism: "failover",
    group: "failover",
    request: "failover",
    isOperation: true,
    move: { kind: "operation", weight: 3, draw: drawSuccessor },
    take: failOver,
  }),
  verb({
    name: "takeover",
    meaning: "waits a while for a commit, and replaces a faulty writer; it never stalls",
    isOperation: true,
    inWords: () => "Wait until a new writer has committed.",
    take: (_, operator) => awaitTakeover(operator),
  }),
  verb({
    name: "burst",
    takes: ["count"],
    example: "burst 150",
    move: { kind: "load", weight: 3, draw: drawBurst },
    meaning:
      "for 150% of a takeover, each node gets one read after another; the next steps do not wait",
    whyUnavailable: (store) => whyNoClientOn(ALL, store),
    inWords: ({ count }) =>
      `For ${count}% of the time that a change of writer takes, send every node one read after another.`,
    take({ count }, { session: { clients, takeover }, nodes: { layout } }) {
      const gap = Math.max(1, GAP_IN_BURST * takeover);
      clients.beginBurst(layout.frontendsAmong(layout.all), count / 100 * takeover, gap);
    },
  }),
];

/** Why a step may find no writer, or why the store may keep its writer. */
function whyMayReject(step: Step, { session: { health } }: Operator): string | undefined {
  if (health.outOfService.size === 0) return undefined;
  if (step.do === "failover") return "the store rejects a failover during a fault";
  if (!isInjection(step) || !hasRole(step.on, "writer") || health.isTolerated) return undefined;
  return health.hasWriterLeft ? "the store has no writer without a quorum" : NO_INSTANCE;
}

export const FAILOVERS: Subject = {
  name: "failovers",
  summary: "changes of writer",
  mechanism: "failover",
  about: ["failover", "crash", "pause", "isolate"],
  verbs,
  episodes: [CHANGES_OF_WRITER],
  whyMayReject,
};
