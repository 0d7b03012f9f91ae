/**
 * Lines that many example traces begin with: protection groups, and the records of a small volume.
 *
 * @module
 */

/** Six full segments, two in each of three AZs: write 4 of 6, read 3 of 6. */
export const SIX_COPIES =
  "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C write=4/all read=3/all";

/** A group of six segments, with one full and one tail segment in each AZ. */
export const FULL_AND_TAIL =
  "group pg=p0 members=a1@A,a2@A:tail,b1@B,b2@B:tail,c1@C,c2@C:tail write=4/all|3/full read=3/all&1/full";

/** Three segments, one in each of three AZs: write 2 of 3, read 2 of 3. */
export const THREE_COPIES = "group pg=p0 members=a1@A,b1@B,c1@C write=2/all read=2/all";

/** A group of three segments while c2 is replacing c1. The change may still end either way. */
export const JOINT_MEMBERSHIP = "group pg=p0 members=a1@A,b1@B,c1@C,c2@C " +
  "write=2/{a1,b1,c1}&2/{a1,b1,c2} read=2/{a1,b1,c1}|2/{a1,b1,c2}";

/** A group of three segments after c2 has replaced c1. */
export const AFTER_REPLACEMENT = "group pg=p0 members=a1@A,b1@B,c2@C write=2/all read=2/all";

/** The first of two groups of three segments each. */
export const FIRST_GROUP = "group pg=p1 members=a1@A,b1@B,c1@C write=2/all read=2/all";

/** The second of two groups of three segments each. */
export const SECOND_GROUP = "group pg=p2 members=a2@A,b2@B,c2@C write=2/all read=2/all";

export const TWO_GROUPS = `${FIRST_GROUP}\n${SECOND_GROUP}`;

/** The first record of a volume of one group. */
export const FIRST_RECORD = "write lsn=1 pg=p0 prev=0 cpl";

/** Three consecutive commits that change two pages. */
export const THREE_COMMITS = `write lsn=1 pg=p0 prev=0 page=x txn=t1 cpl commit
write lsn=2 pg=p0 prev=1 page=y txn=t2 cpl commit
write lsn=3 pg=p0 prev=2 page=x txn=t3 cpl commit`;

/** {@link THREE_COMMITS} at times 10, 20 and 30. */
export const THREE_TIMED_COMMITS = THREE_COMMITS.split("\n")
  .map((line, i) => `${line} time=${i + 1}0`).join("\n");

/** A volume of one page and its clone, with the page stored in physical page A. */
export const CLONED_PAGE = `write lsn=1 pg=p0 prev=0 page=7 cpl volume=v1
page page=7 physical=A lsn=1 volume=v1
clone of=v1 as=v2 at=1`;
