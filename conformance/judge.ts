/**
 * Judging one trace: every invariant is asked about every event. Memory does not grow with the trace.
 *
 * @module
 */
import {
  type Invariant,
  invariants,
  type LineOrders,
  ordersOf,
  TraceChecker,
  type Verdict,
} from "../spec/mod.ts";
import {
  Declared,
  type EventOf,
  locate,
  type Located,
  NodeClocks,
  print,
  readTrace,
  TraceError,
  type TraceEvent,
} from "../traces/mod.ts";
import { isSystemError, suggestion, UsageError } from "./command.ts";
import {
  type FileReport,
  type InvariantReport,
  type Report,
  reportOf,
  traceVerdict,
} from "./report.ts";
import { ViolationContexts } from "./violation_context.ts";

/** A trace: its text, its bytes (gzipped or not), or its events. */
export type TraceSource =
  | string
  | ReadableStream<Uint8Array>
  | Iterable<TraceEvent>
  | AsyncIterable<TraceEvent>;

/** Invariants by id or code, upper or lower case. */
export interface InvariantSelection {
  /** Only these; all if absent. */
  readonly only?: readonly string[];
  /** Not these. */
  readonly except?: readonly string[];
}

/** How a trace is judged. */
export interface CheckOptions extends InvariantSelection {
  /** What the report calls the trace. Default: `trace`. */
  readonly file?: string;
}

/**
 * Judges one trace. A trace that cannot be read gives a report that says so, with the place and
 * what was expected; nothing of it is counted.
 *
 * @example A commit that was acknowledged too early
 * ```ts
 * import { checkTrace } from "@redoubt/redoubt";
 *
 * const report = await checkTrace(`
 * trace version=1 clock=order
 * declares kinds=write,store,commit-requested,commit-acked
 * group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C write=4/all read=3/all
 * commit-requested txn=t1
 * write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
 * store seg=a1 lsn=1
 * store seg=b1 lsn=1
 * store seg=c1 lsn=1
 * commit-acked txn=t1 scn=1
 * `);
 * console.assert(report.verdict === "violated");
 * ```
 *
 * @throws {Error} If `only` or `except` name an invariant that does not exist.
 */
export async function checkTrace(source: TraceSource, options: CheckOptions = {}): Promise<Report> {
  const file = options.file ?? "trace";
  const asked = selectInvariants(options);
  return reportOf([await judgeBatches(traceBatches(source, file), asked, { file })]);
}

async function* traceBatches(source: TraceSource, file: string): AsyncGenerator<Located[]> {
  if (typeof source === "string") yield locate(source, file);
  else if (source instanceof ReadableStream) yield* readTrace(source, { file });
  else {
    let line = 0;
    for await (const event of source) {
      if (typeof event === "string") {
        throw new TypeError("Expected one trace or its events, not a list of names or of lines");
      }
      yield [locateEvent(event, ++line)];
    }
  }
}

/** An event that was never on a line: its text is printed only if it is needed. */
function locateEvent(event: TraceEvent, line: number): Located {
  return {
    event,
    line,
    get text() {
      return print(event);
    },
  };
}

/**
 * The invariants that a selection leaves.
 *
 * @throws {UsageError} for a name that no invariant has, and where none is left.
 */
export function selectInvariants(
  { only, except = [] }: InvariantSelection,
): readonly Invariant[] {
  const wanted = only === undefined ? invariants : namedIn(invariants, only);
  const unwanted = namedIn(invariants, except);
  const left = invariants.filter((one) => wanted.includes(one) && !unwanted.includes(one));
  if (left.length === 0) throw new UsageError("--only and --except leave no invariant to judge");
  return left;
}

/** Those of a list that have these ids or codes. Throws a {@link UsageError} for an unknown name. */
export function namedIn<T extends { readonly id: string; readonly code: string }>(
  all: readonly T[],
  names: readonly string[],
  { what = "invariant", hint = "; check --list shows them" } = {},
): T[] {
  return names.map((name) => {
    const asked = name.toLowerCase();
    const found = all.find(({ id, code }) => id === asked || code.toLowerCase() === asked);
    if (found !== undefined) return found;
    const near = asked.length > 3 ? suggestion(asked, all.map(({ id }) => id)) : "";
    throw new UsageError(`there is no ${what} ${name}${near || hint}`);
  });
}

/** The name of the trace, and a progress callback. */
export interface JudgeOptions {
  /** What errors and the report call it. */
  readonly file: string;
  /** Called with the number of newly judged events. */
  readonly judged?: (count: number) => void;
}

/** Judges a trace that comes in batches. One that cannot be read is reported as such. */
export async function judgeBatches(
  batches: AsyncGenerator<readonly Located[]>,
  asked: readonly Invariant[],
  { file, judged }: JudgeOptions,
): Promise<FileReport> {
  try {
    let judge: LineJudge | undefined;
    let events = 0;
    const unpromised = { unknown: 0, async: 0 };
    for await (const batch of checkDeclarations(batches, file)) {
      judge ??= new LineJudge(asked, batch[0]?.event);
      judge.take(batch);
      for (const { event } of batch) {
        if (event.kind === "commit-unknown") unpromised.unknown++;
        if (event.kind === "commit-acked" && event.async) unpromised.async++;
      }
      events += batch.length;
      judged?.(batch.length);
    }
    const { invariants, ...header } = (judge ?? new LineJudge(asked)).finish();
    const told = {
      events,
      ...unpromised.unknown + unpromised.async > 0 && { unpromised },
    };
    return { file, verdict: traceVerdict(invariants), ...told, ...header, invariants };
  } catch (error) {
    return unreadableReport(file, error);
  }
}

/** Judges the lines of a trace: in their order or, where wall clocks merged them, in others as well. */
class LineJudge {
  readonly #header: EventOf<"trace"> | undefined;
  readonly #orders: LineOrders<Located>;
  readonly #contexts: ViolationContexts;
  readonly #checker: TraceChecker;

  /** `first` is the first event of the trace. */
  constructor(asked: readonly Invariant[], first?: TraceEvent) {
    if (first?.kind === "trace") this.#header = first;
    this.#orders = ordersOf(first, asked, (line) => this.#contexts.judge([line], this.#checker));
    this.#contexts = new ViolationContexts(this.#orders.invariants);
    this.#checker = new TraceChecker(this.#contexts.invariants);
  }

  take(batch: readonly Located[]): void {
    if (this.#header?.clock !== "wall") this.#contexts.judge(batch, this.#checker);
    else for (const line of batch) this.#orders.take(line);
  }

  finish(): Pick<FileReport, "invariants" | "clock" | "system"> {
    this.#orders.end();
    const invariants = this.#checker.finish()
      .map((verdict) => invariantReport(this.#orders.verdict(verdict), this.#contexts));
    const { clock, system } = this.#header ?? {};
    return {
      ...clock !== undefined && { clock },
      ...system !== undefined && { system },
      invariants,
    };
  }
}

/** Passes the batches on, checking that names are declared and clocks do not go back. */
async function* checkDeclarations(
  batches: AsyncGenerator<readonly Located[]>,
  file: string,
): AsyncGenerator<readonly Located[]> {
  const names = new Declared(file);
  let clocks: NodeClocks | undefined;
  for await (const batch of batches) {
    for (const located of batch) {
      const { event } = located;
      if (event.kind === "trace" && event.clock === "wall") clocks = new NodeClocks(file);
      names.take(located);
      clocks?.take(located);
    }
    yield batch;
  }
  names.finish();
}

function invariantReport(
  { invariant, verdict, checks, violations, found, ...why }: Verdict,
  contexts: ViolationContexts,
): InvariantReport {
  const { unjudged, inDoubt, leansOn = [], lacks, unread } = why;
  const { id, code, statement, source } = invariant;
  return {
    ...{ id, code, statement, source, verdict, checks, violations },
    ...found &&
      {
        violation: {
          ...contexts.of(code),
          ...found.violation,
          ...found.unless && { unless: found.unless },
        },
      },
    ...unjudged !== undefined && { unjudged },
    ...inDoubt && { inDoubt },
    ...leansOn.length > 0 && { leansOn },
    ...lacks !== undefined && { lacks },
    ...unread !== undefined && { unread },
  };
}

/** The report on a trace that cannot be read. An error that is not about the trace passes. */
function unreadableReport(file: string, error: unknown): FileReport {
  const report = { file, verdict: "unreadable", events: 0, invariants: [] } as const;
  if (error instanceof TraceError) {
    const { message, line, column } = error;
    return { ...report, error: { message, line, column } };
  }
  if (isSystemError(error)) {
    return { ...report, error: { message: `cannot read ${file}: ${error.message}` } };
  }
  throw error;
}
