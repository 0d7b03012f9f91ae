/**
 * The lines of a change of members.
 *
 * @module
 */
import { groupFor, type MembershipContext } from "../../../model/basics.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import type { RecordedVolume, Step } from "./step.ts";

/** The group changes when it adopts a proposal. */
export function membershipLines(
  { actor, old, now }: Step<MembershipContext>,
  volume: RecordedVolume,
): TraceEvent[] {
  if (now.past.length === old.past.length) return [];
  const pg = volume.groupOf(actor);
  const group = groupFor(now.configuration, volume.placement);
  const isRaised = now.epoch === old.proposal?.epoch;
  return [
    ...isRaised ? [{ kind: "membership-epoch", pg, mepoch: now.epoch } as const] : [],
    { kind: "group", pg, ...group },
  ];
}

/** Whether a segment is a member of a group, or has been one. */
export function hasBeenMember(segment: string, { past, configuration }: MembershipContext) {
  return [configuration, ...past].some(({ memberships }) =>
    memberships.some((members) => members[segment])
  );
}
