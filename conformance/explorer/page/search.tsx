/**
 * The search inside the page: live counts, what it finds, and any state with its neighbours.
 *
 * @module
 */
import { useRef, useState } from "preact/hooks";
import type { ExplorerEngine, SystemVariant } from "../engine/engine.ts";
import { type Finding, searchOf, type SearchStatus } from "../frame.ts";
import { addressNow, opening, useOwnEngine } from "./hooks.ts";
import { Button, count, explained, Panel, Problem } from "./parts.tsx";

interface SearchProps {
  readonly variant: SystemVariant;
  /** An example of a search condition. */
  readonly example: string;
  readonly show: (path: readonly string[]) => void;
}

interface Run {
  readonly status?: SearchStatus;
  readonly seconds?: number;
  /** The findings; absent while the search runs. */
  readonly findings?: readonly Finding[];
  readonly error?: string;
}

function useSearch(variant: SystemVariant) {
  const [run, setRun] = useState<Run>({ findings: [] });
  const isWanted = useRef(false);
  const stop = () => {
    isWanted.current = false;
  };
  const searcher = useOwnEngine();
  const search = async () => {
    let { status, seconds = 0 } = run;
    isWanted.current = true;
    setRun({ ...status && { status }, seconds });
    if (!status) await searcher.startSearch(variant);
    const start = performance.now() - 1000 * seconds;
    do {
      status = await searcher.advanceSearch();
      seconds = (performance.now() - start) / 1000;
      setRun({ status, seconds });
    } while (isWanted.current && !status.isOver);
    setRun({ status, seconds, findings: await searcher.findings() });
  };
  return {
    run,
    stop,
    foundState: searcher.foundState,
    start: () => search().catch(({ message }) => setRun({ error: message, findings: [] })),
  };
}

export function SearchPanel({ variant, show, example }: SearchProps) {
  const { run: { status, seconds = 0, findings, error }, start, stop, foundState } = useSearch(
    variant,
  );
  const button = (
    <Button action={!findings ? stop : status?.isOver ? undefined : start}>
      {!findings ? "Stop" : status && !status.isOver ? "Go on" : "Search every state"}
    </Button>
  );
  const hasOwn = !!searchOf(opening.searches ?? [], variant)?.own.length;
  const outcome = findings?.some(({ isViolation }) => isViolation)
    ? "An invariant is violated."
    : status?.isOver
    ? `That is all of them, and no ${hasOwn ? "built-in " : ""}invariant is violated.`
    : "Stopped: there are more.";
  return (
    <Panel name="search" title="Search" tools={button}>
      <Condition example={example} variant={variant} show={show} />
      {error && <Problem>{error}</Problem>}
      {status && (
        <>
          <p class="counts">
            <b>{count(status.states, "state")}</b>, {count(status.transitions, "step")}, in{" "}
            {seconds.toFixed(1)} s. <span role="status">{findings && outcome}</span>
          </p>
          <Levels levels={status.levels} />
          {findings && <FoundState foundState={foundState} states={status.states} show={show} />}
        </>
      )}
      <ul class="findings">
        {findings?.map(({ text, isViolation, path }) => (
          <li key={text} class={isViolation ? "why" : ""}>
            {isViolation && "✕ "}
            {explained(text)}{" "}
            <Button
              look="link"
              action={() => show(path)}
            >
              Show ({count(path.length, "step")})
            </Button>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

const MAX_BARS = 120;

function Levels({ levels }: Pick<SearchStatus, "levels">) {
  const bars = levels.slice(0, MAX_BARS);
  const most = Math.max(...bars);
  return (
    <figure>
      <div class="levels">
        {bars.map((states, depth) => (
          <i
            key={depth}
            style={{ height: `${100 * states / most}%` }}
            data-tip={`${count(states, "state")} after ${count(depth, "step")}`}
          />
        ))}
      </div>
      <figcaption>
        States by their distance from the start, 0 to {count(bars.length - 1, "step")}
      </figcaption>
    </figure>
  );
}

/** Creates the submit handler of a form with one text field. */
function onSubmit(use: (text: string) => void) {
  return (event: Event) => {
    event.preventDefault();
    use((event.currentTarget as HTMLFormElement).querySelector("input")!.value);
  };
}

const SEARCHING = "Searching…";

function Condition({ variant, show, example }: SearchProps) {
  const [answer, setAnswer] = useState("");
  const [isRejected, setRejected] = useState(false);
  const [way, setWay] = useState<readonly string[]>();
  const [stops, setStops] = useState(0);
  const searcher = useOwnEngine(stops);
  const find = (condition: string) => {
    setAnswer(answer === SEARCHING ? "Given up." : SEARCHING);
    if (answer === SEARCHING) return setStops(stops + 1);
    const address = addressNow();
    setWay(undefined);
    setRejected(false);
    searcher.pathWhere(variant, condition).then((path) => {
      setAnswer(
        path
          ? `The shortest way has ${count(path.length, "step")}.`
          : "No such state can be reached.",
      );
      // Do not navigate if the user has moved elsewhere during the search.
      if (addressNow() !== address) setWay(path);
      else if (path) show(path);
    }, ({ message }) => {
      setAnswer(`✕ ${message}`);
      setRejected(true);
    });
  };
  return (
    <form onSubmit={onSubmit(find)}>
      <label>
        The shortest way to{" "}
        <input required={answer !== SEARCHING} spellcheck={false} placeholder={example} />
      </label>
      <button type="submit">{answer === SEARCHING ? "Give up" : "Find"}</button>
      <small role="status" class={isRejected ? "why" : ""}>
        {answer} {way && <Button look="link" action={() => show(way)}>Show</Button>}
      </small>
    </form>
  );
}

type Found = ReturnType<ExplorerEngine["foundState"]>;

interface FoundProps extends Pick<SearchProps, "show"> {
  readonly states: number;
  readonly foundState: (at: number) => Promise<Found>;
}

function FoundState({ states, foundState, show }: FoundProps) {
  const here = useRef<HTMLElement>(null);
  const [found, setFound] = useState<Found>();
  const look = async (at: number) => {
    const state = await foundState(at);
    // Move the focus here, because the clicked button may be removed.
    here.current?.focus({ preventScroll: true });
    setFound(state);
    show(state.path);
  };
  const link = (at: number) =>
    at < 0
      ? <small>not found yet</small>
      : <Button action={() => look(at)}>State {count(at)}</Button>;
  return (
    <>
      <form onSubmit={onSubmit((text) => look(Number(text)))}>
        <label>
          State number{" "}
          <input
            required
            type="number"
            min={0}
            max={states - 1}
            placeholder={`0 to ${states - 1}`}
          />
        </label>
        <button type="submit">Look</button>
      </form>
      {found && (
        <div class="neighbours">
          {found.parent >= 0 && <>{link(found.parent)} →</>}
          <b ref={here} tabIndex={-1}>State {count(found.at)}</b>
          <ul>
            {found.next.filter(({ to }) => to !== found.at).map(({ move, to }) => (
              <li key={move}>{link(to)} {move}</li>
            ))}
          </ul>
        </div>
      )}
    </>
  );
}
