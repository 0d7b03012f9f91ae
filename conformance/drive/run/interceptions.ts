/**
 * Puts a fault at one write of an operation to object storage, and lets a second connection act while
 * that write is in its gap.
 *
 * @module
 */
import { crash } from "../faults/of_nodes.ts";
import type { Interception } from "../schedule/step.ts";
import { type Miss, unsupported } from "./miss.ts";
import type { SingleAttempts } from "./single_attempts.ts";

/** Takes a step with a fault of a request. No transaction may be open. */
export async function intercept(
  { operation, write, fault, concurrent }: Interception,
  attempts: SingleAttempts,
): Promise<Miss | undefined> {
  const { session, nodes } = attempts;
  const [victim, second] = [attempts.on("c2"), attempts.on("c1")];
  let isInGap = false;
  let hasEnded = false;
  // A store opens its first connection when it starts.
  const trap = { ...operation.do !== "heal" && victim, write, fault: fault.name };
  session.connection.send("intercept", trap, ({ outcome }) => isInGap = outcome === "ok");
  const performing = attempts.perform(operation, victim).finally(() => hasEnded = true);
  const meanwhile = async () => {
    await session.work(Infinity, () => isInGap || hasEnded);
    const isHit = isInGap;
    // As after an error of its disk, a store may give up until the operator restarts it.
    for (const node of isHit ? nodes.layout.all : []) session.noteFault(fault.name, node, "disk");
    if (isHit && concurrent !== undefined) {
      // Only a read can show on which side of the gap an action has taken effect.
      if (operation.do === "backtrack") await attempts.readAll(second);
      await attempts.perform(concurrent, second);
      await attempts.readAll(second);
    }
    if (isHit && fault.kills) await nodes.harm(crash, await nodes.select({ kind: "all" }));
    await session.ask("release", {});
    return isHit;
  };
  const [isHit] = await Promise.all([meanwhile(), performing]);
  if (!isHit) return unsupported(`the store made no ${fault.meets} number ${write}`);
  session.count(fault.name);
  return await nodes.heal(nodes.layout.all);
}
