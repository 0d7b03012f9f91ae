/**
 * Checks that a promise (an acknowledged commit, an announced VDL, or a commit that a client has
 * read) stays in the log of every later writer.
 *
 * @module
 */
import {
  type Branch,
  contains,
  describePromise,
  type Facts,
  type Finding,
  must,
  type Position,
  type Promised,
  text,
  unless,
  type Violation,
  violation,
  type Watermark,
} from "../../monitor/mod.ts";

/**
 * Checks that each promise is in the log of every later writer, unless a backtrack undoes it.
 *
 * @param earlier The promises before the current line.
 * @param position The position that the current line promises, if any.
 */
export function staysInTheLog(facts: Facts, earlier: Watermark, position?: Position): Finding {
  const made = position && { position, event: facts.line.event };
  return facts.writers.eachAfter(earlier, made, (writer, promised) =>
    unless(
      () => facts.promises.isTakenBack(promised.position),
      must(contains(writer.end, promised.position), () => lost(promised, writer)),
    ));
}

/** Checks that a writer which takes over during a backtrack has the commits that the backtrack keeps. */
export function keptStaysInTheLog({ backtracks, writers }: Facts): Finding {
  const backtrack = backtracks.unfinished();
  if (backtrack === undefined) return undefined;
  return writers.eachAfter(
    backtracks.kept,
    undefined,
    (writer, kept) => must(contains(writer.end, kept.position), () => lost(kept, writer)),
  );
}

function lost(promised: Promised, { term, fork }: Branch): Violation {
  const writer = term === undefined ? "the latest writer" : `the writer of term ${term}`;
  return violation()`
    ${describePromise(promised)}, and the log of ${writer} does not have that record
    given: ${describePromise(promised)}
    given: ${fork && text`${writer} continues the log from ${fork}`}
    so: ${promised.position} is not an ancestor of what that writer reads and writes
    so: the record is lost, although others rely on it`;
}
