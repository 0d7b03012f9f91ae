/**
 * The events that create the volume of a storage scope.
 *
 * @module
 */
import type { LocalState } from "../../model/checker/mod.ts";
import { FIRST_EPOCH, groupFor, NO_LSN, type PgId } from "../../model/basics.ts";
import { groupOf, placementOf, type StorageSystem, type VolumeContext } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { instanceEvents } from "./cluster.ts";
import type { StorageStep } from "./observable_system.ts";

/** The group whose members change, if the scope has one. */
export function changingGroup({ bounds }: StorageSystem): PgId | undefined {
  return bounds.membership && Object.keys(bounds.volume.groups)[0];
}

const configurationOf = ({ context }: LocalState) => context.configuration;

/** The events of a new volume: its groups, its LAL, its backtrack window and its instances. */
export function creationEvents(step: StorageStep): TraceEvent[] {
  const { system, after } = step;
  const { reads, replicas, lal } = system.bounds;
  const { groups, keepFrom }: VolumeContext = after.local("volume").context;
  return [
    ...Object.entries(groups).flatMap(([pg, layout]): TraceEvent[] => {
      const group = pg === changingGroup(system)
        ? groupFor(after.part("membership", configurationOf), placementOf(system.locations))
        : groupOf(layout);
      return [
        { kind: "membership-epoch", pg, mepoch: FIRST_EPOCH },
        { kind: "group", pg, ...group },
        // Record the writer as a reader too. Otherwise a trace would know only the replicas until the
        // writer announces a read point.
        ...reads && replicas ? [{ kind: "pgmrpl", pg, lsn: NO_LSN } as const] : [],
      ];
    }),
    { kind: "lal", records: lal },
    ...keepFrom === undefined ? [] : [{ kind: "rewindable", at: keepFrom } as const],
    ...instanceEvents(step),
  ];
}
