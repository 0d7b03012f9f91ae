/** Turns the changed rows of a SQL store's table into the writes of a feed, for the layout `rows`. */
import type { FeedWrite } from "@redoubt/redoubt/drive";

/** A change of one row of `lists`. `v` is absent if it has not changed. */
export interface ChangedRow {
  readonly kind: "insert" | "update" | "delete";
  readonly id: number;
  readonly v?: string | undefined;
}

const keyOf = (id: number) => Math.floor(id / 1000);

/** The writes of one transaction. It may update a row that it has inserted. Other updates change no list. */
export function writesOf(rows: readonly ChangedRow[]): FeedWrite[] {
  const lastValues = new Map(rows.filter(({ v }) => v !== undefined).map(({ id, v }) => [id, v!]));
  return rows.flatMap(({ kind, id }): FeedWrite[] => {
    if (kind === "insert") return [["append", keyOf(id), JSON.parse(lastValues.get(id)!)]];
    return kind === "delete" ? [["delete", keyOf(id)]] : [];
  });
}
