/**
 * The requests and replies of one adapter: their ids, their validation, and the adapter's faults. The
 * connections of all runs of a batch share one channel.
 *
 * @module
 */
import { inspect, stripVTControlCharacters as withoutColours } from "node:util";
import { type Adapter, AdapterError, type ListOperation, type Reply } from "../api/adapter.ts";
import { NOTICE } from "./errors.ts";
import { RightAnswers } from "./right_answers.ts";
import {
  acknowledges,
  type MalformedAnswer,
  malformedAnswer,
  malformedText,
  mistakeInReply,
  type Request,
} from "./schema/validate.ts";
import { objectTransport, programTransport, type Transport } from "./transport.ts";

/** An adapter object, or a program with its arguments. */
export type AdapterTarget = Adapter | readonly string[];

/** The settings of a channel. */
export interface ChannelOptions {
  /** Receives what the adapter wants the user to see at once. */
  readonly onNotice?: ((text: string) => void) | undefined;
  /** What any instance of the adapter has answered correctly so far. */
  readonly rightAnswers?: RightAnswers;
}

/** A valid reply. A transaction whose answer is malformed has an unknown outcome. */
export type CheckedReply = Reply & { readonly malformed?: MalformedAnswer };

/** How many characters of a line an error message shows. */
const LINE_SHOWN = 300;
const ONE_LINE = { depth: 4, breakLength: Infinity, compact: true };
/** How many lines of standard error an error message shows. */
const STDERR_SHOWN = 12;

/** The channel to an adapter that has been started. */
export class Channel {
  /** The first fault of the adapter, in words that complete "The adapter ...". */
  fault: string | undefined;
  readonly rightAnswers: RightAnswers;
  readonly #transport: Transport;
  readonly #open = new Map<unknown, { request: Request; onReply: (reply: CheckedReply) => void }>();
  #ids = 0;

  constructor(
    target: AdapterTarget,
    { onNotice = () => {}, rightAnswers = new RightAnswers() }: ChannelOptions = {},
  ) {
    this.rightAnswers = rightAnswers;
    const listener = {
      onReply: this.#onReply.bind(this),
      onFault: this.blame.bind(this),
      onNotice,
    };
    this.#transport = Array.isArray(target)
      ? programTransport(target, listener)
      : objectTransport(target as Adapter, listener);
  }

  /** Stops the adapter and all that it has started. */
  close(): Promise<void> {
    return this.#transport.close();
  }

  /** The adapter's recent output on standard error. */
  get stderr(): string {
    return withoutColours(this.#transport.stderr());
  }

  /** Sends a request, and returns it with its id. `onReply` is called later, with a valid reply. */
  send(op: string, fields: object, onReply: (reply: CheckedReply) => void): Request {
    this.#ids++;
    const request: Request = { id: this.#ids, op, ...fields };
    this.#open.set(request.id, { request, onReply });
    this.#transport.send(request);
    return request;
  }

  /** Builds an error from a message that completes "The adapter ...", plus recent standard error. */
  error(message: string): AdapterError {
    const tail = this.stderr.trimEnd().split("\n").slice(-STDERR_SHOWN).filter((line) =>
      line !== "" && !line.startsWith(NOTICE)
    );
    const lines = tail.map((line) => `\n    ${line.slice(0, LINE_SHOWN)}`).join("");
    return new AdapterError(`the adapter ${message}${lines && `\n  its standard error:${lines}`}`);
  }

  /** Notes a fault of the adapter, with the line that shows it. No reply is passed on after that. */
  blame(message: string, line?: string): void {
    const shown = line?.slice(0, LINE_SHOWN).concat(line.length > LINE_SHOWN ? "..." : "");
    const quote = shown === undefined ? "" : `\n    ${shown || "(empty line)"}`;
    this.fault ??= withoutColours(message + quote);
  }

  #onReply(id: unknown, reply: unknown, line?: string): void {
    if (this.fault !== undefined) return;
    const open = this.#open.get(id);
    const mistake = mistakeInReply(reply, open?.request);
    // The testbed writes the hello of a store's file, so quoting it would not help.
    if (mistake !== undefined && open?.request.op === "hello") return this.blame(mistake);
    if (mistake !== undefined) return this.blame(mistake, line ?? inspect(reply, ONE_LINE));
    this.#open.delete(id);
    const valid = reply as Reply;
    const { request, onReply } = open!;
    if (acknowledges(valid, request)) this.#onAnswer(valid, request, onReply);
    else onReply(valid.error ? { ...valid, error: withoutColours(valid.error) } : valid);
  }

  /** Until a read has returned a value, nothing shows that the adapter can answer correctly. */
  #onAnswer(reply: Reply, request: Request, onReply: (reply: CheckedReply) => void): void {
    const operations = request["operations"] as readonly ListOperation[];
    const { reads, ...rest } = reply;
    const malformed = malformedAnswer(operations, reads);
    if (malformed === undefined) {
      this.rightAnswers.add(operations, reads);
      onReply(reply);
    } else if (this.rightAnswers.valueTypes.size === 0) {
      this.blame(malformedText(malformed));
    } else {
      onReply({ ...rest, outcome: "unknown", error: malformed.mistake, malformed });
    }
  }
}
