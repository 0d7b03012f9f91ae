/**
 * What the header of a trace says about the recording. Facts consult it; invariants cannot.
 *
 * @module
 */
import { type EventKind, HEADER_KINDS, type TraceEvent, VERSION } from "../../traces/mod.ts";
import { Unknown } from "./truth.ts";

/** The answer to a question on which no declared event bears. */
export function undeclared(what: string): Unknown<never> {
  return new Unknown(`record ${what}`, undefined, true);
}

/** The declarations of a trace. */
export class Recording {
  /** The version of the trace format. */
  version: number = VERSION;
  /** Whether a record is named by its term and its LSN. */
  hasTerms = false;
  /** Whether every `write` has a line. */
  hasWrites = false;
  /** Whether Aurora's own limits and policies apply. */
  isAurora = false;
  /** The segments whose events are not recorded. */
  readonly unrecordedSegments: Set<string> = new Set();
  readonly #gaps = new Map<string, Unknown<never> | false>(
    [...HEADER_KINDS, "end"].map((kind) => [kind, false]),
  );

  /** Takes note of a `trace` or `declares` line, and ignores all others. */
  take(event: TraceEvent): void {
    if (event.kind === "trace") {
      this.version = event.version;
      this.hasTerms = event.terms ?? false;
      this.isAurora = event.profile === "aurora";
    } else if (event.kind === "declares") {
      for (const kind of event.kinds) this.#gaps.set(kind, false);
      for (const kind of event.polled ?? []) {
        this.#gaps.set(kind, new Unknown(`\`${kind}\` is polled: record every change`));
      }
      for (const segment of event.except ?? []) this.unrecordedSegments.add(segment);
      this.hasWrites = this.isComplete("write");
    }
  }

  /** Why an event of this kind may have happened without a line; `undefined` if it cannot have. */
  gap(kind: EventKind): Unknown<never> | undefined {
    const gap = this.#gaps.get(kind) ?? this.#gaps.set(kind, undeclared(`\`${kind}\``)).get(kind);
    return gap || undefined;
  }

  /** Does every event of this kind have a line? */
  isComplete(kind: EventKind): boolean {
    return this.gap(kind) === undefined;
  }

  /** Is the kind declared, as complete or as polled? */
  declares(kind: EventKind): boolean {
    return this.gap(kind)?.isUndeclared !== true;
  }
}
