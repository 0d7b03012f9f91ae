/**
 * The type of each machine's context.
 *
 * @module
 */
import type { ArchiverContext } from "./archiver_state.ts";
import type { CloneContext } from "./clone.ts";
import type { ControlPlaneContext } from "./control_plane.ts";
import type { ClusterContext } from "./failover_candidates.ts";
import type { StoredLayers } from "./layers_state.ts";
import type { MembershipContext } from "./membership.ts";
import type { RecoveryContext } from "./recovery_state.ts";
import type { ReplicaContext } from "./replica.ts";
import type { RestoreContext } from "./restore.ts";
import type { SegmentContext } from "./segment_state.ts";
import type { VolumeContext } from "./volume_state.ts";
import type { WatchdogContext } from "./watchdog.ts";
import type { WriterContext } from "./writer_state.ts";

/** The context of each machine of the protocol, by its name. */
export interface Contexts {
  readonly volume: VolumeContext;
  readonly segment: SegmentContext;
  readonly layers: StoredLayers;
  readonly writer: WriterContext;
  readonly recovery: RecoveryContext;
  readonly watchdog: WatchdogContext;
  readonly failover: ClusterContext;
  readonly clone: CloneContext;
  readonly archiver: ArchiverContext;
  readonly restore: RestoreContext;
  readonly replica: ReplicaContext;
  readonly controlPlane: ControlPlaneContext;
  readonly membership: MembershipContext;
}
