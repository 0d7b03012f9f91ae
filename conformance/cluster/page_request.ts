/**
 * What an instance asks of a segment's disk. The machines take the name of a request for that of a
 * page, so one read through them can bring many pages.
 *
 * @module
 */
import type { PageId } from "../../model/protocol/mod.ts";
import { GROUPS } from "./directory.ts";

/** Pages by their numbers, from `first` to `last`, inclusive. */
export interface Extent {
  readonly first: number;
  readonly last: number;
}

/** The name of a request for the pages of an extent that are in the group of its first. */
export function nameOfExtent({ first, last }: Extent): PageId {
  return first === last ? `${first}` : `${first}-${last}`;
}

export function extentNamed(name: PageId): Extent {
  const [first, last = first] = name.split("-").map(Number) as [number, number?];
  return { first, last };
}

/** The pages of an extent that are in the group of its first. */
export function pagesOfGroupIn({ first, last }: Extent): number[] {
  const length = Math.floor((last - first) / GROUPS.length) + 1;
  return Array.from({ length }, (_, nth) => first + nth * GROUPS.length);
}
