/**
 * The moves of a cluster's instances, and the cluster's part in the moves of its volume. Only the
 * instance that the cluster selected recovers the volume.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState } from "../checker/mod.ts";
import { fault, move } from "./bounded_system.ts";
import { type ClusterContext, readerWithManagedCache } from "../protocol/failover_candidates.ts";
import { FIRST_EPOCH, type InstanceId } from "../protocol/terms.ts";
import type { Bounds, ClusterBounds } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";
import { joinVolume, replicasOf } from "./replica_moves.ts";

/** The context of the cluster in a system state. */
export function clusterIn(state: GlobalState): ClusterContext {
  return state.local("failover").context;
}

/** Extends the moves of a volume with the cluster's part, and adds the cluster's own moves. */
export function withCluster(
  moves: readonly StorageMove[],
  bounds: Bounds,
  cluster: ClusterBounds,
): StorageMove[] {
  const names = Object.keys(cluster.instances);
  return [
    ...moves.filter((move) => !opensAlone(move)).map((move) => withClusterPart(move, bounds)),
    ...names.map((name) => lose(name, bounds)),
    ...names.map((name) => select(name, "choose", "chosen")),
    ...names.map((name) => select(name, "recreate", "recreated")),
    ...names.map(attach),
    ...cluster.retiers.map(({ instance, tier }) =>
      fault(
        `${instance}.gets.tier.${tier}`,
        { action: "cluster", step: "retier", instance },
        () => [
          give("failover", { type: "retier", instance, tier }),
        ],
      )
    ),
    move("cluster.points.writer.endpoint", { action: "cluster", step: "pointWriter" }, () => [
      give("failover", { type: "pointWriter" }),
    ]),
    move("cluster.points.reader.endpoint", { action: "cluster", step: "pointReader" }, () => [
      give("failover", { type: "pointReader" }),
    ]),
    ...Object.keys(cluster.custom ?? {}).map((endpoint) =>
      move(
        `cluster.points.${endpoint}.endpoint`,
        { action: "cluster", step: "pointCustom" },
        () => [give("failover", { type: "pointCustom", endpoint })],
      )
    ),
    promoteUnrecovered,
  ];
}

/**
 * Checks whether a move attaches a single replica. In a cluster, all replicas attach at creation.
 */
function opensAlone({ name }: StorageMove): boolean {
  return name.endsWith(".opens.the.volume");
}

/** Extends a move of the volume with the deliveries to the cluster and its replicas. */
function withClusterPart(move: StorageMove, bounds: Bounds): StorageMove {
  const replicas = replicasOf(bounds);
  const { label } = move;
  if (label.action === "replica" && label.step === "fetch" && bounds.cluster!.managesCaches) {
    return withDeliveries(
      move,
      (state) =>
        readerWithManagedCache(clusterIn(state), bounds.cluster!) === label.replica
          ? []
          : undefined,
    );
  }
  switch (move.name) {
    case "volume.creates":
      return withDeliveries(move, () => [
        give("failover", { type: "create" }),
        ...replicas.map((replica) => joinVolume(replica)),
      ]);
    case "recovery.starts":
      return withDeliveries(
        move,
        (state) => state.part("failover", target) === undefined ? undefined : [],
      );
    case "recovery.opens":
      return {
        ...move,
        plan(state) {
          const [open, ...others] = move.plan(state)!;
          const promote = [
            "failover",
            ...replicas.filter((id) => id === state.part("failover", target)),
          ];
          return [{ ...open!, routes: { ...open!.routes, promote } satisfies Routes }, ...others];
        },
      };
    case "recovery.crashes":
      return withDeliveries(move, () => [give("failover", { type: "abandon" })]);
    default:
      return move;
  }
}

/** Adds deliveries to a move. The move is enabled only if the added deliveries are possible. */
function withDeliveries(
  move: StorageMove,
  more: (state: GlobalState) => readonly Delivery[] | undefined,
): StorageMove {
  return {
    ...move,
    plan(state) {
      const some = move.plan(state);
      const others = more(state);
      return some && others && [...some, ...others];
    },
  };
}

/** An instance becomes unreachable. A lost writer also stops if `recovery.writer` is `dead`. */
function lose(instance: InstanceId, { cluster, recovery }: Bounds): StorageMove {
  return fault(`${instance}.is.lost`, { action: "cluster", step: "lose", instance }, (state) => {
    const { writer, missing, epoch } = clusterIn(state);
    const isWriter = instance === writer;
    // No instance is lost after a failover: a new writer can crash only during recovery.
    if (epoch !== FIRST_EPOCH) return undefined;
    if (!isWriter && Object.keys(missing).length >= cluster!.readersLost) return undefined;
    const dies = isWriter && recovery!.writer === "dead";
    return [
      give("failover", { type: "lose", instance }),
      ...dies ? [give("writer", { type: "depose" })] : [],
    ];
  });
}

/** The cluster selects the instance that takes over: a reader, or the recreated writer. */
function select(instance: InstanceId, step: "choose" | "recreate", done: string): StorageMove {
  return move(`${instance}.is.${done}`, { action: "cluster", step, instance }, () => [
    give("failover", { type: step, instance }),
  ]);
}

/** An unreachable instance comes back as a reader. */
function attach(instance: InstanceId): StorageMove {
  return move(
    `${instance}.attaches`,
    { action: "cluster", step: "attach", instance },
    (state) =>
      clusterIn(state).writer === instance
        ? undefined
        : [give("failover", { type: "attach", instance })],
  );
}

/** A promotion without a recovery, and so without a new epoch. Only a mutant accepts this move. */
const promoteUnrecovered: StorageMove = move(
  "cluster.promotes.without.recovery",
  { action: "cluster", step: "promote" },
  (state) =>
    state.part("failover", target) === undefined
      ? undefined
      : [give("failover", { type: "promote", epoch: clusterIn(state).epoch })],
);

const target = ({ context }: LocalState): InstanceId | undefined => context.targets[0];
