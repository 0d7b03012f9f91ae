/**
 * The faults of one request to object storage. Each is something that S3 or a network may do, and
 * each opens a gap in which another client can act.
 *
 * @module
 */

/** A class of requests. A conditional write is also a write. */
export type RequestClass = "write" | "conditional write" | "read";

/** A kind of fault that affects one request of a client. */
export interface RequestFault {
  /** The word for the fault in a step. */
  readonly name: string;
  /** What happens, in one sentence. */
  readonly summary: string;
  /** How a store should handle the fault. */
  readonly fix: string;
  /** When the server gets the request: before the gap, after it, or never. */
  readonly applies: "before" | "after" | "never";
  /** The error that the client gets after the gap, in place of the server's answer. */
  readonly answer?: { readonly status: number; readonly code: string };
  /** The requests that the fault applies to. A conditional write has `If-Match` or `If-None-Match`. */
  readonly meets: RequestClass;
  /** True if the node is killed at the end of the gap. */
  readonly kills?: boolean;
}

/** An SDK may retry a 503 for minutes. */
const INTERNAL_ERROR = { status: 500, code: "InternalError" };

/** All faults of requests. */
export const REQUEST_FAULTS: readonly RequestFault[] = [
  {
    name: "lose-answer",
    summary: "The write is applied, and answered with 500.",
    fix:
      "after an error, read back whether the write was applied, before repeating it or giving up",
    applies: "before",
    answer: INTERNAL_ERROR,
    meets: "write",
  },
  {
    name: "drop",
    summary: "The write is not applied, and answered with 500.",
    fix: "wait for the answer to each write, and check its status, before going on",
    applies: "never",
    answer: INTERNAL_ERROR,
    meets: "write",
  },
  {
    name: "hold",
    summary: "The write arrives late.",
    fix:
      "wait for the write's answer, and give it a condition, so that it cannot undo a later write",
    applies: "after",
    meets: "write",
  },
  {
    name: "conflict",
    summary: "The conditional write is not applied, and answered with 409.",
    fix: "after a 409 nothing is written, even if no other client has won: read again, and retry",
    applies: "never",
    answer: { status: 409, code: "ConditionalRequestConflict" },
    meets: "conditional write",
  },
  {
    name: "die",
    summary: "The write is applied, and the client is killed before the answer.",
    fix: "the bucket must be valid after every single write, so let one last write make the change",
    applies: "before",
    answer: INTERNAL_ERROR,
    meets: "write",
    kills: true,
  },
  {
    name: "fail-read",
    summary:
      "The read or the listing is answered with 500, and so are its repetitions for a second.",
    fix: "only a 404 means that an object is absent. After any other error, retry or give up",
    applies: "never",
    answer: INTERNAL_ERROR,
    meets: "read",
  },
];

/** The fault of requests with this name, if there is one. */
export function requestFaultNamed(name: string): RequestFault | undefined {
  return REQUEST_FAULTS.find((fault) => fault.name === name);
}
