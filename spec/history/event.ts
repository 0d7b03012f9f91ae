/**
 * The events of a client history. The format is that of Jepsen's list-append workload, with
 * volumes, replicas and the actions of an operator added.
 *
 * @module
 */
import type { Claims } from "./claims.ts";
import type { Effect } from "./effects.ts";

/** The key of a list, or one of its elements. */
export type Scalar = number | string;

/** The list that a step has read, once its transaction is `ok`. */
type Found = readonly Scalar[] | null | undefined;

/**
 * One operation of a transaction. An overwrite stores the list that it has read plus one new value,
 * and a delete removes the list that it has read.
 */
export type Step =
  | readonly [kind: "append", key: Scalar, value: Scalar]
  | readonly [kind: "overwrite", key: Scalar, value: Scalar, list?: Found]
  | readonly [kind: "read" | "r" | "delete", key: Scalar, list?: Found];

function isStepKind(kind: unknown): boolean {
  return kind === "append" || kind === "r" || kind === "read" || kind === "overwrite" ||
    kind === "delete";
}

/** Does a step change its key? */
export function isWrite(step: readonly [kind: string, ...rest: unknown[]]): boolean {
  return step[0] !== "read" && step[0] !== "r";
}

/** Has a step of an acknowledged transaction changed a list? A store need not log the delete of an absent key. */
export function hasChanged(step: Step): boolean {
  return step[0] === "delete" ? Boolean(step[2]?.length) : isWrite(step);
}

/** The new value of an append or an overwrite. */
export function valueOf(step: Step): Scalar | undefined {
  return step[0] === "append" || step[0] === "overwrite" ? step[2] : undefined;
}

/** The list that a step has read. An append reads none. */
export function listOf(step: Step): Found {
  if (step[0] === "append") return undefined;
  return step[0] === "overwrite" ? step[3] : step[2];
}

/**
 * The outcome of an operation: it took effect, never will, or may take effect at any later time.
 */
export type Outcome = "ok" | "failed" | "unknown";

/**
 * What the operator of a run can wait for: a `commit` or a `read` on a volume, the `restore` of a
 * mark, the `return` of nodes after a fault, all acknowledged `values` in the writer's reads of a
 * volume, the `catch-up` of the reads on some nodes, the `repeat` of an `operation` that a crash has
 * interrupted, the `changes` that a `reader` lacks, or the commit of a `prepared` transaction.
 */
export const AWAITED = [
  "commit",
  "read",
  "restore",
  "return",
  "values",
  "catch-up",
  "repeat",
  "changes",
  "prepared",
] as const;

/** Which of a store's ways to write, such as insert and upsert, was chosen for a value. */
export interface WayOfValue {
  readonly value: Scalar;
  /** The number of the way, from 1. */
  readonly number: number;
  /** How many ways there are. */
  readonly of: number;
  readonly name?: string;
}

/** The invocation or completion of an operation, or a note of the operator. Events are listed in real-time order. */
export interface HistoryEvent {
  /**
   * `invoke` begins an operation, and `ok`, `failed` or `unknown` ends it (Jepsen: `fail` and `info`).
   * `claims` may be the first event. `timeout` says that the operator has waited in vain for the
   * store's time to recover. A reader of a change feed gets a `change`, connects again with a `resume`,
   * or is refused with `gone`.
   */
  readonly type:
    | "invoke"
    | Outcome
    | "fail"
    | "info"
    | "claims"
    | "timeout"
    | "change"
    | "resume"
    | "gone";
  /** For `claims`: what the store claims. */
  readonly claims?: Claims;
  /** For `timeout`: what the operator has waited for. */
  readonly awaited?: typeof AWAITED[number];
  /** For `timeout`: the nodes that did not return, or did not catch up. */
  readonly nodes?: readonly string[];
  /** For `timeout`: how the servers have ended that did so by themselves. It is not checked. */
  readonly exits?: Readonly<Record<string, string>>;
  /** For `timeout`: how often the store was started in vain, if the operator gave up for that. */
  readonly starts?: number;
  /** For `timeout`: how long the operator waited, if the store could not recover in the rest of its time. */
  readonly seconds?: number;
  /** What a fault does to its node. With this field, `f` may be any name. */
  readonly effect?: Effect;
  /** The client or operator. A process runs one operation at a time. Default: 0. */
  readonly process?: Scalar;
  /**
   * `mark`, `expire`, `backtrack`, `clone`, `delete`, `maintain`, or a fault such as `crash`. A transaction is known by
   * its `value`, whatever this field says.
   */
  readonly f?: string;
  /** The operations of a transaction. */
  readonly value?: readonly Step[];
  /** The reader of a change feed. */
  readonly reader?: string;
  /**
   * The place in the feed that a `change` ends at, that a `resume` continues from, or that is `gone`. After
   * `gone`, and after a `resume` without a position, the reader begins anew, wherever its next change is.
   * For the `ok` of a transaction: the number of the place in the store's log that it has reached.
   */
  readonly position?: Scalar;
  /** For a `change`: the appends, overwrites and deletes of one commit. Without any, it reports progress. */
  readonly writes?: readonly Step[];
  /** For the completion of a transaction: how its values were written. Explanations name the way. */
  readonly ways?: readonly WayOfValue[];
  /** For a transaction of unknown outcome: what is wrong with the store's answer, if it gave one. */
  readonly malformed?: string;
  /** The volume that the operation runs on. Default: `v1`. */
  readonly volume?: string;
  /** True for a transaction on a replica, which may lag. */
  readonly replica?: boolean;
  /** The mark that is set, or that a backtrack or a clone goes back to. */
  readonly mark?: string;
  /** The name of a new clone. */
  readonly as?: string;
  /** The maintenance operation of a `maintain`. It is not checked. */
  readonly operation?: string;
  /** The kind of a mark, a backtrack or a clone. It is not checked. */
  readonly kind?: string;
  /** The client connection that the request named. It is not checked. */
  readonly connection?: string;
  /** The target of a fault, or the node that ran a transaction or served a reader. */
  readonly node?: string;
  /** The nodes from which a partition separates `node`. They are not checked. */
  readonly peers?: readonly string[];
  /** Which packets of `node` a partition drops: `in`, `out` or `both`. It is not checked. */
  readonly direction?: string;
  /** How far a `step-clock` puts the wall clock of `node` ahead. It is not checked. Unit: seconds. */
  readonly offset?: number;
  /** The version that a `set-version` gives to `node`. It is not checked. */
  readonly version?: string;
  /** The system call that a fault has met, such as `read(db/000003.log)`. It is not checked. */
  readonly call?: string;
  /** The archived object that a `hide-object` has taken away. It is not checked. */
  readonly object?: string;
  /** Why the outcome is not `ok`. It is not checked. */
  readonly error?: string;
  /** The time since the run began. It is not checked. Unit: nanoseconds. */
  readonly time?: number;
}

/** Is this an event of the reader of a change feed? */
export function isOfReader({ type }: HistoryEvent): boolean {
  return type === "change" || type === "resume" || type === "gone";
}

/** Does this event begin or end an operation? */
export function isOfOperation(event: HistoryEvent): boolean {
  return event.type !== "claims" && event.type !== "timeout" && !isOfReader(event);
}

/** The volume that exists when a history begins. It is empty. */
export const FIRST_VOLUME = "v1";

/** A second volume that exists from the start, and is empty. It shares nothing with the first. */
export const BYSTANDER = "bystander";

/** The volumes that a history may use although no clone has made them. */
export const INITIAL_VOLUMES: readonly string[] = [FIRST_VOLUME, BYSTANDER];

/** The operations that end the fault of a node. */
export const REMEDIES: readonly string[] = ["restart", "heal", "add-member"];

/** The faults and remedies that are known by name, for histories that state no `effect`. */
const FAULTS: readonly string[] = [
  "crash",
  "cut-power",
  "wipe",
  "damage",
  "restart",
  "pause",
  "isolate",
  "partition",
  "fill-disk",
  "fail-sync",
  "heal",
  "remove-member",
  "add-member",
  "failover",
];

/**
 * The operations that must not change what clients see, and so excuse nothing. A held transaction is an
 * ordinary one, which is invoked just before its commit.
 */
export const HARMLESS_VERBS: readonly string[] = [
  ...["expire", "maintain", "stop-archiver", "start-archiver", "hide-object", "return-object"],
  ...["begin", "prepare", "commit-held", "roll-back-held"],
  ...["set-version", "force-recovery"],
];

/** The operations that are no transactions. */
export const OPERATOR_VERBS: readonly string[] = [
  "mark",
  "backtrack",
  "clone",
  "delete",
  ...HARMLESS_VERBS,
  ...FAULTS,
];

/** Is this event a fault or a remedy, which must not change anything that a client can see? */
export function isFault({ f = "", effect }: HistoryEvent): boolean {
  return effect !== undefined || FAULTS.includes(f);
}

/** What an event does: `txn` for a transaction, and otherwise its `f`. */
export function verbOf({ f, value }: HistoryEvent): string {
  if (!Array.isArray(value)) return f ?? "txn";
  if (value.length === 0 && !OPERATOR_VERBS.includes(f!)) return "txn";
  const kind = Array.isArray(value[0]) && value[0][0];
  return isStepKind(kind) ? "txn" : f ?? "txn";
}

/** The error for a malformed or ambiguous history. */
export class HistoryError extends Error {
  /** The name of this class. */
  override readonly name = "HistoryError";

  /** An error on a line, counted from 1. */
  constructor(readonly line: number, message: string) {
    super(message);
  }
}

/** The advice appended to errors about histories that are not list-append histories. */
export const OTHER_WORKLOADS = "only list-append histories are checked here; for other Jepsen " +
  "workloads use Elle (github.com/jepsen-io/elle) or Porcupine (github.com/anishathalye/porcupine)";

/** Whether a value is a string, or a number that is represented exactly. */
export function isScalar(value: unknown): value is Scalar {
  return Number.isSafeInteger(value) || typeof value === "string";
}

/**
 * The operations of a transaction.
 *
 * @throws {HistoryError} If `value` is not a list of steps.
 */
export function stepsOf({ value, type }: HistoryEvent, line: number): readonly Step[] {
  if (!Array.isArray(value)) {
    throw new HistoryError(line, `"value" is not a list of appends and reads: ${OTHER_WORKLOADS}`);
  }
  for (const step of value) {
    const kind = Array.isArray(step) ? step[0] : undefined;
    const list = kind === undefined ? undefined : listOf(step);
    const isList = list === undefined || list === null || Array.isArray(list);
    if (kind === "overwrite" && (!isList || list?.includes(step[2]))) {
      const expected = "the fourth element is the list that is replaced, without the new value";
      throw new HistoryError(line, `in ${JSON.stringify(step)}: ${expected}`);
    }
    if (!isStepKind(kind) || !isList) {
      const found = `${JSON.stringify(step)} is no append and no read of a list`;
      throw new HistoryError(line, `${found}: ${OTHER_WORKLOADS}`);
    }
    const hasValue = kind === "append" || kind === "overwrite";
    if (!isScalar(step[1]) || hasValue && !isScalar(step[2])) {
      const expected = "keys and values are strings, or whole numbers below 2^53";
      throw new HistoryError(line, `in ${JSON.stringify(step)}: ${expected}`);
    }
    if (type === "ok" && kind !== "append" && list === undefined) {
      throw new HistoryError(line, `${JSON.stringify(step)} lacks the list that was read`);
    }
  }
  return value;
}
