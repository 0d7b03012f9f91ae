/**
 * Where a walk through a system is, and the ways to go on. All of it but what was undone stands in
 * the address.
 *
 * @module
 */
import { useMemo, useRef } from "preact/hooks";
import type { Trail } from "../../../checker/mod.ts";
import { addressOf, LIVE, MAX_TICKS, storyPlace, TICK, type WalkPlace } from "../address.ts";
import { stepAt, stories, type Story, storyPath, tellingOf } from "../stories.ts";
import { addressNow, engine, go, searcher } from "./hooks.ts";

export type Path = readonly string[];

export const begins = (path: Path, start: Path) => start.every((move, i) => path[i] === move);

/** What follows the last step of a story: its weakened run, or else the next story, or else the live cluster. */
export function sequelOf(story: Story, isWeakened: boolean): string {
  if (story.weakening && !isWeakened) return addressOf(storyPlace(story, 1, true));
  const next = stories[stories.indexOf(story) + 1];
  return next ? addressOf(storyPlace(next, 1)) : LIVE;
}

export function useWalker(place: WalkPlace) {
  const { trail, story } = place;
  const { system, variant, path } = trail;
  const furthest = useRef(trail);
  const known = furthest.current;
  if (known.system !== system || known.variant !== variant || !begins(known.path, path)) {
    furthest.current = trail;
  }
  const show = (path: Path) =>
    go(addressOf({ ...place, trail: { ...trail, path } }), { isStep: true });
  const telling = useMemo(() => story ? tellingOf(story, variant) : { steps: [] }, [
    story,
    variant,
  ]);
  const { steps } = telling;
  const told = stepAt(telling, path);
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
    ...{ ...place, steps, show, isEnding },
    /** The number of the story's step, from 1; 0 off its path. */
    told,
    /** How many moves come before those of the last step. */
    since: behind.length,
    back: behind.length < path.length ? () => show(behind) : undefined,
    on: ahead.length > path.length ? () => show(ahead) : onward,
    /** Starts anew with a mutant. In a scope, its shortest counterexample lies ahead. */
    async weaken(mutant: string) {
      const weakened: Trail = { system, variant: mutant, path: [] };
      const address = addressNow();
      const path = system === LIVE ? [] : await searcher.counterexample(weakened) ?? [];
      // The reader may have gone elsewhere meanwhile.
      if (addressNow() !== address) return;
      furthest.current = { ...weakened, path };
      go(addressOf({ ...place, trail: { ...weakened, path: path.slice(0, 1) } }));
    },
    /** Starts anew with no rule weakened. In a scope, it takes the same steps as far as it can. */
    async restore() {
      const address = addressNow();
      const kept = system === LIVE ? [] : await engine.possiblePart({ system, path });
      if (addressNow() === address) go(addressOf({ trail: { system, path: kept } }));
    },
  };
}

export type Walker = ReturnType<typeof useWalker>;
