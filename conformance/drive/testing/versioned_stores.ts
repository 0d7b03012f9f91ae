/**
 * In-memory stores for the tests of maintenance and stale connections.
 *
 * @module
 */
import type { Adapter, Reply } from "../api/adapter.ts";
import { applied, type ListsByKey } from "./stores.ts";

const OK: Reply = { outcome: "ok" };

/**
 * The bugs of a {@link versionedStore}.
 *
 * - `collects-marks`: garbage collection drops the versions that only a mark refers to.
 * - `collects-from-its-cache`: it keeps the version that the connection last saw, not the latest.
 * - `writes-from-its-cache`: a transaction builds on the version that the connection last saw.
 * - `rejects-when-stale`: no bug. A connection that has missed a commit rejects all requests.
 */
export type VersionQuirk =
  | "collects-marks"
  | "collects-from-its-cache"
  | "writes-from-its-cache"
  | "rejects-when-stale";

/** One volume whose commits are versions, as in a table format, with marks and a collector. */
export function versionedStore(quirk?: VersionQuirk): Adapter {
  let latest: ListsByKey;
  const marks = new Map<string, ListsByKey>();
  const seen = new Map<string, ListsByKey>();
  const serve = (
    { connection }: { connection?: string },
    request: (cached: ListsByKey) => Reply,
  ) => {
    const cached = seen.get(connection!) ?? latest;
    if (quirk === "rejects-when-stale" && cached !== latest) return { outcome: "failed" } as const;
    const reply = request(cached);
    seen.set(connection!, latest);
    return reply;
  };
  const change =
    (to: (cached: ListsByKey) => ListsByKey | undefined) => (cached: ListsByKey): Reply => {
      const next = to(cached);
      latest = next ?? latest;
      return next ? OK : { outcome: "failed", error: "no such version" };
    };
  return {
    hello: () => ({
      name: "versions",
      nodes: [],
      tolerates: { down: "none", wiped: "none" },
      recoverySeconds: 2,
      connections: true,
      maintenance: ["compact", "gc"],
    }),
    reset() {
      latest = new Map();
      marks.clear();
      seen.clear();
      return OK;
    },
    tick: () => OK,
    transact: (request) =>
      serve(request, (cached) => {
        latest = new Map(quirk === "writes-from-its-cache" ? cached : latest);
        return applied(request.operations, latest);
      }),
    mark: (request) =>
      serve(request, () => {
        marks.set(request.mark, latest);
        return OK;
      }),
    backtrack: (request) => serve(request, change(() => marks.get(request.mark))),
    maintain(request) {
      const isGc = request.operation === "gc";
      if (isGc && quirk === "collects-marks") marks.clear();
      const isCached = isGc && quirk === "collects-from-its-cache";
      return serve(request, change((cached) => isCached ? cached : latest));
    },
  };
}
