/**
 * What a replica applies, caches and shows: V1 to V5.
 *
 * @module
 */
import { type Lsn, MAX_REPLICAS, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { scnOfNotedCommit } from "../apply.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { defineInvariant, type Finding, noCpl, type Violation, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";
import type { LogRecord } from "../writer/log.ts";

/** A replica receives no acks: it learns what is durable from the writer alone. */
export const replicaStaysBehindVdl = defineInvariant({
  id: "replica-stays-behind-vdl",
  code: "V1",
  statement:
    "A replica applies no record above the VDL that it was told, and is told none above the VDL " +
    "of the writer.",
  source: "S17 §4.2.4, S18 §3.3-3.4",
  needs: [
    ["apply", "replica-vdl"],
    ["vdl", "write"],
    ["vdl", "group"],
    ["vdl", "store", "scl", "ack"],
  ],
  example: `
    declares kinds=write,vdl,open,replica-vdl,apply
    ${THREE_COPIES}
    open instance=r1 role=replica
    ✗ replica-vdl instance=r1 lsn=0
    write lsn=1 pg=p0 prev=0 page=7 cpl
    vdl lsn=1
    ✓ replica-vdl instance=r1 lsn=1
    ✓ apply instance=r1 lsn=1
    ✗ apply instance=r1 lsn=1  # it may be durable, but r1 was not told so
  `,
}, {
  apply(view, { instance, lsn }) {
    const vdl = view.knownReplicaVdl(instance);
    if (vdl === undefined) {
      // It has no VDL yet if the trace records `replica-vdl` and shows it opening the volume.
      const { config, cluster } = view;
      if (!config.declares("replica-vdl") || !cluster.replicas.has(instance)) return 0;
      return violation("lsn")`
        ${instance} applies LSN ${lsn}, and was told no VDL since it opened the volume
        given: ${instance} opened the volume to read, and no line since tells it VDL
        so: ${instance} knows only from the writer whether LSN ${lsn} is durable
        so: a recovery may cut the volume below it, and the cache holds it`;
    }
    if (lsn <= vdl) return 1;
    return violation("lsn")`
      ${instance} applies LSN ${lsn}, above the VDL ${vdl} that it was told
      given: the VDL that ${instance} knows of is ${vdl}
      so: a recovery now may cut the volume above ${vdl}
      so: the cache of ${instance} holds LSN ${lsn}, which no storage has then`;
  },
  "replica-vdl"(view, { instance, lsn }) {
    const vdl = view.knownVdl();
    if (vdl === undefined || lsn <= vdl) return vdl === undefined ? 0 : 1;
    return violation("lsn")`
      ${instance} takes ${lsn} for VDL, which is ${vdl}
      given: VDL is ${vdl}: what lies above it may be cut by a recovery
      so: ${instance} shows its readers what lies up to ${lsn}
      so: they see what may never have happened`;
  },
});

/** A reader must not see half of a page split. */
export const replicaAppliesWholeMtrs = defineInvariant({
  id: "replica-applies-whole-mtrs",
  code: "V2",
  statement:
    "A replica applies mini-transactions whole and in the order of the log, and its readers see " +
    "none that is applied in part.",
  source: "S17 §4.2.4 (rule b), S18 §3.3",
  needs: [["write"], ["apply"], ["read"], ["cache"]],
  example: `
    declares kinds=write,open,apply,read,cache
    ${THREE_COPIES}
    open instance=r1 role=replica
    read page=7 at=0 seg=a1 instance=r1
    read page=8 at=0 seg=a1 instance=r1
    write lsn=1 pg=p0 prev=0 page=7
    write lsn=2 pg=p0 prev=1 page=8 cpl
    apply instance=r1 lsn=1
    ✓ apply instance=r1 lsn=2
    read page=7 at=2 instance=r1
  `,
}, {
  apply(view, { instance, lsn }) {
    const { last, lacking } = lastApplied(view, instance);
    if (last === undefined || lsn <= last.lsn) return 0;
    if (lacking === undefined) return isAlone(last) ? 0 : 1;
    if (lsn <= lacking.lsn) return 1;
    return violation("lsn")`
      ${instance} applies LSN ${lsn} before LSN ${lacking.lsn}
      given: one mini-transaction begins at LSN ${last.first} and goes on to LSN ${lacking.lsn}
      given: ${instance} has applied it up to LSN ${last.lsn}
      given: page ${lacking.page}, which LSN ${lacking.lsn} changes, is in the cache of ${instance}
      so: mini-transactions are applied whole, in the order of the log
      so: ${instance} leaves this one and goes on`;
  },
  read(view, { instance, page, seg }) {
    const { last, lacking } = lastApplied(view, instance);
    const level = instance === undefined ? undefined : view.replicas.find(instance)?.level(page);
    if (last === undefined || seg !== undefined || level === undefined) return 0;
    // Is the page one of those that the mini-transaction changes?
    if (level < last.first && page !== lacking?.page) return 0;
    if (lacking === undefined) return isAlone(last) ? 0 : 1;
    return violation("page")`
      ${instance} reads page ${page} amid a mini-transaction that it has applied in part
      given: one mini-transaction begins at LSN ${last.first} and goes on to LSN ${lacking.lsn}
      given: ${instance} has applied it up to LSN ${last.lsn}
      given: page ${lacking.page}, which LSN ${lacking.lsn} changes, is in the cache of ${instance}
      so: the pages are consistent only before and after a mini-transaction
      so: the reader of ${instance} sees a state between the two`;
  },
});

/** Is it a mini-transaction of its own, which cannot be applied in part? */
function isAlone({ first, lsn, cpl }: LogRecord): boolean {
  return cpl && first === lsn;
}

/** The last record that a replica applied, and the next of its mini-transaction that it lacks. */
function lastApplied(
  { replicas, log }: View,
  instance: string | undefined,
): { readonly last?: LogRecord | undefined; readonly lacking?: LogRecord | undefined } {
  const replica = instance === undefined ? undefined : replicas.find(instance);
  if (replica === undefined || !log.knowsCpls) return {};
  return { last: log.record(replica.applied), lacking: replica.firstLacking(log) };
}

/** A page gets into a cache from storage, and is kept up to date by records alone. */
export const cachedPageFollowsTheLog = defineInvariant({
  id: "cached-page-follows-the-log",
  code: "V3",
  statement:
    "A replica applies each record once and in order to the pages in its cache, and a cached page " +
    "has all its records up to the read point when it is read.",
  source: "S17 §4.2.4, S18 §3.2 (that records are held while their page is fetched is derived)",
  needs: [["write"], ["apply"], ["read"]],
  example: `
    declares kinds=write,open,apply,read,cache
    ${THREE_COPIES}
    open instance=r1 role=replica
    write lsn=1 pg=p0 prev=0 page=7 cpl
    read page=7 at=0 seg=a1 instance=r1  # asked for before LSN 1 was durable
    ✓ apply instance=r1 lsn=1
    read page=7 at=1 instance=r1
  `,
}, {
  apply(view, { instance, lsn }) {
    const { page, pprev = NO_LSN } = view.log.record(lsn) ?? {};
    const replica = view.replicas.find(instance);
    if (page === undefined || replica === undefined) return 0;
    const level = replica.level(page);
    if (level === undefined) {
      return !replica.isKnown ? 0 : violation("lsn")`
        ${instance} applies LSN ${lsn} to page ${page}, which it does not have
        given: ${instance} has opened the volume, and has not read page ${page} since
        so: a record says how a page changes, not what it is
        so: ${instance} has no page to change`;
    }
    if (level >= lsn) {
      return violation("lsn")`
        ${instance} applies LSN ${lsn} to page ${page}, which is at LSN ${level} already
        given: ${instance} has page ${page} with its records up to LSN ${level}
        so: a cached page is made of its records, each applied once and in order
        so: ${instance} applies one of them twice, or after a later one`;
    }
    if (pprev <= level || view.log.mayPrecede(pprev)) return 1;
    const what = `page ${page} in the cache of ${instance}`;
    return cachedPageLacksRecord(what, level, pprev, `LSN ${lsn} is applied to it`, "lsn");
  },
  read(view, { instance, page, at, seg }) {
    if (instance === undefined || seg !== undefined || !view.isVisible("cache")) return 0;
    const level = view.replicas.find(instance)?.level(page);
    if (level === undefined) return 0;
    const last = lastRecordUpTo(view, page, at);
    if (last === undefined) return 0;
    if (last <= level) return 1;
    const what = `page ${page} in the cache of ${instance}`;
    return cachedPageLacksRecord(
      what,
      level,
      last,
      `it is read at read point ${lsnText(at)}`,
      "at",
    );
  },
});

/** The last record of a page up to a point; undefined where that was forgotten. */
function lastRecordUpTo({ log }: View, page: string, at: Lsn): Lsn | undefined {
  let last: Lsn | undefined = log.lastOfBlock(page) ?? NO_LSN;
  while (last !== undefined && last > at) last = log.record(last)?.pprev;
  return last;
}

function cachedPageLacksRecord(
  what: string,
  level: Lsn,
  lsn: Lsn,
  use: string,
  field: string,
): Violation {
  return violation(field)`
    ${what} lacks LSN ${lsn} when ${use}
    given: LSN ${lsn} is a record of that page
    given: the page is cached with its records up to LSN ${level}
    so: a cached page has the same records as the page in storage
    so: this one lacks LSN ${lsn}`;
}

/** A reader on a replica sees the volume as it was on the writer at some moment. */
export const replicaViewIsAViewOfTheWriter = defineInvariant({
  id: "replica-view-is-a-view-of-the-writer",
  code: "V4",
  statement:
    "A replica opens a read view only at a CPL up to the VDL that it was told, and shows no commit " +
    "above that VDL or above the view, and none without the earlier ones.",
  source: "S18 §3.3-3.4",
  needs: [["write"], ["commit-noted", "read-view"], ["replica-vdl", "vdl"]],
  example: `
    declares kinds=write,vdl,open,replica-vdl,commit-noted,read-view
    ${THREE_COPIES}
    open instance=r1 role=replica
    ✗ replica-vdl instance=r1 lsn=0
    write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
    vdl lsn=1
    ✓ replica-vdl instance=r1 lsn=1
    ✓ commit-noted instance=r1 txn=t1
    ✓ read-view instance=r1 view=q1 at=1
    ✗ commit-noted instance=r1 txn=t1  # the records of t1 are not in the pages of r1
  `,
}, {
  "commit-noted"(view, event) {
    const { instance, txn } = event;
    const [scn, vdl] = [scnOfNotedCommit(view, event), view.knownReplicaVdl(instance)];
    if (scn === undefined) return view.hasForgotten ? view.log.miss() : 0;
    if (vdl === undefined) return 0;
    if (scn <= vdl) return 1;
    return violation("txn")`
      ${instance} shows the commit of ${txn} with SCN ${scn}, above the VDL ${vdl} of ${instance}
      given: the SCN of ${txn} is ${scn}
      given: the VDL that ${instance} knows of is ${vdl}
      so: the pages of ${instance} have nothing above ${vdl}
      so: a read view shows that ${txn} committed, and not what it wrote`;
  },
  "read-view"(view, event) {
    return event.closed ? 0 : checkReadView(view, event);
  },
});

function checkReadView(view: View, event: EventOf<"read-view">): Finding {
  const { instance, view: name, at } = event;
  const replica = view.replicas.find(instance);
  if (replica === undefined) return 0;
  const vdl = view.knownReplicaVdl(instance);
  const what = `${instance} opens read view ${name} at ${lsnText(at)}`;
  if (vdl !== undefined && at > vdl) {
    return violation("at")`
      ${what}, above the VDL ${vdl} that it was told
      given: the VDL that ${instance} knows of is ${vdl}
      so: on the writer a view at ${at} shows what lies up to there
      so: the pages of ${instance} have nothing above ${vdl}`;
  }
  // Where an LSN was not seen, or is forgotten, it may be a CPL.
  if (view.log.knowsCpls && view.log.record(at)?.cpl === false) return noCpl(what, at, "at");
  const { highestNoted: scn } = replica;
  if (scn > at) {
    return violation("at")`
      ${what}, and shows a commit with SCN ${scn} in it
      given: ${instance} has taken note of the commit with SCN ${scn}
      so: a view at ${at} on the writer shows no commit above ${at}
      so: this one does`;
  }
  const hidden = replica.firstHidden(view.log);
  if (hidden === undefined) return vdl === undefined ? 0 : 1;
  return violation("view")`
    read view ${name} of ${instance} shows a commit with SCN ${scn}, and not that of
      ${hidden.commits} with SCN ${hidden.lsn}
    given: ${instance} has taken note of the first, and not of the second
    so: the writer acknowledges commits in the order of their SCNs
    so: none of its views shows the one without the other`;
}

/** Replicas cost the storage nothing, and a volume has few of them. */
export const replicasOnlyRead = defineInvariant({
  id: "replicas-only-read",
  code: "V5",
  statement:
    `A replica allocates no LSN and sends no record to a segment, and at most ${MAX_REPLICAS} ` +
    "replicas have the volume open.",
  source: "S17 §4.2.4, S18 §3.2",
  needs: [["open"]],
  seesLateEvents: true,
  example: `
    declares kinds=open,promote,ship
    ${THREE_COPIES}
    open instance=r1 role=replica
    ✓ open instance=r2 role=replica
    ✓ ship seg=a1 lsn=1 by=w
    ✗ ship seg=a1 lsn=1 by=r1
  `,
}, {
  open(view, { instance, role }) {
    // Where crashes cannot be seen, earlier replicas may be gone.
    if (role !== "replica" || !seesPromotions(view) || !view.isVisible("crash")) return 0;
    const others = [...view.cluster.replicas].filter((other) => other !== instance).length;
    // Only the replica that reaches the limit counts as a check.
    if (others < MAX_REPLICAS) return others === MAX_REPLICAS - 1 ? 1 : 0;
    return violation("instance")`
      ${instance} opens the volume as replica number ${others + 1}
      given: ${others} replicas have the volume open, and none of them is known to be gone
      so: a volume has at most ${MAX_REPLICAS} replicas
      so: ${instance} is one more`;
  },
  write: (view, { lsn, by }) => checkNoReplica(view, by, `allocates LSN ${lsn}`),
  ship: (view, { lsn, by }) => checkNoReplica(view, by, `ships LSN ${lsn}`),
});

/** A replica that was promoted writes: where that cannot be seen, any may have been. */
function seesPromotions({ config }: View): boolean {
  return config.declares("promote") !== false;
}

function checkNoReplica(view: View, by: string | undefined, what: string): Finding {
  const { replicas } = view.cluster;
  if (by === undefined || replicas.size === 0 || !seesPromotions(view)) return 0;
  if (!replicas.has(by)) return 1;
  return violation("lsn")`
    ${by}, a replica, ${what}
    given: ${by} has opened the volume as a replica
    so: one instance writes to a volume: the writer
    so: ${by} writes to it, too`;
}
