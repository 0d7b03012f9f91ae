/**
 * The catalogue of all invariants, in reading order.
 *
 * @module
 */
import * as backtrack from "./backtrack.ts";
import * as backup from "./backup.ts";
import * as clones from "./clones.ts";
import * as cluster from "./cluster.ts";
import * as growth from "./growth.ts";
import * as lifecycle from "./lifecycle.ts";
import * as membership from "./membership.ts";
import type { Invariant } from "../monitor/mod.ts";
import * as followers from "./neighbours/followers.ts";
import * as wal from "./neighbours/wal_and_transactions.ts";
import * as services from "./neighbours/serverless_and_encryption.ts";
import * as points from "./quorum/points.ts";
import * as quorum from "./quorum/rules.ts";
import * as reads from "./reads/read_points.ts";
import * as results from "./reads/results.ts";
import * as fencing from "./recovery/fencing.ts";
import * as recovery from "./recovery/kept_and_annulled.ts";
import * as replica from "./replica.ts";
import * as blocks from "./segment/blocks.ts";
import * as segment from "./segment/records.ts";
import * as answers from "./writer/answers.ts";
import * as commits from "./writer/commits.ts";
import * as log from "./writer/log.ts";
import * as undo from "./writer/undo.ts";

const ofLog = [quorum, points, membership, growth, log, segment, blocks, recovery, fencing];
const ofClients = [commits, answers, undo, reads, results, replica];
const ofVolumes = [cluster, lifecycle, backup, clones, backtrack];

/**
 * The first letters of invariant codes, in sort order: quorums, log, commits, recovery, pages,
 * replicas, clusters, backups, then the neighbouring designs. If a line violates several
 * invariants, the first in this order is reported as the cause.
 */
const AREAS = "QMNLCDRUPGSVETKBXJFWAH";

/** Sorts `L9` before `L10`, and `D1a` before `D1b`. */
const sortKey = ({ code }: Invariant) => {
  const [, area, number, part] = /^(.)(\d+)(.?)$/.exec(code)!;
  return AREAS.indexOf(area!) * 1e5 + Number(number) * 1e3 + (part!.codePointAt(0) ?? 0);
};

const sorted = (...files: Record<string, Invariant>[]) =>
  files.flatMap((file) => Object.values(file)).sort((a, b) => sortKey(a) - sortKey(b));

/** The invariants of a store, by area and then by code. */
export const invariants: readonly Invariant[] = sorted(...ofLog, ...ofClients, ...ofVolumes);

/** The invariants that only the neighbouring designs have. */
export const neighbourInvariants: readonly Invariant[] = sorted(wal, followers, services);

/** The invariants of a store, and those of the neighbouring designs. */
export const allInvariants: readonly Invariant[] = [...invariants, ...neighbourInvariants];

/**
 * The invariants of the neighbouring designs, plus the one store invariant that applies to them.
 */
const ofNeighbours = [answers.commitIsAnsweredOnce, ...neighbourInvariants];

/** The invariants that apply to a trace with this `trace` line, or to a system of the model. */
export function invariantsFor(
  { profile }: { readonly profile?: string | undefined },
): readonly Invariant[] {
  return profile === "neighbours" ? ofNeighbours : invariants;
}
