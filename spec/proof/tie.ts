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
import type { LocalState } from "../../model/checker/mod.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  type PgId,
  type ProtocolStep,
  type SegmentId,
  type VolumeContext,
} from "../../model/mod.ts";
import { ActorFacts, recordsIn } from "./actor_facts.ts";
import { bit } from "./bits.ts";
import { type Binding, evaluatorOf, type World } from "./evaluate.ts";
import { FactSet } from "./fact_set.ts";
import { sortOf } from "./formula.ts";
import type { QuorumTable } from "./quorum_sets.ts";
import { QUORUMS_MEET, RULES, START, type Statement } from "./rules.ts";
import {
  type Change,
  type Horizon,
  horizonOf,
  quorumsIn,
  type SegmentState,
  segmentState,
  standstill,
  worldOf,
} from "./step_world.ts";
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
  configuration: {
    name: "one-configuration-per-epoch",
    says: "The memberships of a membership epoch never change.",
  },
  message: {
    name: "no-invented-messages",
    says: "A writer, a recovery or a group knows of a segment only what that segment has said.",
  },
  backtrack: {
    name: "backtrack-only-on-request",
    says: "A volume notes a backtrack, with its epoch and target, once for each request.",
  },
  disk: {
    name: "lost-disk-stays-lost",
    says: "A segment whose disk is destroyed takes no further part, also on a new, empty disk.",
  },
} as const;

/** All rules and assumptions that are checked on the steps of the machines. */
export const CHECKED: readonly Pick<Statement, "name" | "says">[] = [
  START,
  QUORUMS_MEET,
  ...Object.values(PRESUPPOSITIONS),
  ...RULES,
];

/** The name under which all checked steps are counted. */
export const COVERED = "covered";

/** The names under which steps are counted. */
export const COUNTED: readonly string[] = [COVERED, ...CHECKED.map(({ name }) => name)];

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
  /** The names of the rules whose premises were met, and {@link COVERED}. */
  readonly triggered: readonly string[];
  readonly broken?: BrokenRule;
}

/** Formats the values of a counterexample, printing each quorum as its segments. */
function bindingText(binding: Binding, { quorums }: Horizon): string {
  return Object.entries(binding).map(([name, value]) => {
    const quorum = sortOf(name) === "Quorum" && quorums[value as number];
    return `${name} = ${quorum ? `{${[...quorum].join(" ")}}` : value}`;
  }).join(", ");
}

function evaluateAll(statements: readonly Statement[], world: World, horizon: Horizon): StepResult {
  const triggered: string[] = [];
  for (const { name, formula } of statements) {
    const { isTriggered, counterexample } = evaluatorOf(formula)(world);
    if (isTriggered) triggered.push(name);
    if (counterexample) {
      const why = `false for ${bindingText(counterexample, horizon)}`;
      return { triggered, broken: { property: name, why } };
    }
  }
  return { triggered };
}

/** The other rules restrict only the state of a segment, which no other actor's step changes. */
const RULES_ON_NEW_FACTS = RULES.filter(({ formula }) => /\bnew\b/.test(formula));

const MESSAGE_FACTS = MESSAGES.map((word) => signatureOf(word).name);

/** Detects a step that adds a message fact for a segment other than the acting segment. */
function inventedMessage({ added }: Change, actor: string): BrokenRule | undefined {
  for (const [relation, facts] of added) {
    const invented = MESSAGE_FACTS.includes(relation) && facts.find(([n]) => n !== actor);
    if (!invented) continue;
    const why = `no message has told it ${relation}(${invented.join(", ")})`;
    return { property: PRESUPPOSITIONS.message.name, why };
  }
  return undefined;
}

/** Does a volume hear that its latest writer has stopped? A requested backtrack then begins. */
function isLatestSealed({ event, before }: ProtocolStep): boolean {
  return event.type === "sealed" && event.epoch === before.context.epoch;
}

/**
 * Detects a volume whose last backtrack is not the one that the operator has asked for. Its
 * recoveries would undo commits that no backtrack may undo.
 */
function strayBacktrack(step: ProtocolStep): BrokenRule | undefined {
  const { machine, event, before, after } = step;
  if (machine !== "volume") return undefined;
  const { epoch, rewind, requested }: VolumeContext = before.context;
  const stray = (why: string) => ({ property: PRESUPPOSITIONS.backtrack.name, why });
  if (event.type === "backtrack" && event.seenEpoch < (rewind?.epoch ?? 0)) {
    return stray(`it accepts a request from before its backtrack in epoch ${rewind!.epoch}`);
  }
  const textOf = (begun?: { epoch: Epoch; target: Lsn }, accepted?: Lsn) =>
    `${begun ? `a backtrack to LSN ${begun.target} in epoch ${begun.epoch}` : "no backtrack"} ` +
    `(last request: ${accepted === undefined ? "none" : `LSN ${accepted}`})`;
  const asked = textOf(
    isLatestSealed(step) ? { epoch: epoch + 1, target: requested! } : rewind,
    event.type === "backtrack" ? event.target : requested,
  );
  const noted = textOf(after.context.rewind, after.context.requested);
  if (noted === asked) return undefined;
  return stray(`it notes ${noted}, but the operator has asked for ${asked}`);
}

/** Detects a segment that goes online on another disk than the one that its group counts on. */
function returnedDisk({ machine, event, before, after }: ProtocolStep): BrokenRule | undefined {
  if (machine !== "segment" || !before.matches("empty") || after.matches("empty")) return undefined;
  const { disk } = before.context;
  const placed = event.type === "inherit"
    ? event.contents.disk
    : "disk" in event
    ? event.disk
    : disk;
  const why = `it goes online on the empty disk "${disk}", in place of "${placed}"`;
  return placed === disk ? undefined : { property: PRESUPPOSITIONS.disk.name, why };
}

/** Caches the quorum axiom, which depends only on the shape of the memberships. */
const quorumResults = new WeakMap<QuorumTable, StepResult>();

/** Checks the quorum axiom for one membership epoch of a group. */
function checkQuorums(history: VolumeHistory, g: PgId, c: Epoch): StepResult {
  const sets = history.quorumsOf(g, c)!;
  return quorumResults.getOrInsertComputed(sets.table, () => {
    const quorums = quorumsIn([sets], "writes", "oldWrites", "reads");
    const horizon = { groups: [g], memberships: [c], ...quorums };
    const side = { segments: {}, facts: new FactSet() };
    return evaluateAll([QUORUMS_MEET], worldOf(history, horizon, standstill(side)), horizon);
  });
}

/** Checks the quorums that a step brings in: the first of a new volume or a clone, or a proposal. */
function checkNewQuorums(step: ProtocolStep, history: VolumeHistory): StepResult[] {
  const { actor, machine, event, before } = step;
  if (machine === "volume") {
    const groups = before.matches("absent") ? history.groups : [];
    return groups.map((g) => checkQuorums(history, g, FIRST_EPOCH));
  }
  if (event.type !== "propose") return [];
  const g = history.groupOfActor(actor);
  return [checkQuorums(history, g, history.latestMembership(g))];
}

/** The facts that a step sends or creates, apart from those in the actor's next state. */
export function factsMadeBy(step: ProtocolStep, history: VolumeHistory): ActorFacts {
  const facts = new ActorFacts(history);
  for (const message of step.sent) facts.noteMessage(step.actor, message);
  facts.noteStep(step);
  return facts;
}

/** The acting segment before and after a step; no segments for the step of another actor. */
function segmentsOf(step: ProtocolStep, history: VolumeHistory): Record<SegmentId, SegmentState>[] {
  const { actor, machine, event, before, after } = step;
  if (machine !== "segment") return [{}, {}];
  // Only a fault destroys a disk. If a segment is emptied otherwise, its records count as dropped.
  const isDestroyed = before.value === "destroyed" || event.type === "destroy";
  return [
    { [actor]: segmentState(actor, before, history) },
    { [actor]: segmentState(actor, after, history, isDestroyed) },
  ];
}

function changeOf(step: ProtocolStep, history: VolumeHistory, decided: FactSet): Change {
  const { actor, machine, event } = step;
  const known = new ActorFacts(history);
  known.noteState(machine, actor, step.before);
  if (machine === "segment") known.noteOrder(actor, event);
  known.noteMessage(event.type === "ack" ? event.segment : event.from!, event);
  const facts = factsMadeBy(step, history);
  facts.noteState(machine, actor, step.after);
  facts.addAll(decided);
  const [before, after] = segmentsOf(step, history);
  return {
    before: { segments: before!, facts: known },
    after: { segments: after!, facts },
    added: facts.without(known, history.facts),
  };
}

/** The rules that a change could break. Every rule allows a step that changes no relation. */
function rulesConcerning({ before, after, added }: Change, actor: string): readonly Statement[] {
  const old = before.segments[actor];
  const now = Object.entries(after.segments[actor] ?? {});
  if (now.some(([field, value]) => old![field as keyof SegmentState] !== value)) return RULES;
  return added.size > 0 ? RULES_ON_NEW_FACTS : [];
}

function checkRules(step: ProtocolStep, history: VolumeHistory, change: Change): StepResult[] {
  const rules = rulesConcerning(change, step.actor);
  if (rules.length === 0) return [];
  const horizon = horizonOf(step, history);
  return [evaluateAll(rules, worldOf(history, horizon, change), horizon)];
}

/** Adds what an actor decides in a step to the history, and returns the facts of the decisions. */
function noteDecisions(history: VolumeHistory, step: ProtocolStep): FactSet {
  const { actor, machine, event, before, after } = step;
  // `backtrack-only-on-request` has checked that this target is the operator's.
  if (isLatestSealed(step)) {
    history.noteBacktrack(before.context.epoch + 1, before.context.requested);
  }
  if (event.type === "compute") history.forgetUnsent(before.context.epoch);
  if (event.type === "propose" && after.context.proposal !== before.context.proposal) {
    history.forgetUnadopted(history.groupOfActor(actor));
  }
  const decided = new FactSet();
  history.note(DECISIONS_OF[machine]?.(after) ?? {}, decided, actor);
  history.compare(recordsIn(machine, after.context));
  return decided;
}

/** Checks what a step changes against the rules, and adds its decisions to the history. */
function checkChange(step: ProtocolStep, history: VolumeHistory): StepResult {
  const decided = noteDecisions(history, step);
  const change = changeOf(step, history, decided);
  const results = [...checkNewQuorums(step, history), ...checkRules(step, history, change)];
  history.facts.addAll(decided);
  const triggered = [...ON_EVERY_STEP];
  for (const result of results) {
    for (const name of result.triggered) if (!triggered.includes(name)) triggered.push(name);
  }
  const broken = inventedMessage(change, step.actor) ?? results.find((one) => one.broken)?.broken;
  return broken ? { triggered, broken } : { triggered };
}

/** A segment that stays empty, or whose node returns, is destroyed or unused as far as the proof goes. */
const isWithoutDisk = ({ machine, after }: ProtocolStep) =>
  machine === "segment" && after.matches("empty");

/** Checks one step of an actor, and adds its decisions to the history. */
export function checkStep(history: VolumeHistory, step: ProtocolStep): StepResult {
  // Most steps only send a request, which is no fact of the proof.
  const isIdle = step.after === step.before && factsMadeBy(step, history).isEmpty ||
    isWithoutDisk(step);
  const result: StepResult = isIdle ? { triggered: ON_EVERY_STEP } : checkChange(step, history);
  const { conflict } = history;
  const broken = strayBacktrack(step) ?? returnedDisk(step) ?? result.broken ??
    (conflict && { property: PRESUPPOSITIONS[conflict.of].name, why: conflict.why });
  if (broken === undefined) return result;
  const why = `${step.actor} takes "${step.event.type}": ${broken.why}`;
  return { ...result, broken: { ...broken, why } };
}

/** An actor in its first state. */
export interface FirstState {
  readonly actor: string;
  readonly machine: string;
  readonly state: LocalState;
}

/**
 * Checks the first state of a volume.
 *
 * @param inherited For a clone, the facts of the steps in which its segments took their contents.
 */
export function checkStart(
  history: VolumeHistory,
  actors: readonly FirstState[],
  inherited = new FactSet(),
): StepResult {
  const facts = new ActorFacts(history);
  facts.addAll(inherited);
  const segments: Record<SegmentId, SegmentState> = {};
  for (const { actor, machine, state } of actors) {
    history.note(DECISIONS_OF[machine]?.(state) ?? {}, history.facts, actor);
    facts.noteState(machine, actor, state);
    if (machine !== "segment") continue;
    segments[actor] = segmentState(actor, state, history);
    facts.add("truncated", [actor, FIRST_EPOCH], bit(state.context.truncationEpoch));
  }
  // A GC point is also past the annulled LSNs below it, which are not records.
  facts.delete("skippable", [], history.annulledIn(history.firstEpoch));
  const { groups } = history;
  const { quorums } = quorumsIn(
    groups.map((g) => history.quorumsOf(g, FIRST_EPOCH)),
    "writes",
    "reads",
  );
  const memberships = [FIRST_EPOCH, FIRST_EPOCH + 1];
  const horizon = { groups, memberships, quorums, segments: Object.keys(segments) };
  return evaluateAll([START], worldOf(history, horizon, standstill({ segments, facts })), horizon);
}
