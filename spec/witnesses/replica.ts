/**
 * Witnesses of replicas.
 *
 * @module
 */
import { all, type Facts, given, some } from "../monitor/mod.ts";
import { vdlOf } from "./queries.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

const replicasIn = ({ instances }: Facts) =>
  [...instances.names()].filter((name) => instances.roleOf(name) === "replica");

export const replicaWitnesses: readonly WitnessDefinition[] = [
  {
    id: "record-held-for-a-page",
    summary: "A replica applies a record after a later one: its page was on its way.",
    scopes: ["replica"],
    on: "apply",
    seen: (facts, { instance, lsn }) =>
      given(facts.replica(instance).lastApplied(), (last) => last?.lsn! > lsn),
  },
  {
    id: "replica-lags",
    summary: "A replica opens a read view below the VDL of the writer.",
    scopes: ["replica", "replica-collect", "replica-narrow"],
    on: "read-view",
    seen: (facts, { closed, at }) => !closed && at < vdlOf(facts),
  },
  {
    id: "replica-told-an-old-vdl",
    summary: "A replica is told a VDL that the writer has passed since.",
    scopes: ["replica-behind"],
    on: "replica-vdl",
    seen: (facts, { lsn }) => lsn < vdlOf(facts),
  },
  {
    id: "commit-acknowledged-before-a-replica-has-it",
    summary: "A commit is acknowledged that a replica knows nothing of.",
    scopes: ["replica", "replica-lag", "replica-collect"],
    on: "commit-acked",
    seen: (facts) =>
      some(
        replicasIn(facts),
        (name) => facts.replica(name).vdlHasReached(facts.line.position!) === false,
      ),
  },
  {
    id: "newer-page-read-in-an-older-view",
    summary: "A read view is older than a page in the cache: what came later is backed out.",
    scopes: ["replica", "replica-collect", "replica-narrow"],
    on: "read",
    seen: (facts, { seg, instance, page, at }) =>
      seg === undefined && instance !== undefined &&
      given(facts.replica(instance).cached(page), (cached) => cached?.least! > at!),
  },
  {
    id: "collection-held-back-by-a-replica",
    summary: "PGMRPL stays below VDL, for a replica may still read there.",
    scopes: ["replica-collect"],
    on: "stage",
    seen: (facts) =>
      some(
        replicasIn(facts),
        (name) => given(facts.readPoints.lowestOf("p1", name), (lowest) => lowest < vdlOf(facts)),
      ),
  },
  {
    id: "replica-shows-a-second-commit",
    summary: "A replica shows one commit after another.",
    scopes: ["replica-lag", "replica-behind"],
    on: "commit-noted",
    seen: (facts, { instance }) =>
      given(
        facts.replica(instance).noted(),
        (noted) => noted?.highest?.lsn! < facts.line.position!.lsn,
      ),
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
    seen: (facts, { instance, lsn }) =>
      lsn > 0n && instance !== undefined && given(facts.replica(instance).cached("x"), Boolean),
  },
  {
    id: "crashed-replica-holds-nothing-back",
    summary: "The writer raises PGMRPL while all replicas that had opened the volume are down.",
    scopes: ["replica-pair"],
    on: "pgmrpl",
    seen: (facts, { lsn }) =>
      lsn > 0n && replicasIn(facts).length === 0 && facts.faults.isCrashed("r1"),
  },
  {
    id: "replica-comes-back",
    summary: "A replica opens the volume again after a crash.",
    scopes: ["replica-pair"],
    on: "open",
    seen: ({ faults }, { role, instance }) => role === "replica" && faults.isCrashed(instance),
  },
  {
    id: "fifteen-replicas",
    summary: "A fifteenth replica opens the volume.",
    scopes: ["replica-sixteen"],
    on: "open",
    seen: (facts) => replicasIn(facts).length === 14,
  },
  {
    id: "writer-follows-a-replica",
    summary: "The writer raises PGMRPL once a replica has reported a higher read point.",
    scopes: ["replica-two-views"],
    on: "pgmrpl",
    seen: (facts, { instance, lsn }) =>
      instance === undefined && lsn > 0n && replicasIn(facts).includes("r1"),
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
    holds: (facts) =>
      given(
        facts.promises.acked.get(),
        (acked) =>
          acked === undefined ||
          all(
            replicasIn(facts),
            (name) =>
              given(facts.replica(name).noted(), (noted) => noted?.prefix! >= acked.position.lsn),
          ),
      ),
  },
];
