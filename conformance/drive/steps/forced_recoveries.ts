/**
 * A store's own procedure for a lost quorum. The procedure may lose what no survivor has, and may commit
 * what was pending. The last writer always survives here, so every acknowledged commit must stay.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { crash } from "../faults/of_nodes.ts";
import { awaitCommits, outlast } from "../run/commits.ts";
import type { Operator } from "../run/operator.ts";
import { impossible, type Miss, missOf } from "../schedule/miss.ts";
import { nodesIn, WRITER } from "../schedule/node_sets.ts";
import { HEAL_ALL, type Step, type StepArguments } from "../schedule/step.ts";
import type { Draft, Episode } from "./draft.ts";
import { writersHoldNoData } from "../schedule/support.ts";
import { proposeFault, TOO_FEW_NODES } from "./faults.ts";
import { type Subject, verb } from "./subject.ts";
import { commitStep, proposeOperation, repairAll } from "./walk.ts";

const NAME = "force-recovery";

/** How long the clients still write to a writer that has lost its quorum. Unit: timeouts. */
const WITHOUT_QUORUM = 0.3;

/** The writer, once it has acknowledged a new commit. A replaced writer may still claim its role, and lack commits. */
function confirmedWriter({ session, nodes }: Operator): Promise<string | undefined> {
  const { recorder } = session;
  return session.retry(() => session.recovery, async () => {
    const writer = await nodes.writer();
    if (!writer) return writer;
    const line = recorder.history.length;
    const hasCommitted = () => recorder.hasCommittedAfter(line, writer);
    if (!await session.work(session.timeout, hasCommitted)) return false;
    return await nodes.writer() === writer && writer;
  });
}

/** Kills all nodes under load, the writer last, so that its last writes stay uncommitted. */
async function loseQuorum({ session, nodes }: Operator, writer: string): Promise<Miss | undefined> {
  const miss = await nodes.harm(crash, nodes.layout.all.filter((node) => node !== writer));
  if (miss !== undefined) return miss;
  await session.work(WITHOUT_QUORUM * session.timeout);
  return await nodes.harm(crash, [writer]);
}

/** Runs the procedure. No client works meanwhile, because the history has all nodes as dead. */
async function runProcedure({ session, nodes }: Operator, node: string): Promise<Miss | undefined> {
  using _ = session.clients.resting();
  await session.drain();
  const attempt = () => session.act(NAME, { node });
  return missOf(await nodes.insist(attempt, ["failed", "unknown"], () => session.recovery));
}

async function forceRecovery({ on }: Step, operator: Operator): Promise<Miss | undefined> {
  const { session, nodes, session: { clients, health } } = operator;
  if (health.outOfService.size + health.impaired.size > 0) return impossible("a node has a fault");
  if (!clients.hasVolume(FIRST_VOLUME)) return impossible(`there is no ${FIRST_VOLUME}`);
  using _ = clients.atLeastOne();
  await awaitCommits(session, nodes, 1);
  const writer = session.hasStalled ? undefined : await confirmedWriter(operator);
  if (writer === undefined) return impossible("the store has no writer");
  clients.stayWith(writer);
  const late = on ? await nodes.select(on) : [];
  const miss = await loseQuorum(operator, writer) ?? await runProcedure(operator, writer);
  if (miss === undefined) session.count(NAME);
  if (miss === undefined && late.length > 0) {
    await nodes.heal(nodes.layout.all.filter((node) => !late.includes(node)));
    // The other nodes need not commit, because a procedure may make them wait for the late node.
    await outlast(session, nodes);
  }
  const missOfReturn = await nodes.heal(nodes.layout.all);
  return miss ?? missOfReturn;
}

/** Mostly the former writer returns late, because its log is the longest. */
function drawLateNode(draft: Draft): StepArguments | undefined {
  if (draft.health.outOfService.size + draft.health.impaired.size > 0) return undefined;
  const follower = nodesIn({ kind: "follower", number: draft.upTo(draft.layout.all.length) });
  return draft.pick([{ on: WRITER }, { on: WRITER }, { on: follower }, {}]);
}

const force = verb({
  name: NAME,
  title: "forced recovery",
  request: NAME,
  isLikeFault: true,
  takes: ["on?"],
  example: `${NAME} writer`,
  meaning:
    "all nodes are killed, the writer last, and the store's procedure for a lost quorum runs; the optional set starts late",
  move: { kind: "operation", draw: drawLateNode },
  whyUnavailable(store) {
    if (!store.capabilities.includes(NAME)) return undefined;
    if (store.nodes.length < 2) return TOO_FEW_NODES;
    return writersHoldNoData(store) ? "the store's writers hold no data" : undefined;
  },
  asCause: () => "a forced recovery",
  inWords: ({ on }, nodes) =>
    "Kill all nodes under load, the writer last. Run the procedure for a lost quorum, and start the nodes" +
    (on ? `: ${nodes} after the next commit.` : "."),
  take: forceRecovery,
});

const RECOVERY_AND_RESTARTS: Episode = {
  name: "recovery-and-restarts",
  summary: "After a forced recovery, each member restarts once more, and the members are compared.",
  draw(draft) {
    repairAll(draft);
    if (!draft.add(proposeOperation(draft, NAME))) return;
    const members = draft.layout.setsOf("node");
    while (members.length > 0) {
      const [on] = members.splice(draft.upTo(members.length) - 1, 1);
      const stop = proposeFault(draft, "death")?.do ?? crash.name;
      draft.add(commitStep(draft.between(1, 8)), { do: stop, on: on! }, HEAL_ALL);
      // A member that answers no reads of its own shows its data only as the writer.
      if (!draft.store.readsOnEveryNode) draft.add({ do: "failover", on: on! });
      draft.withoutClients(() => draft.add({ do: "read" }));
    }
  },
};

export const FORCED_RECOVERIES: Subject = {
  name: "forced-recoveries",
  summary: "forced recoveries after a lost quorum",
  mechanism: "quorum writes",
  about: [NAME],
  verbs: [force],
  episodes: [RECOVERY_AND_RESTARTS],
};
