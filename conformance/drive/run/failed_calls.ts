/**
 * Watches the system calls of a step, or makes one of them fail.
 *
 * @module
 */
import type { FileCall, Reply } from "../api/adapter.ts";
import { NO_ANSWER } from "../host/timeout.ts";
import type { CallingStep, FailedCall, Watch } from "../schedule/step.ts";
import { crash } from "../faults/of_nodes.ts";
import { awaitCatchUp } from "./catch_up.ts";
import { type Miss, unsupported } from "./miss.ts";
import type { SingleAttempts } from "./single_attempts.ts";

const NO_CALL = "the store makes no such call on its files";
const NO_CALL_IN_TIME = `${NO_CALL} soon after the restart; let \`rejoin\` wait for a slow member`;

/** A call that a fault has met, and what the store has done then. */
export interface CallHit {
  readonly call: FileCall;
  /** The name of the fault. */
  readonly fault: string;
  /**
   * - `refused`: a request of the step has failed.
   * - `went on`: all its requests have succeeded.
   * - `ignored a sync`: they have, although the call was a sync, and was not repeated.
   * - `exited`, `crashed`: the store's process has ended by itself, or by a signal.
   * - `hung`: the store has given no answer for its whole time to recover.
   */
  readonly reaction: "refused" | "went on" | "ignored a sync" | "exited" | "crashed" | "hung";
}

/** What the steps of a run have seen at the gate. */
export interface CallLog {
  /** The calls of the last step `watch`. */
  watched?: readonly FileCall[];
  /** The last call that has failed. */
  hit?: CallHit;
}

/** A call as `read(db/000003.log)`. */
export function callText({ name, file }: FileCall): string {
  return `${name}(${file})`;
}

/** How a step has ended. */
type Outcome = "succeeded" | "failed" | "hung";

/** Takes a step. A restart is followed by reads, because a store may recover only at its first request. */
async function perform(step: CallingStep, attempts: SingleAttempts): Promise<Outcome> {
  const { session } = attempts;
  const where = attempts.on("c1");
  const isSilent = () => session.clients.answers.last?.error?.includes(NO_ANSWER);
  const hasSucceeded = await attempts.perform(step, where) &&
    (step.do !== "heal" || await attempts.readAll(where));
  if (!isSilent()) return hasSucceeded ? "succeeded" : "failed";
  // A store that misses a client's timeout may only be slow.
  const endsWithReads = step.do === "heal" || step.do === "read";
  const outcome = await session.retry<Outcome>(() => session.recovery, async () => {
    const isRead = await attempts.readAll(where);
    if (isSilent()) return false;
    return isRead && endsWithReads ? "succeeded" : "failed";
  });
  return outcome ?? "hung";
}

/** Takes a step, and records its system calls in `log`. No call fails, so the step counts as missed. */
export async function watch(step: Watch, attempts: SingleAttempts, log: CallLog): Promise<Miss> {
  const { session, nodes } = attempts;
  const [node] = step.on ? await nodes.select(step.on) : [];
  session.connection.send("intercept-call", { ...node && { node } }, () => {});
  await perform(step.operation, attempts);
  if (node !== undefined) await awaitCatchUp(session);
  log.watched = (await session.ask("release", {})).calls!;
  return unsupported(node === undefined ? NO_CALL : NO_CALL_IN_TIME);
}

/** Takes a step with a failed call. The node then counts as faulty until it is healed or killed. */
export async function failCall(
  { operation, at, fault }: FailedCall,
  attempts: SingleAttempts,
  log: CallLog,
): Promise<Miss | undefined> {
  const { session, nodes } = attempts;
  let call: FileCall | undefined;
  const onReply = ({ calls }: Reply) => {
    call = calls?.[0];
    if (call) session.noteFault(fault.name, nodes.layout.all[0]!, "disk", callText(call));
  };
  session.connection.send("intercept-call", { call: at, fault: fault.name }, onReply);
  const outcome = await perform(operation, attempts);
  const { calls: later = [] } = await session.ask("release", {});
  if (call === undefined) return unsupported("the store has not made that call again");
  session.count(fault.name);
  const reaction = await reactionOf(outcome, attempts);
  const { name, file } = call;
  const isUnsynced = name === "sync" &&
    !later.some((one) => one.name === name && one.file === file);
  // Maintenance promises nothing by its success.
  const isIgnored = reaction === "went on" && isUnsynced && operation.do !== "maintain";
  log.hit = { call, fault: fault.name, reaction: isIgnored ? "ignored a sync" : reaction };
  // In a batch, a process that hangs would keep the next run waiting.
  if (reaction === "hung") await nodes.harm(crash, nodes.layout.all);
  return undefined;
}

/** Commits and reads once more. A log may be intact until the next commit overwrites it. */
async function reactionOf(first: Outcome, attempts: SingleAttempts): Promise<CallHit["reaction"]> {
  const outcomes = [first];
  for (const step of [{ do: "commit", count: 1 }, { do: "read" }] as const) {
    if (!outcomes.includes("hung")) outcomes.push(await perform(step, attempts));
  }
  if (outcomes.includes("hung")) return "hung";
  if (!outcomes.includes("failed")) return "went on";
  const { exit } = (await attempts.session.ask("inspect", {})).nodes![0]!;
  if (exit !== undefined) return exit.startsWith("SIG") ? "crashed" : "exited";
  return first === "succeeded" ? "went on" : "refused";
}
