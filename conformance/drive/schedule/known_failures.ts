/**
 * Known failures. Each is declared by its cause, a chain of faults or operations, and so holds in
 * every scenario.
 *
 * @module
 */
import { unknownName } from "../../cli/command.ts";
import { crash, FAULTS } from "../faults/of_nodes.ts";
import { CALL_FAULTS } from "../faults/of_calls.ts";
import { REQUEST_FAULTS } from "../faults/of_requests.ts";
import type { KnownFailure, Store } from "../api/adapter.ts";
import type { Plan } from "./plan.ts";
import {
  actionOf,
  callKindOf,
  hasKinds,
  isCompound,
  partsOf,
  type Schedule,
  type Step,
} from "./step.ts";

/** A stall violates `store-makes-progress`. The violation of any other rule counts as a loss. */
export type FailureKind = KnownFailure["kind"];

/** The kind of failure that the violation of a rule is. */
export function kindOf(rule: string): FailureKind {
  return rule === "store-makes-progress" ? "stall" : "loss";
}

const OPERATIONS =
  "mark expire backtrack clone delete maintain failover remove-member add-member use overlap " +
  "outgrow-log";

/** The links that a chain can have. One such as `maintain:compact` or `mark:full` names one kind. */
function linksFor({ maintenance, kinds }: Pick<Store, "maintenance" | "kinds">): string[] {
  const operations = Object.entries({ maintain: maintenance, ...kinds })
    .flatMap(([verb, names]) => names.map((name) => `${verb}:${name}`));
  return [
    ...[...FAULTS, ...REQUEST_FAULTS, ...CALL_FAULTS].map(({ name }) => name),
    ...OPERATIONS.split(" "),
    ...operations,
  ];
}

/** The link of an error at one kind of call, such as `error-once:read(db/*.log)`. */
const AT_A_CALL = new RegExp(`^(${CALL_FAULTS.map(({ name }) => name).join("|")}):\\w+\\(.+\\)$`);

/** The links that a step counts as. */
function linksOf(step: Step): string[] {
  const links = [actionOf(step)];
  if (step.do === "inject" && step.fault.mayEndIn) links.push(step.fault.mayEndIn.name);
  if (step.do === "maintain") links.push(`maintain:${step.operation}`);
  if (hasKinds(step) && step.kind) links.push(`${step.do}:${step.kind}`);
  if (step.do === "during" && step.error && step.at.kind === "call") {
    links.push(`${step.error.name}:${callKindOf(step.at)}`);
  }
  return links;
}

function isLink(step: Step, link: string): boolean {
  return linksOf(step).includes(link);
}

/** The faults and operations of a schedule in order, as the links of a chain. */
export function chainOf(steps: Schedule): string[] {
  const links = linksFor({ maintenance: [], kinds: {} });
  return steps.flatMap(partsOf).map(actionOf).filter((action) => links.includes(action));
}

/** The restart with which a run ends, as a step that a chain can end with. */
const CLOSING_CRASH: Step = { do: "inject", fault: crash, on: { kind: "all" } };

/** The steps of a plan, each as the links that it counts as. */
export function linksIn({ steps, lacksRestart }: Plan): string[][] {
  return [...steps.flatMap(partsOf), ...lacksRestart ? [] : [CLOSING_CRASH]].map(linksOf);
}

/** Does a plan have the links of a chain in order? Other steps may lie between them. */
export function hasChain(plan: Plan, { after }: KnownFailure): boolean {
  return hasLinks(linksIn(plan), after);
}

/** Do some actions have the links of a chain in order? Each action is the links that it counts as. */
export function hasLinks(
  actions: readonly (readonly string[])[],
  chain: readonly string[],
): boolean {
  let found = 0;
  for (const links of actions) if (links.includes(chain[found]!)) found++;
  return found === chain.length;
}

/** A schedule without the steps of one link of a chain that come after all earlier links. */
function brokenAt(steps: Schedule, chain: readonly string[], index: number): Schedule {
  let found = 0;
  const isKept = (part: Step) => {
    if (found === index) return !isLink(part, chain[index]!);
    if (isLink(part, chain[found]!)) found++;
    return true;
  };
  return steps.flatMap((step) => {
    const parts = partsOf(step);
    const kept = parts.filter(isKept);
    return kept.length === parts.length ? [step] : kept.filter((part) => !isCompound(part));
  });
}

/** For each link of a chain, the plan in which the chain breaks off before that link. */
export function brokenChains(plan: Plan, known: KnownFailure): Plan[] {
  return known.after.map((_, index) => {
    const broken = { ...plan, steps: brokenAt(plan.steps, known.after, index) };
    return hasChain(broken, known) ? { ...broken, lacksRestart: true } : broken;
  });
}

/** Describes the first link of some known failures that is no fault and no operation, if any. */
export function mistakeInChains(all: readonly KnownFailure[], store: Store): string | undefined {
  const links = linksFor(store);
  for (const { kind, after } of all) {
    if (!["loss", "stall"].includes(kind) || !Array.isArray(after) || after.length === 0) {
      return 'expected a kind, "loss" or "stall", and the faults or operations that it comes after';
    }
    const wrong = after.find((link) => !links.includes(link) && !AT_A_CALL.test(link));
    if (wrong !== undefined) return unknownName("step", wrong, links).message;
  }
  return undefined;
}

/** A known failure without its cause, as `loss after fail-sync crash`. */
export function knownFailureText({ kind, after }: Omit<KnownFailure, "cause">): string {
  return `${kind} after ${after.join(" ")}`;
}
