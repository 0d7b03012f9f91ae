/**
 * Stories: short paths through the model with a sentence for each step, and a question to try out.
 *
 * @module
 */

export interface Story {
  /** Its name in an address. */
  readonly id: string;
  readonly title: string;
  readonly scope: string;
  /** The moves of each step, with spaces between them, and what is seen after them. */
  readonly steps: readonly (readonly [moves: string, sentence: string])[];
  readonly question: string;
  /** The rule that answers it. */
  readonly weakening: {
    /** The words on the button. */
    readonly label: string;
    readonly mutant: string;
    /** The code of the invariant that breaks. */
    readonly violates: string;
    /** What the violation teaches. */
    readonly lesson: string;
  };
}

export const stories: readonly Story[] = [
  {
    id: "quorum",
    title: "A quorum write",
    scope: "small",
    steps: [
      [
        "volume.creates",
        "One writer keeps its log on six copies, two in each of three availability zones (AZs).",
      ],
      [
        "writer.allocates",
        "A client commits T1: the writer sends log record 1 to all six, and the client waits.",
      ],
      ["a1.stores.1", "The record reaches the disk of a1, which sends an acknowledgement back."],
      ["a1.acks.1", "The writer gets it: one of the four that it waits for."],
      ["a2.stores.1 a2.acks.1", "Two, but both in AZ A: one fire would take them both."],
      [
        "b1.stores.1 b1.acks.1",
        "Three, and T1 still waits: the loss of AZ A and of one more disk would take all three.",
      ],
      [
        "c1.stores.1",
        "On four disks the record is durable, though the writer does not know it yet.",
      ],
      [
        "c1.acks.1",
        "The fourth acknowledgement commits T1; nobody waits for the two slowest copies.",
      ],
      ["A.goes.down", "Now a whole AZ goes down, and two copies of the record with it."],
      [
        "b1.crashes",
        "One more fails, and c1 still has T1: whichever three copies are left, one of the four is among them.",
      ],
    ],
    question: "Three acknowledgements would come sooner. Which commit would that lose?",
    weakening: {
      label: "Let three be enough",
      mutant: "ack-at-three",
      violates: "D1",
      lesson:
        "An AZ and one more disk are three copies, so a commit needs a fourth. And a recovery asks three: 4 + 3 > 6, so it meets every commit; 3 + 3 does not.",
    },
  },
];

/** The path after so many steps of a story. */
export function storyPath({ steps }: Story, count: number = steps.length): string[] {
  return steps.slice(0, count).flatMap(([moves]) => moves.split(" "));
}
