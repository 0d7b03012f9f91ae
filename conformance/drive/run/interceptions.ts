/**
 * Puts a fault at one write of an operation to object storage, and lets a second connection act while
 * that write is in its gap.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { crash } from "../testbed/faults/crash.ts";
import type { OnConnection, Requests } from "../api/adapter.ts";
import type { Interception, VolumeOperation } from "../schedule/step.ts";
import { isRefusal, type Miss, unsupported } from "./miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";
import type { Volumes } from "./volumes.ts";

/** The connection whose write meets the fault, and the one that acts in the gap. */
const VICTIM = "c2";
const SECOND_CONNECTION = "c1";

/** How an interception has ended. */
export interface InterceptionEnd {
  /** Why the fault did not happen, if it did not. */
  readonly miss: Miss | undefined;
  /** The operations that the store did not carry out, which an operator would repeat. */
  readonly unfinished: readonly VolumeOperation[];
}

/** Takes a step with a fault of a request. The clients rest meanwhile. */
export async function intercept(
  { operation, write, fault, concurrent }: Interception,
  session: OperatorSession,
  nodes: Nodes,
  volumes: Volumes,
): Promise<InterceptionEnd> {
  const { clients, connection } = session;
  const on = (name: string) => connection.store.connections ? { connection: name } : {};
  const unfinished: VolumeOperation[] = [];
  const perform = async (act: Interception["operation"], where: OnConnection) => {
    if (act.do === "heal") return await nodes.tryToHeal([...session.health.faulty.keys()]);
    if (act.do === "commit") return await transact(session, commitOf(session, where));
    if (isRefusal(await volumes.performOnce(act, where))) unfinished.push(act);
  };
  using _ = clients.resting();
  await session.drain();
  let isInGap = false;
  let hasEnded = false;
  // A store opens its first connection when it starts.
  const trap = { ...operation.do !== "heal" && on(VICTIM), write, fault: fault.name };
  connection.send("intercept", trap, ({ outcome }) => isInGap = outcome === "ok");
  const victim = perform(operation, on(VICTIM)).finally(() => hasEnded = true);
  const meanwhile = async () => {
    await session.work(Infinity, () => isInGap || hasEnded);
    const isHit = isInGap;
    // As after an error of its disk, a store may give up until the operator restarts it.
    for (const node of isHit ? nodes.layout.all : []) session.noteFault(fault.name, node, "disk");
    if (isHit && concurrent !== undefined) {
      // Only a read can show that a backtrack has already taken effect when the second
      // connection acts.
      if (operation.do === "backtrack") await readAll(session, on(SECOND_CONNECTION));
      await perform(concurrent, on(SECOND_CONNECTION));
      await readAll(session, on(SECOND_CONNECTION));
    }
    if (isHit && fault.kills) await nodes.harm(crash, await nodes.select({ kind: "all" }));
    await session.ask("release", {});
    return isHit;
  };
  const [isHit] = await Promise.all([meanwhile(), victim]);
  if (!isHit) {
    return { miss: unsupported(`the store made no write ${write} of that kind`), unfinished };
  }
  session.count(fault.name);
  return { miss: await nodes.heal(nodes.layout.all), unfinished };
}

/** Both connections write one key if the store allows that, so that their commits conflict. */
function commitOf({ clients }: OperatorSession, where: OnConnection): Requests["transact"] {
  return {
    volume: FIRST_VOLUME,
    operations: [clients.workload.writeTo(FIRST_VOLUME, 0)],
    ...where,
  };
}

async function transact(session: OperatorSession, request: Requests["transact"]): Promise<void> {
  if (!session.clients.volumes.includes(request.volume)) return;
  let hasEnded = false;
  session.clients.run(request, () => hasEnded = true);
  await session.work(Infinity, () => hasEnded);
}

/** The reads of the second connection show on which side of the gap each action has taken effect. */
async function readAll(session: OperatorSession, where: OnConnection): Promise<void> {
  for (const { volume, operations } of session.clients.readsOfAll(FIRST_VOLUME)) {
    await transact(session, { volume, operations, ...where });
  }
}
