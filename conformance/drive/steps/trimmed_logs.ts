/**
 * Commits that outgrow the store's log, so that a node which is away needs a snapshot.
 *
 * @module
 */
import { HEAL_ALL } from "../schedule/step.ts";
import { impossible, type Miss, unsupported } from "../schedule/miss.ts";
import { drawToleratedSet, exchangeOutages, proposeFault } from "./faults.ts";
import type { Operator } from "../run/operator.ts";
import { WRITER } from "../schedule/node_sets.ts";
import type { Draft, Episode } from "./draft.ts";
import { awaitCommits } from "../run/commits.ts";
import { sendInBulk } from "./bulk.ts";
import { type Subject, verb } from "./subject.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { replacesWriter } from "../schedule/mechanisms.ts";

/** The number of keys in each bulk insert, until enough bytes are written. */
const BULK_KEYS = 64;

/** Commits as much as the store's `trimsLogAfter` says. */
async function outgrowLog({ session, nodes }: Operator): Promise<Miss | undefined> {
  const {
    clients,
    recorder,
    connection: { store: { trimsLogAfter: { commits = 1, bytes = 0 } } },
  } = session;
  if (bytes > 0 && !clients.workload.values.isPadded) {
    return unsupported("the store does not keep padding, so declare `trimsLogAfter` in commits");
  }
  const goal = { commits: recorder.totalCommits + commits, bytes: recorder.writtenBytes + bytes };
  while (recorder.writtenBytes < goal.bytes) {
    const before = recorder.writtenBytes;
    await awaitCommits(session, nodes, 1);
    await sendInBulk(session, nodes, (volume) => clients.workload.bulkInsert(volume, BULK_KEYS));
    if (session.hasStalled || recorder.writtenBytes === before) break;
  }
  using _ = clients.fillingLog();
  if (!session.hasStalled) await awaitCommits(session, nodes, goal.commits - recorder.totalCommits);
  if (recorder.totalCommits < goal.commits || recorder.writtenBytes < goal.bytes) {
    return impossible("the store has stopped committing");
  }
  session.count("outgrow-log");
  return undefined;
}

/** A storm has time to outgrow a log that is trimmed after at most this many commits. */
const COMMITS_IN_A_STORM = 200;

function hasTimeToOutgrow(draft: Draft): boolean {
  const { commits = Infinity, bytes } = draft.store.trimsLogAfter;
  return !draft.lastOf("roam") || commits <= COMMITS_IN_A_STORM && bytes === undefined;
}

const outgrow = verb({
  name: "outgrow-log",
  meaning:
    "commits as much as the store's `trimsLogAfter` says; after `clients 0`, with small writes",
  title: "outgrown log",
  move: {
    kind: "operation",
    weight: 0.3,
    draw: (draft) => draft.isTolerated && hasTimeToOutgrow(draft) ? {} : undefined,
  },
  whyUnavailable: ({ trimsLogAfter: { commits, bytes } }) =>
    (commits ?? bytes) === undefined ? "the store does not declare `trimsLogAfter`" : undefined,
  inWords: () => "Commit until the store has trimmed its log.",
  take: (_, operator) => outgrowLog(operator),
});

const LONG_ABSENCE: Episode = {
  name: "long-absence",
  summary: "Nodes stay away until the log is trimmed, and return while other nodes leave.",
  draw(draft) {
    if (!hasTimeToOutgrow(draft)) return;
    const fault = proposeFault(draft, "absence", "death");
    const isOnWriter = draft.chance(0.5) && replacesWriter(draft.store);
    draft.add(fault && { ...fault, on: isOnWriter ? WRITER : drawToleratedSet(draft) });
    if (!draft.isTolerated) draft.add(HEAL_ALL);
    if (draft.chance(0.3)) draft.add({ do: "bulk-delete" });
    draft.withoutClients(() => draft.add({ do: outgrow.name }));
    // Some stores trim their log only in their maintenance.
    if (draft.chance(0.5)) draft.add({ do: "maintain", volume: FIRST_VOLUME, operation: "next" });
    if (draft.chance(0.4)) draft.add(draft.propose("operation"));
    if (draft.away.length > 0) exchangeOutages(draft);
  },
};

export const TRIMMED_LOGS: Subject = {
  name: "catch-up",
  summary: "nodes that return to a trimmed log",
  mechanism: "quorum writes",
  about: [outgrow.name],
  verbs: [outgrow],
  episodes: [LONG_ABSENCE],
};
