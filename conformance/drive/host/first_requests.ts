/**
 * Watches the requests of a kind until the first succeeds. Their failures may come from a mistake in
 * the store's file, or from a store that is still starting or electing its first leader.
 *
 * @module
 */
import { AdapterError, type Reply } from "../api/adapter.ts";
import { NOTICE } from "../protocol/errors.ts";

/** After this time of failures, the user is shown the error. */
const NOTICE_MS = 4000;

/** After errors have blamed the request for this long, the request is not retried. */
const WRONG_REQUEST_MS = 2000;

/** The errors that waiting does not cure: a malformed HTTP request, a SQL syntax error, a coding error. */
const WRONG_REQUEST =
  /(?<![\w.:/-])(400|405|415|422)(?![\w/-]|\.\d| ?ms)|bad request|syntax error|is not (a function|defined|iterable)/i;

/** The errors of a first request keep saying that the request itself is wrong. */
export class WrongRequest extends AdapterError {}

/** The requests of one kind, such as all writes, in all runs of an adapter. */
export class FirstRequests {
  readonly #recoverySeconds: number;
  readonly #mayEndEarly: boolean;
  #hasSucceeded = false;
  #hasShownError = false;
  /** When the failures of this run began, and since when they have all blamed the request. */
  #failingSince: number | undefined;
  #wrongSince: number | undefined;

  /** @param isDeclared True if the store declares `recoverySeconds`. It then gets the whole time. */
  constructor(recoverySeconds: number, isDeclared: boolean) {
    this.#recoverySeconds = recoverySeconds;
    this.#mayEndEarly = !isDeclared;
  }

  beginRun(): void {
    this.#failingSince = undefined;
    this.#wrongSince = undefined;
  }

  /**
   * Notes the reply to a request on a cluster that has had no fault.
   *
   * @param request Gives the request as the user is shown it.
   * @throws {WrongRequest} If the errors keep blaming the request.
   */
  note(request: () => string, { outcome, error = "" }: Reply, now = performance.now()): void {
    this.#hasSucceeded ||= outcome === "ok";
    if (this.#hasSucceeded) return;
    this.#failingSince ??= now;
    this.#wrongSince = WRONG_REQUEST.test(error) ? this.#wrongSince ?? now : undefined;
    if (this.#mayEndEarly && now - (this.#wrongSince ?? now) >= WRONG_REQUEST_MS) {
      throw new WrongRequest(
        `${request()} keeps failing: ${error}\n` +
          "  the error blames the request, so check the store's file; keys and values are numbers\n" +
          "  if the store returns this error while it starts, declare `recoverySeconds`",
      );
    }
    if (this.#hasShownError || now - this.#failingSince < NOTICE_MS) return;
    this.#hasShownError = true;
    console.error(
      `${NOTICE}${request()} has not succeeded yet, and the store has ${this.#recoverySeconds} s ` +
        `(recoverySeconds): ${error.split("\n")[0]}`,
    );
  }
}
