/**
 * The generator of schedules. A run draws a few subjects and some of their verbs, and mixes their episodes
 * with free walks. Few verbs make a run repeat one fault many times. Source: Groce et al., "Swarm Testing",
 * ISSTA 2012.
 *
 * @module
 */
import { Draft, inWeightedOrder, type Move, type Pace, type Pause } from "../steps/draft.ts";
import { partsOf, type Schedule, type Step, stepText } from "../schedule/step.ts";
import { commitStep, repairAll, walk } from "../steps/walk.ts";
import type { Subject } from "../steps/subject.ts";
import { Random } from "../../../model/checker/mod.ts";
import type { Store } from "../api/adapter.ts";
import type { StepTable } from "../steps/table.ts";
import { hasMechanism } from "../schedule/mechanisms.ts";

/** The weights with which the generator draws one kind of schedule. */
export interface Profile {
  /** The subjects that a run has in any case, with all their verbs. */
  readonly subjects?: readonly string[];
  /** The range of the number of further subjects. */
  readonly others: readonly [least: number, most: number];
  /** Replaces the weights of subjects, verbs and episodes, by their names. 0 leaves one out. */
  readonly weights: Readonly<Record<string, number>>;
  /** The share of the rounds that are a walk, and not an episode. */
  readonly walks: number;
  readonly pace: Pace;
  /** The pauses between two rounds. */
  readonly rests: readonly Pause[];
  /** The number of rounds. Each begins and ends with all nodes in service. */
  readonly rounds: number;
  /** Adds the first steps, which set the clients up. */
  open(draft: Draft): void;
}

/** What one schedule is drawn from. */
export interface Recipe {
  readonly table: StepTable;
  readonly profile: Profile;
  /**
   * The seed that a scenario's runs share, and the index of this run among them. Successive runs
   * take the subjects in turn, so that a few runs cover all subjects.
   */
  readonly series: { readonly seed: number; readonly nth: number };
  /** The subject that the run is about, and the actions of which its first round has one. */
  readonly lead?: { readonly subject: Subject; readonly about: readonly string[] };
}

/** A schedule, and the names of the subjects that it was drawn from. */
export interface DrawnSchedule {
  readonly steps: Schedule;
  readonly subjects: readonly string[];
}

/** The factor by which a run prefers the verbs and episodes of its leading subject. */
const LEAD = 3;

/** The chance that a run has each fault or operation of a subject that it has drawn. */
const SHARE_OF_VERBS = 0.6;

/** The most moves of a walk. */
const LONGEST_WALK = 10;

/** How many rounds are drawn for the leading subject before it counts as impossible on a store. */
const TRIES_OF_LEAD = 12;

const hasFaults = ({ verbs }: Subject) => verbs.some(({ move }) => move?.kind === "fault");

/** Draws the subjects of a run. One of them has faults, if the store takes any. */
function drawSubjects(recipe: Recipe, store: Store, random: Random): Subject[] {
  const { table, profile, lead, series } = recipe;
  const { subjects: fixed = [], others: [least, most], weights } = profile;
  const isAvailable = ({ about, mechanism }: Subject) =>
    about.some((action) => table.whyUnavailable(action, store) === undefined) &&
    (mechanism !== "failover" || hasMechanism(store, mechanism));
  const given = table.subjects.filter((one) =>
    one === lead?.subject || one.about.length === 0 || fixed.includes(one.name) && isAvailable(one)
  );
  const candidates = table.subjects.filter((one) => !given.includes(one) && isAvailable(one))
    .map((subject) => ({ subject, weight: weights[subject.name] ?? 1 }));
  // Each pass through the subjects has its own order, so that they meet in other groups.
  const taken = series.nth * least;
  const pass = Math.floor(taken / Math.max(1, candidates.length));
  const order = inWeightedOrder(candidates, new Random(series.seed + pass));
  const others = order.map((_, i) => order[(taken + i) % order.length]!.subject);
  const drawn = [...given, ...others.slice(0, least + random.next() % (most - least + 1))];
  return drawn.some(hasFaults) ? drawn : [...drawn, ...others.filter(hasFaults).slice(0, 1)];
}

/** The verbs of a subject that a store has, as moves. */
function movesOf(subject: Subject, { table, profile, lead }: Recipe, store: Store): Move[] {
  return subject.verbs.flatMap(({ name, move }) => {
    if (move === undefined || table.whyUnavailable(name, store) !== undefined) return [];
    const { kind, weight = 1, draw: drawArguments = () => ({}) } = move;
    const factor = subject === lead?.subject && kind !== "background" ? LEAD : 1;
    const draw = (draft: Draft) => {
      const drawn = drawArguments(draft);
      return drawn && { do: name, ...drawn };
    };
    return { name, kind, weight: factor * (profile.weights[name] ?? weight), draw };
  }).filter(({ weight }) => weight > 0);
}

/** Draws the moves of a run. Every run has all repairs, because an episode may begin any fault. */
function drawMoves(subjects: readonly Subject[], recipe: Recipe, store: Store, random: Random) {
  return recipe.table.subjects.flatMap((subject) => {
    const all = movesOf(subject, recipe, store);
    if (!subjects.includes(subject)) return all.filter(({ kind }) => kind === "repair");
    if (recipe.profile.subjects?.includes(subject.name)) return all;
    const faults = inWeightedOrder(all.filter(({ kind }) => kind === "fault"), random);
    const omitted = faults.slice(1).filter(() => random.fraction() >= SHARE_OF_VERBS);
    return all.filter((move) => !omitted.includes(move));
  });
}

/** The episodes of some subjects, each once, with their weights in a run. */
function episodesOf(subjects: readonly Subject[], { profile, lead }: Recipe) {
  return [...new Set(subjects.flatMap(({ episodes = [] }) => episodes))].map((episode) => {
    const factor = lead?.subject.episodes?.includes(episode) ? LEAD : 1;
    return { ...episode, weight: factor * (profile.weights[episode.name] ?? episode.weight ?? 1) };
  });
}

/** Returns the test whether the store supports a step, and the profile has not left it out. */
function supportIn({ table, profile: { weights } }: Recipe, store: Store): (step: Step) => boolean {
  const isLeftOut = ({ do: verb, operation }: Step) =>
    weights[verb] === 0 || weights[`${verb}:${operation}`] === 0;
  // A soak of hours asks about the same steps a million times.
  const answers = new Map<string, boolean>();
  return (step) => {
    const text = stepText(step);
    const isSupported = answers.get(text) ??
      (table.whyUnsupported([step], store) === undefined && !partsOf(step).some(isLeftOut));
    answers.set(text, isSupported);
    return isSupported;
  };
}

/** Adds the steps of `draw` as one round: after a rest, and with a repair of all nodes at its end. */
function addRound(
  draft: Draft,
  { rests }: Profile,
  moves: readonly Move[],
  draw: () => void,
): void {
  draft.background = moves.filter(({ kind, weight }) =>
    kind === "background" && draft.chance(weight)
  )
    .flatMap((move) => move.draw(draft) ?? []);
  draft.pause(rests);
  // A fault often comes directly after an acknowledgement, of which only the writer knows.
  if (draft.steps.at(-1)?.do !== "commit" && draft.chance(0.5)) {
    draft.add(commitStep(1));
  }
  draw();
  repairAll(draft);
}

/** Adds an episode of the leading subject, or one of its faults or operations alone. */
function addLead(draft: Draft, recipe: Recipe, isByEpisode: boolean): void {
  const { subject, about } = recipe.lead!;
  if (isByEpisode && draft.addEpisode(episodesOf([subject], recipe))) return;
  const isWanted = ({ name }: Move) => about.includes(name);
  if (draft.add(draft.propose("operation", isWanted) ?? draft.propose("fault", isWanted))) {
    draft.pause();
  }
}

/** Draws a schedule. Returns undefined if no step of the leading subject is possible on the store. */
export function drawSchedule(
  recipe: Recipe,
  store: Store,
  seed: number,
): DrawnSchedule | undefined {
  const { table, profile, lead } = recipe;
  const random = new Random(seed);
  const subjects = drawSubjects(recipe, store, random);
  const moves = drawMoves(subjects, recipe, store, random);
  const episodes = episodesOf(subjects, recipe);
  const isSupported = supportIn(recipe, store);
  const draft = new Draft(store, random, { moves, episodes, pace: profile.pace, isSupported });
  profile.open(draft);
  const opening = draft.steps.length;
  const hasLead = () =>
    table.actionsIn(draft.steps.slice(opening)).some((action) => lead!.about.includes(action));
  let rounds = 0;
  for (; lead !== undefined && !hasLead(); rounds++) {
    if (rounds === TRIES_OF_LEAD) return undefined;
    addRound(draft, profile, [], () => addLead(draft, recipe, rounds % 2 === 0));
  }
  for (; rounds < profile.rounds; rounds++) {
    addRound(draft, profile, moves, () => {
      const isEpisode = !draft.chance(profile.walks) && draft.addEpisode();
      if (!isEpisode) walk(draft, 1 + draft.upTo(LONGEST_WALK - 1));
    });
  }
  const names = subjects.filter(({ about }) => about.length > 0).map(({ name }) => name);
  return { steps: draft.steps, subjects: names };
}
