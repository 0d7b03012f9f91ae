/**
 * Addresses within the page: `small/volume.creates` as `verify --replay` takes it, `story=quorum`
 * with or without such a path behind a `&`, and `trace=NAME&EVENT`.
 *
 * @module
 */
import { decodeTrail, encodeTrail, type Trail } from "../../checker/mod.ts";
import { stories, type Story, storyPath } from "./stories.ts";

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
  return `${place.story ? `story=${place.story.id}&` : ""}${encodeTrail(place.trail)}`;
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
  const trail = rest ? decodeTrail(rest) : { system: story.scope, path: storyPath(story, 1) };
  // An address may be older than the story's scope: its path still leads somewhere.
  return trail.system === story.scope ? { story, trail } : { trail };
}
