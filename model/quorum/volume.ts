/**
 * A volume: where its copies stand and which quorums they keep. Source: S17 §2.1-2.2, S18 §4.2.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  type PgId,
  type SegmentId,
  type SegmentKind,
} from "../terms.ts";
import {
  fourOfSix,
  fullAndTail,
  type Group,
  type QuorumRule,
  threeOfFive,
  twoOfThree,
} from "./quorum.ts";

/** One protection group as the volume keeps it. */
export interface GroupLayout {
  /** Where each copy stands, and what it keeps. */
  readonly members: Readonly<Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }>>;
  /** What a write needs. */
  readonly write: QuorumRule;
  /** What recovery and repair need. */
  readonly read: QuorumRule;
}

/** The shapes that a group can have. */
export type GroupShape = "sixCopies" | "fullAndTail" | "threeCopies" | "fiveCopies" | "unequalAzs";

/** What a volume is asked to have. */
export interface VolumeLayout {
  /** The shape of each of its groups. */
  readonly groups: Readonly<Record<PgId, GroupShape>>;
}

/** What a volume knows. */
export interface VolumeContext {
  /** Its groups: none before it is created. */
  readonly groups: Readonly<Record<PgId, GroupLayout>>;
  /** The volume epoch, as the metadata service keeps it. Source: S18 §2.4. */
  readonly epoch: Epoch;
  /** The earliest point that a backtrack may go to; absent: the volume has no backtrack window. */
  readonly keepFrom?: Lsn;
  /** The last backtrack. It is kept, so that any later recovery can finish it after a crash. */
  readonly rewind?: Rewind;
}

/** A backtrack: a recovery to a chosen point. Source: User Guide (Backtracking); how, is derived. */
export interface Rewind {
  /** The volume epoch that it opened. */
  readonly epoch: Epoch;
  /** The last record that stays. */
  readonly target: Lsn;
}

/** What happens to a volume. */
export type VolumeEvent =
  /** A clone starts in the epoch of its source, and cannot go back below its fork. */
  | { readonly type: "create"; readonly plan: VolumeLayout }
    & Partial<
      Pick<VolumeContext, "epoch" | "keepFrom">
    >
  | { readonly type: "raiseEpoch" }
  | { readonly type: "backtrack"; readonly target: Lsn }
  | { readonly type: "narrowWindow"; readonly point: Lsn; readonly epoch: Epoch };

/** The AZs of each shape, and the number of copies in each of them. */
const COPIES_PER_AZ: Readonly<
  Record<GroupShape, Readonly<Record<AzId, number>>>
> = {
  sixCopies: { A: 2, B: 2, C: 2 },
  fullAndTail: { A: 2, B: 2, C: 2 },
  threeCopies: { A: 1, B: 1, C: 1 },
  fiveCopies: { A: 1, B: 1, C: 1, D: 1, E: 1 },
  unequalAzs: { A: 2, B: 2, C: 1 },
};

/** The n-th group, with copies `a1 a2 b1 b2 c1 c2`, then `a3 a4 b3 ...`; the letter tells the AZ. */
export function layoutOf(shape: GroupShape, nth: number): GroupLayout {
  const members: Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }> = {};
  for (const [az, each] of Object.entries(COPIES_PER_AZ[shape])) {
    for (let copy = 1; copy <= each; copy++) {
      const kind = shape === "fullAndTail" && copy > 1 ? "tail" : "full";
      members[`${az.toLowerCase()}${nth * each + copy}`] = { az, kind };
    }
  }
  return { members, ...QUORUM_RULES[shape] };
}

/** The quorum rules of each shape. */
const QUORUM_RULES: Readonly<Record<GroupShape, Pick<GroupLayout, "write" | "read">>> = {
  sixCopies: fourOfSix,
  fullAndTail: fullAndTail,
  threeCopies: twoOfThree,
  fiveCopies: threeOfFive,
  unequalAzs: threeOfFive,
};

/** A layout with its members as a list, as `meets` takes them. */
export function groupOf({ members, write, read }: GroupLayout): Group {
  return {
    members: Object.entries(members).map(([segment, member]) => ({ segment, ...member })),
    write,
    read,
  };
}

/** The volume machine. */
export const volume = setup({
  types: {
    context: {} as VolumeContext,
    events: {} as VolumeEvent,
  },
  guards: {
    isInWindow: ({ context: { keepFrom }, event }) =>
      event.type === "backtrack" && keepFrom !== undefined && event.target >= keepFrom,
    isCurrentWriter: ({ context: { epoch }, event }) => "epoch" in event && event.epoch === epoch,
    isLater: ({ context: { keepFrom }, event }) =>
      event.type === "narrowWindow" && keepFrom !== undefined && event.point > keepFrom,
  },
  actions: {
    placeGroups: assign(({ event }) => {
      if (event.type !== "create") return {};
      const { type: _, plan, ...origin } = event;
      return { groups: mapGroups(plan, layoutOf), ...origin };
    }),
    raiseEpoch: assign(({ context }) => ({ epoch: context.epoch + 1 })),
    noteRewind: assign(({ context: { epoch }, event }) =>
      event.type === "backtrack" ? { rewind: { epoch, target: event.target } } : {}
    ),
    moveWindow: assign(({ event }) =>
      event.type === "narrowWindow" ? { keepFrom: event.point } : {}
    ),
    sendEpoch: emit(({ context: { groups: _, ...order } }) => ({ type: "start", ...order })),
    sendWindow: emit(({ context: { keepFrom } }) => ({ type: "keep", point: keepFrom })),
  },
}).createMachine({
  id: "volume",
  meta: {
    guards: {
      isInWindow: "A backtrack stays within the window (User Guide: Backtracking).",
      isCurrentWriter:
        "A replaced writer must not move the window past the target of a backtrack (derived from S18 §3.4).",
      isLater: "The window never grows back: segments may have collected (derived from S18 §3.4).",
    },
  },
  initial: "absent",
  context: { groups: {}, epoch: FIRST_EPOCH },
  on: ignoring("create raiseEpoch backtrack narrowWindow"),
  states: {
    absent: { on: { create: { target: "available", actions: "placeGroups" } } },
    available: {
      on: {
        raiseEpoch: { actions: ["raiseEpoch", "sendEpoch"] },
        backtrack: { guard: "isInWindow", actions: ["raiseEpoch", "noteRewind", "sendEpoch"] },
        narrowWindow: {
          guard: and(["isCurrentWriter", "isLater"]),
          actions: ["moveWindow", "sendWindow"],
        },
      },
    },
  },
});

/** Maps each group of a layout to a value. */
export function mapGroups<T>(
  { groups }: VolumeLayout,
  make: (shape: GroupShape, nth: number) => T,
): Record<PgId, T> {
  const made: Record<PgId, T> = {};
  for (const [nth, [pg, shape]] of Object.entries(groups).entries()) {
    made[pg] = make(shape, nth);
  }
  return made;
}
