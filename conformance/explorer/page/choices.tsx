/**
 * Lists the enabled moves by actor, and the path so far.
 *
 * @module
 */
import { useState } from "preact/hooks";
import type { Trail } from "../../../model/checker/mod.ts";
import { addressOf } from "../address.ts";
import { type Choice, searchOf } from "../frame.ts";
import { opening } from "./hooks.ts";
import { Button, Panel } from "./parts.tsx";

export function Choices(
  { choices, take }: { choices: readonly Choice[]; take: (move: string) => void },
) {
  // List faults last, so that actors with only fault moves come last.
  const ordered = choices.toSorted((one, other) => Number(!!one.isFault) - Number(!!other.isFault));
  return (
    <Panel
      name="choices"
      title="What can happen next"
      tools={choices.length === 0 && <small>Nothing more</small>}
    >
      <dl>
        {[...Map.groupBy(ordered, ({ who }) => who)].map(([who, own]) => (
          <div key={who}>
            <dt>{who}</dt>
            <dd>
              {own.map(({ move, what, isFault }) => (
                <button
                  key={move}
                  type="button"
                  class={isFault ? "fault" : ""}
                  aria-label={`${who} ${what}`}
                  // The second click of a double click would take whichever move is there by then.
                  onClick={({ detail }) => detail < 2 && take(move)}
                >
                  {what}
                </button>
              ))}
            </dd>
          </div>
        ))}
      </dl>
    </Panel>
  );
}

interface StepsProps {
  readonly steps: readonly string[];
  readonly trail: Trail;
  readonly show: (path: readonly string[]) => void;
}

export function Steps({ steps, trail, show }: StepsProps) {
  const { replay } = opening.design && opening.design.name === trail.variant
    ? opening.design
    : opening;
  const options = searchOf(opening.searches ?? [], trail)?.options ?? "";
  const command = `${replay} ${addressOf({ trail })}${options}`;
  const [copied, setCopied] = useState("");
  const copy = navigator.clipboard &&
    (() => navigator.clipboard.writeText(command).then(() => setCopied(command)));
  return (
    <Panel
      name="steps"
      title="The path so far"
      tools={<Button action={copy}>{copied === command ? "Copied" : "Copy the command"}</Button>}
    >
      <code data-tip="Replays this path in a terminal">{command}</code>
      <ol>
        {steps.map((step, i) => (
          <li key={i}>
            <Button look="link" action={() => show(trail.path.slice(0, i + 1))}>{step}</Button>
          </li>
        ))}
      </ol>
    </Panel>
  );
}
