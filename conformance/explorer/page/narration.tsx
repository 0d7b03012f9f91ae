/**
 * The words above the stage: what is shown, and the sentence of the step.
 *
 * @module
 */
import { useMemo } from "preact/hooks";
import { addressOf, CLUSTER, LIVE, storyPlace } from "../address.ts";
import type { CatalogueEntry } from "../engine/engine.ts";
import type { Frame } from "../frame.ts";
import { LIVE_WEAKENINGS, stories, violatedBy } from "../stories.ts";
import { go } from "./hooks.ts";
import { nameOf, violatedOf } from "./lamps.tsx";
import { Button, count, explained, Room } from "./parts.tsx";
import type { Walker } from "./walker.ts";

interface NarrationProps {
  readonly walker: Walker;
  /** Absent until the first frame of a system is there. */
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
      {system !== LIVE && system !== CLUSTER && (
        <select
          aria-label="System"
          value={system}
          onChange={({ currentTarget }) =>
            go(addressOf({ trail: { system: currentTarget.value, path: [] } }))}
        >
          {catalogue.map(({ name }) => <option key={name}>{name}</option>)}
        </select>
      )}
      {system !== CLUSTER && mutants.size > 0 && (
        <select
          aria-label="Weaken a rule"
          class={variant && "weakened"}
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
        <a href={`#${addressOf(storyPlace(story, 1))}`}>Back to the story</a>
      )}
    </div>
  );
}

function sentenceOf({ walker: { trail, steps, told }, frame, catalogue }: NarrationProps): string {
  if (told > 0) return steps[told - 1]![1];
  if (frame?.loss) return `${frame.loss.label} is lost, although its client was told “committed”.`;
  if (trail.system === CLUSTER) return "You have left the story. Choose what happens next.";
  if (trail.system !== LIVE) {
    return frame?.steps.at(-1)?.concat(".") ?? catalogue.find(({ name }) =>
      name === trail.system
    )?.summary ?? "";
  }
  return trail.variant
    ? "One rule is weakened. Click disks, AZs and instances, and try to lose a commit."
    : "An Aurora cluster, running. Click a disk, an AZ or an instance to break it.";
}

/** @param explain Opens the invariants. */
export function Narration(props: NarrationProps & { explain: () => void }) {
  const { walker, frame, catalogue, explain } = props;
  const { trail: { variant, path }, story, steps, isEnding, told } = walker;
  const sentences = useMemo(() => steps.map(([, sentence]) => sentence), [steps]);
  const violated = violatedOf(frame?.lamps ?? []);
  const featured = violated.find(({ code }) => code === violatedBy(variant)) ??
    (told > 0 ? undefined : violated[0]);
  const mutant = catalogue.flatMap(({ mutants }) => mutants).find(({ name }) => name === variant);
  const remark = frame?.changes.join("; ") || mutant?.summary;
  return (
    <div class="told" role="status">
      <Room all={sentences} draw={(one) => <p class="sentence">{one}</p>}>
        <p class="sentence">{explained(sentenceOf(props))}</p>
      </Room>
      <p class="question">
        {isEnding && !variant && story?.weakening && (
          <>
            {explained(story.weakening.question)}{" "}
            <Button look="warning" action={walker.on}>{story.weakening.label}</Button>
          </>
        )}
        {featured && <Button look="warning" action={explain}>✕ Violated: {nameOf(featured)}
        </Button>}
        {told === 0 && frame?.loss && (
          <Button action={() => walker.show(path.slice(0, frame.loss!.committedAt))}>
            Back to the commit of {frame.loss.label}
          </Button>
        )}
        {!story && remark && <span class="changes" data-tip={remark}>{explained(remark)}</span>}
      </p>
    </div>
  );
}
