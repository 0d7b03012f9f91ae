/**
 * Tells a run for people: as a list of moments, as a history, and as a trace that also has every
 * message. Only a run that is reported is told, since the texts cost more than the run.
 *
 * @module
 */
import { inspect } from "node:util";
import type { HistoryEvent } from "../../../spec/history/mod.ts";
import { HEADER_KINDS, type Located, print, type TraceEvent } from "../../../traces/mod.ts";
import { printable } from "../../cli/terminal.ts";
import type { EffectOf, NodeInput, NodeMessage, NodeRequest } from "../api/contract.ts";
import type { RunClock } from "./clock.ts";
import type { DecisionOf, NodeFault } from "./plan.ts";

/** The names of a saved run's files, which are those of a run of `drive`. */
export const SAVED_HISTORY = "history.jsonl";
export const SAVED_TRACE = "events.trace";

/** Something that has happened in a run. */
export interface StoryMoment {
  /** Unit: milliseconds. */
  readonly at: number;
  /** The node, `clients`, or nothing. */
  readonly who: string;
  readonly text: string;
  /** A report shows every fault, some landmarks such as rare messages, and only the last details. */
  readonly weight: "fault" | "landmark" | "detail";
  /** The number of events that the history had before. */
  readonly historyLength: number;
}

/** The longest text of a user's data in a moment. Unit: characters. */
const MAX_DATA = 2000;

/** Formats a user's data on one line. */
export function dataText(data: unknown, most = MAX_DATA): string {
  const options = { breakLength: Infinity, compact: true, depth: 8, maxArrayLength: 100 };
  const text = inspect(data, options).replace(/([[{]) | ([\]}])/g, "$1$2");
  return text.length > most ? `${text.slice(0, most - 3)}...` : text;
}

/** Formats a duration in milliseconds. */
export const msText = (ms: number): string => `${Number(ms.toFixed(ms < 100 ? 1 : 0))} ms`;

function messageText({ type, ...fields }: NodeMessage): string {
  return Object.keys(fields).length > 0 ? `${type} ${dataText(fields)}` : type;
}

function requestText(request: NodeRequest): string {
  const { id, op, ...fields } = request;
  if (request.op !== "transact") return `#${id} ${messageText({ type: op, ...fields })}`;
  const operations = request.operations.map(([kind, key, value]) =>
    kind === "read" ? `read ${key}` : `append ${value} to ${key}`
  );
  return `#${id} (${operations.join(", ")}) on ${
    request.replica ? "a replica of " : ""
  }${request.volume}`;
}

/** Says what an input is, in words that complete "n1 ...". */
export function inputText(input: NodeInput): string {
  switch (input.kind) {
    case "start":
      return "starts";
    case "message":
      return `gets from ${input.from}: ${messageText(input.message)}`;
    case "request":
      return `gets ${requestText(input.request)}`;
    default:
      return input.kind === "timer" ? "is woken by a timer" : "learns that a sync has ended";
  }
}

const DIRECTIONS = {
  both: "between NODES and PEERS",
  out: "from NODES to PEERS",
  in: "from PEERS to NODES",
};

function faultText(fault: DecisionOf<NodeFault>): string {
  const { at, nth, afterMs } = fault;
  if (!("nodes" in fault)) {
    const length = "ms" in fault ? ` (${msText(fault.ms)})` : "";
    return `${fault.do}${length}: ${at}, number ${nth}`;
  }
  const nodes = fault.nodes.join(", ");
  if (fault.do === "stay-down") return `crash ${nodes}, for the rest of the run`;
  if (fault.do === "drift") return `drift ${nodes}, at ${fault.rate} times the speed`;
  const target = "peers" in fault
    ? DIRECTIONS[fault.direction].replace(
      /NODES|PEERS/g,
      (one) => one === "NODES" ? nodes : fault.peers.join(", "),
    )
    : nodes;
  const aim = at === "start"
    ? ""
    : `, ${afterMs === undefined ? "in the step in which" : "just after"} ${at}`;
  return `${fault.do} ${target} ${fault.do === "step-clock" ? "by" : "for"} ${
    msText(fault.ms)
  }${aim}`;
}

export class RunStory {
  readonly moments: StoryMoment[] = [];
  /** The lines of the two files. */
  readonly history: string[] = [];
  readonly trace: string[] = [];
  #messages = 0;
  /** The number of the message that each input delivers. */
  readonly #carried = new WeakMap<NodeInput, number>();

  /** When each node has last sent each type of message. A rare one marks a change. */
  readonly #lastSent = new Map<string, number>();

  constructor(readonly clock: RunClock, readonly timeoutMs: number) {}

  addToHistory(event: HistoryEvent): void {
    this.history.push(JSON.stringify({ ...event, time: Math.round(this.clock.now * 1e6) }));
  }

  /** Adds an event to the trace, and returns it with its line there. */
  addToTrace(event: TraceEvent): Located {
    const text = print(event);
    const { by, ...rest } = event;
    if (by !== undefined && !HEADER_KINDS.has(event.kind)) {
      this.#addMoment(by, `records ${print(rest)}`);
    }
    return { event, text, line: this.trace.push(text) };
  }

  #addMoment(who: string, text: string, weight: StoryMoment["weight"] = "detail"): void {
    const { clock: { now: at }, history: { length: historyLength } } = this;
    this.moments.push({ at, who, text: printable(text), weight, historyLength });
  }

  /** @param link Ties the sending of a message to its arrival, which the explorer draws as an arrow. */
  tell(
    who: string,
    text: string,
    weight?: StoryMoment["weight"],
    link?: Record<string, string>,
  ): void {
    this.#addMoment(who, text, weight);
    this.#addLine(weight === "fault" ? "x-fault" : "x-step", who, text, link);
  }

  #addLine(kind: `x-${string}`, who: string, text: string, link?: Record<string, string>): void {
    const x = { "x-what": printable(text), "x-ms": this.clock.now.toFixed(1), ...link };
    this.trace.push(print({ kind, ...who && { by: who }, x }));
  }

  #send(who: string, text: string, weight?: StoryMoment["weight"]): number {
    this.tell(who, text, weight, { "x-sends": `${++this.#messages}` });
    return this.#messages;
  }

  sends(from: string, to: string, message: NodeMessage, isLost: boolean): number {
    const kind = `${from} ${message.type}`;
    const isRare = this.clock.now - (this.#lastSent.get(kind) ?? -Infinity) > this.timeoutMs;
    this.#lastSent.set(kind, this.clock.now);
    const text = `sends to ${to}${isLost ? ", in vain" : ""}: ${messageText(message)}`;
    return this.#send(from, text, isRare ? "landmark" : "detail");
  }

  carries(message: number, input: NodeInput): void {
    this.#carried.set(input, message);
  }

  asks(node: string, input: NodeInput & { readonly kind: "request" }): void {
    this.carries(this.#send("clients", `ask ${node}: ${requestText(input.request)}`), input);
  }

  replies(node: string, request: NodeRequest, outcome: string, reads: unknown): void {
    const lists = dataText(reads) === "[]" ? "" : `: ${dataText(reads)}`;
    // The history checker names a transaction after the line of its reply.
    const name = request.op === "transact" ? ` (T${this.history.length + 1})` : "";
    const message = this.#send(
      node,
      `replies ${outcome}${name} to ${requestText(request)}${lists}`,
      outcome === "ok" ? "landmark" : "detail",
    );
    this.#addLine("x-step", "clients", `get ${outcome} for #${request.id}`, {
      "x-receives": `${message}`,
    });
  }

  takes(node: string, input: NodeInput): void {
    const message = this.#carried.get(input);
    if (message !== undefined) {
      this.tell(node, inputText(input), "detail", { "x-receives": `${message}` });
    } else if (input.kind !== "synced") {
      this.tell(
        node,
        inputText(input),
        input.kind === "start" && this.clock.now > 0 ? "landmark" : "detail",
      );
    }
  }

  writes(node: string, { kind, file, records }: EffectOf<"append" | "replace">): void {
    this.tell(
      node,
      `${kind === "append" ? `appends to ${file}` : `replaces ${file} by`} ${dataText(records)}`,
    );
  }

  losesWrites(node: string, losses: readonly string[]): void {
    if (losses.length > 0) {
      this.tell(node, `loses unsynced writes: ${losses.join("; ")}`, "landmark");
    }
  }

  decides(fault: DecisionOf<NodeFault>): void {
    this.tell(
      "nodes" in fault ? fault.nodes[0]! : fault.at.split(" ")[0]!,
      faultText(fault),
      "fault",
    );
  }
}
