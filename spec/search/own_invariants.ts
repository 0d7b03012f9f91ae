/**
 * What a search needs in order to check a user's own invariants.
 *
 * A search visits each state once, and memoizes each check on the state that the check reads. The
 * built-in invariants are written and tested for that. A user's invariant may name a segment, ask
 * about the past or keep variables, so it gets a system without shortcuts, and is tested first.
 *
 * @module
 */
import { Random, randomWalk, type Transition } from "../../checker/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import type { Subjects } from "../monitor/facts.ts";
import type { Check } from "../monitor/invariant.ts";
import {
  each,
  type Facts,
  type Finding,
  type Invariant,
  isFalse,
  Monitor,
  Unknown,
} from "../monitor/mod.ts";
import { StateFacts, type Summary } from "../monitor/state_facts.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";

type PartOf<Subject> = Subject extends (name: string) => infer Part ? Part : Subject;

/** The questions that a state of the model answers without the path that has led to the state. */
const STATE_QUESTIONS: { readonly [N in keyof Subjects]?: readonly (keyof PartOf<Subjects[N]>)[] } =
  {
    log: [
      "tip",
      "position",
      "record",
      "commitRecordOf",
      "versionOf",
      "lastCommit",
      "isCpl",
      "each",
    ],
    groups: ["names", "segments", "each", "get", "homeOf"],
    disk: ["holds", "held"],
    durability: ["isDurable", "firstNotDurable"],
    points: ["current"],
    faults: ["isCrashed", "isAzDown"],
    instances: ["writer"],
    recoveries: ["epoch"],
    epochs: ["current"],
    lifecycle: ["status"],
  };

/** Returns the same facts, but calls `reject` with the name of a question that needs the path. */
export function stateQuestionsOnly(facts: Facts, reject: (question: string) => never): Facts {
  const restricted = (subject: string, part: object, questions: readonly PropertyKey[]) =>
    new Proxy(part, {
      get(_, question) {
        if (!questions.includes(question)) reject(`facts.${subject}.${String(question)}`);
        const answer = Reflect.get(part, question);
        return typeof answer === "function" ? answer.bind(part) : answer;
      },
    });
  return new Proxy(facts, {
    get(_, subject: string) {
      if (subject === "after") return facts.after.bind(facts);
      if (subject === "line") return restricted(subject, facts.line, ["event", "position"]);
      const part = Reflect.get(facts, subject);
      if (part === undefined) return undefined;
      const questions = STATE_QUESTIONS[subject as keyof Subjects] ?? reject(`facts.${subject}`);
      if (typeof part !== "function") return restricted(subject, part, questions);
      return (name?: string) => restricted(subject, part.call(facts, name), questions);
    },
  });
}

/**
 * The same system without two shortcuts that only suit the built-in invariants: symmetry reduction,
 * and summaries of disks that omit the records above the LSN of the checked event.
 */
export function withoutShortcuts(system: ObservableSystem): ObservableSystem {
  return { ...system, symmetry: [], summary: (state) => withWholeDisks(system.summary(state)) };
}

function withWholeDisks(summary: Summary): Summary {
  const { disk } = summary;
  if (disk === undefined) return summary;
  return {
    ...summary,
    disk: (segment, volume, line) => disk(segment, volume, { ...line, position: undefined }),
  };
}

/** The number of random walks on which an invariant is tested before a search. */
const WALKS = 50;
const STEPS_PER_WALK = 60;

/**
 * Checks an invariant on the traces of random walks, and then on their states in reverse order. The
 * findings differ if the invariant depends on the path to a state, or on its own earlier calls.
 *
 * @returns An event whose findings differ, as a line of a trace.
 */
export function findDisagreement(
  system: ObservableSystem,
  invariant: Invariant,
): string | undefined {
  const random = new Random(1);
  const checked = Array.from({ length: WALKS }, () => random.take(STEPS_PER_WALK))
    .flatMap((walk) => checkTraceOf(system, randomWalk(system, walk), invariant));
  const facts = new StateFacts(headerOf(system));
  for (const { step, events, finding } of checked.toReversed()) {
    const event = events.at(-1)!;
    const check = (invariant.checks as Record<string, Check>)[event.kind]!;
    const inState = each(facts.at(system.summary(step.before), events), (at) => check(at, event));
    if (nameOf(inState) !== nameOf(finding)) return print(event);
  }
  return undefined;
}

/** The finding on the last of `events`, which are the first events of a step. */
interface CheckedEvent {
  readonly step: Transition;
  readonly events: readonly TraceEvent[];
  readonly finding: Finding;
}

function checkTraceOf(
  system: ObservableSystem,
  path: readonly Transition[],
  invariant: Invariant,
): CheckedEvent[] {
  const findings: Finding[] = [];
  const monitor = new Monitor([invariant], { onFinding: (_, finding) => findings.push(finding) });
  const findingOn = (event: TraceEvent) => {
    monitor.take({ event, line: 0, text: "" });
    return each(findings.splice(0), (finding) => finding);
  };
  headerOf(system).forEach(findingOn);
  const checked: CheckedEvent[] = [];
  for (const step of path) {
    const events = system.eventsOf(step);
    for (const [nth, event] of events.entries()) {
      const finding = findingOn(event);
      if (!(event.kind in invariant.checks)) continue;
      checked.push({ step, events: events.slice(0, nth + 1), finding });
    }
  }
  return checked;
}

function nameOf(finding: Finding): "violated" | "unknown" | "holds" | "not triggered" {
  if (isFalse(finding)) return "violated";
  if (finding instanceof Unknown) return "unknown";
  return finding ? "holds" : "not triggered";
}
