/**
 * Readings that several claims share, and what enumerations are made with.
 *
 * @module
 */
import { type Group, meets, segmentsByAz } from "../../model/basics.ts";
import { groupOf, layoutOf } from "../../model/mod.ts";
import { listNames, onlyOn, violation } from "../invariant.ts";
import type { View } from "../view.ts";
import { type Count, on, that } from "./claim.ts";

/** A protection group as the model lays it out. */
export const sixCopies = (): Group => groupOf(layoutOf("sixCopies", 0));

/** All sets of so many of these names. */
export function setsOf(size: number, names: readonly string[]): string[][] {
  if (size === 0) return [[]];
  return names.flatMap((name, nth) =>
    setsOf(size - 1, names.slice(nth + 1)).map((rest) => [name, ...rest])
  );
}

/** Does every write quorum of so many copies overlap every read quorum? */
export function overlap(copies: number, write: number, read: number): Count {
  const names = sixCopies().members.slice(0, copies).map(({ segment }) => segment);
  const pairs = setsOf(write, names).flatMap((one) =>
    setsOf(read, names).map((other) => one.some((name) => other.includes(name)))
  );
  const apart = pairs.filter((meet) => !meet).length;
  return [
    apart === 0,
    `${apart} of the ${pairs.length} pairs of a write and a read quorum have no copy in common`,
  ];
}

/** With at most an AZ and so many more copies down, are those that are up a quorum? */
export function quorumIsUp(rule: "write" | "read", besides: number) {
  return ({ config: { groups: [group] }, faults }: View) => {
    if (group === undefined || faults.crashed.size > besides) return undefined;
    const all = group.members.map(({ segment }) => segment);
    const up = all.filter((segment, nth) => !faults.isDown(segment, group.members[nth]!.az));
    if (meets(group[rule], up, group.members)) return undefined;
    const [down, azs] = [all.filter((one) => !up.includes(one)), [...faults.azs]];
    return violation()`
      Only ${listNames(up)} are up, and they are no ${rule} quorum
      given: ${listNames(down)} are down: AZ ${listNames(azs)} and ${faults.crashed.size} more
      given: a write needs four of the six copies, and a read three
      so: no ${rule} can be completed until a copy is back or repaired`;
  };
}

export const isOnDemand = (view: View, { seg, lsn }: { seg?: string; lsn?: bigint }): boolean =>
  seg !== undefined && lsn! > 0n && !view.segment(seg).applied.has(lsn!);

export const TWO_IN_EACH_AZ = that("A group has two copies in each of three AZs.").counted(() => {
  const sizes = [...segmentsByAz(sixCopies().members).values()].map(({ length }) => length);
  return [
    `${sizes}` === "2,2,2",
    `the layout that every search of six copies uses has ${sizes.join(" + ")}`,
  ];
});

export const AZ_LOSS_IS_SURVIVED = that("That is enough to write on after the loss of any AZ.")
  .holds("Q5", "one-commit");

/** The model is built that way, so that running it would prove nothing. */
export const NO_PAGES_SENT = that("The writer sends log records to storage, and no page.")
  .bySource(true, "S17 §3.2, S18 §2.2");

export const PAGES_FROM_THE_LOG = that("The log alone is enough: every page that is read is right.")
  .holds("P1", "reads-background");

const opensUnapplied = on("open", (view) => {
  const hasApplied = (segment: string) => view.segment(segment).applied.has(view.recoveredVdl);
  const { members } = view.config.groups[0]!;
  return view.recoveredVdl > 0n && !members.some(({ segment }) => hasApplied(segment));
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
).always("two-groups", (view) => {
  const hole = view.firstNotDurable();
  if (hole === undefined) return undefined;
  for (const [txn, { scn }] of view.commits.open) {
    if (scn === undefined || scn <= hole.lsn || !view.isDurable(scn)) continue;
    // As text: `violation` marks LSNs, for a report of a trace to format.
    const [own, lower] = [scn, hole.lsn].map(String);
    return violation()`
        The commit record of ${txn} is on four copies, and a lower record is not
        given: ${txn} commits at LSN ${own}
        given: LSN ${lower}, of group ${hole.pg}, is ${onlyOn(view.holders(hole))}
        so: a recovery now would cut the log below LSN ${lower}, and ${txn} with it`;
  }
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
).holds("V4", "replica-narrow");

export const ONE_WRITER = that("Each volume epoch has one writer.").holds("R4", "failover-narrow");

export const CLONES_ARE_APART = that("What one volume of a family writes never shows in another.")
  .holds("K1", "clone-of-clone");

export const ENDPOINTS_FOLLOW = that(
  "Once all is quiet, each endpoint leads to the instances of its role.",
).holds("E1", "failover-twice");

export const RESTORE_HAS_ITS_COMMITS = that("A restore has exactly the commits up to its time.")
  .holds("T1", "backup");
