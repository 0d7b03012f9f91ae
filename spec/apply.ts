/**
 * What each event of a trace changes in a view. An event that comes too late to change history (see
 * `history.ts`) changes only what is still true of it.
 *
 * @module
 */
import { type Lsn, NO_LSN, type SegmentId } from "../model/basics.ts";
import { type EventKind, type EventOf, NEIGHBOUR_EVENTS, type TraceEvent } from "../traces/mod.ts";
import { applyCloneEvent } from "./clones/view.ts";
import { forgetOldRecords, grantForgotten, packOldRecords } from "./forgetting.ts";
import {
  applyBacktrack,
  beginEmpty,
  cutHistory,
  discardSegment,
  discardUndone,
  forgetWriterAcks,
  highestExposedVdl,
  invalidRangeAt,
  invalidRangeOf,
  isFormerWriter,
  isFromOldMembership,
  isLateEvent,
  lastValidLsn,
  loseDisk,
  noteAbsentHeld,
  noteTakeover,
  truncateSegment,
} from "./history.ts";
import { applyToNeighbours } from "./neighbours/view.ts";
import { noteOlderTermStored, noteUnseenElection } from "./quorum/losses.ts";
import { applyRead, noteCutOfSeen, noteOffLog } from "./reads/apply.ts";
import { noteDirtyRead } from "./reads/dirty_reads.ts";
import {
  absentRecord,
  beginTerm,
  cutOf,
  followTerms,
  noteEpoch,
  noteLateElection,
  noteTerms,
  replaceLeader,
} from "./recovery/elections.ts";
import { nameRecords } from "./recovery/record_names.ts";
import { noteRecovery, noteTruncation } from "./recovery/old_commits.ts";
import { Terms } from "./recovery/terms.ts";
import { epochName } from "./recovery/view.ts";
import { applyAck, applyReceive, applyScl, applyStore } from "./segment/apply.ts";
import { failoverChoice, isFailingOver, mayBeWriter, type View } from "./view.ts";
import { applyBegin, applyCommit, applyRequest } from "./writer/apply.ts";

/** Changes a view as the event says. Invariants are checked before. */
export function applyEvent(view: View, recorded: TraceEvent): void {
  noteTerms(view, recorded);
  const event = nameRecords(view, recorded);
  const { kind } = event;
  if (event !== view.timely && isLateEvent(view, event)) applyLateEvent(view, event);
  else {
    const effect = (EFFECTS as EffectByKind)[kind];
    effect?.(view, event);
    if (view.hasNeighbours || effect === undefined && kind in NEIGHBOUR_EVENTS) {
      applyToNeighbours(view.neighbours, event);
    }
    if (event.volume !== undefined || KINDS_ABOUT_CLONES.has(kind)) updateClones(view, event);
  }
  if (kind === "read") noteDirtyRead(view, event);
  if (view.terms !== undefined) followTerms(view, view.terms, recorded, event);
  view.named = view.timely = undefined;
  view.occur(kind);
}

type EffectByKind = Readonly<Record<string, ((view: View, event: TraceEvent) => void) | undefined>>;

const EFFECTS: { readonly [K in EventKind]?: (view: View, event: EventOf<K>) => void } = {
  // What the header says of the volume.
  trace(view, { terms }) {
    if (terms) view.terms = new Terms("declared");
  },
  declares: ({ config }, { kinds, except }) => config.declare(kinds, except),
  group: changeGroup,
  lal({ config }, { records }) {
    config.lal = records;
  },
  "size-limit"({ config }, { groups }) {
    config.sizeLimit = groups;
  },
  "backtrack-window"({ branches }, { keeps }) {
    branches.keeps = keeps;
  },
  instance(view, event) {
    noteReturn(view, [event.name]);
    view.cluster.tell(event);
  },

  // The log, and what segments do with its records.
  write(view, event) {
    if (view.terms?.election !== undefined) recover(view, view.terms.election);
    if (event.by !== undefined && view.instances.isFormer(event.by)) {
      view.commits.writtenLate(event);
    } else if (view.terms !== undefined) view.terms.leader = "writes";
    const { lsn, pg, prev, vprev, page, mtr, cpl = false, commit, txn } = event;
    if (areBackupsVisible(view)) noteWriteForBackups(view, event);
    if (event.undoes !== undefined) view.followUndo();
    const mayBeUndone = view.isVisible("backtrack") || view.log.undone !== undefined;
    if (mayBeUndone && view.branches.write(event)) discardUndone(view);
    const commits = commit ? txn : undefined;
    // The link within one of several groups does not tell what the others had before the trace.
    const before = vprev ?? (view.log.isStarted || !prev || view.config.size < 2 ? prev : lsn - 1n);
    view.log.append({ lsn, pg, prev, cpl, txn, commits }, page, before);
    if (page !== undefined && view.isVisible("geometry-epoch")) view.geometry.pages.set(page, pg);
    view.log.mtrs.take(mtr, cpl);
    if (view.hasRecovered) view.recoveries.isOpen = true;
    if (commits !== undefined) view.commits.written(commits, lsn);
    const owner = view.ownerOf(event);
    if (owner !== undefined && (view.followsUndo || view.isVisible("rolled-back"))) {
      view.transactions.written(owner, event, view.log.start);
    }
    if (event.by !== undefined) {
      if (event.by !== (view.lastWriteBy ?? event.by)) view.firstOfWriter = lsn;
      view.lastWriteBy = event.by;
      view.takeover?.writers.add(event.by);
    }
    if (--view.writesUntilForgetting <= 0) forgetOldRecords(view);
    if (++view.writes % view.limits.run === 0) packOldRecords(view);
  },
  receive: applyReceive,
  store: applyStore,
  gossip: applyStore,
  ack: applyAck,
  baseline(view, { seg, upto }) {
    view.segment(seg).hydrate(upto);
    view.reportedScls.report(seg, upto);
  },
  coalesce(view, { seg, lsn }) {
    const { applied } = view.segment(seg);
    const chain = view.chainOf(seg);
    if (chain === undefined || applied.isKnown(chain)) applied.add(lsn);
    else applied.raise(lsn);
  },
  stage(view, event) {
    view.segment(event.seg).staged = event.upto;
    noteStageForBackups(view, event);
  },
  collect(view, { seg, upto }) {
    view.segment(seg).collected = upto;
  },
  damage: (view, { seg, page }) => void view.segment(seg).damaged.add(page),
  scrub(view, { seg, page, result }) {
    const { damaged } = view.segment(seg);
    if (result === "bad") damaged.add(page);
    if (result === "repaired") damaged.delete(page);
  },

  // Points that are announced.
  scl: applyScl,
  pgcl: ({ points }, { pg, lsn }) => points.setPgcl(pg, lsn),
  vcl({ points }, { lsn }) {
    points.vcl = lsn;
  },
  vdl(view, { lsn }) {
    view.points.vdl = lsn;
    if (view.terms !== undefined) view.terms.isVdlAnnounced = true;
    if (view.hasRecovered) view.recoveries.isOpen = true;
  },
  pgmrpl: (view, { pg, lsn, by, instance = by && view.cluster.asReplica(by) }) =>
    view.points.setPgmrpl(pg, lsn, instance),
  "replica-vdl": ({ replicas }, { instance, lsn }) => replicas.get(instance).learn(lsn),

  // Clients and their transactions.
  begin: applyBegin,
  "commit-requested": applyRequest,
  "commit-acked": applyCommit,
  "commit-failed"(view, { txn }) {
    view.commits.refused(txn);
    if (view.mayHaveBranched) view.branches.end(txn);
  },
  "commit-unknown": ({ commits }, { txn }) => commits.giveUp(txn),
  "rolled-back"(view, { txn, lsn = view.log.highest }) {
    view.transactions.rolledBack(txn, lsn);
    if (view.mayHaveBranched) view.branches.end(txn);
  },
  "read-view": ({ readViews }, event) => readViews.take(event),
  read: applyRead,

  // Faults.
  crash(view, { node }) {
    const { cluster } = view;
    loseMemory(view, node);
    view.faults.crashed.add(node);
    view.faults.starting.add(node);
    if (isSegment(view, node)) view.segment(node).crash();
    cluster.replicas.delete(node);
    cluster.choices.delete(node);
  },
  restart(view, { node }) {
    if (!view.isVisible("crash")) loseMemory(view, node);
    view.faults.crashed.delete(node);
    view.faults.starting.add(node);
    if (isSegment(view, node)) view.segment(node).restart();
  },
  freeze: ({ faults }, { node }) => void faults.frozen.add(node),
  thaw(view, { node }) {
    noteReturn(view, [node]);
    view.faults.frozen.delete(node);
  },
  "az-down"(view, { az }) {
    view.faults.azs.add(az);
    if (view.cluster.attributes.get(view.instances.writer ?? "")?.az === az) view.commits.abandon();
    for (const segment of view.config.segmentsIn(az)) view.segment(segment).loseMemory();
  },
  "az-up"(view, { az }) {
    noteReturn(view, view.cluster.namesIn(az));
    view.faults.azs.delete(az);
  },
  partition({ commits, faults, instances }, { nodes }) {
    for (const node of nodes) {
      faults.partitioned.add(node);
      // The connection of a client does not come back with the network.
      if (node !== instances.writer && commits.clients.has(node)) commits.abandon(node);
    }
  },
  heal(view) {
    noteReturn(view, view.faults.partitioned);
    view.faults.partitioned.clear();
  },
  "disk-loss": (view, { node }) => loseDisk(view, node),

  // Epochs, recoveries and backtracks.
  "volume-epoch"(view, event) {
    const { points, instances } = view;
    if (event.vepoch > view.highestEpoch) noteUnseenElection(view);
    noteEpoch(view, event.vepoch);
    points.setEpoch(epochName(event), event.vepoch);
    if (event.instance !== undefined) instances.raise(event.instance, event.vepoch);
  },
  "membership-epoch": enterMembership,
  "geometry-epoch": ({ points }, event) => points.setEpoch(epochName(event), event.gepoch),
  discard: (view, { seg }) => discardSegment(view, seg),
  truncate(view, event) {
    noteEpoch(view, event.vepoch);
    truncateSegment(view, event);
    noteTruncation(view, event);
  },
  recovery(view, event) {
    noteTakeover(view, event);
    for (const segment of event.responders) view.segments.get(segment)?.confirm(event.vdl);
    recover(view, event);
    view.instances.recover(event.vepoch);
    if (!areRestartsVisible(view) && !view.isVisible("open")) view.readViews.clear();
    closeFormerReadViews(view);
  },
  backtrack: applyBacktrack,
  rewindable({ branches }, { earliest, at }) {
    branches.window = { ...earliest !== undefined && { earliest }, ...at !== undefined && { at } };
  },

  // Backups, and volumes that are restored from them.
  restorable: ({ backups }, { earliest, latest }) =>
    backups.announce({
      ...earliest !== undefined && { earliest },
      ...latest !== undefined && { latest },
    }),
  snapshot(view, event) {
    view.backups.takeSnapshot(event.name, event.at);
    view.lifecycle.takeSnapshot(event);
  },
  restore({ backups, volumes, log, incompleteKinds }, event) {
    if (backups.isForgotten(event.at)) incompleteKinds.add("restore");
    volumes.restore(event, backups.imageFor(event));
    backups.restoredAt = log.highest;
  },
  "delete-volume": ({ volumes }, { name }) => volumes.delete(name),

  // Instances, their caches, and endpoints.
  open(view, event) {
    const { instances, cluster, commits, points, recoveries, faults } = view;
    const { instance, role } = event;
    noteOpening(view, event);
    if (role === "replica") {
      noteReturn(view, [instance]);
      cluster.replicas.add(instance);
      view.replicas.open(instance, view.isVisible("cache"));
    } else if (cluster.replicas.has(instance)) forgetReadPoints(view, instance);
    if (!areRestartsVisible(view)) view.readViews.lose(instance);
    points.open(instance);
    // An instance that opens the volume is up, even if no event shows its restart.
    faults.crashed.delete(instance);
    faults.starting.delete(instance);
    if (instances.open(event, recoveries.vepoch)) commits.abandon();
    closeFormerReadViews(view);
    if (role === "replica" || instances.isFormer(instance)) return;
    recoveries.isOpen = true;
    noteUnseenElection(view, instance);
    replaceLeader(view, event);
    cluster.takeOver(instance);
    view.replicas.lose(instance);
  },
  promote(view, { instance }) {
    const { instances, cluster, commits, recoveries, replicas } = view;
    forgetReadPoints(view, instance);
    view.faults.starting.delete(instance);
    replicas.lose(instance);
    recoveries.isOpen = true;
    noteUnseenElection(view, instance);
    replaceLeader(view, { instance });
    instances.open({ instance, role: "writer" });
    closeFormerReadViews(view);
    cluster.takeOver(instance);
    cluster.choices.clear();
    commits.abandon();
  },
  apply({ log, replicas, incompleteKinds }, { instance, lsn }) {
    if (log.isForgotten(lsn)) incompleteKinds.add("apply");
    replicas.get(instance).apply(lsn, log);
  },
  "commit-noted"(view, event) {
    const scn = scnOfNotedCommit(view, event);
    if (scn !== undefined) view.replicas.get(event.instance).note(scn, view.log);
  },
  cache({ replicas }, { instance, page, lsn, result }) {
    const replica = replicas.find(instance);
    if (result === "kept") replica?.keep(page, lsn);
    else replica?.drop(page);
  },
  endpoint({ cluster, faults }, event) {
    cluster.point(event);
    const crashed = (event.instances ?? []).filter((instance) => faults.crashed.has(instance));
    cluster.crashedTargets.set(event.name, new Set(crashed));
  },
  "custom-endpoint": ({ cluster }, { name, type, members, excluded }) =>
    void cluster.custom.set(name, {
      type,
      ...members && { members },
      ...excluded && { excluded },
    }),

  // The lifecycle of the cluster.
  cluster: ({ lifecycle }, event) => lifecycle.setBlockers(event),
  "cluster-status": ({ lifecycle }, event) => lifecycle.setStatus(event),
  "instance-status"(view, event) {
    const { lifecycle } = view;
    if (event.status === "available" && !lifecycle.isReady(event.instance)) {
      noteReturn(view, [event.instance]);
    }
    if (event.status === "available") view.faults.crashed.delete(event.instance);
    lifecycle.setInstanceStatus(event);
  },
  admin: ({ lifecycle }, event) => lifecycle.request(event),
};

/**
 * Applies what is true even of a late event. A segment whose SCL is among annulled LSNs has every
 * record below them; and a record that a backtrack undid is there again if a later one goes forward.
 */
function applyLateEvent(view: View, event: TraceEvent): void {
  const { terms } = view;
  if (event.kind === "scl") view.segment(event.seg).announced = event.lsn;
  const isKnown = terms && "seg" in event && "lsn" in event && !noteAbsentHeld(view, terms, event);
  // The segment has already reported an SCL up to where the logs diverge.
  if (isKnown && terms.areUsed && (event.kind === "scl" || event.kind === "ack")) return;
  switch (event.kind) {
    case "write":
      view.commits.writtenLate(event);
      noteOffLog(view, [event]);
      if (terms?.areUsed && event.lsn !== NO_LSN) terms.setAside(absentRecord(event));
      break;
    case "recovery":
      noteLateElection(view, event);
      break;
    case "store":
    case "gossip":
      view.segment(event.seg).held.addAside(event.lsn);
      noteOlderTermStored(view, event);
      break;
    case "ack": {
      const { seg, lsn, scl } = event;
      const upto = invalidRangeAt(view, scl)?.from ?? scl;
      view.reportedScls.reportLate(seg, upto, invalidRangeAt(view, lsn) === undefined ? lsn : upto);
      if (isFromOldMembership(view, event)) view.acks.ignore(seg, lsn);
      break;
    }
    case "commit-acked":
      // The commit was durable once, and its client hears of it late: it need not be there any more.
      view.commits.acked(event.txn);
      view.branches.end(event.txn);
      break;
    case "scl": {
      const { from } = invalidRangeOf(view, event)!;
      const copy = view.segment(event.seg);
      copy.held.raise(from);
      copy.held.raiseAside(event.lsn);
      const kept = lastValidLsn(view, from);
      const isOfOneLog = !view.log.isStarted || !terms?.areUsed && !view.mayHaveBranched;
      const end = view.chainOf(event.seg)?.endUpto(kept) ?? (view.config.size > 1 ? NO_LSN : kept);
      if (isOfOneLog && end > copy.scl) copy.scl = end;
      view.reportedScls.report(event.seg, from);
      break;
    }
    case "baseline": {
      const { from } = invalidRangeOf(view, event)!;
      view.segment(event.seg).hydrate(from);
      view.reportedScls.report(event.seg, from);
      break;
    }
    case "stage": {
      const segment = view.segment(event.seg);
      const { from } = invalidRangeOf(view, event)!;
      const below = lastValidLsn(view, from);
      const end = view.chainOf(event.seg)?.endUpto(below) ?? below;
      if (segment.staged < end) segment.staged = end;
      noteStageForBackups(view, { ...event, upto: from });
    }
  }
}

/** Is the node known to be a segment? No segment state is kept for instances. */
function isSegment({ config, segments }: View, node: string): boolean {
  return config.wasSegment(node) || segments.has(node);
}

/** A node forgets what it had in memory: the commits that wait, its cache and its read views. */
function loseMemory(view: View, node: string): void {
  const { cluster, commits, instances } = view;
  const mayWrite = !cluster.replicas.has(node) && mayBeWriter(view, node);
  if (mayWrite) view.transactions.abandon();
  if (node !== instances.writer && commits.clients.has(node)) commits.abandon(node);
  else if (mayWrite) commits.abandon();
  else if (mayBeClient(view, node)) commits.abandonNameless();
  view.replicas.lose(node);
  forgetReadPoints(view, node);
}

/** If not, an instance may have lost its read views when it opens the volume, or in a failover. */
function areRestartsVisible(view: View): boolean {
  return view.isVisible("crash") || view.isVisible("restart");
}

/** Is a node known as neither a segment nor an instance? */
function mayBeClient(view: View, node: string): boolean {
  const { cluster, instances } = view;
  return !isSegment(view, node) && !cluster.replicas.has(node) && !cluster.attributes.has(node) &&
    !instances.isFormer(node) && !instances.candidates.has(node);
}

function recover(view: View, event: EventOf<"recovery">): void {
  const exposed = highestExposedVdl(view);
  const cut = cutOf(view, event);
  const { vdl, from, to } = cut;
  noteRecovery(view, cut);
  view.durability.noteRecovery(cut.vepoch);
  view.recoveries.take(cut, exposed);
  forgetWriterAcks(view);
  if (view.mayHaveBranched) {
    if (view.branches.discard()) discardUndone(view);
    view.branches.dropSettled(from);
  }
  noteCutOfSeen(view, from);
  noteOffLog(view, view.log.above(from));
  cutHistory(view, { from, to, vdl });
  beginTerm(view, event);
  view.transactions.cut(from, "toRollBack");
  view.backups.annul(from);
}

// Groups and their members.

function changeGroup(view: View, event: EventOf<"group">): void {
  const { config, points } = view;
  const { pg } = event;
  const before = config.group(pg);
  if (config.size === 0) grantForgotten(view, event);
  if (before !== undefined) view.durability.rememberDurable({ rulesChange: true });
  else if (view.isVisible("geometry-epoch")) view.geometry.since = points.epoch("geometry");
  for (const { segment } of before === undefined ? [] : event.members) {
    if (!config.wasSegment(segment)) beginEmpty(view, segment, view.held(segment));
  }
  const since = points.epoch(`membership of ${pg}`);
  const oldest = before && config.past(pg)[0];
  config.set(config.changed(event), since);
  for (const segment of oldest ? config.forgetMembers(pg, oldest.group) : []) view.retire(segment);
  if (view.log.isStarted) view.durability.lookAgain();
}

/** A segment or the writer enters a membership epoch, or a new one is raised. */
function enterMembership(view: View, event: EventOf<"membership-epoch">): void {
  const { pg, seg, instance, mepoch } = event;
  const name = epochName(event);
  if (seg !== undefined) leaveEpoch(view, seg, view.points.epoch(name));
  // Acks up to now count by the rules of the epoch that the writer leaves: evaluate them first.
  else if (instance !== undefined) view.firstUnacked(pg);
  view.points.setEpoch(name, mepoch);
}

/** Records that the segment takes from now on do not count in the epoch that it leaves. */
function leaveEpoch(view: View, seg: SegmentId, epoch: number): void {
  const { epochHistory } = view.segment(seg);
  if (view.isVisible("store")) epochHistory.leave(epoch);
  else epochHistory.leaveWith(epoch, view.held(seg));
}

// Clones.

const KINDS_ABOUT_CLONES: ReadonlySet<string> = new Set<EventKind>(
  ["clone-limit", "clone", "free", "delete-volume"],
);
const KINDS_FREEING_PAGES: ReadonlySet<string> = new Set<EventKind>(["page", "delete-volume"]);

function updateClones(view: View, event: TraceEvent): void {
  const { clones } = view;
  if (clones === undefined || view.config.declares("clone") === false) return;
  applyCloneEvent(clones, event);
  // Where no `free` can be seen, pages that nobody points at would be kept for ever.
  if (KINDS_FREEING_PAGES.has(event.kind) && !view.isVisible("free")) clones.forgetGarbage();
}

// Backups.

/** Does the trace declare events about backups? If not, nothing is kept for them. */
function areBackupsVisible({ config }: View): boolean {
  return config.declares("restorable") === true || config.declares("snapshot") === true ||
    config.declares("restore") === true;
}

/** Must run before the log takes the record. */
function noteWriteForBackups(view: View, event: EventOf<"write">): void {
  const { config, log, backups, volumes } = view;
  if (event.volume !== undefined) volumes.write(event.volume, event.lsn);
  if (log.isStarted && event.lsn <= log.highest) return;
  backups.write(event, !log.isStarted && (event.vprev ?? event.prev) === 0n);
  if (config.group(event.pg) !== undefined && config.declares("stage")) {
    backups.awaitStage(event.pg, event.lsn);
  }
}

function noteStageForBackups(view: View, { seg, upto }: EventOf<"stage">): void {
  const group = view.config.groupOf(seg);
  if (group !== undefined && areBackupsVisible(view)) view.backups.stage(group.pg, upto);
}

// Instances that fail over, and the commits that replicas show.

/** Instances that come back while a failover is under way may be chosen, or may be too late. */
function noteReturn(view: View, instances: Iterable<string>): void {
  if (!isFailingOver(view)) return;
  for (const instance of instances) view.cluster.lateCandidates.add(instance);
}

/** A new writer may open the volume before its `promote` is recorded: it was chosen by then. */
function noteOpening(view: View, { instance, role }: EventOf<"open">): void {
  const { choices } = view.cluster;
  if (role === "replica") choices.delete(instance);
  else if (view.config.declares("promote") !== false) {
    // Where no restart can be seen, the opening is the only sign of one.
    if (!view.isVisible("restart")) view.faults.crashed.delete(instance);
    choices.clear();
    choices.set(instance, failoverChoice(view, instance));
  }
}

/** Closes the read views of replaced writers: segments need not keep anything for them. */
function closeFormerReadViews(view: View): void {
  for (const instance of view.readViews.instances) {
    if (isFormerWriter(view, instance)) view.readViews.lose(instance);
  }
}

/** An instance that crashes or is promoted loses its read views. */
function forgetReadPoints({ points, readViews }: View, instance: string): void {
  points.lose(instance);
  readViews.lose(instance);
}

/** The SCN (LSN of the commit record) of a commit that a replica shows; undefined if not known. */
export function scnOfNotedCommit(
  { commits, log, replicas }: View,
  { instance, txn, scn = commits.scnOf(txn) }: EventOf<"commit-noted">,
): Lsn | undefined {
  if (scn !== undefined) return scn;
  // The commit was answered already, so only the log still has its record.
  const next = replicas.find(instance)?.nextCommit(log);
  let at = next ?? (log.first && log.last);
  while (at !== undefined && at.commits !== txn) at = next ? at.vnext : at.vbefore;
  return at?.lsn;
}
