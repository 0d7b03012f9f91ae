/**
 * The refinement mapping of membership changes: the events of their states.
 *
 * @module
 */
import { type GlobalState } from "../../checker/mod.ts";
import { type Group, groupFor, type MembershipContext, type PgId } from "../../model/basics.ts";
import { placementOf, type StorageSystem } from "../../model/mod.ts";

type MembershipState = { readonly context: MembershipContext };

/** The group whose members change, if the scope has one. */
export function changingGroup({ bounds }: StorageSystem): PgId | undefined {
  return bounds.membership && Object.keys(bounds.volume.groups)[0];
}

/** The current members and rules of the group that changes. */
export function currentGroup({ locations }: StorageSystem, state: GlobalState): Group {
  return groupFor(state.part("membership", configurationPart), placementOf(locations));
}

const configurationPart = ({ context }: MembershipState) => context.configuration;
