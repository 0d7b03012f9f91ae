/**
 * Finds out how a store has reacted to a system call that has failed.
 *
 * @module
 */
import type { FileCall, OnConnection } from "../api/adapter.ts";
import { crash } from "../faults/of_nodes.ts";
import type { CallHit } from "../schedule/sample.ts";
import type { SingleAttempts } from "./single_attempts.ts";
import type { Step } from "../schedule/step.ts";

/** An operation that has had a failed call. */
export interface Aftermath {
  readonly call: FileCall;
  /** The later calls of the operation, unless the error lasts and so meets each repetition of the call. */
  readonly later: readonly FileCall[];
  readonly hasSucceeded: boolean;
}

const COMMIT: Step = { do: "commit", count: 1 };
const READ: Step = { do: "read" };

function isIgnoredSync({ call, later, hasSucceeded }: Aftermath): boolean {
  return hasSucceeded && call.name === "sync" &&
    !later.some(({ name, file }) => name === call.name && file === call.file);
}

/**
 * The reaction of a member of a cluster. The other members may have carried out the operation.
 *
 * @param exit How the member's server has ended by itself, if it has.
 */
export function reactionOfMember(
  { hasSucceeded }: Aftermath,
  exit: string | undefined,
): CallHit["reaction"] {
  if (exit !== undefined) return reactionOfExit(exit);
  return hasSucceeded ? "went on" : "refused";
}

function reactionOfExit(exit: string): CallHit["reaction"] {
  return exit.startsWith("SIG") ? "crashed" : "exited";
}

/**
 * Commits and reads once more, because a log may be intact until the next commit overwrites it. No commit
 * follows a sync that was ignored, because its own sync could save the data from a later power cut.
 */
export async function reactionTo(
  aftermath: Aftermath,
  attempts: SingleAttempts,
  where: OnConnection,
): Promise<CallHit["reaction"]> {
  const { session, nodes } = attempts.senders;
  const { hasSucceeded } = aftermath;
  let hasFailed = !hasSucceeded;
  for (const operation of isIgnoredSync(aftermath) ? [READ] : [COMMIT, READ]) {
    if (attempts.hasHung) break;
    if (await attempts.performPatiently(operation, where)) hasFailed = true;
  }
  if (attempts.hasHung) {
    // In a batch, a process that hangs would keep the next run waiting.
    await nodes.harm(crash, nodes.layout.all);
    return "hung";
  }
  const [exit] = hasFailed ? (await session.exits()).values() : [];
  if (exit !== undefined) return reactionOfExit(exit);
  if (!hasSucceeded) return "refused";
  return isIgnoredSync(aftermath) ? "ignored a sync" : "went on";
}
