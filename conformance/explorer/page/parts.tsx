/**
 * Small components shared by all views.
 *
 * @module
 */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

interface Parent {
  readonly children?: ComponentChildren;
}

/** A titled part of the page, with controls beside the title. */
export function Panel(
  { name, title, tools, children }: Parent & {
    name: string;
    title: string;
    tools?: ComponentChildren;
  },
) {
  return (
    <section class={`panel ${name}`} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {tools}
      </header>
      {children}
    </section>
  );
}

/** A button. Without an action it is disabled, but keeps the focus. */
export function Button(
  { action, look = "", label, children }: Parent & {
    action: (() => unknown) | undefined;
    look?: string;
    label?: string;
  },
) {
  return (
    <button
      type="button"
      class={look}
      aria-label={label}
      data-tip={label}
      aria-disabled={!action}
      onClick={action}
    >
      {children}
    </button>
  );
}

/**
 * Reserves the height of the tallest of `all`, so that the content below does not move. The items
 * are measured in the DOM and removed before painting, so no font or width is assumed.
 */
export function Room<T>(
  { all, draw, children }: Parent & { all: readonly T[]; draw: (one: T) => ComponentChildren },
) {
  const box = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState<{ all: readonly T[]; width: number; height: number }>();
  const isKnown = room?.all === all;
  useLayoutEffect(() => {
    if (!isKnown) {
      return setRoom({
        all,
        width: innerWidth,
        height: box.current!.getBoundingClientRect().height,
      });
    }
    const forget = () => {
      if (innerWidth !== room.width) setRoom(undefined);
    };
    addEventListener("resize", forget);
    return () => removeEventListener("resize", forget);
  }, [all, room]);
  return (
    <div class="room" ref={box} style={{ minHeight: `${isKnown ? room.height : 0}px` }}>
      {children}
      {!isKnown && all.map(draw)}
    </div>
  );
}

/** The class that gives a record the colour of its transaction. */
export function hueOf(hue: number | undefined): string {
  return hue === undefined ? "" : `hue hue${hue % 6}`;
}

export function Problem({ children }: Parent) {
  return <pre class="problem" role="alert">{children}</pre>;
}

/** Says what the page is waiting for, over the middle of the window or of a chart. */
export function Loading({ children }: Parent) {
  return <p class="loading" role="status">{children}</p>;
}

const NUMBERS = new Intl.NumberFormat("en");

export function count(number: number, noun = ""): string {
  return `${NUMBERS.format(number)} ${noun}${noun && number !== 1 ? "s" : ""}`.trim();
}

export const WORDS: Readonly<Record<string, string>> = {
  AZ: "Availability zone: a data centre, which can fail as a whole",
  LSN: "Log sequence number: the place of a record in the log",
  SCL: "Segment complete LSN: up to here this copy has every record",
  PGCL: "Protection group complete LSN: up to here a write quorum has every record of the group",
  VCL: "Volume complete LSN: up to here every record of every group has its write quorum",
  VDL: "Volume durable LSN: commits up to here are durable, and may be acknowledged",
  SCN: "System commit number: the LSN of the record that commits a transaction",
  MTR: "Mini-transaction: a change that is applied whole or not at all",
  CPL: "Consistency point LSN: the last record of a mini-transaction",
  LAL: "LSN allocation limit: how far the writer may run ahead of what is durable",
  PGMRPL: "Protection group minimum read point LSN: no reader needs anything older",
  S17: "Verbitski et al., Amazon Aurora: Design Considerations…, SIGMOD 2017",
  S18: "Verbitski et al., Amazon Aurora: On Avoiding Distributed Consensus…, SIGMOD 2018",
};

/** Renders text with tooltips on acronyms, and with backtick spans as code. */
export function explained(text: string): ComponentChildren {
  return text.split(/(`[^`]+`|\b[A-Z][A-Z\d]+\b)/).map((part, i) => {
    if (i % 2 === 0) return part;
    if (part.startsWith("`")) return <code key={i}>{part.slice(1, -1)}</code>;
    return WORDS[part] ? <abbr key={i} data-tip={WORDS[part]}>{part}</abbr> : part;
  });
}

/** Shows the `data-tip` of whatever is pointed at, touched or focused. */
export function showTips(): void {
  const tip = document.body.appendChild(document.createElement("div"));
  Object.assign(tip, { className: "tip", hidden: true, ariaHidden: "true" });
  const show = ({ target }: Event) => {
    const element = (target as Element).closest<HTMLElement>("[data-tip]");
    tip.hidden = !element;
    if (!element) return;
    tip.textContent = element.dataset.tip!;
    const { left, top, bottom } = element.getBoundingClientRect();
    tip.style.left = `${Math.max(8, Math.min(left, innerWidth - tip.offsetWidth - 8))}px`;
    tip.style.top = `${top > tip.offsetHeight + 8 ? top - tip.offsetHeight - 6 : bottom + 6}px`;
  };
  addEventListener("pointerover", show);
  // Show tips on keyboard focus only: a click may move the focus to a button that is not hovered.
  addEventListener("focusin", (event) => {
    if (document.querySelector(":focus-visible")) show(event);
  });
  for (const type of ["scroll", "keydown", "hashchange"]) {
    addEventListener(type, () => tip.hidden = true, true);
  }
}
