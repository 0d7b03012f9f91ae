/**
 * The geometry of a volume as it is seen: how large it may become, and in which group each page lies.
 *
 * @module
 */
import type { PageId, PgId } from "../../model/basics.ts";

/** What is known of the geometry of a volume, beside its groups. */
export interface GeometryFacts {
  /** The geometry epoch in which the last group was added; 0 where none was recorded. */
  readonly since: number;
  /** The group in which each page was written, where geometry epochs can be seen. */
  readonly pages: Readonly<Record<PageId, PgId>>;
}

export class Geometry {
  since: number;
  readonly pages: Map<PageId, PgId>;

  constructor({ since, pages }: GeometryFacts = { since: 0, pages: {} }) {
    this.since = since;
    this.pages = new Map(Object.entries(pages));
  }

  facts(): GeometryFacts {
    const { since, pages } = this;
    return { since, pages: Object.fromEntries(pages) };
  }
}
