/**
 * Segments that crash and restart on their own, and AZs that go down and come back with all their
 * segments.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState } from "../checker/mod.ts";
import { fault, move } from "./bounded_system.ts";
import { give } from "./deliveries.ts";
import type { FaultEvent, FaultsContext } from "./faults.ts";
import type { SegmentId } from "../protocol/terms.ts";
import type { Bounds } from "./bounds.ts";
import type { StorageMove } from "./labels.ts";
import type { SegmentLocation } from "./segment_locations.ts";

/** The segments and AZs that are down in a system state. */
export function faultsIn(state: GlobalState): FaultsContext {
  return state.local("faults").context;
}

const toFaults = (event: FaultEvent): Delivery => ({ to: "faults", event });

/** The moves that start and end every fault within the budget. */
export function faultMoves(
  locations: readonly SegmentLocation[],
  { faults }: Bounds,
): StorageMove[] {
  const segments = faults.copies > 0 ? locations : [];
  const azs = faults.azs > 0 ? [...new Set(locations.map(({ az }) => az))] : [];
  return [
    ...segments.flatMap(({ segment, az }) => [
      fault(`${segment}.crashes`, { action: "crash", segment }, () => [
        toFaults({ type: "crash", segment, az }),
        give(segment, { type: "crash" }),
      ]),
      move(`${segment}.restarts`, { action: "restart", segment }, () => [
        toFaults({ type: "restart", segment, az }),
        give(segment, { type: "restart" }),
      ]),
    ]),
    ...azs.flatMap((az) => {
      // A segment that crashed independently is already down, and stays down when its AZ comes
      // back.
      const toSegments = (state: GlobalState, type: "crash" | "restart") =>
        locations.filter((location) =>
          location.az === az && !faultsIn(state).copies[location.segment]
        )
          .map(({ segment }) => give(segment, { type }));
      return [
        fault(`${az}.goes.down`, { action: "loseAz", az }, (state) => [
          toFaults({ type: "loseAz", az }),
          ...toSegments(state, "crash"),
        ]),
        move(`${az}.comes.back`, { action: "regainAz", az }, (state) => [
          toFaults({ type: "regainAz", az }),
          ...toSegments(state, "restart"),
        ]),
      ];
    }),
  ];
}

/** In a scope, only a segment whose node has returned has been told the name of a disk. */
const isDestroyed = (segment: LocalState): boolean =>
  segment.matches("destroyed") || segment.context.disk !== null;
const isAvailable = (volume: LocalState): boolean => volume.matches("available");

/** The segments whose disks are destroyed. */
export function destroyedIn(state: GlobalState, { destroyed = [] }: Bounds): SegmentId[] {
  return destroyed.flat().filter((segment) => state.part(segment, isDestroyed));
}

/** Has the loss of disks happened that changes of members and recoveries wait for, if any? */
export function hasLostDisks(
  state: GlobalState,
  { destroyed: [first = []] = [], destroyedBefore }: Bounds,
): boolean {
  return destroyedBefore !== undefined || first.every((one) => state.part(one, isDestroyed));
}

/**
 * A node returns with an empty disk, and the control plane probes its segment. Faults count the
 * segment as down, because it must not take part again.
 */
export function returnEmpty({ segment, pg, kind }: SegmentLocation): StorageMove {
  const deliveries = [
    give(segment, { type: "mount", disk: "second" }),
    give(segment, { type: "probe", home: { name: segment, pg, kind }, disk: "first" }),
  ];
  return fault(`${segment}.returns.empty`, { action: "probe", segment }, () => deliveries);
}

/** Permanently destroys the disks of some segments. */
export function destroyDisks(
  segments: readonly SegmentId[],
  { destroyedBefore = Infinity }: Bounds,
): StorageMove {
  const hasEntered = ({ context }: LocalState) => context.membership >= destroyedBefore;
  return fault(
    `disks.${segments.join(".")}.are.destroyed`,
    { action: "destroy", segments },
    (state) =>
      state.part("volume", isAvailable) &&
        !segments.some((one) => state.part(one, hasEntered) || state.part(one, isDestroyed))
        ? segments.map((one) => give(one, { type: "destroy" }))
        : undefined,
  );
}
