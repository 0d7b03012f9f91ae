/**
 * The groups of a new volume, which a host must provision before it starts the volume machine.
 *
 * @module
 */
import { ActorNetwork, type Machine } from "../checker/mod.ts";
import { groupOf, type VolumeLayout } from "../protocol/layout.ts";
import { type Emitted, type Message, VOLUME } from "../protocol/messages.ts";
import type { Group } from "../protocol/quorum.ts";
import type { PgId } from "../protocol/terms.ts";
import { volume } from "../protocol/volume.ts";
import type { VolumeContext } from "../protocol/volume_state.ts";

/** The groups of a new volume, as the volume machine places them. `mutate` may plant a bug in it. */
export function placedGroups(
  plan: VolumeLayout,
  mutate = (machine: Machine): Machine => machine,
): Record<PgId, Group> {
  const actors = new ActorNetwork<Message, Emitted>(() => {});
  actors.spawn(VOLUME, mutate(volume));
  actors.give(VOLUME, { type: "create", plan });
  const { groups }: VolumeContext = actors.local(VOLUME)!.context;
  return Object.fromEntries(Object.entries(groups).map(([pg, layout]) => [pg, groupOf(layout)]));
}
