/**
 * The URL fragments of the explorer:
 *
 * - `small/volume.creates`: a path, in the form that `verify --replay` takes.
 * - `story=quorum&7`, `story=quorum&weakened&2`: a step of a story. A path replaces the number once
 *   the user leaves the story's steps.
 * - `live/12,crash%20a1,30`: the live cluster. A number means that many ticks.
 * - `chart=failover`, `chart=failover&1,4`: the chart of a mechanism, and the transitions taken in it.
 * - `trace=NAME&EVENT`: an event of a trace.
 * - `compare`, `claims`, `claim=1-7`: the comparison, the claims, and one claim.
 * - `claim=1-7&1&PATH`: a walk that began at the evidence for the claim's first reading.
 *
 * @module
 */
import { decodeTrail, encodeTrail, type Trail } from "../../model/checker/mod.ts";
import type { ClaimResult } from "../../spec/trial.ts";
import { stepAt, stories, type Story, storyPath, tellingOf } from "./stories.ts";

/** The system name of the simulated cluster on which the stories run. It is not a scope. */
export const CLUSTER = "cluster";
/** The same cluster with cold logs and a bucket, for the story of backups. */
export const BACKED_UP = "cluster-with-backups";
/** The system name of the live cluster. It is not a scope. */
export const LIVE = "live";

/** Do stories run on a system? */
export const hasStories = (system: string): boolean => system === CLUSTER || system === BACKED_UP;

/** Is a system a simulated cluster, and not a scope? */
export const isSimulated = (system: string): boolean => system === LIVE || hasStories(system);

/** The move that advances the live cluster by one time step. */
export const TICK = "tick";

/** The maximum number of ticks in an address. More would take a minute to replay. */
export const MAX_TICKS = 20_000;

function withTicksCounted(trail: Trail): Trail {
  const path: (string | number)[] = [];
  for (const move of trail.path) {
    const last = path.at(-1);
    if (move !== TICK) path.push(move);
    else if (typeof last === "number") path[path.length - 1] = last + 1;
    else path.push(1);
  }
  return { ...trail, path: path.map(String) };
}

function withTicksWritten(trail: Trail): Trail {
  const ticksOf = (move: string) => /^\d+$/.test(move) ? Number(move) : 0;
  if (trail.path.reduce((sum, move) => sum + ticksOf(move), 0) > MAX_TICKS) {
    throw new URIError(`a live run has at most ${MAX_TICKS} ticks`);
  }
  const path = trail.path.flatMap((move) => ticksOf(move) ? Array(ticksOf(move)).fill(TICK) : move);
  return { ...trail, path };
}

export interface WalkPlace {
  readonly trail: Trail;
  readonly story?: Story;
  /** The claim whose counterexample or witness began the walk. `nth` indexes its `findings`. */
  readonly evidenceOf?: { readonly claim: string; readonly nth: number };
}

export interface TracePlace {
  /** The name of the trace; empty for the first trace. */
  readonly trace: string;
  /** The number of an event, from 1. Default: the first violation. */
  readonly at?: number;
}

export interface ChartPlace {
  /** The name of the mechanism. */
  readonly chart: string;
  /** The transitions taken so far, as indexes into `transitionsOf`. */
  readonly taken?: readonly number[];
}

/** A location in the explorer. An empty `claim` means the top of the list of claims. */
export type PageLocation =
  | WalkPlace
  | TracePlace
  | { readonly claim: string }
  | ChartPlace
  | { readonly compare: true };

export function addressOf(place: PageLocation): string {
  if ("compare" in place) return "compare";
  if ("chart" in place) {
    return `chart=${place.chart}${place.taken?.length ? `&${place.taken}` : ""}`;
  }
  if ("claim" in place) return place.claim ? `claim=${place.claim}` : "claims";
  if ("trace" in place) {
    return `trace=${encodeURIComponent(place.trace)}${place.at ? `&${place.at}` : ""}`;
  }
  const { story, trail, evidenceOf } = place;
  if (evidenceOf) return `claim=${evidenceOf.claim}&${evidenceOf.nth + 1}&${encodeTrail(trail)}`;
  if (!story) return encodeTrail(trail.system === LIVE ? withTicksCounted(trail) : trail);
  const step = stepAt(tellingOf(story, trail.variant), trail.path);
  return `story=${story.id}&${
    step ? `${trail.variant ? "weakened&" : ""}${step}` : encodeTrail(trail)
  }`;
}

/** Returns the place of a step, counted from 1, in a story or in its weakened run. */
export function storyPlace(story: Story, step: number, isWeakened = false): WalkPlace {
  const variant = isWeakened ? story.weakening?.mutant : undefined;
  const path = storyPath(tellingOf(story, variant), step);
  const system = story.mechanism === "backup" ? BACKED_UP : CLUSTER;
  return { story, trail: { system, path, ...variant && { variant } } };
}

/**
 * Returns the end of the counterexample or witness of a claim's `nth` finding, which must have one.
 */
export function evidencePlace({ id, findings }: ClaimResult, nth: number): WalkPlace {
  return { trail: decodeTrail(findings[nth]!.trail!), evidenceOf: { claim: id, nth } };
}

/** Parses an address. Throws a `URIError` if the address is invalid. */
export function parseAddress(address: string): PageLocation {
  if (address === "compare") return { compare: true };
  if (address === "claims") return { claim: "" };
  const [, kind, name = "", rest] = /^(story|chart|trace|claim)=([^&]*)&?(.*)$/.exec(address) ?? [];
  if (kind === undefined) {
    const trail = decodeTrail(address.replace(/^[\w-]+$/, "$&/"));
    return { trail: trail.system === LIVE ? withTicksWritten(trail) : trail };
  }
  if (kind === "chart") return { chart: name, ...rest && { taken: rest.split(",").map(Number) } };
  if (kind === "trace") {
    return { trace: decodeURIComponent(name), .../^\d+$/.test(rest!) && { at: Number(rest) } };
  }
  if (kind === "claim") {
    const [, number, trail] = /^(\d+)&(.+)$/.exec(rest!) ?? [];
    if (!trail) return { claim: name };
    return { trail: decodeTrail(trail), evidenceOf: { claim: name, nth: Number(number) - 1 } };
  }
  const story = stories.find(({ id }) => id === name || name === "");
  if (story === undefined) throw new URIError(`there is no story ${name}`);
  const [, weakened, step] = /^(weakened&)?(\d+)$/.exec(rest || "1") ?? [];
  if (step) return storyPlace(story, Number(step), !!weakened);
  if (!rest!.includes("/")) throw new URIError(`the story ${story.id} has no step ${rest}`);
  const trail = decodeTrail(rest!);
  // Keep the path even if the story has changed since the address was saved.
  return hasStories(trail.system) ? { story, trail } : { trail };
}
