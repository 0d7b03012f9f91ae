/**
 * Readings that several claims share, and helpers for enumerations.
 *
 * @module
 */
import { type Group, meets, segmentsByAz } from "../../model/basics.ts";
import { groupOf, layoutOf, sixCopies } from "../../model/mod.ts";
import type { EventOf } from "../../traces/mod.ts";
import {
  each,
  type Facts,
  type Finding,
  given,
  listNames,
  must,
  not,
  onlySegments,
  some,
  type Truth,
  violation,
} from "../monitor/mod.ts";
import { type Count, on, that } from "./claim.ts";

/** The model's protection group of six segments. */
export const groupOfSix = (): Group => groupOf(layoutOf(sixCopies, 0));

/** All subsets of `names` that have `size` elements. */
export function setsOf(size: number, names: readonly string[]): string[][] {
  if (size === 0) return [[]];
  return names.flatMap((name, nth) =>
    setsOf(size - 1, names.slice(nth + 1)).map((rest) => [name, ...rest])
  );
}

/** Whether every write quorum overlaps every read quorum, for these quorum sizes. */
export function overlap(copies: number, write: number, read: number): Count {
  const names = groupOfSix().members.slice(0, copies).map(({ segment }) => segment);
  const pairs = setsOf(write, names).flatMap((one) =>
    setsOf(read, names).map((other) => one.some((name) => other.includes(name)))
  );
  const apart = pairs.filter((meet) => !meet).length;
  return [
    apart === 0,
    `${apart} of the ${pairs.length} pairs of a write and a read quorum have no copy in common`,
  ];
}

/**
 * Builds a condition: the live segments of each group form a `rule` quorum whenever at most
 * `besides` segments have crashed, in addition to any AZ outage.
 */
export function quorumIsUp(rule: "write" | "read", besides: number) {
  return ({ groups, faults }: Facts): Finding =>
    each(groups.names(), (pg) =>
      given(groups.get(pg), (group) => {
        const crashed = group.segments.filter((segment) => faults.isCrashed(segment) === true);
        const up = group.members.filter(({ segment, az }) => faults.isDown(segment, az) === false)
          .map(({ segment }) => segment);
        if (crashed.length > besides || meets(group[rule], up, group.members)) return true;
        const down = group.segments.filter((segment) => !up.includes(segment));
        const azs = [...group.azs.keys()].filter((az) => faults.isAzDown(az) === true);
        return violation()`
          Only ${listNames(up)} are up, and they are no ${rule} quorum
          given: ${listNames(down)} are down: AZ ${listNames(azs)} and ${crashed.length} more
          given: a write needs four of the six copies, and a read three
          so: no ${rule} can be completed until a copy is back or repaired`;
      }));
}

/** Does a segment answer a read with a record that it has not applied to its block? */
export function isOnDemand(facts: Facts, { seg, lsn = 0n }: EventOf<"read">): Truth {
  return seg !== undefined && lsn > 0n &&
    not(facts.blocks(seg).hasApplied(facts.log.position(lsn)));
}

export const TWO_IN_EACH_AZ = that("A group has two copies in each of three AZs.").counted(() => {
  const sizes = [...segmentsByAz(groupOfSix().members).values()].map(({ length }) => length);
  return [
    `${sizes}` === "2,2,2",
    `the layout that every search of six copies uses has ${sizes.join(" + ")}`,
  ];
});

export const AZ_LOSS_IS_SURVIVED = that("That is enough to write on after the loss of any AZ.")
  .holds("Q5", "one-commit");

/** A reading that is true of the model by construction, so a search would prove nothing. */
export const NO_PAGES_SENT = that("The writer sends log records to storage, and no page.")
  .bySource(true, "S17 §3.2, S18 §2.2");

export const PAGES_FROM_THE_LOG = that("The log alone is enough: every page that is read is right.")
  .holds("P1", "reads-background");

const opensUnapplied = on("open", (facts) => {
  const { fork } = facts.line.writer;
  return fork !== undefined && fork.lsn > 0n &&
    given(
      facts.groups.get("p1"),
      ({ segments }) => not(some(segments, (segment) => facts.blocks(segment).hasApplied(fork))),
    );
});

export const NO_REDO = that(
  "A writer opens the volume after a crash while no copy has applied the recovered log.",
).sometimes("recovery-background", opensUnapplied);

export const RECOVERY_KEEPS_COMMITS = that(
  "A recovery without any checkpoint keeps every acknowledged commit.",
).holds("D1", "recovery-quorums");

export const WAITS_FOR_A_QUORUM = that(
  "No commit is acknowledged before four of six copies have it.",
).holds("C2", "one-commit");

export const FOUR_ARE_ENOUGH = that(
  "A commit whose own record is on four copies can be acknowledged.",
).always("two-groups", ({ log, durability }) => {
  return given(log.tip(), (tip) => {
    return given(durability.firstNotDurable(tip), (hole) => {
      return hole && log.each(hole.record.lsn, tip, (record) => {
        const { txn, commit } = record.write;
        return must(!commit || not(durability.isDurable(record)), () => violation()`
            The commit record of ${txn} is on four copies, and a lower record is not
            given: ${txn} commits at ${record}
            given: ${hole.record}, of group ${hole.pg}, is on ${
              onlySegments(durability.holders(hole))
            }
            so: a recovery now would cut the log below ${hole.record}, and ${txn} with it`);
      });
    });
  });
});

export const ORDERED_COMMIT =
  "Every lower record of the volume must be durable, too (S17 §4.2.2, S18 §2.3).";

export const BACKGROUND_APPLY = that("A copy applies a record to its page while nobody reads.")
  .sometimes("background", on("coalesce"));

export const ON_DEMAND = that("A copy answers a read with a record that it has yet to apply.")
  .sometimes("reads-background", on("read", isOnDemand));

export const AZ_PLUS_ONE_WRITES = that(
  "With an AZ and one more copy down, those that are up are a write quorum.",
).always("one-commit", quorumIsUp("write", 1));

export const AZ_PLUS_ONE_READS = that(
  "With an AZ and one more copy down, those that are up are a read quorum.",
).always("one-commit", quorumIsUp("read", 1));

export const NO_LOG_BUFFER = that("There is no log buffer.")
  .bySource(false, "S18 §2.2 describes one");

export const REPLICAS_SHARE_THE_VOLUME = that(
  "With the copies of the writer and a cache alone, a replica shows a state of the writer.",
).holds("P1", "replica-narrow");

export const ONE_WRITER = that("Each volume epoch has one writer.").holds("R4", "failover-narrow");

export const CLONES_ARE_APART = that("What one volume of a family writes never shows in another.")
  .holds("K1 and P1a", "clone-of-clone");

export const ENDPOINTS_FOLLOW = that(
  "Once all is quiet, each endpoint leads to the instances of its role.",
).holds("E1", "failover-twice");

export const RESTORE_HAS_ITS_COMMITS = that("A restore has exactly the commits up to its time.")
  .holds("T1", "backup");
