/**
 * Witnesses of replicas.
 *
 * @module
 */
import { scnOfNotedCommit } from "../apply.ts";
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";

export const replicaWitnesses: readonly WitnessDefinition[] = [
  {
    id: "record-held-for-a-page",
    summary: "A replica applies a record after a later one: its page was on its way.",
    scopes: ["replica"],
    on: "apply",
    seen: (view, event) => (view.replicas.find(event.instance)?.applied ?? 0n) > event.lsn,
  },
  {
    id: "replica-lags",
    summary: "A replica opens a read view below the VDL of the writer.",
    scopes: ["replica", "replica-commits", "replica-collect", "replica-narrow"],
    on: "read-view",
    seen: (view, event) => !event.closed && event.at < view.points.vdl,
  },
  {
    id: "replica-told-an-old-vdl",
    summary: "A replica is told a VDL that the writer has passed since.",
    scopes: ["replica-behind"],
    on: "replica-vdl",
    seen: ({ points }, { lsn }) => lsn < points.vdl,
  },
  {
    id: "commit-acknowledged-before-a-replica-has-it",
    summary: "A commit is acknowledged that a replica knows nothing of.",
    scopes: ["replica", "replica-commits", "replica-lag", "replica-collect"],
    on: "commit-acked",
    seen: ({ commits, replicas }, event) =>
      Object.values(replicas.facts()).some(({ vdl = 0n }) =>
        vdl < (commits.scnOf(event.txn) ?? 0n)
      ),
  },
  {
    id: "newer-page-read-in-an-older-view",
    summary: "A read view is older than a page in the cache: what came later is backed out.",
    scopes: ["replica", "replica-commits", "replica-collect", "replica-narrow"],
    on: "read",
    seen: (view, event) =>
      event.seg === undefined && event.instance !== undefined &&
      (view.replicas.find(event.instance)?.level(event.page) ?? 0n) > event.at,
  },
  {
    id: "collection-held-back-by-a-replica",
    summary: "PGMRPL stays below VDL, for a replica may still read there.",
    scopes: ["replica-collect"],
    on: "stage",
    seen: ({ points, replicas }) =>
      Object.keys(replicas.facts()).some((id) => points.pgmrplOf("p1", id) < points.vdl),
  },
  {
    id: "replica-shows-a-second-commit",
    summary: "A replica shows one commit after another.",
    scopes: ["replica-lag", "replica-behind"],
    on: "commit-noted",
    seen: (view, event) => {
      const noted = view.replicas.find(event.instance)?.noted ?? 0n;
      return noted > 0n && (scnOfNotedCommit(view, event) ?? 0n) > noted;
    },
  },
  {
    id: "record-applied-to-a-cached-page",
    summary: "A replica applies a record to a page in its cache.",
    scopes: ["replica-narrow"],
    on: "apply",
    seen: () => true,
  },
  {
    id: "fetched-page-holds-nothing-back",
    summary: "A replica keeps a page, and gives up the read point as of which it fetched it.",
    scopes: ["failover-narrow"],
    on: "pgmrpl",
    seen: ({ replicas }, { instance = "", lsn }) =>
      lsn > 0n && replicas.find(instance)?.level("x") !== undefined,
  },
  {
    id: "crashed-replica-holds-nothing-back",
    summary: "The writer raises PGMRPL while all replicas that had opened the volume are down.",
    scopes: ["replica-pair"],
    on: "pgmrpl",
    seen: ({ faults, cluster }, { lsn }) =>
      lsn > 0n && faults.crashed.has("r1") && cluster.replicas.size === 0,
  },
  {
    id: "replica-comes-back",
    summary: "A replica opens the volume again after a crash.",
    scopes: ["replica-pair"],
    on: "open",
    seen: (view, event) => event.role === "replica" && view.faults.crashed.has(event.instance),
  },
  {
    id: "fifteen-replicas",
    summary: "A fifteenth replica opens the volume.",
    scopes: ["replica-sixteen"],
    on: "open",
    seen: (view) => Object.keys(view.replicas.facts()).length === 14,
  },
  {
    id: "writer-follows-a-replica",
    summary: "The writer raises PGMRPL once a replica has reported a higher read point.",
    scopes: ["replica-two-views"],
    on: "pgmrpl",
    seen: ({ replicas }, event) =>
      event.instance === undefined && event.lsn > 0n && replicas.find("r1") !== undefined,
  },
];

export const refutedAboutReplicas: readonly RefutedClaim[] = [
  {
    id: "acknowledged-is-seen-everywhere",
    summary: "A client that was told that a commit is durable finds it on every replica.",
    claimedBy: "the shared storage: all instances read the same volume",
    instead:
      "Commits never wait for replicas (S17 §4.2.4, S18 §3.2): a replica shows what it was told, " +
      "and that lags.",
    scope: "replica-lag",
    path: [
      "volume.creates",
      "writer.allocates",
      "r1.opens.the.volume",
      "a1.stores.1",
      "b1.stores.1",
      "a1.acks.1",
      "b1.acks.1",
    ],
    holds: ({ commits, replicas }) =>
      Object.values(replicas.facts()).every(({ noted }) => noted >= (commits.lastAcked?.scn ?? 0n)),
  },
];
