/**
 * The columns of the design comparison, shared by all its tables and charts.
 *
 * @module
 */
import { CLIENTS, type Comparison, type Figures } from "./compare.ts";

/** One metric of the comparison. Lower is always better. */
export interface Column {
  /** The table that the column belongs to. */
  readonly group: string;
  readonly title: string;
  /** A description of the metric. */
  readonly meaning: string;
  /** Reads the metric; undefined if the design's model does not cover the metric. */
  readonly of: (figures: Figures) => number | undefined;
}

const group = (group: string, columns: Record<string, [string, Column["of"]]>): Column[] =>
  Object.entries(columns).map(([title, [meaning, of]]) => ({ group, title, meaning, of }));

export const COLUMNS: readonly Column[] = [
  ...group("What is written for a transaction", {
    "writes, 1 client": [
      "writes to its disks or copies, without mirrors",
      (one) => one.alone?.writes,
    ],
    [`writes, ${CLIENTS} clients`]: [
      "the same at best: all share one flush, or one batch to each copy",
      (one) => one.together?.writes,
    ],
    "writes, all disks": [
      "with one client, those of mirrors and replicas included",
      (one) => one.alone?.diskWrites,
    ],
    "bytes": ["to its own disks or copies; of a journal, only the log", (one) => one.alone?.bytes],
    "page writes": [
      "whole pages among them, in place or to a double-write buffer",
      (one) => one.isLogOnly ? undefined : one.alone?.pageWrites,
    ],
  }),
  ...group("What a transaction waits for", {
    "rounds": [
      "messages in a row, one way each: a round trip is two, and so is a write to a disk",
      (one) => one.wait?.rounds,
    ],
    "messages": [
      "all that lead up to its acknowledgement; the leader of a journal has one of its copies",
      (one) => one.wait?.messages,
    ],
    "rounds in conflict": [
      "the later of two writers of one row, a second try included",
      (one) => one.waitInConflict?.rounds,
    ],
    "messages in conflict": ["all that lead up to that one", (one) => one.waitInConflict?.messages],
  }),
  ...group("Faults and readers", {
    "records redone": ["by the instance after the crash, before it opens", (one) => one.replayed],
    "lost with an AZ": [
      "acknowledged commits that no other AZ has: none, the last batch, or all so far",
      (one) => one.lostWithAz,
    ],
    "seen late": [
      "acknowledged commits that a reader on another node misses: none, or some of the last batch",
      (one) => one.late,
    ],
    "writes of a reader": [
      "what a replica writes itself for each transaction",
      (one) => one.readerWrites,
    ],
  }),
];

export const PUBLISHED_HEAD: readonly string[] = ["Reproduced", "What", "Published", "The models"];

/** Table rows that compare published figures with the models', under {@link PUBLISHED_HEAD}. */
export function publishedRows({ published }: Comparison): string[][] {
  return published.map(({ isReproduced, what, published, source, model }) => [
    model === undefined ? "no model" : isReproduced ? "yes" : "no",
    what,
    `${published} (${source})`,
    model ?? "cannot tell",
  ]);
}

/** The results of the comparison as sentences: the conclusion first, then the reasons. */
export function conclusionsOf({ designs }: Comparison): string[] {
  const [aurora, postgres, mysql] = ["Aurora", "PostgreSQL", "MySQL, mirrored"]
    .map((name) => designs.find((one) => one.name === name) as Required<Figures>) as [
      Required<Figures>,
      Required<Figures>,
      Required<Figures>,
    ];
  const fewer = Math.floor(postgres.alone.bytes / aurora.alone.bytes);
  return [
    `For a transaction, Aurora makes more writes than PostgreSQL (${aurora.alone.writes} against ` +
    `${postgres.alone.writes}), but they have ${fewer} times fewer bytes, because it writes no pages.`,
    `It loses ${aurora.lostWithAz} commits with an AZ, and waits ${aurora.wait.rounds} rounds for ` +
    `that. Mirrored MySQL loses ${mysql.lostWithAz}, and waits ${mysql.wait.rounds}.`,
    `After a crash it redoes ${aurora.replayed} records, and PostgreSQL ${postgres.replayed}.`,
    "These are counts in models of one small workload, not timings.",
  ];
}
