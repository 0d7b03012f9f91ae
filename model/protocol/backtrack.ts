/**
 * The backtrack: the states of an available volume. A backtrack stops the writer, marks its last
 * commit, and starts a recovery that cuts the log at an earlier mark. Segments hide the records above
 * that mark, so that a later backtrack can go forward to them, and erase those records once the
 * backtrack window has passed them. Source: User Guide (Backtracking). The mechanism is derived.
 * `withUndoneHidden` in `segment_state.ts` hides and erases.
 *
 * @module
 */
import { and } from "xstate";
import { BACKTRACK as meta, ignoring } from "./chart.ts";
import { CLIENT, HOST, type MessageOf, senderOf, writerAddress } from "./messages.ts";
import { LEASE_TERMS, type Lsn, NO_LSN } from "./terms.ts";
import { endsAtMark, send, update, type VolumeContext, type VolumeStep } from "./volume_state.ts";
import { timeOf, uptimeOf } from "./wall_clock.ts";

const SEAL = {
  target: "sealing",
  actions: ["noteRequest", "suspendClients", "sendSeal"],
  meta,
} as const;

const BACK = {
  description: "go back",
  guard: and(["isNewRequest", "isMarked", "isInWindow", "keepsPins"]),
  ...SEAL,
} as const;
const FORWARD = {
  description: "go forward",
  guard: and(["isNewRequest", "isUndoneMark", "isInWindow", "hasNoPins"]),
  ...SEAL,
} as const;

/** The states of an available volume, and the events that concern its marks. */
export const backtrack = {
  initial: "live",
  on: {
    mark: {
      guard: and(["hasWindow", "isMarkOfCurrentWriter"]),
      actions: ["noteMark", "noteMarkEnds", "stampMark", "sendMarks", "sendMarked"],
    },
    // A sealed writer repeats itself, and so learns that its successor has been launched.
    sealed: { actions: "dismissWriter" },
    tellMarks: { actions: "sendMarks" },
    retain: { actions: "requestWindow" },
    narrowWindow: {
      guard: and(["isCurrentWriter", "isLater", "isArchived"]),
      actions: ["moveWindow", "sendWindow", "sendMarks"],
    },
  },
  states: {
    live: {
      description: "Notes marks: points of the log to go back to. Nothing undone can come back.",
      on: { backtrack: BACK },
    },
    // A failover may come first, and the next writer is then sealed.
    sealing: {
      description: "Tells the writer to acknowledge no more commits.",
      tags: "resend",
      on: {
        // The target must stay in the window, and above every fork point.
        ...ignoring("narrowWindow held"),
        resend: { actions: "sendSeal" },
        sealed: {
          description: "it has stopped; mark its last commit",
          guard: "isLatestSealed",
          target: "closing",
          actions: [
            "noteLastMark",
            "noteMarkEnds",
            "stampMark",
            "sendMarked",
            "raiseEpoch",
            "switchBranch",
            "noteRewind",
            "stampTarget",
            "closeSessions",
            "sendMarks",
          ],
          meta,
        },
      },
    },
    // A replica that has not heard of the backtrack would go on serving undone records.
    closing: {
      description: "Closes the replicas, or waits until their leases have ended.",
      tags: ["resend", "lease"],
      on: {
        ...ignoring("locate raiseEpoch forked sealed"),
        resend: { actions: "closeSessions" },
        lease: [{ guard: "haveLeasesEnded", actions: "dropSessions" }, { actions: "countTerm" }],
      },
      always: {
        description: "every replica has stopped",
        guard: "hasNoSessions",
        target: "rewinding",
        actions: ["launch", "sendEpoch"],
        meta,
      },
    },
    // Any later recovery finishes the backtrack, so a failover changes nothing here.
    rewinding: {
      description: "The old writer is fenced. A recovery cuts the log at the target.",
      tags: "resend",
      on: {
        resend: { actions: "repeatEpoch" },
        opened: {
          description: "the recovery is done",
          guard: "isSinceRewind",
          target: "rewound",
          actions: "resumeClients",
          meta,
        },
      },
    },
    rewound: {
      description: "Takes writes again. The undone records can still come back.",
      on: { backtrack: [BACK, FORWARD] },
      always: {
        description: "the window has passed every undone mark",
        guard: "hasNoUndoneMarks",
        target: "live",
        meta,
      },
    },
  },
} as const;

/** The rule behind each guard of a backtrack. */
export const BACKTRACK_GUARDS = {
  isNewRequest:
    "A request from before the last backtrack is a repetition, and would undo later commits (a choice of the model).",
  isMarked: "A backtrack goes to a durable point of the current branch (derived from S17 §4.1).",
  isUndoneMark:
    "A backtrack goes forward only to what the last backtrack has undone: any other target would merge two branches (a choice of the model).",
  isInWindow: "A backtrack stays within the window (User Guide: Backtracking).",
  keepsPins: "A backtrack does not undo the fork point of a clone (a choice of the model).",
  hasNoSessions:
    "A backtrack first closes the replicas, which no fence stops (User Guide: Backtracking).",
  isSinceRewind:
    "Every recovery since a backtrack has cut the log at its target (a choice of the model).",
  hasNoUndoneMarks:
    "Undone records are out of reach once the window has passed them (User Guide: Backtracking).",
  haveLeasesEnded:
    "A replica that cannot be reached stops by itself when its lease ends. One more period allows for clocks of different rates (a choice of the model).",
  hasWindow: "Only a volume with a backtrack window has marks (User Guide: Backtracking).",
  isMarkOfCurrentWriter:
    "The VDL of a replaced writer may lack later commits, or be undone, so its mark is void (a choice of the model).",
  isLatestSealed:
    "Only the latest writer knows every commit, and no backtrack may leave one out of reach (a choice of the model).",
  isLater:
    "The window only shrinks, because segments may have garbage-collected older records (derived from S18 §3.4).",
};

type MarkReport = MessageOf<"mark" | "sealed">;

const targetOf = ({ event }: VolumeStep): Lsn => event.type === "backtrack" ? event.target : NO_LSN;

/** The guards of a backtrack. */
export const backtrackGuards = {
  isNewRequest: ({ context: { rewind }, event }: VolumeStep) =>
    event.type === "backtrack" && event.seenEpoch >= (rewind?.epoch ?? 0),
  isMarked: (step: VolumeStep) => step.context.marks.includes(targetOf(step)),
  isUndoneMark: (step: VolumeStep) => step.context.undoneMarks.includes(targetOf(step)),
  isInWindow: (step: VolumeStep) => targetOf(step) >= (step.context.keepFrom ?? Infinity),
  keepsPins: (step: VolumeStep) =>
    Object.values(step.context.pins).every(({ at }) => at <= targetOf(step)),
  hasNoSessions: ({ context }: VolumeStep) => Object.keys(context.sessions).length === 0,
  isSinceRewind: ({ context, event }: VolumeStep) =>
    event.type === "opened" && event.epoch >= context.rewind!.epoch,
  hasNoUndoneMarks: ({ context }: VolumeStep) => context.undoneMarks.length === 0,
  haveLeasesEnded: ({ context }: VolumeStep) => context.waitedTerms >= LEASE_TERMS,
  hasWindow: ({ context }: VolumeStep) => context.keepFrom !== undefined,
  isMarkOfCurrentWriter: ({ context, event }: VolumeStep) =>
    event.type === "mark" && event.epoch === context.epoch,
  isLatestSealed: ({ context, event }: VolumeStep) =>
    event.type === "sealed" && event.epoch === context.epoch,
  isLater: ({ context: { keepFrom }, event }: VolumeStep) =>
    event.type === "narrowWindow" && keepFrom !== undefined && event.point > keepFrom,
};

const noteMark = update(({ context: { marks }, event }) => {
  const { point } = event as MarkReport;
  return { marks: [...new Set([...marks, point])].sort((a, b) => Number(a - b)) };
});

/** The actions of a backtrack. */
export const backtrackActions = {
  noteMark,
  noteLastMark: noteMark,
  noteMarkEnds: update(({ context: { marks, undoneMarks, markEnds }, event }) => {
    const { point, groupEnds } = event as MarkReport;
    if (groupEnds === undefined) return {};
    const known = { ...markEnds, [`${point}`]: groupEnds };
    return {
      markEnds: Object.fromEntries(
        [...marks, ...undoneMarks].map((mark) => [mark, known[`${mark}`]!]),
      ),
    };
  }),
  noteRequest: update((step) => ({ requested: targetOf(step) })),
  sendSeal: send(({ context }) => [{ type: "seal", address: [writerAddress(context.epoch)] }]),
  dismissWriter: send(({ event }) => [{ type: "close", address: senderOf(event) }]),
  switchBranch: update(({ context }) => {
    const target = context.requested!;
    const branch = branchOf(context, target);
    return {
      marks: branch.filter((mark) => mark <= target),
      undoneMarks: branch.filter((mark) => mark > target),
    };
  }),
  noteRewind: update(({ context: { epoch, markEnds, requested, undoneMarks } }) => {
    const target = requested!;
    const furthest = undoneMarks.at(-1) ?? target;
    const ends = markEnds && { groupEnds: markEnds[`${target}`]! };
    return { rewind: { epoch, target, furthest, ...ends }, waitedTerms: 0 };
  }),
  closeSessions: send(({ context }) => [{ type: "close", address: Object.keys(context.sessions) }]),
  countTerm: update(({ context }) => ({ waitedTerms: context.waitedTerms + 1 })),
  dropSessions: update({ sessions: {} }),
  suspendClients: send(() => [{ type: "suspendClients", address: [HOST] }]),
  resumeClients: send(({ context }) => {
    const { target, furthest } = context.rewind!;
    return [{ type: "resumeClients", target, furthest, address: [HOST] }];
  }),
  sendMarked: send(({ context: { backlog, clock }, event }) => {
    const { type, point, epoch, label } = event as MarkReport;
    const cause = type === "sealed" ? { isLast: true } as const : label && { label };
    const uptime = uptimeOf(clock ?? []);
    const stamp = backlog?.at(-1)?.lsn === point &&
      { stamp: { uptime, time: timeOf(clock!, uptime) } };
    return [{ type: "marked", point, epoch, ...cause, ...stamp, address: [CLIENT] }];
  }),
  // The window must begin on the current branch, and below the undone marks that are retained.
  requestWindow: send(({ context: { marks, epoch, backlog = [] }, event }) => {
    const retained = [...(event as MessageOf<"retain">).marks, ...backlog.map(({ lsn }) => lsn)];
    const vdl = marks.findLast((mark) => retained.every((other) => mark <= other));
    return vdl === undefined ? [] : [{ type: "tellWindow", vdl, address: [writerAddress(epoch)] }];
  }),
  moveWindow: update(({ context: { marks, undoneMarks }, event }) => {
    if (event.type !== "narrowWindow") return {};
    const isKept = (mark: Lsn) => mark >= event.point;
    return {
      keepFrom: event.point,
      marks: marks.filter(isKept),
      undoneMarks: undoneMarks.filter(isKept),
    };
  }),
  sendWindow: send(({ context, context: { keepFrom }, event }) => [
    { type: "keep", point: keepFrom!, ...endsAtMark(context, keepFrom), address: senderOf(event) },
  ]),
  sendMarks: send((
    { context: { marks, undoneMarks, epoch, keepFrom = NO_LSN, backlog, clock } },
  ) => [
    {
      type: "marks",
      marks: marks.filter((mark) => mark >= keepFrom),
      undoneMarks,
      epoch,
      ...backlog && { clock: clock!, latest: backlog.at(-1)! },
      address: [CLIENT],
    },
  ]),
};

/**
 * The marks of the branch that a backtrack stays on. The undone marks remain part of it unless the
 * volume has a mark on a new branch and goes back along that branch.
 */
function branchOf({ marks, undoneMarks }: VolumeContext, target: Lsn): readonly Lsn[] {
  // The LSNs of a new branch are above all undone LSNs.
  const shared = marks.filter((mark) => mark < (undoneMarks[0] ?? Infinity));
  const isOnNewBranch = shared.length < marks.length && marks.includes(target);
  return isOnNewBranch ? marks : [...shared, ...undoneMarks];
}
