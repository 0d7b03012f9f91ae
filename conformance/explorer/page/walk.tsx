/**
 * A walk through a system, told as a story or taken alone. All of it but what was undone stands in
 * the address.
 *
 * @module
 */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Trail } from "../../../checker/mod.ts";
import { addressOf, storyPlace, type WalkPlace } from "../address.ts";
import type { CatalogueEntry } from "../engine/engine.ts";
import type { Frame } from "../frame.ts";
import { stepAt, stories, type Story, storyPath, tellingOf } from "../stories.ts";
import { Charts } from "./charts.tsx";
import { Choices } from "./choices.tsx";
import { Cluster } from "./cluster.tsx";
import { useGlide, useKeptFocus } from "./continuity.ts";
import { addressNow, engine, go, opening, searcher, useAnswer, useStepKeys } from "./hooks.ts";
import { Lamps, violatedOf } from "./lamps.tsx";
import { Button, count, explained, Panel, Problem, Room } from "./parts.tsx";
import { SearchPanel } from "./search.tsx";

type Path = readonly string[];

const begins = (path: Path, start: Path) => start.every((move, i) => path[i] === move);

/** Where a walk is, and the ways to go on from there. */
function useWalk(place: WalkPlace) {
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
  const ahead = told > 0 && told < steps.length
    ? storyPath(telling, told + 1)
    : furthest.current.path.slice(0, path.length + 1);
  const behind = told > 0 ? storyPath(telling, Math.max(1, told - 1)) : path.slice(0, -1);
  return {
    ...place,
    /** The number of the story's step, from 1; 0 off its path. */
    told,
    steps,
    show,
    back: behind.length < path.length ? () => show(behind) : undefined,
    on: ahead.length > path.length ? () => show(ahead) : undefined,
    /** Starts anew with a mutant, with its shortest counterexample ahead. */
    async weaken(mutant: string) {
      const weakened: Trail = { system, variant: mutant, path: [] };
      const address = addressNow();
      const path = await searcher.counterexample(weakened) ?? [];
      // The reader may have gone elsewhere meanwhile.
      if (addressNow() !== address) return;
      furthest.current = { ...weakened, path };
      go(addressOf({ ...place, trail: { ...weakened, path: path.slice(0, 1) } }));
    },
    /** Takes the same steps with no rule weakened, as far as they can happen. */
    async restore() {
      const address = addressNow();
      const kept = await engine.possiblePart({ system, path });
      if (addressNow() === address) go(addressOf({ trail: { system, path: kept } }));
    },
  };
}

type Walker = ReturnType<typeof useWalk>;

/** A frame, and those of all steps of its story, whose charts are drawn ahead. */
interface Shown extends Walker {
  readonly frame: Frame;
  readonly planned: readonly Frame[];
}

function useShown(walker: Walker) {
  const { trail, steps, told } = walker;
  const plan = useMemo(
    () =>
      Promise.all(
        steps.map((_, i) => engine.frame({ ...trail, path: storyPath({ steps }, i + 1) })),
      ),
    [steps, trail.system],
  );
  return useAnswer(addressOf(walker), async (): Promise<Shown> => {
    const planned = await plan;
    return { ...walker, planned, frame: planned[told - 1] ?? await engine.frame(trail) };
  });
}

const subjectOf = ({ trail, story }: WalkPlace) => `${trail.system}/${trail.variant}/${story?.id}`;

export function Walk(
  { place, catalogue }: { place: WalkPlace; catalogue: readonly CatalogueEntry[] },
) {
  const walker = useWalk(place);
  const { value, error } = useShown(walker);
  useStepKeys(walker.back, walker.on);
  useKeptFocus();
  // A step changes the address first: the old frame is not drawn once more for that.
  const panels = useMemo(() => value && <Panels {...value} />, [value]);
  if (error) {
    return (
      <Problem>
        {error}. <a href="#">Start again</a>
      </Problem>
    );
  }
  // The old panels stay until the new ones are there, but a click on them would lead back.
  const isStale = value !== undefined && subjectOf(value) !== subjectOf(place);
  return (
    <>
      <Narration walker={walker} frame={isStale ? undefined : value?.frame} catalogue={catalogue} />
      <div inert={isStale}>{panels ?? <p class="panel quiet">Starting…</p>}</div>
    </>
  );
}

function Panels({ frame, planned, trail, story, told, show }: Shown) {
  const take = (move: string) => show([...trail.path, move]);
  useGlide();
  const cluster = frame.scene && (
    <Cluster scene={frame.scene} wires={{ choices: frame.choices, take, isStory: told > 0 }} />
  );
  const lamps = frame.lamps.length > 0 && (
    <Lamps
      lamps={frame.lamps}
      featured={story?.weakening.violates ?? frame.featured}
      goTo={(at) => show(trail.path.slice(0, at))}
    />
  );
  const choices = (
    <Choices key={trail.system} choices={frame.choices} movers={frame.movers} take={take} />
  );
  const charts = (
    <Charts
      variant={trail}
      actors={frame.actors}
      story={told > 0 ? planned : undefined}
      leads={!cluster}
    />
  );
  const search = (
    <SearchPanel
      key={`${trail.system}/${trail.variant}`}
      variant={trail}
      example={frame.example}
      show={show}
    />
  );
  const steps = <Steps steps={frame.steps} trail={trail} show={show} />;
  const look = `columns walk ${trail.variant ? "mutant" : ""}`;
  return cluster
    ? (
      <div class={look}>
        <div>{cluster}{choices}{steps}</div>
        <div>{lamps}{charts}{search}</div>
      </div>
    )
    : (
      <div class={`${look} chart-first ${opening.isOwn ? "own" : ""}`}>
        <div>{charts}{steps}</div>
        <div>{choices}{lamps}{search}</div>
      </div>
    );
}

interface NarrationProps {
  readonly walker: Walker;
  readonly frame: Frame | undefined;
  readonly catalogue: readonly CatalogueEntry[];
}

function Narration({ walker, frame, catalogue }: NarrationProps) {
  const { trail: { system, variant, path }, story, steps, told, back, on } = walker;
  const violated = violatedOf(frame?.lamps ?? []).map(({ code }) => code);
  const summary = catalogue.find(({ name }) => name === system)?.summary;
  const sentence = steps[told - 1]?.[1] ?? frame?.steps.at(-1)?.concat(".") ?? summary;
  const changes = frame?.changes.join("; ") ?? "";
  const mutant = catalogue.flatMap(({ mutants }) => mutants).find(({ name }) => name === variant);
  const sentences = useMemo(
    () => steps.length > 0 ? steps.map(([, one]) => one) : [summary ?? ""],
    [steps, summary],
  );
  const words = (sentence: string, isLast: boolean) => (
    <div class="told">
      <p key={sentence} class="sentence">{explained(sentence)}</p>
      {story && isLast && steps.length > 0
        ? <Ending story={story} walker={walker} />
        : (
          <p key={changes} class="changes" data-tip={changes || undefined}>
            {violated.length > 0 && <em>Violated: {violated.join(", ")}.</em>} {explained(changes)}
          </p>
        )}
    </div>
  );
  return (
    <section class="narration" aria-label="This step">
      <div class="choosers">
        {story
          ? <StoryChooser story={story} />
          : <SystemChooser walker={walker} catalogue={catalogue} />}
        <small class="position">
          {told > 0 ? `Step ${told} of ${steps.length}` : `After ${count(path.length, "step")}`}
        </small>
        {story && (told === 0 || variant) && (
          <a href={`#${addressOf(storyPlace(story, 1))}`}>
            Back to the story
          </a>
        )}
        {mutant && (steps.length > 0
          // The story tells what is weakened.
          ? <small class="weakened" data-tip={mutant.summary}>⚠ A rule is weakened</small>
          : <small class="weakened">⚠ Weakened: {explained(mutant.summary)}</small>)}
      </div>
      <Room all={sentences} draw={(one) => words(one, one === sentences.at(-1))}>
        <div role="status">{words(sentence ?? "", told === steps.length)}</div>
      </Room>
      <div class="controls">
        <Button action={back}>
          Back <kbd aria-hidden>←</kbd>
        </Button>
        <Button action={on} look="primary">
          {story || variant ? "Next" : "Forward"} <kbd aria-hidden>→</kbd>
        </Button>
      </div>
    </section>
  );
}

function Ending({ story, walker }: { story: Story; walker: Walker }) {
  const { label, violates, lesson } = story.weakening;
  const next = stories[stories.indexOf(story) + 1];
  return (
    <p class="question">
      {walker.trail.variant
        ? (
          <b>
            <em>{violates} is violated.</em> {explained(lesson)}
          </b>
        )
        : (
          <>
            <b>{explained(story.question)}</b>{" "}
            <Button look="warning" action={() => go(addressOf(storyPlace(story, 1, true)))}>
              {label}
            </Button>
          </>
        )} {next && (
        <a href={`#story=${next.id}`}>
          Next story<span>: {next.title}</span>
        </a>
      )}
    </p>
  );
}

function StoryChooser({ story }: { story: Story }) {
  return (
    <select
      aria-label="Story"
      value={story.id}
      onChange={({ currentTarget }) => go(`story=${currentTarget.value}`)}
    >
      {stories.map(({ id, title }, i) => <option key={id} value={id}>{i + 1}. {title}</option>)}
    </select>
  );
}

function SystemChooser({ walker, catalogue }: Omit<NarrationProps, "frame">) {
  const { system, variant = "" } = walker.trail;
  const start = (system: string) => go(addressOf({ trail: { system, path: [] } }));
  const own = catalogue.find(({ name }) => name === system)?.mutants.map(({ name }) => name) ?? [];
  const mutants = [...new Set([...own, variant])].filter(Boolean);
  return (
    <>
      <select
        aria-label="System"
        value={system}
        onChange={({ currentTarget }) => start(currentTarget.value)}
      >
        {catalogue.map(({ name }) => <option key={name}>{name}</option>)}
      </select>
      {mutants.length > 0 && (
        <select
          aria-label="Weaken a rule"
          value={variant}
          onChange={({ currentTarget: { value } }) =>
            value ? walker.weaken(value) : walker.restore()}
        >
          <option value="">No rule weakened</option>
          {mutants.map((name) => <option key={name}>{name}</option>)}
        </select>
      )}
    </>
  );
}

/** As in the style of the list. */
const STEPS_IN_COLUMN = 8;

function Steps({ steps, trail, show }: { steps: Path; trail: Trail; show: (path: Path) => void }) {
  const command = `${opening.replay} ${addressOf({ trail })}`;
  const [copied, setCopied] = useState("");
  const copy = navigator.clipboard &&
    (() => navigator.clipboard.writeText(command).then(() => setCopied(command)));
  const list = useRef<HTMLOListElement>(null);
  // The latest step is kept in sight.
  useLayoutEffect(() => {
    if (steps.length > STEPS_IN_COLUMN) list.current!.scrollLeft = list.current!.scrollWidth;
  }, [Math.ceil(steps.length / STEPS_IN_COLUMN)]);
  return (
    <Panel
      name="steps"
      title="The path so far"
      tools={<Button action={copy}>{copied === command ? "Copied" : "Copy the command"}</Button>}
    >
      <code data-tip="Replays this path in a terminal">{command}</code>
      <ol ref={list}>
        {steps.map((step, i) => (
          <li key={i}>
            <Button
              look="link"
              action={() => show(trail.path.slice(0, i + 1))}
            >
              {step}
            </Button>
          </li>
        ))}
      </ol>
    </Panel>
  );
}
