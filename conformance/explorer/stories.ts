/**
 * Stories: short paths through the model with a sentence for each step, and a question to try out.
 *
 * @module
 */

/** The moves of a step, with spaces between them, and what is seen after them. */
type Step = readonly [moves: string, sentence: string];

export interface Story {
  /** Its name in an address. */
  readonly id: string;
  readonly title: string;
  readonly scope: string;
  readonly steps: readonly Step[];
  readonly question: string;
  /** The run that answers it, with one rule weakened. */
  readonly weakening: {
    /** The words on the button. */
    readonly label: string;
    readonly mutant: string;
    /** The code of the invariant that breaks. */
    readonly violates: string;
    /** How many steps of the story come before its own. */
    readonly after: number;
    /** They go on beyond the violation, until the damage shows. */
    readonly steps: readonly Step[];
    readonly lesson: string;
  };
}

/** The path after so many steps of a story. */
export function storyPath({ steps }: Pick<Story, "steps">, count: number = steps.length): string[] {
  return steps.slice(0, count).flatMap(([moves]) => moves.match(/\S+/g) ?? []);
}

/** The number of the step of a story at which a path ends, from 1; 0 for a path off the story. */
export function stepAt(story: Pick<Story, "steps">, path: readonly string[]): number {
  return story.steps.findIndex((_, i) => `${storyPath(story, i + 1)}` === `${path}`) + 1;
}

/** The steps that a story tells of the correct model, or of a mutant, from the first state. */
export function tellingOf(story: Story, variant?: string): Pick<Story, "steps"> {
  const { mutant, after, steps } = story.weakening;
  if (variant !== mutant) return variant ? { steps: [] } : story;
  const [moves, sentence] = steps[0]!;
  return { steps: steps.with(0, [[...storyPath(story, after), moves].join(" "), sentence]) };
}

const acked = (lsn: number, copies: string) =>
  copies.replace(/\S+/g, `$&.stores.${lsn} $&.acks.${lsn}`);
const truncated = (copies: string) => copies.replace(/\S+/g, "$&.truncates.at.epoch.2");

// deno-fmt-ignore
export const stories: readonly Story[] = [
  {
    id: "quorum",
    title: "A quorum write",
    scope: "small",
    steps: [
      ["volume.creates",
        "Six copies, three availability zones (AZs): a commit must survive losing an AZ and one more disk."],
      ["writer.allocates",
        "A client commits T1 and waits: the writer sends log record 1 to all six, the protection group p1."],
      ["a1.stores.1", "The record reaches the disk of one copy, the segment a1, which acknowledges it."],
      ["a1.acks.1", "The writer gets that acknowledgement: the first of the four that it waits for."],
      [acked(1, "a2"), "Two, but both in AZ A: one fire would take them both."],
      [acked(1, "b1"),
        "Three, and T1 still waits: the loss of AZ A and of one more disk would take all three."],
      ["c1.stores.1",
        "On four disks the record is durable, though the writer does not know it yet."],
      ["c1.acks.1",
        "The fourth commits T1, without the two slowest: any two sets of four share a copy, as lamp Q2 asks."],
      ["A.goes.down", "Now a whole AZ goes down, and two copies of the record with it."],
      ["b1.crashes",
        "b1 fails, too: four copies had T1 and only three failed, so one still has it."],
    ],
    question: "Three acknowledgements would come sooner. What could that cost?",
    weakening: {
      label: "Let three be enough",
      mutant: "write-quorum-of-half",
      violates: "Q1",
      after: 5,
      steps: [
        ["", "Back at two acknowledgements, but now any three of group p1 will do: red lamps warn before any harm."],
        [acked(1, "b1"),
          "The third commits T1, but a rival writer could commit on the other three, unseen: that is lamp Q2."],
        ["A.goes.down", "AZ A goes down: one copy of T1 is left."],
        ["b1.crashes",
          "One more fails: none of the three that are left has T1, and if the writer dies now, it is lost."],
      ],
      lesson: "A recovery asks three copies: if four had T1, one of them has it; if only three, maybe none.",
    },
  },
  {
    id: "gossip",
    title: "A hole and gossip",
    scope: "small",
    steps: [
      ["volume.creates writer.allocates writer.allocates",
        "Two records are on their way to six copies, and any message may be late or lost."],
      ["a1.stores.1", "Each copy marks how far its log is complete, without a gap: its SCL, which on a1 is now 1."],
      ["a1.stores.2", "Record 2 follows, and the mark moves on."],
      ["c2.stores.2",
        "c2 gets record 2 first, which names record 1 as the one before it: c2 knows that it has a hole."],
      [`a1.acks.1 ${acked(1, "a2 b1 b2")}`,
        "T1 commits on four other copies: a hole holds nobody up."],
      [`c2.acks.2 ${acked(2, "a2 b1")}`,
        "T2 commits too, and c2 is one of its four: each record is counted by itself."],
      ["c2.learns.1.from.a1",
        "Copies gossip, comparing their logs: c2 fetches record 1 from a1, and its SCL jumps to 2."],
      ["b2.learns.2.from.c2", "Any copy can help any other: b2 fetches record 2 from c2."],
      ["c1.learns.1.from.b2 c1.learns.2.from.b2",
        "c1 never heard from the writer, yet now all six are complete, and the writer sent nothing twice."],
    ],
    question: "Why is SCL not simply the highest record that a copy has?",
    weakening: {
      label: "Ignore holes",
      mutant: "scl-is-the-highest-lsn",
      violates: "L2a",
      after: 3,
      steps: [
        ["", "The same run, with copies that take their highest record for their SCL."],
        [`a1.acks.1 ${acked(1, "a2 b1 b2")}`, "T1 commits without c2."],
        ["c2.stores.2",
          "c2 gets record 2, and claims to be complete up to there, across its hole."],
      ],
      lesson: "A page is read from one copy, chosen by its SCL: c2 would serve it without T1.",
    },
  },
  {
    id: "order",
    title: "Commits in order",
    scope: "small",
    steps: [
      ["volume.creates writer.allocates", "T1 asks to commit, with record 1."],
      ["writer.allocates",
        "The writer does not stop for it: T2 follows with record 2, and may build on what T1 changed."],
      [acked(1, "a1"), "Record 1 is slow: only a1 has it so far."],
      [acked(2, "b1 b2"), "Record 2 overtakes it in AZ B."],
      [acked(2, "c1 c2"),
        "Record 2 has its four acknowledgements, and T2 still waits, for the record before its own."],
      [acked(1, "a2"),
        "A recovery keeps the log only up to its first gap, so without record 1 it would drop record 2 as well."],
      [acked(1, "b1"), "Record 1 is on three copies, and both clients wait."],
      ["b2.stores.1", "The fourth copy has it, and its acknowledgement is on the way."],
      ["b2.acks.1",
        "The point up to which the whole log is durable, VDL, jumps to 2: both commit at once."],
    ],
    question: "T2 had its four copies long before. Why not answer it then?",
    weakening: {
      label: "Look at its own record only",
      mutant: "own-record-only",
      violates: "C2",
      after: 4,
      steps: [
        ["", "The same run, with a writer that looks only at the record of the commit itself."],
        [acked(2, "c1 c2"), "T2 is committed, while record 1 is on a single disk."],
        ["a1.crashes", "That one fails: T2 stands behind a gap that no other copy can fill."],
      ],
      lesson: "A recovery would now cut the log before record 1, and the committed T2 with it.",
    },
  },
  {
    id: "az",
    title: "An AZ is lost",
    scope: "small",
    steps: [
      [`volume.creates writer.allocates ${acked(1, "a1 a2 b1 b2")}`,
        "T1 is committed, on the copies in AZ A and AZ B."],
      ["A.goes.down", "AZ A loses power: four copies are left, exactly a write quorum."],
      ["c1.learns.1.from.b1 c2.learns.1.from.b2",
        "AZ C fetches record 1 from AZ B, so four running copies have it again."],
      ["writer.allocates",
        "The writer goes on with T2: there is nothing to elect or to configure."],
      [acked(2, "b1 b2"), "AZ B acknowledges it."],
      [acked(2, "c1"), "With no copy to spare, the commit waits for the slowest of the four."],
      [acked(2, "c2"), "T2 commits, while a whole AZ is down."],
      ["A.comes.back", "AZ A comes back with what it had on disk, one record behind."],
      ["a1.learns.2.from.b1 a2.learns.2.from.c1", "Its copies catch up from their peers."],
    ],
    question: "Does it matter where the six copies stand?",
    weakening: {
      label: "Put three in one AZ",
      mutant: "three-copies-in-one-az",
      violates: "Q5",
      after: 0,
      steps: [
        ["volume.creates", "Six copies again, but b1 stands in AZ A."],
        // The faults of the model go by the correct placement, so b1 fails by a move of its own.
        ["A.goes.down b1.crashes", "AZ A loses power, and takes half of the copies with it."],
        [`writer.allocates ${acked(1, "b2 c1 c2")}`,
          "All that are left acknowledge record 1, and T1 still waits for a fourth."],
      ],
      lesson: "Writes outlive an AZ only if no AZ has more than two of the six.",
    },
  },
  {
    id: "az-plus-one",
    title: "An AZ and one more",
    scope: "small",
    steps: [
      [`volume.creates writer.allocates ${acked(1, "a1 a2 b1 b2")}`,
        "T1 is committed, on four of six copies."],
      ["b1.crashes", "In a large fleet some node is always down: today it is b1."],
      ["A.goes.down",
        "Just then AZ A fails, the worst case that the design allows for: one copy of T1 is left."],
      ["c1.learns.1.from.b2 c2.learns.1.from.b2", "One is enough: the other two fetch it from b2."],
      ["writer.allocates", "A client asks to commit T2."],
      [acked(2, "b2 c1 c2"),
        "All three acknowledge it, but three are no write quorum: nothing is lost, and nothing commits."],
      ["b1.restarts", "b1 comes back, the fourth copy."],
      ["b1.learns.2.from.b2", "It fetches the record that it missed."],
      ["b1.acks.2", "T2 commits: the failure has cost time, and no data."],
    ],
    question: "Three copies were still running. Why not go on with those?",
    weakening: {
      label: "Commit on the three",
      mutant: "ack-at-three",
      violates: "D1b",
      after: 5,
      steps: [
        ["", "The same outage. The quorum is still set to four, so Q1 and Q2 hold, but this writer commits at three."],
        [acked(2, "b2 c1 c2"), "T2 commits without delay."],
        ["A.comes.back b1.restarts", "The other three come back, and know nothing of T2."],
        ["C.goes.down b2.crashes",
          "Before they catch up, AZ C and b2 fail: no running copy has T2."],
      ],
      lesson: "Two halves of six need not share a copy. Four share one with any three.",
    },
  },
  {
    id: "crash",
    title: "A crash and a truncation",
    scope: "recovery-mtr",
    steps: [
      ["volume.creates",
        "To keep it short, this volume has three copies: a write needs two, and a recovery asks two."],
      ["writer.allocates",
        "T1 makes one atomic change of two records, such as the split of a B-tree page."],
      [acked(1, "a1 b1"), "The first half is durable."],
      ["c1.stores.2", "The second half reaches only c1."],
      ["recovery.starts",
        "The writer crashes, and a new one must find out from the copies where the log ends."],
      ["a1.enters.epoch.2 b1.enters.epoch.2",
        "First it has two copies enter epoch 2: they now refuse whatever the old writer sent."],
      ["a1.answers b1.answers",
        "It asks them what they have: neither has record 2, so T1 cannot have been acknowledged."],
      [`recovery.computes ${truncated("a1 b1")}`,
        "Half a change must not stay, so it has them drop record 1, durable though it was."],
      ["recovery.opens",
        "The volume opens without replaying any log: both records are annulled, though c1 still has one."],
      [truncated("c1"), "c1 hears of the truncation later, and drops it too."],
    ],
    question: "Record 1 was durable. Why not keep it?",
    weakening: {
      label: "Keep all that is complete",
      mutant: "truncation-at-vcl",
      violates: "R2",
      after: 7,
      steps: [
        ["", "The same crash, with a recovery that keeps the log up to its first gap."],
        [`recovery.computes ${truncated("a1 b1")}`,
          "It has the copies cut the log after record 1."],
        ["recovery.opens",
          "The volume opens with record 1 and without record 2: half a page split."],
      ],
      lesson: "The log must end where an atomic change ends (VDL), not at its first gap (VCL).",
    },
  },
  {
    id: "fence",
    title: "A fenced writer comes back",
    scope: "recovery",
    steps: [
      ["volume.creates",
        "This volume has three copies, of which a write needs two, and a writer that has stopped answering."],
      ["recovery.starts",
        "Nobody can tell dead from slow, so a new writer starts, with a higher number: epoch 2."],
      ["b1.enters.epoch.2 c1.enters.epoch.2",
        "Two copies note the new epoch on disk: that is the fence."],
      ["b1.answers c1.answers",
        "Only then does the new writer ask what they have, which is nothing."],
      ["writer.allocates",
        "The old writer wakes up and sends T1, marked epoch 1: b1 and c1 refuse it."],
      [acked(1, "a1"), "a1 has not heard of the fence and accepts, but one copy is no quorum."],
      [`recovery.computes ${truncated("b1 c1")} recovery.opens`,
        "The new writer annuls every record number that the old one could have used, and opens the volume."],
      [truncated("a1"), "a1 learns of it and drops record 1, which no client was promised."],
      ["newWriter.allocates", "New records are numbered above the annulled range: T2 gets 3."],
      [acked(3, "b1 c1"), "T2 commits, and nobody had to wait for a lease to run out."],
    ],
    question: "Why must a copy be fenced before it is asked?",
    weakening: {
      label: "Ask a copy that is not fenced",
      mutant: "fence-after-reading",
      violates: "D1a",
      after: 1,
      steps: [
        [`writer.allocates ${acked(1, "a1")}`,
          "This time the old writer has T1 on a1 when it stalls."],
        ["recovery.starts a1.enters.epoch.2 b1.enters.epoch.2", "The new writer fences a1 and b1."],
        ["b1.answers c1.answers", "It asks b1 and c1, which is not fenced: both have nothing."],
        [acked(1, "c1"), "The old writer wakes up, c1 accepts its record, and T1 is committed."],
        [`recovery.computes ${truncated("a1 b1 c1")} recovery.opens`,
          "The new writer goes by the answers, and annuls a committed transaction."],
      ],
      lesson: "The answer of a copy stays true only if the old writer can no longer add to it.",
    },
  },
  {
    id: "member",
    title: "A member is replaced",
    scope: "replacement",
    steps: [
      [`volume.creates writer.allocates ${acked(1, "a1 c1")}`,
        "This volume has three copies, of which a write needs two: T1 is committed on a1 and c1."],
      ["membership.suspects.c1.at.epoch.1",
        "c1 seems to be failing, and a monitor proposes a stand-in without waiting to be sure."],
      ["a1.enters.membership.2",
        "The proposal is written like any record: a1 has it, as membership 2."],
      ["b1.enters.membership.2",
        "With a quorum it holds: c2 joins, empty, and c1 stays, so the change can still be taken back."],
      ["c2.enters.membership.2 writer.learns.the.membership",
        "A write now needs two of the old set and two of the new one; a1 and b1 would do for both."],
      ["c2.learns.1.from.a1", "c2 fetches the log from a peer."],
      ["membership.replaces.c1.at.epoch.2",
        "Only now that c2 has every durable record may the monitor propose to drop c1."],
      ["a1.enters.membership.3 b1.enters.membership.3", "A quorum notes that, too: c1 is out."],
      ["c2.enters.membership.3 writer.learns.the.membership",
        "The group has three copies again, and T1 is on two of them, as before."],
    ],
    question: "Why wait until the newcomer has the log?",
    weakening: {
      label: "Switch at once",
      mutant: "switch-before-hydration",
      violates: "M3",
      after: 5,
      steps: [
        ["", "The same change: c2 has joined, and is still empty."],
        ["membership.replaces.c1.at.epoch.2", "The monitor proposes to drop c1 right away."],
        ["a1.enters.membership.3 b1.enters.membership.3",
          "c1 is out, and the committed T1 is on one member only."],
      ],
      lesson: "b1 and c2 are a read quorum now: a recovery that asks them would lose T1.",
    },
  },
  {
    id: "failover",
    title: "A failover",
    scope: "failover",
    steps: [
      ["volume.creates writer.allocates",
        "The writer w1 and two readers share one volume, here of three copies; T1 is on its way."],
      [acked(1, "a1 c1"), "T1 commits on two copies, without waiting for any reader."],
      ["w1.is.lost", "w1 stops answering, and may be dead or only cut off."],
      ["r1.is.chosen recovery.starts",
        "The reader first in line, r1, takes over: it has no data to copy, only a recovery to run."],
      ["a1.enters.epoch.2 b1.enters.epoch.2",
        "It has two copies enter epoch 2, so that w1 can reach no quorum any more."],
      ["a1.answers b1.answers",
        "It asks both what they have, and any two copies include one with T1."],
      ["recovery.computes b1.takes.back.1",
        "It saw record 1 only once, so it writes it to b1, to be sure of a quorum."],
      [`${truncated("a1 b1")} recovery.opens`,
        "r1 ends the old log after record 1, and is the writer."],
      ["cluster.points.writer.endpoint", "The address that clients write to now leads to r1."],
      ["w1.attaches cluster.points.reader.endpoint",
        "w1 comes back as a reader, and no commit was lost."],
    ],
    question: "r1 had the volume open already. Why a recovery?",
    weakening: {
      label: "Promote it at once",
      mutant: "promoted-without-recovery",
      violates: "R4",
      after: 1,
      steps: [
        ["w1.is.lost", "This time w1 stops answering while T1 is on its way."],
        ["r1.is.chosen cluster.promotes.without.recovery",
          "r1 is made the writer, and no copy is told."],
        [acked(1, "a1 b1"),
          "w1 is cut off from r1 but not from the copies, and commits T1: the volume has two writers."],
      ],
      lesson: "Naming a new writer does not stop the old one. A new epoch on a write quorum does.",
    },
  },
  {
    id: "backtrack",
    title: "A backtrack",
    scope: "backtrack-recovery",
    steps: [
      [`volume.creates writer.allocates ${acked(1, "a1 b1 c1")}`,
        "T1 commits with record 1, on a volume of three copies of which a write needs two."],
      [`writer.allocates ${acked(2, "a1 b1")}`,
        "T2 commits with record 2, and is a mistake: say a DELETE without WHERE."],
      ["volume.backtracks.to.1",
        "The operator asks for the volume as of record 1: the writer stops, and a recovery starts."],
      ["a1.enters.epoch.2 b1.enters.epoch.2 a1.answers b1.answers",
        "As after a crash, it fences two copies and asks what they have: records 1 and 2."],
      [`recovery.computes ${truncated("a1 b1")}`,
        "Unlike after a crash, it has them cut the log at the target, and drop a durable record."],
      ["recovery.opens", "The volume opens as T1 left it: T2 is undone, and no backup was restored."],
      [`newWriter.allocates ${acked(5, "a1 b1")}`,
        "T3 commits with a fresh number, 5, and follows record 1: the log has become a tree."],
    ],
    question: "The volume remembers the target, in case the backtrack crashes. May every recovery use it?",
    weakening: {
      label: "Go back at every recovery",
      mutant: "backtrack-repeated",
      violates: "D1a",
      after: 7,
      steps: [
        ["", "The same run, with recoveries that do not check whether the backtrack is done."],
        ["recovery.crashes recovery.starts a1.enters.epoch.3 c1.enters.epoch.3 a1.answers c1.answers",
          "The new writer crashes, and the next recovery hears of record 5 from a1."],
        ["recovery.computes a1.truncates.at.epoch.3 c1.truncates.at.epoch.3 recovery.opens",
          "It cuts the log at record 1 again: T3 is lost, though nobody asked to undo it."],
      ],
      lesson: "A recovery finishes a backtrack only if no copy that it asks has already carried it out.",
    },
  },
  {
    id: "clone",
    title: "A clone",
    scope: "clone",
    steps: [
      ["v1.is.created v1.allocates",
        "Volume v1 writes a log record for each of two pages; its copies are not drawn here."],
      ["v1.completes v1.completes v1.applies v1.applies",
        "The records become durable, and storage makes two pages of them."],
      ["v2.clones.v1",
        "The clone v2 is made without copying anything: it points to the same two pages."],
      ["v2.allocates v2.completes", "The clone changes page p2, in a log of its own."],
      ["v2.applies", "That page is shared, so storage writes a new one for v2: copy on write."],
      ["v1.reads.p2", "v1 still reads the version of its own record 2."],
      ["v1.allocates v1.completes v1.completes v1.applies",
        "The source is treated alike: v1 changes both pages, and gets a new p1."],
      ["v1.applies", "Nobody shares its p2 any more, so that one needs no copy."],
      ["v2.reads.p1", "The clone still reads p1 as it was when the clone was made."],
      ["v1.is.deleted", "The source is deleted, and the clone keeps every page that it points to."],
    ],
    question: "Which rule keeps a test on the clone out of production?",
    weakening: {
      label: "Write shared pages in place",
      mutant: "clone-writes-in-place",
      violates: "K1b",
      after: 4,
      steps: [
        ["", "The clone changes page p2 again, on storage that makes no copy for it."],
        ["v2.applies", "The change goes into the page that both volumes point to."],
        ["v1.reads.p2", "v1 reads the version of record 3, which it never wrote."],
      ],
      lesson: "A page may be changed in place only while one volume alone points to it.",
    },
  },
];
