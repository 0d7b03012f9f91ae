/**
 * The verdict on a run, with its reasons and its limits.
 *
 * @module
 */
import type { ComponentChildren, VNode } from "preact";
import type { Trail } from "../../../model/checker/mod.ts";
import type { Row } from "../../cli/terminal.ts";
import { type RefusedStep, type RunResult, searchOf } from "../frame.ts";
import { opening } from "./hooks.ts";
import { explained } from "./parts.tsx";

const HEADLINES: Readonly<Record<RunResult["verdict"], string>> = {
  holds: "✓ Holds",
  violated: "✕ Violated",
  unknown: "? Unknown",
  unreadable: "✕ Unreadable",
};

interface VerdictProps extends Omit<RunResult, "report"> {
  /** The rest of the headline. */
  readonly children?: ComponentChildren;
}

export function VerdictBox({ verdict, notes, children }: VerdictProps): VNode {
  return (
    <div class={`outcome is-${verdict}`}>
      <p class="sentence">
        <b>{HEADLINES[verdict]}</b> {children}
      </p>
      {notes.length > 0 && <Notes notes={notes} />}
    </div>
  );
}

function Notes({ notes }: Pick<RunResult, "notes">): VNode {
  return (
    <dl>
      {notes.map(([label, says], i) => [
        label && <dt key={`label ${i}`}>{label}</dt>,
        <Note key={i} label={label} lines={[says].flat()} />,
      ])}
    </dl>
  );
}

/** One note of a verdict. The details of what was checked are folded under their first line. */
function Note({ label, lines }: { label: string; lines: readonly string[] }): VNode {
  if (label === "error") return <dd class="excerpt">{lines}</dd>;
  if (label !== "checked") return <dd>{explained(lines.join("\n"))}</dd>;
  return (
    <dd>
      <details>
        <summary>{lines[0]}</summary>
        {explained(lines.slice(1).join("\n"))}
      </details>
    </dd>
  );
}

/** Says why the correct model does not take the next step of a mutant. `weakening` describes the mutant. */
export function RefusalBox(
  { refusal: { path, step, guards, why }, weakening }: {
    refusal: RefusedStep;
    weakening: string | undefined;
  },
): VNode {
  const notes: Row[] = [
    ...guards.flatMap(({ guard, rule = "" }): Row[] => [["guard", guard], ["rule", rule]]),
    ["reason", guards.length > 0 ? "" : why],
    ["mutant", weakening ?? ""],
  ];
  return (
    <div class="outcome is-holds refusal">
      <b>The correct model refuses step {path.length + 1}, “{step}”.</b>
      <Notes notes={notes.filter(([, says]) => says)} />
    </div>
  );
}

/** The verdict of `verify` on the system of a walk, if that command has searched the system. */
export function SearchVerdict({ trail }: { trail: Trail }): VNode | undefined {
  const search = searchOf(opening.searches ?? [], trail);
  return search && (
    <details class={`outcome is-${search.verdict}`} open={search.verdict === "unknown"}>
      <summary>
        <b>{HEADLINES[search.verdict]}</b> The report of <code>verify{search.options}</code>
      </summary>
      <pre class="excerpt">{search.text.trim()}</pre>
    </details>
  );
}
