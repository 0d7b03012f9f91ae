/**
 * The position of a walk through a system, and the actions that change it. All state except the
 * undone steps is kept in the address.
 *
 * @module
 */
import { useMemo, useRef, useState } from "preact/hooks";
import type { Trail } from "../../../model/checker/mod.ts";
import {
  addressOf,
  isSimulated,
  LIVE,
  MAX_TICKS,
  parseAddress,
  storyPlace,
  TICK,
  type WalkPlace,
} from "../address.ts";
import type { RefusedStep } from "../frame.ts";
import { stepAt, stories, type Story, storyPath, tellingOf } from "../stories.ts";
import { addressNow, engine, go, opening, searcher, useAnswer } from "./hooks.ts";

export type Path = readonly string[];

export const begins = (path: Path, start: Path) => start.every((move, i) => path[i] === move);

/**
 * Returns the address after a story's end: its weakened run, else the next story, else live mode.
 */
export function sequelOf(story: Story, isWeakened: boolean): string {
  if (story.weakening && !isWeakened) return addressOf(storyPlace(story, 1, true));
  const next = stories[stories.indexOf(story) + 1];
  return next ? addressOf(storyPlace(next, 1)) : LIVE;
}

/** Returns the address of the step at which a walk left a story, or began its weakened run. */
export function departureFrom(story: Story, { variant, path }: Trail): string {
  const telling = tellingOf(story, variant);
  if (stepAt(telling, path) > 0) return addressOf(storyPlace(story, story.steps.length));
  const last = telling.steps.findLastIndex((_, nth) => begins(path, storyPath(telling, nth + 1)));
  return addressOf(storyPlace(story, Math.max(1, last + 1), !!variant));
}

/**
 * Returns the counterexample that a walk may be on: that of its claim, of the command that wrote the
 * page, or of its mutant. The address has only the steps so far.
 */
function useCounterexample({ trail: { system, variant }, evidenceOf }: WalkPlace): Path {
  const subject = `${system}/${variant}/${evidenceOf?.claim}/${evidenceOf?.nth}`;
  const { key, value } = useAnswer(subject, async () => {
    if (isSimulated(system)) return undefined;
    const address = evidenceOf
      ? (await engine.claims()).find(({ id }) => id === evidenceOf.claim)?.findings[evidenceOf.nth]
        ?.trail
      : opening.start;
    const { trail } = (address ? parseAddress(address) : {}) as Partial<WalkPlace>;
    if (trail?.system === system && trail.variant === variant) return trail.path;
    return variant ? await searcher.counterexample({ system, variant }) : undefined;
  });
  return key === subject && value || [];
}

export function useWalker(place: WalkPlace) {
  const { trail, story } = place;
  const { system, variant, path } = trail;
  const furthest = useRef(trail);
  const known = furthest.current;
  if (known.system !== system || known.variant !== variant || !begins(known.path, path)) {
    furthest.current = trail;
  }
  const counterexample = useCounterexample(place);
  if (begins(counterexample, furthest.current.path)) {
    furthest.current = { ...trail, path: counterexample };
  }
  const [refused, setRefused] = useState<Trail & { refusal: RefusedStep }>();
  const telling = useMemo(() => story ? tellingOf(story, variant) : { steps: [] }, [
    story,
    variant,
  ]);
  const { steps } = telling;
  const told = stepAt(telling, path);
  const show = (path: Path) => {
    // Leaving a story adds an entry to the browser's history, so that Back returns to the story.
    const isStep = told === 0 || stepAt(telling, path) > 0;
    go(addressOf({ ...place, trail: { ...trail, path } }), { isStep });
  };
  const tick = system === LIVE && path.length < MAX_TICKS ? TICK : undefined;
  const next = furthest.current.path[path.length] ?? tick;
  const ahead = told > 0
    ? storyPath(telling, told + 1)
    : next === undefined
    ? path
    : [...path, next];
  const behind = told > 0 ? storyPath(telling, Math.max(1, told - 1)) : path.slice(0, -1);
  const isEnding = told > 0 && told === steps.length;
  const onward = isEnding ? () => go(sequelOf(story!, !!variant)) : undefined;
  return {
    ...place,
    steps,
    show,
    isEnding,
    /** The refused step of a mutant's path, while the walk follows that path in the correct model. */
    refused: !variant && refused?.system === system && begins(refused.path, path)
      ? refused
      : undefined,
    /** The number of the story's step, from 1; 0 if the walk has left the story. */
    told,
    /** The length of the path before the last step. A story's step may consist of several moves. */
    since: behind.length,
    back: behind.length < path.length ? () => show(behind) : undefined,
    on: ahead.length > path.length ? () => show(ahead) : onward,
    /** Returns to the start, and forgets the user's own steps. */
    restart() {
      furthest.current = { ...trail, path: [] };
      go(addressOf({ ...place, trail: furthest.current }));
    },
    /** Restarts with a mutant. In a scope, stepping forward follows its shortest counterexample. */
    async weaken(mutant: string) {
      const weakened: Trail = { system, variant: mutant, path: [] };
      const address = addressNow();
      const path = system === LIVE ? [] : await searcher.counterexample(weakened) ?? [];
      // The user may have navigated elsewhere while the engine was working.
      if (addressNow() !== address) return;
      furthest.current = { ...weakened, path };
      go(addressOf({ ...place, trail: { ...weakened, path: path.slice(0, 1) } }));
    },
    /** Restarts without a mutant. In a scope, repeats the same steps as far as they are enabled. */
    async restore() {
      const address = addressNow();
      if (system === LIVE) return go(addressOf({ trail: { system, path: [] } }));
      const whole = furthest.current;
      const refusal = await engine.refusalOf(whole);
      if (addressNow() !== address) return;
      const kept = { system, path: refusal?.path ?? whole.path };
      furthest.current = kept;
      setRefused(refusal && { ...kept, refusal, variant: variant! });
      go(addressOf({ trail: { system, path: kept.path.slice(0, path.length) } }));
    },
  };
}

export type Walker = ReturnType<typeof useWalker>;
