/**
 * Addresses within the page: `small/volume.creates` as `verify --replay` takes it;
 * `story=quorum&7` and `story=quorum&weakened&2` for the steps of a story, which has such a path
 * behind the `&` once the reader has left them; and `trace=NAME&EVENT`.
 *
 * @module
 */
import { decodeTrail, encodeTrail, type Trail } from "../../checker/mod.ts";
import { stepAt, stories, type Story, storyPath, tellingOf } from "./stories.ts";

export interface WalkPlace {
  readonly trail: Trail;
  readonly story?: Story;
}

export interface TracePlace {
  /** Its name; empty for the first. */
  readonly trace: string;
  /** The number of an event, from 1. Default: the first violation. */
  readonly at?: number;
}

export function addressOf(place: WalkPlace | TracePlace): string {
  if ("trace" in place) {
    return `trace=${encodeURIComponent(place.trace)}${place.at ? `&${place.at}` : ""}`;
  }
  const { story, trail } = place;
  if (!story) return encodeTrail(trail);
  const step = stepAt(tellingOf(story, trail.variant), trail.path);
  return `story=${story.id}&${
    step ? `${trail.variant ? "weakened&" : ""}${step}` : encodeTrail(trail)
  }`;
}

/** A step of a story, from 1, or of its weakened run. */
export function storyPlace(story: Story, step: number, isWeakened = false): WalkPlace {
  const variant = isWeakened ? story.weakening.mutant : undefined;
  const path = storyPath(tellingOf(story, variant), step);
  return { story, trail: { system: story.scope, path, ...variant && { variant } } };
}

/** @throws {URIError} for an address that names no place. */
export function placeOf(address: string): WalkPlace | TracePlace {
  const [, kind, name = "", rest] = /^(story|trace)=([^&]*)&?(.*)$/.exec(address) ?? [];
  if (kind === undefined) return { trail: decodeTrail(address) };
  if (kind === "trace") {
    return { trace: decodeURIComponent(name), .../^\d+$/.test(rest!) && { at: Number(rest) } };
  }
  const story = stories.find(({ id }) => id === name || name === "");
  if (story === undefined) throw new URIError(`there is no story ${name}`);
  const [, weakened, step] = /^(weakened&)?(\d+)$/.exec(rest || "1") ?? [];
  if (step) return storyPlace(story, Number(step), !!weakened);
  const trail = decodeTrail(rest!);
  // An address may be older than the story's scope: its path still leads somewhere.
  return trail.system === story.scope ? { story, trail } : { trail };
}
