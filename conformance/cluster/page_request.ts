/**
 * What an instance asks of a segment's disk. The machines take the name of a request for that of a
 * page, so one read through them can bring many pages.
 *
 * @module
 */
import type { Lsn, PageId, PgId } from "../../model/protocol/mod.ts";
import { GROUPS } from "./directory.ts";

/** Pages by their numbers, from `first` to `last`, inclusive. */
export interface Extent {
  readonly first: number;
  readonly last: number;
}

/** The pages of an extent that are in the group of its first, or the numbers of the pages that changed. */
export type PageRequest = Extent | { readonly changedAfter: Lsn; readonly pg: PgId };

/** Stands for every page, in the answer of a disk that cannot list the pages that have changed. */
export const ALL_PAGES = -1;

export function nameOfRequest(request: PageRequest): PageId {
  if ("changedAfter" in request) return `${request.pg} after ${request.changedAfter}`;
  return request.first === request.last ? `${request.first}` : `${request.first}-${request.last}`;
}

export function requestNamed(name: PageId): PageRequest {
  const [pg, lsn] = name.split(" after ") as [PgId, string?];
  if (lsn !== undefined) return { pg, changedAfter: BigInt(lsn) };
  const [first, last = first] = name.split("-").map(Number) as [number, number?];
  return { first, last };
}

/** The pages of an extent that are in the group of its first. */
export function pagesOfGroupIn({ first, last }: Extent): number[] {
  const length = Math.floor((last - first) / GROUPS.length) + 1;
  return Array.from({ length }, (_, nth) => first + nth * GROUPS.length);
}
