/**
 * How the members of a protection group change without losing a record: M1 to M3, M5, M7.
 *
 * @module
 */
import {
  blockingRule,
  disjointQuorums,
  type Group,
  meets,
  type PgId,
  type QuorumRule,
  TOO_COMPLEX,
} from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import {
  AFTER_REPLACEMENT,
  FIRST_RECORD,
  JOINT_MEMBERSHIP,
  THREE_COPIES,
} from "../example_traces.ts";
import {
  checkAll,
  checkEpochRaise,
  checkRequestEpoch,
  defineInvariant,
  type Finding,
  formatSet,
  introduceR,
  listNames,
  onlyNames,
  violation,
} from "../invariant.ts";
import { firstUnreadable, readRules } from "../quorum/read_coverage.ts";
import { isJointMembership, writeRules } from "../quorum/view.ts";
import type { View } from "../view.ts";

/** Compare-and-swap on the epoch: of two concurrent changes, one wins and the other retries. */
export const membershipEpochsFollowEachOther = defineInvariant({
  id: "membership-epochs-follow-each-other",
  code: "M1",
  statement:
    "Each change of a group's members or rules raises its membership epoch by exactly one.",
  source: "S18 §4.1 (that the epoch rises at each transition: Figure 5)",
  needs: [["membership-epoch"], ["group"]],
  example: `
    declares kinds=membership-epoch
    membership-epoch pg=p0 mepoch=1
    ${THREE_COPIES}
    ✓ membership-epoch pg=p0 mepoch=2
    ✓ ${JOINT_MEMBERSHIP}
    ✗ membership-epoch pg=p0 mepoch=1
  `,
}, {
  "membership-epoch"({ points }, { pg, mepoch, seg, instance }) {
    const before = points.epoch(`membership of ${pg}`);
    // A segment or an instance that learns of an epoch may have missed some.
    if (seg !== undefined || instance !== undefined || before === 0) return 0;
    const change = { field: "mepoch", before, now: mepoch };
    return checkEpochRaise(`the membership of group ${pg}`, change);
  },
  group(view, event) {
    const { config, points } = view;
    const { pg } = event;
    const before = config.group(pg);
    if (before === undefined || groupKey(before) === groupKey(event)) return 0;
    const epoch = points.epoch(`membership of ${pg}`);
    if (epoch > config.since(pg)) return 1;
    // The epoch of the first change may have been raised before the trace begins.
    if (epoch === 0 && config.past(pg).length === 0 && view.mayStartInMiddle) return 0;
    return violation("members")`
      Group ${pg} changes in membership epoch ${epoch}, which others have already
      given: the line of ${pg} before this one stands in membership epoch ${epoch}, too
      given: this line tells other members or rules
      so: two nodes in membership epoch ${epoch} count by different rules
      so: no segment can refuse the one that has not heard of the change`;
  },
});

/** The same text for the same group, in whichever order its members and rules are named. */
function groupKey({ members, write, read }: Group): string {
  const names = members.map(({ segment, az, kind }) => `${segment}@${az}:${kind}`).sort();
  return JSON.stringify([names, ruleKey(write), ruleKey(read)]);
}

function ruleKey(rule: QuorumRule): string {
  if ("count" in rule) {
    return JSON.stringify([rule.count, typeof rule.of === "string" ? rule.of : rule.of.toSorted()]);
  }
  const [sign, parts] = "and" in rule ? ["and", rule.and] : ["or", rule.or];
  return JSON.stringify([sign, ...parts.map(ruleKey).sort()]);
}

/** Whichever membership is kept must have every record that was written during the change. */
export const jointWritesReachEveryMembership = defineInvariant({
  id: "joint-writes-reach-every-membership",
  code: "M2",
  statement:
    "While a change of members is under way, each write quorum is a write quorum of every " +
    "membership that the change may end in.",
  source: "S18 §4.1, Figure 5",
  needs: [["group"]],
  example: `
    declares kinds=group
    ✓ ${JOINT_MEMBERSHIP}
    ✗ ${JOINT_MEMBERSHIP.replace("&", "|")}
  `,
}, {
  group({ config }, event) {
    const { pg, members, write } = event;
    if (config.changed(event).memberships.length < 2) return 0;
    const parts = writeRules(event);
    for (const [i, part] of parts.entries()) {
      const missing = { rule: blockingRule(part, members), members };
      const apart = disjointQuorums({ rule: write, members }, missing);
      if (apart === TOO_COMPLEX) return 0;
      if (apart === undefined) continue;
      const quorum = formatSet(apart[0]);
      return violation("write")`
        In group ${pg}, write quorum ${quorum} does for one membership and not for another
        given: W = ${quorum} meets the write rule of ${pg}
        given: it does not meet part ${
        i + 1
      } of that rule, of a membership that may stand in the end
        so: a record stored on W alone is durable now
        so: when that membership stands alone, a read quorum of it may miss the record`;
    }
    return parts.length;
  },
});

/** A new, empty segment must not count as evidence that a record does not exist. */
export const newMembershipHasWhatWasDurable = defineInvariant({
  id: "new-membership-has-what-was-durable",
  code: "M3",
  statement:
    "A new membership replaces the old one, or answers a recovery, only once each of its read " +
    "quorums finds every record that was durable.",
  source: "S18 §4.1 (that an unhydrated segment does not count: derived)",
  needs: [["group"], ["write"], ["store", "scl"]],
  example: `
    declares kinds=write,store,gossip
    ${THREE_COPIES}
    ${FIRST_RECORD}
    store seg=b1 lsn=1
    store seg=c1 lsn=1
    ${JOINT_MEMBERSHIP}
    ✓ gossip seg=c2 from=c1 lsn=1
    ${AFTER_REPLACEMENT}
  `,
}, {
  group(view, event) {
    const { pg, members } = event;
    const old = view.config.group(pg);
    const isKnown = view.isHydrationVisible() && view.isVisible("write");
    if (!isKnown || old === undefined || !haveMembersChanged(old, view.config.changed(event))) {
      return 0;
    }
    // During a joint membership, it is enough that one of the memberships can be read from.
    const missed = readRules(event).map((rule) => firstUnreadable(view, pg, { members }, rule));
    if (missed.includes(undefined)) return 1;
    const { record, holders } = missed.at(-1)!;
    const names = listNames(members.map(({ segment }) => segment));
    return violation("members")`
      Group ${pg} changes to ${names}, and a read quorum of the new membership may miss
        LSN ${record.lsn}
      given: ${introduceR(record)}
      given: R, with every record of the group below it, has been durable on a write quorum
      given: the members that hold R: ${listNames(holders)}
      so: members of ${pg} that meet the read rule can all be without R
      so: a recovery that hears them alone goes ahead without R`;
  },
  recovery(view, { responders, vepoch }) {
    if (!view.isHydrationVisible() || !view.isVisible("write")) return 0;
    let met = 0;
    // With a single membership, R7 checks the read quorum.
    for (const group of view.config.groups.filter(isJointMembership)) {
      const { pg, members } = group;
      const missed = readRules(group).filter((rule) => meets(rule, responders, members))
        .map((rule) => firstUnreadable(view, pg, group, rule, vepoch));
      const [first] = missed;
      if (missed.includes(undefined)) met++;
      else if (first !== undefined) {
        const heard = listNames(responders.filter((segment) => group.has(segment)));
        return violation("responders")`
          The recovery hears ${heard} of group ${pg}, and a read quorum of the new membership may
            miss LSN ${first.record.lsn}
          given: ${introduceR(first.record)}
          given: R, with every record of the group below it, has been durable on a write quorum
          given: the members that hold R: ${listNames(first.holders)}
          so: ${heard} are a read quorum only of a membership that lacks what was durable
          so: they may all be without R, and nobody can tell whether R is lost`;
      }
    }
    return met;
  },
});

function haveMembersChanged(old: Group, next: Group): boolean {
  const names = ({ members }: Group) => members.map(({ segment }) => segment).sort().join();
  return names(old) !== names(next) || isJointMembership(old) !== isJointMembership(next);
}

/** The group may still have to be repaired from a segment that was replaced, or take it back. */
export const replacedCopiesCountNoMore = defineInvariant({
  id: "replaced-copies-count-no-more",
  code: "M5",
  statement:
    "A PGCL counts only acknowledgements of current members in the membership epoch that the " +
    "writer knows, and a segment is discarded only when nothing durable depends on it.",
  source: "S18 §4.1",
  needs: [["group"], ["pgcl", "discard"]],
  example: `
    declares kinds=write,store,discard
    ${THREE_COPIES}
    ✓ ${FIRST_RECORD}
    ✓ store seg=a1 lsn=1
    ✓ store seg=b1 lsn=1
    ✓ ${JOINT_MEMBERSHIP}
    ✓ ${AFTER_REPLACEMENT}
    discard seg=c1
  `,
}, {
  pgcl(view, { pg, lsn }) {
    if (view.config.past(pg).length === 0 || view.log.chain(pg) === undefined) return 0;
    const record = view.firstUnacked(pg, lsn);
    if (record === undefined) return 1;
    const others = view.ackersOutsideGroup(record);
    const late = view.acks.lateAckers(record.lsn);
    // If nobody else has acknowledged it, there are just too few: that violates Q3.
    if (others.length + late.length === 0) return 0;
    const ackers = onlyNames(view.ackers(record));
    return violation("lsn")`
      PGCL ${lsn} of group ${pg} counts LSN ${record.lsn}, which ${ackers} acknowledged as a member
      given: ${introduceR(record)}
      given: ${others.length > 0 && `acknowledged R, and are no members: ${listNames(others)}`}
      given: ${late.length > 0 && `acknowledged R in an older epoch: ${listNames(late)}`}
      so: an acknowledgement counts only from a member, in the membership epoch of the writer
      so: without the others the writer knows of no write quorum of ${pg} that has R`;
  },
  discard(view, { seg }) {
    const home = view.config.groupOf(seg);
    if (home !== undefined) {
      return violation("seg")`
        ${seg} is discarded while it is a member of group ${home.pg}
        given: ${seg} is a member of ${home.pg}
        so: a change that is to replace ${seg} may still be taken back, and then ${seg} counts
        so: what ${seg} has made durable is gone by then`;
    }
    return view.isHydrationVisible() ? checkSafeWithout(view, seg) : 1;
  },
});

/** Does each group find every durable record without this segment? */
function checkSafeWithout(view: View, seg: string): Finding {
  for (const group of view.config.groups) {
    const missed = readRules(group).map((rule) => firstUnreadable(view, group.pg, group, rule));
    if (missed.includes(undefined)) continue;
    const { record, holders } = missed[0]!;
    if (!view.holds(seg, record.lsn)) continue;
    return violation("seg")`
      ${seg} is discarded, and LSN ${record.lsn} is not safe without it
      given: ${introduceR(record)}
      given: R has been durable on a write quorum
      given: ${seg} holds R; the members of ${group.pg} that do: ${listNames(holders)}
      so: a read quorum of ${group.pg} can be without R: the group is not repaired yet
      so: ${seg} was the segment to repair it from`;
  }
  return 1;
}

type MemberRequest = EventOf<"receive" | "store" | "gossip" | "baseline">;

/**
 * The records of a segment are counted when it enters an epoch; later ones of the old epoch would
 * be missed.
 */
export const copiesRefuseOlderMemberships = defineInvariant({
  id: "copies-refuse-older-memberships",
  code: "M7",
  statement:
    "A segment that has installed a membership epoch of its group takes no record, and sends " +
    "none to a peer, on a request of an older one.",
  source: "S18 §4.1",
  needs: [["membership-epoch"], ["receive", "store", "gossip", "baseline"]],
  seesLateEvents: true,
  example: `
    declares kinds=membership-epoch,store
    ✓ membership-epoch pg=p0 mepoch=1
    ${THREE_COPIES}
    membership-epoch pg=p0 mepoch=2 seg=a1
    ✓ store seg=b1 lsn=1 mepoch=1  # b1 has not heard of epoch 2 yet
    ✓ store seg=a1 lsn=1 mepoch=2
    ✗ store seg=a1 lsn=1 mepoch=1
  `,
}, {
  ...checkAll(["receive", "store", "gossip", "baseline"], (view, event) => {
    const pg = groupOfRequest(view, event);
    const epoch = pg === undefined ? undefined : event.mepoch;
    const installed = (segment: string) => view.points.epoch(`membership of ${pg} on ${segment}`);
    return checkRequestEpoch({ event, of: "membership", epoch }, installed);
  }),
});

/** For a segment that is not a member, the group is that of its peer or of the record. */
function groupOfRequest({ config, log }: View, event: MemberRequest): PgId | undefined {
  const home = config.groupOf(event.seg) ??
    ("from" in event ? config.groupOf(event.from) : undefined);
  return home?.pg ?? log.record(event.kind === "baseline" ? event.upto : event.lsn)?.pg;
}
