/**
 * What all parts of the page share: the workers, the address, and the keys.
 *
 * @module
 */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { toSvg } from "../../chart/svg.ts";
import type { Engine } from "../engine/engine.ts";
import type { Opening } from "../frame.ts";
import { remote } from "../remote.ts";

export const opening: Opening = JSON.parse(document.getElementById("opening")!.textContent);

export const engine = remote<Engine>("engine");
/** A second engine, for what takes long. */
export const searcher = remote<Engine>("engine");
/** A third, so that no step waits for a long trace. */
export const monitor = remote<Engine>("engine");
export const layout = remote<{ toSvg: typeof toSvg }>("layout");

/** An engine that ends, whatever it is doing, when the key changes or the component goes. */
export function useOwnEngine(key?: unknown): typeof engine {
  const life = useMemo(() => new AbortController(), [key]);
  useLayoutEffect(() => () => life.abort(), [life]);
  return useMemo(() => remote<Engine>("engine", life.signal), [life]);
}

/** The last answer to a question, and the key of the question that it belongs to. */
export interface Answer<T> {
  readonly key?: unknown;
  readonly value?: T;
  readonly error?: string;
}

/** How many answers are awaited stands on the body, for programs that drive the page. */
function countQuestions(more: number): void {
  const { dataset } = document.body;
  dataset.questions = `${Number(dataset.questions ?? 0) + more}`;
}

/**
 * Asks whenever the key changes. The old answer stays until the new one is there, so nothing
 * flickers; questions that are overtaken meanwhile are never asked.
 */
export function useAnswer<T>(key: unknown, ask: () => Promise<T>): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  const isAsking = useRef(false);
  useLayoutEffect(() => {
    if (isAsking.current || answer.key === key) return;
    isAsking.current = true;
    countQuestions(1);
    ask().then((value) => ({ value }), ({ message }) => ({ error: message })).then((found) => {
      isAsking.current = false;
      countQuestions(-1);
      setAnswer({ key, ...found });
    });
  });
  return answer;
}

/** The address of the last step, while the browser still has an older one. */
let unwritten: { readonly address: string; readonly over: string } | undefined;

/** What stands behind the `#`, or is about to. */
export function addressNow(): string {
  return unwritten?.over === location.hash ? unwritten.address : location.hash.slice(1);
}

export function useAddress(): string {
  const [address, setAddress] = useState(addressNow);
  useLayoutEffect(() => addEventListener("hashchange", () => setAddress(addressNow())), []);
  return address;
}

/**
 * A new address costs a browser nearly as much as drawing the step, so it is written afterwards, and
 * not while a key repeats. Unit: milliseconds.
 */
const ADDRESS_DELAY = 60;

/** Goes to an address. A step leaves no entry in the browser's history: that is for whole views. */
export function go(address: string, { isStep = false } = {}): void {
  const step = unwritten = isStep ? { address, over: location.hash } : undefined;
  if (step) {
    countQuestions(1);
    setTimeout(() => {
      countQuestions(-1);
      if (unwritten !== step) return;
      history.replaceState(null, "", `#${addressNow()}`);
      unwritten = undefined;
    }, ADDRESS_DELAY);
  } else history.pushState(null, "", `#${address}`);
  dispatchEvent(new Event("hashchange"));
}

/** True if a click, and not Tab, has put the focus where it is. Space is then meant for the page. */
let isFocusByClick = false;
addEventListener("pointerdown", () => isFocusByClick = true, true);
addEventListener("keydown", ({ key }) => isFocusByClick &&= key !== "Tab", true);

/** Does the focused element need this key? A chooser keeps the focus once a story is chosen. */
function needsKey(target: Element, key: string): boolean {
  if (key === " " && target.matches("button, summary, [role=button], [type=file]")) {
    return !isFocusByClick;
  }
  return target.matches(key.length === 1 ? "input:not([type=range])" : "input");
}

type Action = (() => void) | undefined;

/** Left, PageUp or k goes back; right, PageDown or j goes on. A presenter's clicker sends these. */
export function useStepKeys(back: Action, on: Action, onSpace: Action): void {
  useLayoutEffect(() => {
    const actions: Record<string, Action> = {
      ...{ ArrowLeft: back, PageUp: back, k: back },
      ...{ ArrowRight: on, PageDown: on, j: on, " ": onSpace },
    };
    const listener = (event: KeyboardEvent) => {
      const { key, altKey, ctrlKey, metaKey, target } = event;
      if (!(key in actions) || altKey || ctrlKey || metaKey || needsKey(target as Element, key)) {
        return;
      }
      event.preventDefault();
      actions[key]?.();
    };
    addEventListener("keydown", listener);
    return () => removeEventListener("keydown", listener);
  });
}

/** The element and those around it, up to the view. */
function outwardsFrom(element: Element | null): Element[] {
  return element?.closest("main") ? [element, ...outwardsFrom(element.parentElement)] : [];
}

/** If the focused button goes, the nearest gets the focus: a fault only if nothing else is left. */
export function useKeptFocus(): void {
  const around = outwardsFrom(document.activeElement);
  useLayoutEffect(() => {
    if (document.activeElement !== document.body) return;
    const left = around.filter(({ isConnected }) => isConnected);
    ["button:not(.fault, [aria-disabled=true])", "button"]
      .flatMap((kind) => left.flatMap((one) => one.querySelector<HTMLElement>(kind) ?? []))[0]
      ?.focus({ preventScroll: true });
  });
}
