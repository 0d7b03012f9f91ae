/**
 * What carries the eye and the keyboard over a step, which takes some buttons away and adds others.
 *
 * @module
 */
import { useLayoutEffect } from "preact/hooks";

/** The element and those around it, up to its section. */
function outwardsFrom(element: Element | null): Element[] {
  return element?.closest("section") ? [element, ...outwardsFrom(element.parentElement)] : [];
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

const GLIDE = { duration: 250, easing: "ease-out" };
const lefts = new WeakMap<Element, number>();

/**
 * Choices and messages glide into the gap that another has left. To keep the gaps would push new
 * choices out of sight, where a phone has room for two.
 */
export function useGlide(): void {
  useLayoutEffect(() => {
    if (matchMedia("(prefers-reduced-motion)").matches) return;
    const buttons = [...document.querySelectorAll<HTMLElement>(".moves button, .wire button")];
    // All are measured first: each animation would have the styles computed again.
    for (const [button, left] of buttons.map((one) => [one, one.offsetLeft] as const)) {
      const shift = (lefts.get(button) ?? left) - left;
      if (shift !== 0) button.animate({ translate: [`${shift}px`, "0px"] }, GLIDE);
      lefts.set(button, left);
    }
  });
}
