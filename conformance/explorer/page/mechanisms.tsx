/**
 * The view of the mechanisms: each chart with its summary, to be stepped through by clicking.
 *
 * @module
 */
import { useState } from "preact/hooks";
import type { Mechanism } from "../../../model/mod.ts";
import { type Chart, type ChartTransition, statesWithin } from "../chart/chart.ts";
import { activeAfter } from "../chart/walk.ts";
import { addressOf, storyPlace } from "../address.ts";
import { stories } from "../stories.ts";
import { engine, useAnswer, useKeptFocus } from "./hooks.ts";
import { Button, explained, Loading, Panel, Problem } from "./parts.tsx";
import { Sheet } from "./sheet.tsx";

export const MECHANISM_TITLES: Readonly<Record<Mechanism, string>> = {
  "quorum-write": "Quorum write",
  "ordered-commit": "Ordered commit",
  failover: "Failover",
  backtrack: "Backtrack",
  clone: "Clone",
  backup: "Backup",
};

/** The chart without its summary, which the page shows as text or leaves out. */
export function withoutSummary(chart: Chart): Chart {
  const { description: _, ...root } = chart.root;
  return { ...chart, root };
}

export function Mechanisms({ name }: { name: string }) {
  const { value: charts, error } = useAnswer("once", engine.mechanisms);
  if (error) return <Problem>{error}</Problem>;
  if (!Object.hasOwn(MECHANISM_TITLES, name)) {
    return (
      <Problem>
        There is no chart {name}. <a href="#">Start again</a>
      </Problem>
    );
  }
  const mechanism = name as Mechanism;
  return (
    <div class="mechanisms">
      <ol aria-label="Mechanisms">
        {Object.entries(MECHANISM_TITLES).map(([one, title]) => (
          <li key={one} class={one === name ? "chosen" : ""}>
            <a href={`#${addressOf({ chart: one })}`} aria-current={one === name}>{title}</a>
            <p>{explained(charts?.[one as Mechanism].root.description ?? "")}</p>
          </li>
        ))}
      </ol>
      {charts
        ? <SteppedChart key={name} mechanism={mechanism} chart={charts[mechanism]} />
        : <Loading>Loading the charts…</Loading>}
    </div>
  );
}

/** A chart in which the user takes any transition of an active state. No guard is evaluated. */
function SteppedChart({ mechanism, chart }: { mechanism: Mechanism; chart: Chart }) {
  const [path, setPath] = useState<readonly ChartTransition[]>([]);
  useKeptFocus();
  const story = stories.find((one) => one.mechanism === mechanism)!;
  const keyOf = (id: string) => statesWithin(chart.root).find((state) => state.id === id)!.key;
  const active = activeAfter(chart, path);
  const offerFor = (transition: ChartTransition) => {
    const [target = transition.source] = transition.targets;
    const tip = `${active.includes(target) ? "Stay in" : "Go to"} ${keyOf(target)}`;
    return { tip, take: () => setPath([...path, transition]) };
  };
  const tools = (
    <div class="choosers">
      <small>Click a green transition to take it.</small>
      <Button action={path.length > 0 ? () => setPath(path.slice(0, -1)) : undefined}>Back</Button>
      <Button action={path.length > 0 ? () => setPath([]) : undefined}>Start again</Button>
      <a href={`#${addressOf(storyPlace(story, 1))}`}>See it run</a>
    </div>
  );
  return (
    <Panel name="charts" title={MECHANISM_TITLES[mechanism]} tools={tools}>
      <Sheet
        chart={withoutSummary(chart)}
        occupants={Object.fromEntries(active.map((id) => [id, []]))}
        taken={path.slice(-1).map(({ id }) => id)}
        offerFor={offerFor}
      />
    </Panel>
  );
}
