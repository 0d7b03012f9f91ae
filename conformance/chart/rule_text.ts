/**
 * Describes XState guards and actions as text. A named function is shown by its name, and an
 * anonymous function by its code if that is a single expression.
 *
 * @module
 */

const INLINE = "(inline)";

/** Describes a guard, for example as `isNew and not (isFull or isOld)`. */
export function guardText(guard: unknown): string {
  return condition(guard).text;
}

interface Condition {
  readonly text: string;
  /** True for a compound condition, which needs parentheses when nested. */
  readonly joined: boolean;
}

// Describes a guard. XState's and/or/not/stateIn differ only in the name of their `check` function.
function condition(guard: unknown): Condition {
  const { check, guards = [], stateValue } = Object(guard) as CombinedGuard;
  const part = (inner: unknown) => {
    const { text, joined } = condition(inner);
    return joined ? `(${text})` : text;
  };
  const join = (word: string) => ({ text: guards.map(part).join(word), joined: guards.length > 1 });
  if (check?.name === "checkAnd") return join(" and ");
  if (check?.name === "checkOr") return join(" or ");
  if (check?.name === "checkNot") return { text: `not ${part(guards[0])}`, joined: false };
  if (check?.name === "checkStateIn") {
    return { text: `in ${valueText(stateValue)}`, joined: false };
  }
  const text = ruleText(guard);
  return { text, joined: typeof guard === "function" && text.includes(" ") };
}

interface CombinedGuard {
  readonly check?: { readonly name: string };
  readonly guards?: readonly unknown[];
  readonly stateValue?: unknown;
}

/** Describes actions, omitting the timer actions that XState adds for an `after`. */
export function actionsOf(actions: readonly unknown[]): string[] {
  return actions.filter((action) => !isDelayTimer(action)).map(actionText);
}

/** Describes an action by its name and constant parameters, such as `send(to: writer)`. */
export function actionText(action: unknown): string {
  if (typeof action !== "function") return ruleText(action);
  const { type, event, to, delay, assignment, src, actorRef, sendId } = action as BuiltInAction;
  const what = event?.type ?? INLINE;
  const when = delay === undefined ? "" : ` after(${typeof delay === "function" ? "…" : delay})`;
  const name = (one: unknown) => typeof one === "string" ? one.replace(/^#_/, "") : inlineText(one);
  switch (type) {
    case undefined:
      return inlineText(action).replace(/^([\w.?]+)\([^)].*/, "$1(…)");
    case "xstate.assign":
      return `assign(${Object.keys(assignment ?? {}).join(", ") || "…"})`;
    case "xstate.raise":
      return `raise ${what}${when}`;
    case "xstate.emit":
      return `emit ${what}`;
    case "xstate.sendTo":
      return `send ${what} to ${name(to)}${when}`;
    case "xstate.spawnChild":
      return `spawn ${name(src)}`;
    case "xstate.stopChild":
      return `stop ${name(actorRef)}`;
    case "xstate.cancel":
      return `cancel ${name(sendId)}`;
    default:
      return type.replace("xstate.", "");
  }
}

/** Extracts the event from the description of an immediate `raise` of a constant event. */
export function raisedEvent(action: string): string | undefined {
  return /^raise ([^()]+)$/.exec(action)?.[1];
}

interface BuiltInAction {
  readonly type?: string;
  readonly event?: { readonly type?: string };
  readonly to?: unknown;
  readonly delay?: unknown;
  readonly assignment?: object;
  readonly src?: unknown;
  readonly actorRef?: unknown;
  readonly sendId?: unknown;
}

/** Is this an action that XState adds to start or cancel the timer of an `after`? */
function isDelayTimer(action: unknown): boolean {
  const { type, id, sendId } = Object(action);
  const timer = type === "xstate.raise" ? id : type === "xstate.cancel" ? sendId : undefined;
  return typeof timer === "string" && timer.startsWith("xstate.after.");
}

function ruleText(rule: unknown): string {
  if (typeof rule === "string") return rule;
  if (typeof rule !== "object" || rule === null) return inlineText(rule);
  const { type, params } = rule as { type: string; params?: unknown };
  if (typeof params !== "object" || params === null) return type;
  return `${type}(${fieldsText(params)})`;
}

/** Inline code longer than this is truncated. Unit: characters. */
const CODE_LIMIT = 80;

function inlineText(rule: unknown): string {
  if (typeof rule !== "function") return INLINE;
  // JavaScript names an anonymous function after its property, so ignore those names.
  if (!["", "guard", "actions", "entry", "exit"].includes(rule.name)) return rule.name;
  const code = `${rule}`.replace(/^\s*\/\/.*/gm, "").replace(/\s+/g, " ");
  const body = /^(?:\w+ ?=>|[\w ]*\([^()]*\) ?(?:=>)?) ?(.*)$/.exec(code)?.[1] ?? "";
  const expression = body.startsWith("{")
    ? /^\{ ?(?:return\b)?([^;]*);? ?\}$/.exec(body)?.[1]?.trim()
    : body;
  if (!expression) return INLINE;
  return expression.length > CODE_LIMIT ? `${expression.slice(0, CODE_LIMIT)}…` : expression;
}

function fieldsText(fields: object, depth = 0): string {
  return Object.entries(fields).map(([name, value]) => `${name}: ${valueText(value, depth)}`).join(
    ", ",
  );
}

function valueText(value: unknown, depth = 0): string {
  if (typeof value === "function") return INLINE;
  if (typeof value !== "object" || value === null) return String(value);
  // Limit the depth, because a parameter may be cyclic.
  if (depth > 3) return "…";
  if (Array.isArray(value)) return `[${value.map((one) => valueText(one, depth + 1)).join(", ")}]`;
  return `{${fieldsText(value, depth + 1)}}`;
}
