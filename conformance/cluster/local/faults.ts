/**
 * The operator's own trace, with the faults that its verbs have caused. No process can record its end.
 *
 * @module
 */
import { join } from "node:path";
import type { VolumeStatus } from "../control/status.ts";
import { Trace } from "../host/trace.ts";
import { REAL_PLATFORM } from "../platform/real.ts";
import type { ClusterFolder } from "./folder.ts";

/** Records a fault of every actor that some processes had. The processes must have ended. */
export function recordFault(
  folder: ClusterFolder,
  kind: "crash" | "disk-loss",
  processes: readonly string[],
  volumes: readonly VolumeStatus[],
): void {
  const trace = new Trace({
    trace: join(folder.path, "operator.trace"),
    secret: folder.secret,
    platform: REAL_PLATFORM,
  });
  // The last lines of the processes may be of this millisecond.
  trace.observe((Date.now() + 1) * 1000);
  for (const { id: volume, writer, replicas, groups } of volumes) {
    const segments = groups.flatMap((group) => group.segments)
      .filter(({ node, state }) => processes.includes(node) && state !== "lost");
    const instances = [writer ?? [], replicas].flat()
      .filter(({ instance }) => processes.includes(instance) && kind === "crash");
    for (const { segment: node } of segments) trace.add({ kind, node, volume });
    for (const { actor: node } of instances) trace.add({ kind, node, volume });
  }
  trace.close();
}
