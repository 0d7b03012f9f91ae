/**
 * The tie between the proof and the machines: checks that a step of one actor obeys the rules.
 *
 * A rule is evaluated on what the actor knows: its own state, the message that it receives, the
 * messages that it sends, and the decisions of the volume. A message that the actor has not
 * received counts as not sent. This is sound because rules only require that a message was sent,
 * never that it was not.
 *
 * @module
 */
import type { ActorStep, LocalState } from "../../checker/mod.ts";
import type { SegmentContext, SegmentId } from "../../model/mod.ts";
import { ActorFacts, heldIn, logOf, recordsIn, stateBefore } from "./actor_facts.ts";
import { type Binding, evaluatorOf, type Value, type World } from "./evaluate.ts";
import { FactSet } from "./fact_set.ts";
import { QUORUMS_MEET, RULES, START, type Statement } from "./rules.ts";
import { MESSAGES, signatureOf } from "./vocabulary.ts";
import { DECISIONS_OF, type VolumeHistory } from "./volume_history.ts";

/**
 * Assumptions that are built into the proof's vocabulary and have no formula. They are checked too.
 */
export const PRESUPPOSITIONS = {
  record: {
    name: "one-record-per-lsn",
    says: "A writer gives an LSN to one record only, and nobody changes that record.",
  },
  mtr: {
    name: "whole-mini-transactions",
    says: "A writer gives LSNs to all records of a mini-transaction at once.",
  },
  truncation: {
    name: "one-truncation-per-epoch",
    says: "An epoch has one recovery, which sends the truncation that it has computed.",
  },
  message: {
    name: "no-invented-messages",
    says: "A writer or a recovery knows of a segment only what that segment has said.",
  },
} as const;

/** All rules and assumptions that are checked on the steps of the machines. */
export const CHECKED: readonly Pick<Statement, "name" | "says">[] = [
  START,
  QUORUMS_MEET,
  ...Object.values(PRESUPPOSITIONS),
  ...RULES,
];

/** The counter names for the steps that the proof covers, and for the steps that it does not. */
export const COVERED = "covered";
export const UNCOVERED = "uncovered";

/** The names under which steps are counted. */
export const COUNTED: readonly string[] = [COVERED, UNCOVERED, ...CHECKED.map(({ name }) => name)];

const ON_EVERY_STEP = [COVERED, ...Object.values(PRESUPPOSITIONS).map(({ name }) => name)];

/** A rule that a step breaks. */
export interface BrokenRule {
  /** The name of the rule. */
  readonly property: string;
  /** The actor, its event, and the values for which the rule is false. */
  readonly why: string;
}

/** The result of checking the rules on one step. */
export interface StepResult {
  /** The names of the rules whose premises were met, and {@link COVERED} or {@link UNCOVERED}. */
  readonly triggered: readonly string[];
  readonly broken?: BrokenRule;
}

type Relations = Readonly<Record<string, (...values: never[]) => boolean>>;

/** The fixed relations. A quorum is represented by its index in the list of quorums. */
function fixedRelations(history: VolumeHistory): Relations {
  return {
    inWriteQuorum: (n: SegmentId, w: number) => history.layout.write[w]!.has(n),
    inReadQuorum: (n: SegmentId, r: number) => history.layout.read[r]!.has(n),
    stores: (n: SegmentId, x: number) => history.stores(n, x),
    needs: (x: number, y: number) => history.needs(x, y),
    withinLal: (x: number, v: number) => x - v <= history.lal,
    annuls: (e: number, x: number) => history.annuls(e, x),
    reserves: (e: number, x: number) => history.reserves(e, x),
    inherits: (e: number, x: number) => history.inherits(e, x),
    rewinds: (b: number, x: number) => history.rewinds(b, x),
  };
}

/** A segment at one moment. */
interface SegmentState {
  readonly context: SegmentContext;
  readonly isLost: boolean;
}

/**
 * The state relations of some segments. All relations are false for other segments, so no rule can
 * depend on them.
 */
function stateRelations(segments: Readonly<Record<SegmentId, SegmentState>>): Relations {
  const held = new Map(Object.entries(segments).map(([n, one]) => [n, heldIn(logOf(one.context))]));
  return {
    rejects: (n: SegmentId, e: number) => n in segments && segments[n]!.context.epoch > e,
    knowsAtMost: (n: SegmentId, t: number) =>
      n in segments && segments[n]!.context.truncationEpoch <= t,
    holds: (n: SegmentId, x: number) => held.get(n)?.(x) ?? false,
    lost: (n: SegmentId) => segments[n]?.isLost ?? false,
  };
}

/** The state before or after a step: the segments, and the facts that are known then. */
interface Side {
  readonly segments: Readonly<Record<SegmentId, SegmentState>>;
  readonly facts: FactSet;
}

function worldOf(history: VolumeHistory, before: Side, after: Side): World {
  const { epochs, lsns, layout: { write, read, groupOfSegment } } = history;
  const fixed = fixedRelations(history);
  const states = [before, after].map((side) => stateRelations(side.segments));
  const added = after.facts.without(history.facts, before.facts);
  return {
    domains: {
      Segment: [...groupOfSegment.keys()],
      Epoch: epochs,
      Lsn: lsns,
      WriteQuorum: [...write.keys()],
      ReadQuorum: [...read.keys()],
    },
    isTrue(relation, values, isAfter) {
      const test = fixed[relation] ?? states[Number(isAfter)]![relation];
      if (test) return test(...values as never[]);
      return history.facts.has(relation, values) || before.facts.has(relation, values) ||
        isAfter && after.facts.has(relation, values);
    },
    added: (relation) => added.get(relation) ?? [],
  };
}

/** Formats the values of a counterexample, printing each quorum as its segments. */
function bindingText(binding: Binding, { layout }: VolumeHistory): string {
  const valueText = (name: string, value: Value) => {
    const quorum = { w: layout.write, r: layout.read }[name]?.[value as number];
    return quorum ? `{${[...quorum].join(" ")}}` : value;
  };
  return Object.entries(binding).map(([name, value]) => `${name} = ${valueText(name, value)}`)
    .join(", ");
}

function evaluateAll(
  statements: readonly Statement[],
  world: World,
  history: VolumeHistory,
): StepResult {
  const triggered: string[] = [];
  for (const { name, formula } of statements) {
    const { isTriggered, counterexample } = evaluatorOf(formula)(world);
    if (isTriggered) triggered.push(name);
    if (counterexample) {
      return {
        triggered,
        broken: { property: name, why: `false for ${bindingText(counterexample, history)}` },
      };
    }
  }
  return { triggered };
}

const MESSAGE_FACTS = MESSAGES.map((word) => signatureOf(word).name);

/** Detects a step that adds a message fact for a segment other than the acting segment. */
function inventedMessage(world: World, actor: string): BrokenRule | undefined {
  const [invented] = MESSAGE_FACTS.flatMap((relation) =>
    world.added(relation).filter(([n]) => n !== actor).map((values) =>
      `${relation}(${values.join(", ")})`
    )
  );
  return invented === undefined
    ? undefined
    : { property: PRESUPPOSITIONS.message.name, why: `no message has told it ${invented}` };
}

/**
 * Caches the quorum axiom, which depends only on the groups and takes seconds for two groups of
 * six.
 */
const quorumResults = new WeakMap<object, StepResult>();

/** Checks the quorum axiom in the step that places the groups. */
function checkQuorums({ event }: ActorStep, world: World, history: VolumeHistory): StepResult {
  if (event.type !== "create") return { triggered: [] };
  const oneOfEachGroup = { ...world.domains, Lsn: [...history.layout.groups.keys()] };
  const result = quorumResults.get(history.layout) ??
    evaluateAll([QUORUMS_MEET], { ...world, domains: oneOfEachGroup }, history);
  quorumResults.set(history.layout, result);
  return result;
}

function sidesOf(step: ActorStep, history: VolumeHistory): [before: Side, after: Side] {
  const { actor, machine, event, sent } = step;
  const sides = [stateBefore(step), step.after.context].map((context, i) => {
    // Only a `destroy` event may lose a disk. If a segment enters `destroyed` on another event, its
    // records count as dropped.
    const isLost = step.before.matches("destroyed") || i === 1 && event.type === "destroy";
    const facts = new ActorFacts(history);
    facts.noteState(machine, actor, context);
    return { segments: machine === "segment" ? { [actor]: { context, isLost } } : {}, facts };
  });
  const before = sides[0]!;
  const after = sides[1]!;
  before.facts.noteMessage((event["segment"] ?? event["from"]) as SegmentId, event);
  for (const message of sent) after.facts.noteMessage(actor, message);
  after.facts.noteStep(step);
  return [before, after];
}

/** Checks one step of an actor, and adds its decisions to the history. */
export function checkStep(history: VolumeHistory, step: ActorStep): StepResult {
  const decided = new FactSet();
  history.note(DECISIONS_OF[step.machine]?.(step.after) ?? {}, decided);
  if (!history.isCovered) return { triggered: [UNCOVERED] };
  const [before, after] = sidesOf(step, history);
  after.facts.addAll(decided);
  const world = worldOf(history, before, after);
  const assumed = checkQuorums(step, world, history);
  const rules = evaluateAll(RULES, world, history);
  const triggered = [...ON_EVERY_STEP, ...assumed.triggered, ...rules.triggered];
  history.compare(recordsIn(step.machine, step.after.context));
  const { conflict } = history;
  const broken = inventedMessage(world, step.actor) ?? assumed.broken ?? rules.broken ??
    (conflict && { property: PRESUPPOSITIONS[conflict.of].name, why: conflict.why });
  history.facts.addAll(decided);
  const where = `${step.actor} takes "${step.event.type}"`;
  return { triggered, ...broken && { broken: { ...broken, why: `${where}: ${broken.why}` } } };
}

/** An actor in its first state. */
export interface FirstState {
  readonly actor: string;
  readonly machine: string;
  readonly state: LocalState;
}

/** Checks the first state of a new volume. */
export function checkStart(history: VolumeHistory, actors: readonly FirstState[]): StepResult {
  const facts = new ActorFacts(history);
  const segments: Record<SegmentId, SegmentState> = {};
  for (const { actor, machine, state } of actors) {
    history.note(DECISIONS_OF[machine]?.(state) ?? {}, history.facts);
    facts.noteState(machine, actor, state.context);
    if (machine === "segment") segments[actor] = { context: state.context, isLost: false };
  }
  const world = worldOf(history, { segments, facts }, { segments, facts });
  const domains = { ...world.domains, Segment: Object.keys(segments) };
  return evaluateAll([START], { ...world, domains }, history);
}
