/**
 * Turns the beats of a step into an animation: a list of shots, each a picture with moving
 * messages.
 *
 * @module
 */
import { useLayoutEffect, useState } from "preact/hooks";
import type { Beat, Stage, StageMessage } from "../stage.ts";

/** A message that moves during a shot. Positions run from 0 at the sender to 1 at the receiver. */
export interface Flight extends StageMessage {
  readonly start: number;
  readonly end: number;
}

export interface Shot {
  readonly stage: Stage;
  readonly flights: readonly Flight[];
  /** In the last shot: the messages that have travelled during the step. */
  readonly trails?: readonly StageMessage[];
}

/** The position on a wire at which a message waits. */
export const WAITS_AT = 0.5;
/** The position on a wire at which a lost message stops. */
export const LOST_AT = 0.55;

const isAmong = (all: readonly StageMessage[], { id }: StageMessage) =>
  all.some((one) => one.id === id);

function flight(message: StageMessage, before: readonly StageMessage[], end?: number): Flight {
  const start = isAmong(before, message) ? WAITS_AT : 0;
  return { ...message, start, end: end ?? (message.fate === "lost" ? LOST_AT : 1) };
}

/** Returns the static picture after the last beat. */
export function stillOf(beats: readonly Beat[]): Shot {
  const { stage } = beats.at(-1)!;
  const flights = stage.waiting.map((one) => flight(one, stage.waiting, WAITS_AT));
  return { stage, flights, trails: beats.flatMap(({ messages }) => messages) };
}

/**
 * Builds the slow animation. In each beat, messages arrive, the picture changes, and replies leave.
 */
export function slowShotsOf(beats: readonly Beat[]): Shot[] {
  return beats.slice(1).flatMap(({ messages, stage }, nth) => {
    const before = beats[nth]!.stage;
    const { causes = [], answers = [] } = Object.groupBy(
      messages,
      ({ from }, at) => messages.slice(0, at).some(({ to }) => to === from) ? "answers" : "causes",
    );
    const flying = (all: readonly StageMessage[]) => all.map((one) => flight(one, before.waiting));
    const waiting = stage.waiting.map((one) => flight(one, before.waiting, WAITS_AT));
    const staying = waiting.filter(({ start }) => start > 0);
    return [
      ...causes.length > 0 ? [{ stage: before, flights: [...flying(causes), ...staying] }] : [],
      { stage, flights: [...flying(answers), ...waiting] },
    ];
  });
}

/** Builds the fast animation: one shot per beat, in which messages travel the whole wire. */
export function quickShotsOf(beats: readonly Beat[]): Shot[] {
  return beats.slice(1).map(({ messages }, nth) => ({
    stage: beats[nth]!.stage,
    flights: messages.map((one) => flight(one, [])),
  }));
}

export const prefersStill = (): boolean => matchMedia("(prefers-reduced-motion)").matches;

/**
 * Shows each shot for `duration` milliseconds. Returns `undefined` once the animation has ended.
 */
export function useFilm(shots: readonly Shot[], duration: number): Shot | undefined {
  const [shown, show] = useState({ shots, nth: 0 });
  const nth = shown.shots === shots ? shown.nth : 0;
  useLayoutEffect(() => {
    if (nth >= shots.length) return;
    const timer = setTimeout(() => show({ shots, nth: nth + 1 }), duration);
    return () => clearTimeout(timer);
  }, [shots, nth]);
  return shots[nth];
}
