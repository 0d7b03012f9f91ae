/**
 * The heading above the stage: the selectors, and the caption of the current step.
 *
 * @module
 */
import { useMemo, useRef } from "preact/hooks";
import { addressOf, hasStories, isSimulated, LIVE, storyPlace } from "../address.ts";
import type { CatalogueEntry } from "../engine/engine.ts";
import type { Frame } from "../frame.ts";
import { LIVE_WEAKENINGS, stories, storyOf } from "../stories.ts";
import { go } from "./hooks.ts";
import { nameOf, violatedOf } from "./lamps.tsx";
import { Button, count, explained, Room } from "./parts.tsx";
import { RefusalBox } from "./verdict.tsx";
import { departureFrom, type Walker } from "./walker.ts";

interface NarrationProps {
  readonly walker: Walker;
  /** The current frame; undefined until the first frame of a system has arrived. */
  readonly frame: Frame | undefined;
  readonly catalogue: readonly CatalogueEntry[];
}

export function Choosers({ walker, catalogue }: Omit<NarrationProps, "frame">) {
  const { trail: { system, variant = "", path }, story, told, steps } = walker;
  const own = catalogue.find(({ name }) => name === system)?.mutants ?? [];
  const mutants = new Map(
    system === LIVE ? Object.entries(LIVE_WEAKENINGS) : own.map(({ name }) => [name, name]),
  );
  if (variant && !mutants.has(variant)) mutants.set(variant, variant);
  return (
    <div class="choosers">
      {story && (
        <select
          aria-label="Story"
          value={story.id}
          onChange={({ currentTarget }) => go(`story=${currentTarget.value}`)}
        >
          {stories.map(({ id, title }, i) => <option key={id} value={id}>{i + 1}. {title}</option>)}
        </select>
      )}
      {!isSimulated(system) && (
        <select
          aria-label="System"
          value={system}
          onChange={({ currentTarget }) =>
            go(addressOf({ trail: { system: currentTarget.value, path: [] } }))}
        >
          {catalogue.map(({ name }) => <option key={name}>{name}</option>)}
        </select>
      )}
      {!hasStories(system) && mutants.size > 0 && (
        <select
          aria-label="Weaken a rule"
          class={variant && "weakened"}
          data-tip={system === LIVE ? "Starts a new run. The browser's Back returns." : undefined}
          value={variant}
          onChange={({ currentTarget: { value } }) =>
            value ? walker.weaken(value) : walker.restore()}
        >
          <option value="">No rule weakened</option>
          {[...mutants].map(([name, label]) => <option key={name} value={name}>{label}</option>)}
        </select>
      )}
      <small class="position">
        {told > 0 ? `Step ${told} of ${steps.length}` : `After ${count(path.length, "step")}`}
      </small>
      {story && variant && <small class="weakened">⚠ Weakened: {story.weakening?.label}</small>}
      {story && (told === 0 || variant) && (
        <a href={`#${departureFrom(story, walker.trail)}`}>Back to the story</a>
      )}
      {!story && (
        <a
          href={`#${addressOf({ ...walker, trail: { ...walker.trail, path: [] } })}`}
          onClick={(event) => {
            event.preventDefault();
            walker.restart();
          }}
        >
          Restart
        </a>
      )}
    </div>
  );
}

/** Returns the current caption. `lost` names a commit that is acknowledged now and lost later. */
function sentenceOf(
  { walker: { trail, steps, told }, frame, catalogue }: NarrationProps,
  lost?: string,
): string {
  const stage = frame?.beats?.at(-1)?.stage;
  if (told > 0) return steps[told - 1]![1];
  if (frame?.loss) {
    const remark = trail.variant
      ? ""
      : " No rule is weakened, but the design only survives the loss of an AZ and one more disk.";
    return `${frame.loss.label} is lost, although its client was told “committed”.${remark}`;
  }
  if (lost && stage) {
    const holders = stage.disks.filter(({ strips }) =>
      strips.some(({ cells }) =>
        cells.some(({ label, state }) => label === lost && state === "stored")
      )
    );
    return `Here the client of ${lost} is told “committed”. It is on ${
      holders.map(({ id }) => id).join(", ")
    }.`;
  }
  if (hasStories(trail.system)) return "You have left the story. Choose what happens next.";
  if (trail.system !== LIVE) {
    return frame?.steps.at(-1)?.concat(".") ??
      catalogue.find(({ name }) => name === trail.system)?.summary ?? "";
  }
  if (stage?.news) return stage.news;
  if (trail.variant) {
    return "One rule is weakened. Click disks, AZs and instances, and try to lose a commit.";
  }
  return "Aurora, running on two groups of six disks. Click a disk, an AZ or an instance to break it.";
}

/**
 * Returns the label of a lost commit, if the walk has gone back to that commit's acknowledgement.
 */
function useDoomedCommit({ walker: { trail }, frame }: NarrationProps): string | undefined {
  const seen = useRef({ address: "", label: "" });
  if (frame?.loss) {
    const path = trail.path.slice(0, frame.loss.committedAt);
    seen.current = { address: addressOf({ trail: { ...trail, path } }), label: frame.loss.label };
  }
  return seen.current.address === addressOf({ trail }) ? seen.current.label : undefined;
}

/** The caption of the current step, with its buttons. `explain` opens the invariants panel. */
export function Narration(props: NarrationProps & { explain: () => void }) {
  const { walker, frame, catalogue, explain } = props;
  const { trail: { system, variant, path }, story, steps, isEnding, told } = walker;
  const sentences = useMemo(() => steps.map(([, sentence]) => sentence), [steps]);
  const violated = violatedOf(frame?.lamps ?? []);
  const guide = storyOf(variant);
  // Feature only the story's own violation. A mutant often violates bookkeeping invariants first.
  const isGuided = guide && isSimulated(system) && !frame?.loss;
  const featured = violated.find(({ code }) => code === guide?.weakening?.violates) ??
    (isGuided ? undefined : violated[0]);
  const lost = useDoomedCommit(props);
  const mutant = catalogue.flatMap(({ mutants }) => mutants)
    .find(({ name }) => name === (walker.refused ?? walker.trail).variant);
  const remark = frame?.changes.join("; ") || variant && mutant?.summary;
  return (
    <div class="told" role="status">
      <Room all={sentences} draw={(one) => <p class="sentence">{one}</p>}>
        <p class="sentence">{explained(sentenceOf(props, lost))}</p>
      </Room>
      <p class="question">
        {isEnding && !variant && story?.weakening && (
          <>
            {explained(story.weakening.question)}{" "}
            <Button look="warning" action={walker.on}>{story.weakening.label}</Button>
          </>
        )}
        {featured && (
          <Button look="warning" action={explain}>✕ Violated: {nameOf(featured)}</Button>
        )}
        {told === 0 && frame?.loss && (
          <Button action={() => walker.show(path.slice(0, frame.loss!.committedAt))}>
            Back to the commit of {frame.loss.label}
          </Button>
        )}
        {system === LIVE && isGuided && (
          <a href={`#${addressOf(storyPlace(guide, 1, true))}`}>Show me how</a>
        )}
        {!story && remark && <span class="changes" data-tip={remark}>{explained(remark)}</span>}
      </p>
      {walker.refused && (
        <RefusalBox
          refusal={walker.refused.refusal}
          weakening={mutant?.summary}
        />
      )}
    </div>
  );
}
