/**
 * The volume machine: the placement of segments, and the quorum rules. Source: S17 §2.1-2.2, S18
 * §4.2.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "./chart.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  type PgId,
  type SegmentId,
  type SegmentKind,
} from "./terms.ts";
import {
  fourOfSix,
  fullAndTail,
  type Group,
  type QuorumRule,
  threeOfFive,
  twoOfThree,
} from "./quorum.ts";

/** The volume machine. */
export const volume = rules().createMachine({
  id: "volume",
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
  meta: guardsSay({
    isInWindow: "A backtrack stays within the window (User Guide: Backtracking).",
    isCurrentWriter:
      "A replaced writer must not move the window past the target of a backtrack (derived from S18 §3.4).",
    isLater:
      "The window only shrinks, because segments may have garbage-collected older records (derived from S18 §3.4).",
  }),
});

/** The layout of one protection group. */
export interface GroupLayout {
  /** The AZ and kind of each segment. */
  readonly members: Readonly<Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }>>;
  /** The write quorum rule. */
  readonly write: QuorumRule;
  /** The read quorum rule, used by recovery and repair. */
  readonly read: QuorumRule;
}

/** The shapes that a group can have. */
export type GroupShape = "sixCopies" | "fullAndTail" | "threeCopies" | "fiveCopies" | "unequalAzs";

/** The requested layout of a volume. */
export interface VolumeLayout {
  /** The shape of each group. */
  readonly groups: Readonly<Record<PgId, GroupShape>>;
}

/** The state of a volume. */
export interface VolumeContext {
  /** The volume's groups. Empty before the volume is created. */
  readonly groups: Readonly<Record<PgId, GroupLayout>>;
  /** The volume epoch, as the metadata service keeps it. Source: S18 §2.4. */
  readonly epoch: Epoch;
  /** The earliest allowed backtrack target. Absent if the volume has no backtrack window. */
  readonly keepFrom?: Lsn;
  /** The last backtrack, stored so that a later recovery can finish the backtrack after a crash. */
  readonly rewind?: Rewind;
}

/**
 * A backtrack: a recovery to a chosen LSN. It goes forward if an earlier backtrack has undone that
 * LSN. Source: User Guide (Backtracking). The mechanism is derived.
 */
export interface Rewind {
  /** The volume epoch that the backtrack started. */
  readonly epoch: Epoch;
  /** The last record that the backtrack keeps. */
  readonly target: Lsn;
}

/** The events of a volume. */
export type VolumeEvent =
  /** A clone starts in the epoch of its source, and cannot go back below its fork. */
  | { readonly type: "create"; readonly plan: VolumeLayout }
    & Partial<
      Pick<VolumeContext, "epoch" | "keepFrom">
    >
  | { readonly type: "raiseEpoch" }
  | { readonly type: "backtrack"; readonly target: Lsn }
  | { readonly type: "narrowWindow"; readonly point: Lsn; readonly epoch: Epoch };

function rules() {
  return setup({
    types: { context: {} as VolumeContext, events: {} as VolumeEvent },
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
  });
}

/** The AZs of each shape, and the number of segments in each AZ. */
const COPIES_PER_AZ: Readonly<
  Record<GroupShape, Readonly<Record<AzId, number>>>
> = {
  sixCopies: { A: 2, B: 2, C: 2 },
  fullAndTail: { A: 2, B: 2, C: 2 },
  threeCopies: { A: 1, B: 1, C: 1 },
  fiveCopies: { A: 1, B: 1, C: 1, D: 1, E: 1 },
  unequalAzs: { A: 2, B: 2, C: 1 },
};

/**
 * The layout of the n-th group: `a1 a2 b1 b2 c1 c2`, then `a3 a4 b3 ...`. The letter names the AZ.
 */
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

/** Converts a layout to a group with a member list, the form that `meets` expects. */
export function groupOf({ members, write, read }: GroupLayout): Group {
  return {
    members: Object.entries(members).map(([segment, member]) => ({ segment, ...member })),
    write,
    read,
  };
}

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
