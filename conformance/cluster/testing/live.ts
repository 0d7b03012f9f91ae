/**
 * What the tests of real clusters share.
 *
 * @module
 */
import pWaitFor from "p-wait-for";
import { LocalCluster, type LocalOptions, type LocalStatus } from "../local/local_cluster.ts";

/** The options of a test whose cluster has processes and sockets. */
export const WITH_PROCESSES = { sanitizeOps: false, sanitizeResources: false };

/** Starts a cluster, and adds the URLs of its first volume. */
export async function started(dir: string, options?: LocalOptions) {
  const cluster = await LocalCluster.start(dir, options);
  const { writer, reader } = (await cluster.ready()).volumes[0]!.urls;
  return Object.assign(cluster, { writer, reader });
}

/** Waits until the status of a cluster meets a condition. Fails after a minute. */
export async function untilStatus(
  cluster: LocalCluster,
  what: string,
  holds: (status: LocalStatus) => boolean,
): Promise<void> {
  const timeout = { milliseconds: 60_000, message: `waited in vain for ${what}` };
  await pWaitFor(async () => holds(await cluster.status()), { interval: 50, timeout });
}

export const segmentsOf = ({ volumes }: LocalStatus) =>
  volumes.flatMap(({ groups }) => groups.flatMap(({ segments }) => segments));

export const isRepaired = (status: LocalStatus): boolean =>
  status.volumes.every(({ groups }) =>
    groups.length > 0 && groups.every(({ isStable }) => isStable)
  ) && segmentsOf(status).every(({ state }) => state === "up");
