/**
 * A recorded run: played, scrubbed, filtered, and opened at its violation.
 *
 * @module
 */
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { addressOf, type TracePlace } from "../address.ts";
import type { Opening, TraceOverview } from "../frame.ts";
import { Cluster } from "./cluster.tsx";
import { engine, go, useAnswer, useStepKeys } from "./hooks.ts";
import { Lamps, violatedOf } from "./lamps.tsx";
import { Button, count, Panel, Problem } from "./parts.tsx";
import { SpaceTime } from "./space_time.tsx";

interface TraceProps {
  readonly place: TracePlace;
  readonly traces: Opening["traces"];
  readonly open: (files: readonly File[]) => void;
}

export function TraceView({ place, traces, open }: TraceProps) {
  const chosen = traces.find(({ name }) => name === place.trace || place.trace === "");
  const { key, value, error } = useAnswer(
    chosen,
    async () => chosen && await engine.openTrace(chosen.files),
  );
  const chooser = (
    <div class="choosers">
      <select
        aria-label="Trace"
        value={chosen?.name}
        onChange={({ currentTarget }) => go(addressOf({ trace: currentTarget.value }))}
      >
        {traces.map(({ name }) => <option key={name}>{name}</option>)}
      </select>
      <label class="button">
        Open your own…<input
          type="file"
          multiple
          onChange={({ currentTarget }) => open([...currentTarget.files!])}
        />
      </label>
      <small>or drop a .trace, a .jsonl or a folder of logs here. Nothing leaves this page.</small>
    </div>
  );
  if (chosen && key === chosen && value) {
    return <Player trace={value} place={{ ...place, trace: chosen.name }}>{chooser}</Player>;
  }
  const problem = chosen
    ? key === chosen && error
    : `${place.trace} is not inside this page: drop it here.`;
  return (
    <section class="narration">
      {chooser}
      {problem ? <Problem>{problem}</Problem> : <p class="sentence" role="status">Judging…</p>}
    </section>
  );
}

/** Between two events that are played, and before the address follows. Unit: milliseconds. */
const BEAT = 200;

/** The place of the first index that is not below a number. */
function rankIn(indices: readonly number[], index: number): number {
  const rank = indices.findIndex((one) => one >= index);
  return rank < 0 ? indices.length : rank;
}

function usePosition(
  { events, lamps }: TraceOverview,
  place: TracePlace,
  shown: readonly number[],
) {
  const within = (at: number) => Math.max(1, Math.min(events.length, at));
  const start = within(
    place.at ?? violatedOf(lamps)[0]?.violation?.at ??
      events.findIndex(({ text }) => text.includes("commit-acked")) + 1,
  );
  const [at, setAt] = useState(start);
  const [isPlaying, setPlaying] = useState(false);
  const toIndex = (index?: number) => index === undefined ? undefined : () => setAt(index + 1);
  const [back, on] = [toIndex(shown[rankIn(shown, at - 1) - 1]), toIndex(shown[rankIn(shown, at)])];
  useEffect(() => setAt(start), [start]);
  useEffect(() => {
    const remember = () => history.replaceState(null, "", `#${addressOf({ ...place, at })}`);
    const timer = setTimeout(isPlaying ? on ?? (() => setPlaying(false)) : remember, BEAT);
    return () => clearTimeout(timer);
  }, [at, isPlaying]);
  useStepKeys(back, on);
  return {
    at,
    back,
    on,
    isPlaying,
    play: () => setPlaying(!isPlaying),
    goTo: (at: number) => setAt(within(at)),
  };
}

function Player(
  { trace, place, children }: {
    trace: TraceOverview;
    place: TracePlace;
    children: ComponentChildren;
  },
) {
  const { events, lanes, lamps, scenes, stride } = trace;
  const [filter, setFilter] = useState("");
  const shown = useMemo(
    () =>
      [...events.keys()].filter((i) =>
        ["", lanes[events[i]!.lane], events[i]!.txn].includes(filter)
      ),
    [trace, filter],
  );
  const { at, back, on, isPlaying, play, goTo } = usePosition(trace, place, shown);
  const exact = useAnswer(at, () => engine.sceneAfter(at));
  const scene = Math.abs(at - Number(exact.key)) < stride && exact.value ||
    scenes[Math.floor(at / stride)]!;
  const violated = violatedOf(lamps);
  const here = violated.filter(({ violation }) => violation!.at === at);
  const verdict = lamps.some(({ verdict }) => verdict === "holds")
    ? "No invariant is violated."
    : "Nothing could be judged.";
  return (
    <>
      <section class="narration" aria-label="This event">
        {children}
        <div class="told">
          <p class="sentence">
            {count(events.length, "event")}. {violated.length === 0 ? verdict : <em>Violated:</em>}
            {violated.map(({ code, violation }) => (
              <Button
                key={code}
                look="warning"
                action={() => goTo(violation!.at)}
              >
                {code} at line {count(events[violation!.at - 1]!.line)}
              </Button>
            ))}
          </p>
          <input
            type="range"
            aria-label="Event"
            min={1}
            max={events.length}
            value={at}
            onInput={({ currentTarget }) => goTo(currentTarget.valueAsNumber)}
          />
          <p class="unseen" role="status">
            {!isPlaying && events[at - 1]!.text} {here[0]?.violation?.why}
          </p>
        </div>
        <div class="controls">
          <Button action={back} label="Previous event">←</Button>
          <Button action={play} look="primary">{isPlaying ? "Pause" : "Play"}</Button>
          <Button action={on} label="Next event">→</Button>
        </div>
      </section>
      <div class="columns">
        <div>
          <Cluster scene={scene} />
          <SpaceTime trace={trace} shown={shown} at={at} goTo={goTo} />
        </div>
        <div>
          <Events trace={trace} shown={shown} at={at} goTo={goTo} setFilter={setFilter} />
          <Lamps lamps={lamps} featured={here[0]?.code} goTo={goTo} />
        </div>
      </div>
    </>
  );
}

interface EventsProps {
  readonly trace: TraceOverview;
  readonly shown: readonly number[];
  readonly at: number;
  readonly goTo: (at: number) => void;
  readonly setFilter: (name: string) => void;
}

const ROWS = 9;

function Events(
  { trace: { events, lanes, lamps, system }, shown, at, goTo, setFilter }: EventsProps,
) {
  const first = Math.max(0, Math.min(shown.length - ROWS, rankIn(shown, at - 1) - (ROWS >> 1)));
  const filter = (
    <>
      <input
        type="search"
        list="lanes"
        aria-label="Only this node or transaction"
        placeholder="Node or transaction"
        onInput={({ currentTarget }) => setFilter(currentTarget.value.trim())}
      />
      <datalist id="lanes">
        {lanes.slice(0, 50).map((lane) => <option key={lane} value={lane} />)}
      </datalist>
    </>
  );
  return (
    <Panel name="events" title="Events" tools={filter}>
      <div class="lines">
        {shown.length === 0 && <p class="quiet">No node or transaction has this name.</p>}
        {shown.slice(first, first + ROWS).map((index) => {
          const isViolation = lamps.some(({ violation }) => violation?.at === index + 1);
          const { line, text } = events[index]!;
          return (
            <button
              key={index}
              type="button"
              class={isViolation ? "violates" : ""}
              aria-current={index + 1 === at}
              data-tip={text}
              onClick={() => goTo(index + 1)}
            >
              <small>{isViolation && "✕ "}{line}</small> {text}
            </button>
          );
        })}
      </div>
      <small>{system}</small>
    </Panel>
  );
}
