/**
 * A protection group of the model whose members change, and the events that its steps show.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  groupFor,
  type MembershipContext,
  type PgId,
  type Placement,
  type SegmentId,
  type WriterContext,
} from "../../model/basics.ts";
import {
  membershipEpochOfNewWriter,
  membershipIn,
  placementOf,
  type StorageSystem,
} from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { instanceNameOf } from "../cluster/refinement.ts";
import type { StorageStep } from "../observable_system.ts";
import { type ConfigFacts, countAzs } from "../quorum/view.ts";
import type { RecordFacts } from "../writer/log.ts";

type MembershipState = { readonly context: MembershipContext };

/** The group whose members change, if any do. */
export function changingGroup({ bounds }: StorageSystem): PgId | undefined {
  return bounds.membership && Object.keys(bounds.volume.groups)[0];
}

const groupFactsReaders = new WeakMap<
  StorageSystem,
  (membership: MembershipState) => ConfigFacts
>();

const groupFactsReader =
  (pg: PgId, placement: Placement) => ({ context }: MembershipState): ConfigFacts => {
    const { configuration, past, epoch } = context;
    const stood = past.map((each, nth) => ({
      mepoch: FIRST_EPOCH + nth,
      group: groupFor(each, placement),
    }));
    const group = groupFor(configuration, placement);
    const azs = [...stood.map((each) => each.group), group].map(countAzs);
    return {
      groups: { [pg]: group },
      azsAtMost: { [pg]: Math.max(...azs) },
      since: { [pg]: epoch },
      past: { [pg]: stood },
    };
  };

/** Its current and its past members. */
export function changingGroupFacts(system: StorageSystem, state: GlobalState): ConfigFacts {
  const pg = changingGroup(system)!;
  const facts = groupFactsReaders.get(system) ??
    groupFactsReader(pg, placementOf(system.locations));
  groupFactsReaders.set(system, facts);
  return state.part("membership", facts);
}

/** Its records, with the acks that the writer got before it learned the current members. */
export function markAckedRecords(
  state: GlobalState,
  pg: PgId,
  records: readonly RecordFacts[],
): readonly RecordFacts[] {
  const pgcl = state.part("writer", pgclPart);
  return records.map((record) => record.lsn <= pgcl[pg]! ? { ...record, acked: true } : record);
}

/** Its membership epochs. Segments and writers show theirs only after the first change. */
export function membershipEpochs(system: StorageSystem, state: GlobalState): [string, Epoch][] {
  const pg = changingGroup(system);
  if (pg === undefined) return [];
  const of = `membership of ${pg}`;
  const copies = system.locations.filter((site) => site.pg === pg);
  const isThere = state.part("volume", isAvailable);
  const next = instanceNameOf(system, state, "newWriter");
  const epochs: [string, Epoch][] = [
    [`${of} on writer`, state.part("writer", memberEpochPart)],
    ...system.bounds.recovery
      ? [[`${of} on ${next}`, membershipEpochOfNewWriter(state)] as [string, Epoch]]
      : [],
    ...copies.map(({ segment }): [string, Epoch] => [
      `${of} on ${segment}`,
      state.part(segment, memberEpochPart),
    ]),
  ];
  const raised = epochs.filter(([, epoch]) => epoch > FIRST_EPOCH);
  return isThere ? [[of, membershipEpochOfGroup(state)], ...raised] : raised;
}

/** The membership epoch of the group, as the membership machine has it. */
function membershipEpochOfGroup(state: GlobalState): Epoch {
  return state.part("membership", groupEpochPart);
}

/** The membership epoch of a segment or of the writer. */
function membershipEpochOn(state: GlobalState, who: SegmentId | "writer"): Epoch {
  return state.part(who, memberEpochPart);
}

const pgclPart = ({ context }: { readonly context: WriterContext }) => context.pgcl;
const isAvailable = (volume: LocalState): boolean => volume.matches("available");
const groupEpochPart = ({ context }: MembershipState): Epoch => context.epoch;
/** The epoch of a discarded segment went with its disk. */
const memberEpochPart = (state: LocalState): Epoch =>
  state.matches("retired") ? FIRST_EPOCH : state.context.membership;

// What a step of a change of members shows.

/** The segments that enter an epoch, and the new group once the epoch is on a write quorum. */
export function membershipChangeEvents(step: StorageStep): TraceEvent[] {
  const { system, before, after } = step;
  const pg = changingGroup(system)!;
  const [old, now] = [membershipIn(before), membershipIn(after)];
  const group = changingGroupFacts(system, after).groups[pg]!;
  const isRaised = now.past.length > old.past.length && now.epoch === requestedEpoch(step);
  const raised: TraceEvent[] = isRaised
    ? [{ kind: "membership-epoch", pg, mepoch: now.epoch }]
    : [];
  const isChanged = now.configuration !== old.configuration;
  return [
    ...system.locations.flatMap(({ segment }) => epochEntryEvents(step, segment)),
    ...raised,
    ...isChanged ? [{ kind: "group", pg, ...group } as const] : [],
    // Where a transition reaches all at once, it reaches the writer and the recovery, too.
    ...writerNoticeEvents(step),
  ];
}

/** The epoch that a step writes, or helps to write. */
function requestedEpoch({ move, before }: StorageStep): Epoch {
  const { proposal } = membershipIn(before);
  const request = move.plan(before)!.find(({ event }) => "seenEpoch" in event);
  return proposal?.epoch ?? request?.event["seenEpoch"] as Epoch + 1;
}

/** The membership epoch of a segment, if the step changes it. */
export function epochEntryEvents(
  { system, before, after }: StorageStep,
  seg: SegmentId,
): TraceEvent[] {
  const pg = changingGroup(system);
  if (pg === undefined) return [];
  const mepoch = membershipEpochOn(after, seg);
  return mepoch === membershipEpochOn(before, seg)
    ? []
    : [{ kind: "membership-epoch", pg, mepoch, seg }];
}

/** The writer, or the next one, has learned the current members. */
export function writerNoticeEvents(step: StorageStep): TraceEvent[] {
  const { system, before, after } = step;
  const pg = changingGroup(system);
  if (pg === undefined) return [];
  return writersToNotify(step).filter(({ epochIn }) => epochIn(after) !== epochIn(before))
    .map(({ instance, epochIn }) =>
      ({ kind: "membership-epoch", pg, mepoch: epochIn(after), instance }) as const
    );
}

/** The instances that learn the members, each with the membership epoch that it knows. */
function writersToNotify({ system, after }: StorageStep) {
  const writer = {
    instance: "writer",
    epochIn: (state: GlobalState) => membershipEpochOn(state, "writer"),
  };
  if (system.bounds.recovery === undefined) return [writer];
  return [writer, {
    instance: instanceNameOf(system, after, "newWriter"),
    epochIn: membershipEpochOfNewWriter,
  }];
}
