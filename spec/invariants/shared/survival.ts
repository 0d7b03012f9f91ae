/**
 * Checks that a promise (an acknowledged commit, an announced VDL, or a commit that a client has
 * read) stays in the log of every later writer.
 *
 * @module
 */
import type { TraceEvent } from "../../../traces/mod.ts";
import {
  and,
  type Branch,
  contains,
  describePromise,
  type EventChecks,
  type Facts,
  type Finding,
  given,
  isFalse,
  isRecord,
  must,
  not,
  onEach,
  or,
  type Promised,
  text,
  type Truth,
  Unknown,
  unless,
  violation,
  type Watermark,
  when,
} from "../../monitor/mod.ts";

/**
 * Checks that every branch that takes over contains the highest promise of one kind.
 *
 * @param kind The kind of event that makes such a promise.
 */
export function staysInTheLog(
  watermark: (facts: Facts) => Watermark,
  kind: TraceEvent["kind"],
): EventChecks {
  const keepsEarlier = (facts: Facts, branch: Branch, isInCharge: () => Truth = () => true) =>
    given(watermark(facts).get(), (promised) => {
      const finding = promised && checkKept(facts, branch, promised);
      return finding === true ? true : finding && when(isInCharge(), () => finding);
    });
  return {
    recovery(facts) {
      const { promises, line: { writer } } = facts;
      if (promises.certainLeader.rank > writer.rank) return undefined;
      return given(
        promises.leader(),
        ({ rank }) => keepsEarlier(facts, writer, () => rank <= writer.rank || CONCURRENT_TAKEOVER),
      );
    },
    // Commits and VDLs both reveal which writer is in charge, so check its log on either event.
    ...onEach(["commit-acked", "vdl"], (facts, event) => {
      const { position } = facts.line;
      if (position === undefined || "async" in event && event.async) return undefined;
      const earlier = watermark(facts).preceding;
      return given(facts.promises.leader(), (leader) =>
        and(
          event.kind === kind ? checkKept(facts, leader, { position, event }) : undefined,
          earlier && checkKept(facts, leader, earlier),
          event.kind === kind ? checkOthers(facts, leader, { position, event }) : undefined,
        ));
    }),
    write(facts) {
      const { writer, written } = facts.line;
      if (written!.parent.branch === writer || !facts.promises.isProposal(writer)) return undefined;
      const finding = keepsEarlier(facts, writer);
      return unless(() => not(facts.promises.hasUnrecordedTakeover), finding);
    },
    store(facts) {
      const record = facts.line.position!;
      if (!isRecord(record) || !facts.promises.isProposal(record.branch)) return undefined;
      const isDurable = () => facts.after(() => facts.durability.isDurable(record));
      return keepsEarlier(facts, record.branch, isDurable);
    },
  };
}

const CONCURRENT_TAKEOVER = new Unknown(
  "the clocks cannot tell which writer was in charge: record a smaller `error`",
);

const WHICH_BRANCH = new Unknown(
  "a replaced writer promises an LSN that may lie on its own branch: record `write`",
);

/** Checks a new promise against the writers other than `leader` that may be in charge. */
function checkOthers(facts: Facts, leader: Branch, promised: Promised): Finding {
  const { promises, instances, log } = facts;
  const lacksIt = (other: Branch) => other !== leader && isFalse(checkKept(facts, other, promised));
  if (promises.certainLeader !== leader && promises.possibleLeaders.some(lacksIt)) {
    return CONCURRENT_TAKEOVER;
  }
  const { position } = promised;
  if (!isRecord(position) && facts.line.writer.rank < position.branch.rank) return WHICH_BRANCH;
  return when(promises.hasUnrecordedTakeover, () =>
    given(log.newest(), (newest) => {
      if (newest.rank > leader.rank) {
        return unless(
          () => not(promises.hasUnrecordedTakeover),
          checkKept(facts, newest, promised),
        );
      }
      // The log of a successor that has not written yet is unknown.
      const { by } = promised.event!;
      return by !== undefined && instances.roleOf(by) === "replaced" ? false : undefined;
    }));
}

/**
 * Checks that the log of `leader` contains the promised record, unless a backtrack undid the record
 * or `leader` may be only a candidate.
 */
export function checkKept({ promises }: Facts, leader: Branch, promised: Promised): Finding {
  const { position } = promised;
  if (position.branch.rank > leader.rank) return undefined;
  const { term, fork } = leader;
  const writer = term === undefined ? "the latest writer" : `the writer of term ${term}`;
  const finding = must(contains(leader.end, position), () =>
    violation()`
      ${describePromise(promised)}, and the log of ${writer} does not have that record
      given: ${describePromise(promised)}
      given: ${fork && text`${writer} continues the log from ${fork}`}
      so: ${position} is not an ancestor of what that writer reads and writes
      so: the record is lost, although others rely on it`);
  return unless(() => or(promises.isTakenBack(position), promises.mayBeCandidate(leader)), finding);
}
