/**
 * The anomalies of a change feed, and their explanations. Each cites the commit, the reader's position,
 * and what the operator did in between.
 *
 * @module
 */
import { type Anomaly, cited, type CitedOperation, nameOf, stepText } from "./citation.ts";
import { type Step, valueOf } from "./event.ts";
import type { Branch } from "./operations.ts";
import type { Action, Change, Reading } from "./feed_readings.ts";
import type { Write } from "./feed_writes.ts";

/** A write, and the change with which a reader has received it. */
export interface Delivery {
  readonly write: Write;
  readonly change: Change;
}

/** The most requests of the operator that an explanation cites, and the most writes of a change. */
const MOST_CITED = 4;

/** What an explanation says, and what it cites. */
interface Argument extends Pick<Anomaly, "rule" | "name" | "why" | "given"> {
  readonly so: string;
  readonly writes: readonly Write[];
  /** The changes, of which the last shows the anomaly. */
  readonly changes: readonly Change[];
  /** A later line that completes the anomaly. */
  readonly end?: CitedOperation;
}

function subjectOf({ key, value }: Write): string {
  return value === undefined ? `the delete of key ${key}` : `${value} of key ${key}`;
}

function writeText({ by, key, value }: Write): string {
  const what = value === undefined ? `deleted key ${key}` : `wrote ${value} to key ${key}`;
  return `${nameOf(by)} ${what}`;
}

function actionText({ event: { f, node, volume, operation, mark } }: Action): string {
  return [f, node ?? volume, operation ?? mark].filter(Boolean).join(" ");
}

/** Explains the anomalies of one reading. */
export class Explainer {
  readonly #reading: Reading;
  readonly #actions: readonly Action[];

  constructor(reading: Reading, actions: readonly Action[]) {
    this.#reading = reading;
    this.#actions = actions;
  }

  get #reader(): string {
    return this.#reading.reader;
  }

  /** A change has a write that no transaction has made on the reader's volume. */
  invented(step: Step, change: Change): Anomaly {
    const [, key] = step;
    const value = valueOf(step);
    return this.#anomaly({
      rule: "feed-invents-nothing",
      name: "invented change",
      why: value === undefined
        ? `no transaction has deleted key ${key}`
        : `${JSON.stringify(value)} was never written to key ${key} of ${this.#reading.volume}`,
      given: [`${this.#reader} received ${stepText(step)} at position ${change.position}`],
      so: "the feed has a write that no client has made",
      writes: [],
      changes: [change],
    });
  }

  /** A change has a write of a transaction that has failed, or that the list of `later` lacks. */
  uncommitted({ write, change }: Delivery, later?: Delivery): Anomaly {
    const proof = later
      ? `reads of the key return ${later.write.value}, which came next, and never ${write.value}`
      : `${nameOf(write.by)} failed`;
    return this.#anomaly({
      rule: "feed-invents-nothing",
      name: "uncommitted change",
      why: `${this.#reader} received ${subjectOf(write)}, which was not committed`,
      given: [writeText(write), proof],
      so: "the feed has a write that the store does not have",
      writes: [write, ...later ? [later.write] : []],
      changes: [change, ...later ? [later.change] : []],
    });
  }

  /** A write arrives again. Without `first`, it is from before the reader's start. */
  repeated({ write, change }: Delivery, first: Change | undefined): Anomaly {
    const before = first ?? this.#reading.changes[0]!;
    return this.#anomaly({
      rule: "feed-repeats-nothing",
      name: "repeated change",
      why: first
        ? `${this.#reader} received ${subjectOf(write)} twice`
        : `${this.#reader} received ${subjectOf(write)}, which is from before its start`,
      given: [`${writeText(write)} once`, this.#wayText(before, change)],
      so: "the feed has gone back, and a copy that applies it is wrong",
      writes: [write],
      changes: [before, change],
    });
  }

  /** A key is deleted more often than transactions have deleted it. */
  repeatedDelete(key: Write["key"], first: Change, change: Change): Anomaly {
    return this.#anomaly({
      rule: "feed-repeats-nothing",
      name: "repeated change",
      why: `${this.#reader} received more deletes of key ${key} than were made`,
      given: [this.#wayText(first, change)],
      so: "the feed has gone back, and a copy that applies it is wrong",
      writes: [],
      changes: [first, change],
    });
  }

  /** A write arrives after a later one. */
  reordered(earlier: Delivery, later: Delivery): Anomaly {
    const [one, other] = [subjectOf(earlier.write), subjectOf(later.write)];
    return this.#anomaly({
      rule: "feed-keeps-order",
      name: "reordered changes",
      why: `${this.#reader} received ${other} before ${one}`,
      given: [`${writeText(earlier.write)} before ${writeText(later.write)}`],
      so: "a copy that applies the feed goes through a state that the store never had",
      writes: [earlier.write, later.write],
      changes: [later.change, earlier.change],
    });
  }

  /** A change has some values of a transaction, and lacks another. */
  half({ write, change }: Delivery, lacking: Write): Anomaly {
    return this.#anomaly({
      rule: "feed-skips-nothing",
      name: "half a commit",
      why: `a change has ${subjectOf(write)}, and not ${subjectOf(lacking)}`,
      given: [`${nameOf(write.by)} wrote both`],
      so: "a copy that applies the feed has a part of a transaction",
      writes: [write, lacking],
      changes: [change],
    });
  }

  /** A write never arrives, although a later one has, or the operator has waited for it. */
  skipped(write: Write, later: Delivery | undefined): Anomaly {
    const { changes, timeout } = this.#reading;
    const next = later && changes.indexOf(later.change);
    const last = changes.slice(0, next).findLast(({ writes }, i) => i === 0 || writes.length > 0);
    const proof = later
      ? [`${writeText(later.write)} later`, this.#wayText(last ?? later.change, later.change)]
      : [
        "the operator has waited for it for the store's whole recoverySeconds",
        ...timeout?.error ? [`the feed's last error: ${timeout.error}`] : [],
      ];
    return this.#anomaly({
      rule: "feed-skips-nothing",
      name: "skipped change",
      why: `${this.#reader} never received ${subjectOf(write)}`,
      given: [`${writeText(write)}, after ${this.#reader} had started`, ...proof],
      so: "a copy that applies the feed lacks this commit, and nothing tells the reader",
      writes: [write, ...later ? [later.write] : []],
      changes: [...last ? [last] : [], ...later ? [later.change] : []],
      ...!later && { end: { line: timeout!.line, text: `${this.#reader} has not caught up` } },
    });
  }

  /** The store refuses a position, although nothing can have discarded that part of its log. */
  refused(): Anomaly {
    const { changes, gone } = this.#reading;
    const { line, position, error } = gone!;
    return this.#anomaly({
      rule: "feed-skips-nothing",
      name: "refused position",
      why: `${this.#reader} cannot go on from position ${position}`,
      given: [
        "no maintenance, backtrack or loss of a disk came before",
        ...error ? [`the store's error: ${error}`] : [],
      ],
      so: "the later commits never arrive; a store that trims its log by itself declares `expires`",
      writes: [],
      changes: changes.slice(-1),
      end: { line, text: `${this.#reader} is refused` },
    });
  }

  /** A reader that holds an undone write receives a commit of a later branch. */
  hidden(undone: Delivery, later: Delivery, { origin }: Branch): Anomaly {
    return this.#anomaly({
      rule: "feed-shows-backtracks",
      name: "hidden backtrack",
      why: `${this.#reader} goes on with ${subjectOf(undone.write)}, which was undone`,
      given: [
        `${writeText(undone.write)}, and the backtrack of line ${origin!.line} undid that`,
        `${writeText(later.write)} after the backtrack`,
        `${this.#reader} received both, with no refusal and no write that takes the first back`,
      ],
      so: "a copy that applies the feed joins two histories",
      writes: [undone.write, later.write],
      changes: [undone.change, later.change],
    });
  }

  /** Says how the reader has come from one change to another. */
  #wayText(from: Change, to: Change): string {
    const resume = this.#resumeBetween(from, to);
    const way = resume
      ? `resumed from position ${resume.position}${resume.node ? ` on ${resume.node}` : ""}`
      : `stayed connected${to.node ? ` to ${to.node}` : ""} from position ${from.position}`;
    return `${this.#reader} ${way}, and then received position ${to.position}`;
  }

  #resumeBetween(from: Change, to: Change): Change["resume"] {
    return this.#reading.changes.findLast(({ line, resume }) =>
      line > from.line && line <= to.line && resume
    )?.resume;
  }

  #anomaly({ so, writes, changes, end, ...argument }: Argument): Anomaly {
    const focus = writes.map(({ key, value }) => [key, value ?? ""] as const);
    const [first, last] = [changes[0], changes.at(-1)];
    const until = end?.line ?? last!.line;
    const between = this.#actions.filter(({ line }) => line > (first?.line ?? 0) && line < until);
    const resume = first && this.#resumeBetween(first, last!);
    const lines = [
      ...cited(writes.map(({ by }) => by), focus).filter(({ line }) => line < until),
      ...between.slice(-MOST_CITED).map((one) => ({ line: one.line, text: actionText(one) })),
      ...resume ? [{ line: resume.line, text: `${this.#reader} resumes` }] : [],
      ...changes.map((change) => this.#cited(change, writes)),
      ...end ? [end] : [],
    ];
    const operations = [...new Map(lines.map((one) => [one.line, one])).values()];
    return { ...argument, so: [so], operations: operations.sort((a, b) => a.line - b.line) };
  }

  #cited({ line, node, position, writes }: Change, focus: readonly Write[]): CitedOperation {
    const matters = ([, key]: Step) => Number(focus.some((write) => write.key === key));
    const shown = writes.length <= MOST_CITED
      ? writes
      : writes.toSorted((a, b) => matters(b) - matters(a)).slice(0, MOST_CITED);
    const texts = [...shown.map((step) => stepText(step)), ...shown === writes ? [] : ["..."]];
    const place = `${this.#reader}${node ? ` on ${node}` : ""} at ${position}`;
    return { line, text: texts.length > 0 ? `${place}: ${texts.join(" ")}` : place };
  }
}
