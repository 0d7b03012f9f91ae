/**
 * Checks invariants on a trace, event by event, and gives the verdicts. Reading the trace and
 * printing the verdicts is left to the caller.
 *
 * @module
 */
import type { EventKind, TraceEvent } from "../traces/mod.ts";
import { applyEvent } from "./apply.ts";
import { assumptionsOf } from "./assumptions.ts";
import { type Doubt, doubtAbout } from "./doubts.ts";
import {
  ELECTED_TOO_FAR_BACK,
  OLD_RECORDS,
  ONLY_OLD_RECORDS,
  restsOnForgotten,
} from "./forgetting.ts";
import { hintAt } from "./hints.ts";
import { isLateEvent } from "./history.ts";
import { type Invariant, type Needs, needsAreMet, type Violation } from "./invariant.ts";
import { noteTerms } from "./recovery/elections.ts";
import { hasLsn, nameRecords } from "./recovery/record_names.ts";
import { readingWith } from "./recovery/readings.ts";
import { View } from "./view.ts";
import { EMPTY_SOURCE } from "./view_parts.ts";

/** The first violation of an invariant. */
export interface FirstViolation {
  readonly invariant: Invariant;
  /** The line of the event that violates it. */
  readonly line: number;
  readonly event: TraceEvent;
  /** Why it is a violation. */
  readonly violation: Violation;
  /** What would excuse it: a flag or event that the recorder left out, or clocks that differ more. */
  readonly unless?: string;
}

/** What a trace shows about one invariant. */
export interface Verdict {
  readonly invariant: Invariant;
  /** `unjudged`: the trace does not show the events that it needs, or never put it to the test. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /** How many checks it passed. */
  readonly checks: number;
  /** How many events violated it. */
  readonly violations: number;
  /** The first of them. */
  readonly found?: FirstViolation;
  /** Why it is unjudged. */
  readonly unjudged?: string;
  /** Is it unjudged because it may be violated, by something that the trace does not tell? */
  readonly inDoubt?: true;
  /** What the verdict takes for granted, because the trace does not show it. */
  readonly leansOn?: readonly string[];
  /** The kinds of events that it needs and the trace does not show; absent where it shows all. */
  readonly lacks?: Needs;
  /** The kinds that it would judge then, that the trace has, and that no other invariant judged. */
  readonly unread?: readonly EventKind[];
}

interface InvariantResult {
  readonly invariant: Invariant;
  /** That of the invariant. Invariants differ in shape, so it is slow to look up there. */
  readonly check: Invariant["check"];
  checks: number;
  violations: number;
  /** Did a check ask for a record that is forgotten? */
  hasMissedRecords: boolean;
  /** Its first violations: a later line may put one in doubt, and the next then stands. */
  suspects: Suspect[];
}

interface Suspect {
  readonly found: FirstViolation;
  /** May it be no violation after all? */
  readonly doubt: Doubt | undefined;
}

/** Limit on the suspects of one invariant. Where all are in doubt, the last gives way to one that stands. */
const MAX_SUSPECTS = 4;

const stands = ({ doubt }: Suspect) => doubt?.() === undefined;

/** The first violation that stands, or else the first of all. */
function firstOf({ suspects }: InvariantResult): Suspect | undefined {
  return suspects.find(stands) ?? suspects[0];
}

/** Checks invariants on a trace, event by event. */
export class TraceChecker {
  /** The view of the events that name no volume. */
  readonly view: View;
  /** How many checks were passed so far, by all invariants together. */
  checks = 0;
  readonly #ownView: readonly View[];
  readonly #results: readonly InvariantResult[];
  /** The suspects of all invariants, in the order in which they were found. */
  readonly #suspects = new Map<Suspect, InvariantResult>();
  /** Events that name a volume have a view each. */
  readonly #views = new Map<string, View>();
  /** Did a volume that was deleted since have a record that ends a mini-transaction? */
  #knewCpls = false;
  readonly #header: TraceEvent[] = [];
  readonly #shown = new Set<string>();
  #declared: Set<string> | undefined;
  /** Does a verdict depend on whether the log has terms, though the trace does not say? */
  #isInDoubt = false;
  /** The events of `view`, from which another reading is built; undefined once they are too many. */
  #past: TraceEvent[] | undefined = [];
  #byKind: ReadonlyMap<string, readonly InvariantResult[]>;

  /** Checks these invariants, from an empty view or from a given one. */
  constructor(invariants: readonly Invariant[], view: View = new View()) {
    this.view = view;
    this.#ownView = [view];
    this.#results = invariants.map((invariant) => ({
      invariant,
      check: invariant.check,
      checks: 0,
      violations: 0,
      hasMissedRecords: false,
      suspects: [],
    }));
    this.#byKind = this.#resultsByKind();
  }

  /** Takes the next event: checks it against the view, and then applies it. */
  take(event: TraceEvent, line: number): void {
    const views = this.#viewsFor(event);
    for (const view of views) {
      noteTerms(view, event);
      if (view.terms?.areUsed) this.#addReadings(view, event);
      if (!view.terms?.areUsed && !isLateEvent(view, event)) view.timely = event;
      this.#check(view, event, line);
      applyEvent(view, event);
      if (view.reading !== undefined) view.reading.line ??= line;
    }
    this.#note(event, views);
  }

  /** Would an event violate an invariant if it were the next one? */
  wouldViolate(event: TraceEvent): boolean {
    const asked = this.#byKind.get(event.kind) ?? [];
    return this.#viewsFor(event).some((view) => {
      // The event has not happened: no reading may remember it as a violation.
      const readings = view.reading &&
        [view, ...view.reading.others].map(({ reading }) => reading!);
      const before = readings?.map(({ violated }) => new Set(violated));
      const isWrong = asked.some(({ invariant }) =>
        typeof invariant.check(view, event) !== "number"
      );
      readings?.forEach((reading, i) => reading.violated = before![i]!);
      // Nor may its records keep their names: they were given before its term was looked at.
      for (const each of [view, ...view.reading?.others ?? []]) each.named = undefined;
      return isWrong;
    });
  }

  /** Takes the next event without a check. */
  follow(event: TraceEvent): void {
    const views = this.#viewsFor(event);
    for (const view of views) {
      noteTerms(view, event);
      if (view.terms?.areUsed) this.#addReadings(view, event);
      applyEvent(view, event);
    }
    this.#note(event, views);
  }

  /** Adds a view for each other record that the event may mean, in any reading. */
  #addReadings(view: View, event: TraceEvent): void {
    nameRecords(view, event);
    const first = view.reading;
    if (first === undefined) return;
    const views = [view, ...first.others];
    for (const each of views) {
      noteTerms(each, event);
      nameRecords(each, event);
      for (const choices of each.reading!.untried.splice(0)) {
        if (view !== this.view || this.#past === undefined || views.length === MAX_READINGS) {
          if (event.kind === "recovery") first.assumesLatest = each.reading!.assumesLatest = true;
          else first.isAbandoned = true;
          continue;
        }
        const other = new View(undefined, view.limits);
        other.writesHexLsns = view.writesHexLsns;
        other.reading = readingWith(choices, each.reading!.violated);
        for (const earlier of this.#past) applyEvent(other, earlier);
        views.push(other);
        first.others.push(other);
      }
    }
    if (first.isAbandoned) first.others.length = 0;
  }

  /** The views of the volumes that an event concerns. */
  #viewsFor(event: TraceEvent): readonly View[] {
    // A restore belongs to the volume that it is made of.
    const restored = event.kind === "restore" && this.#views.has(event.of) ? event.of : undefined;
    const volume = event.volume ?? restored;
    if (volume !== undefined) return [this.viewOf(volume)];
    if (this.#views.size === 0 || !KINDS_ABOUT_ALL_VOLUMES.has(event.kind)) return this.#ownView;
    return [this.view, ...this.#views.values()];
  }

  #note(event: TraceEvent, views: readonly View[]): void {
    if (views[0] === this.view) {
      const { reading } = this.view;
      if (reading !== undefined) { for (const other of reading.others) applyEvent(other, event); }
      if (this.#past?.push(event) === MAX_REPLAYED_EVENTS) this.#past = undefined;
    }
    const { kind } = event;
    if (kind === "delete-volume") this.#dropView(event.name);
    this.#shown.add(kind);
    if (HEADER_KINDS.has(kind)) this.#takeHeader(event);
  }

  /** The view of one volume of several. */
  viewOf(volume: string): View {
    const known = this.#views.get(volume);
    if (known !== undefined) return known;
    const { clones, faults } = this.view;
    const source = {
      ...EMPTY_SOURCE,
      faults: () => faults.facts(),
      volumes: () => this.view.volumes,
    };
    const view = new View(source, { clones });
    view.writesHexLsns = this.view.writesHexLsns;
    for (const event of this.#header) applyEvent(view, event);
    this.#views.set(volume, view);
    return view;
  }

  /** The first violation of each invariant that the trace can show so far, in the order of lines. */
  get violations(): readonly FirstViolation[] {
    return this.#firstSuspects().filter(stands).map(({ found }) => found);
  }

  /** The invariants that are violated unless something unrecorded sets them right: why, by code. */
  get doubts(): ReadonlyMap<string, string> {
    return new Map(
      this.#firstSuspects().flatMap((suspect) => {
        const why = doubtText(suspect);
        return why === undefined ? [] : [[suspect.found.invariant.code, why]];
      }),
    );
  }

  #firstSuspects(): Suspect[] {
    return [...this.#suspects].flatMap(([suspect, result]) =>
      suspect === firstOf(result) && this.#lacking(result.invariant).length === 0 ? suspect : []
    );
  }

  /** The verdicts, in the order of the invariants. */
  finish(): Verdict[] {
    return this.#results.map((result) => this.#verdict(result));
  }

  /** A deleted volume is not looked at any more; its name may be given again. */
  #dropView(volume: string): void {
    this.#knewCpls ||= this.#views.get(volume)?.log.knowsCpls ?? false;
    this.#views.delete(volume);
  }

  #check(view: View, event: TraceEvent, line: number): void {
    const { log } = view;
    for (const result of this.#byKind.get(event.kind) ?? []) {
      const { invariant, check } = result;
      const { misses } = log;
      const finding = check(view, event);
      if (log.misses !== misses) result.hasMissedRecords = true;
      if (typeof finding === "number") {
        result.checks += finding;
        this.checks += finding;
      } else {
        result.violations++;
        this.#suspect(result, view, { invariant, line, event, violation: finding });
      }
    }
    if (view.terms?.isInDoubt) this.#beginDoubt();
  }

  #suspect(result: InvariantResult, view: View, found: FirstViolation): void {
    const { invariant, event, violation: { needsNoTerms } } = found;
    const isFull = result.suspects.length >= MAX_SUSPECTS;
    if (isFull && result.suspects.some(stands)) return;
    const doubt = needsNoTerms ? undefined : doubtAbout(invariant, view, event);
    if (isFull && doubt?.()) return;
    const unless = needsNoTerms ? undefined : hintAt(invariant, view, event);
    const suspect = { found: { ...found, ...unless && { unless } }, doubt };
    if (isFull) this.#suspects.delete(result.suspects.pop()!);
    result.suspects.push(suspect);
    this.#suspects.set(suspect, result);
  }

  /**
   * Withdraws violations about recoveries: with terms, those recoveries may have been valid
   * elections.
   */
  #beginDoubt(): void {
    if (this.#isInDoubt) return;
    this.#isInDoubt = true;
    for (const result of this.#results) {
      const { assumesNewLsns, needs } = result.invariant;
      if (!assumesNewLsns || !needs.some((kinds) => kinds.includes("recovery"))) continue;
      result.suspects = [];
      result.violations = 0;
    }
  }

  #takeHeader(event: TraceEvent): void {
    if (event.volume === undefined) this.#header.push(event);
    if (event.kind !== "declares") return;
    this.#declared = new Set([...this.#declared ?? [], ...event.kinds]);
    this.#byKind = this.#resultsByKind();
  }

  /** Leaves out invariants that the declared kinds cannot show. */
  #resultsByKind(): ReadonlyMap<string, readonly InvariantResult[]> {
    const shown = this.#declared && [...this.#declared, ...KINDS_ALWAYS_DECLARED] as EventKind[];
    const lists = new Map<string, InvariantResult[]>();
    for (const result of this.#results) {
      const { on, needs } = result.invariant;
      if (shown !== undefined && !needsAreMet(needs, shown)) continue;
      for (const kind of on) lists.set(kind, [...lists.get(kind) ?? [], result]);
    }
    return lists;
  }

  /** The kinds that an invariant needs and the trace does not show. */
  #lacking({ needs }: Invariant): Needs {
    const isShown = (kind: EventKind) =>
      this.#declared === undefined || KINDS_ALWAYS_DECLARED.has(kind)
        ? this.#shown.has(kind)
        : this.#declared.has(kind);
    return needs.filter((kinds) => !kinds.some(isShown));
  }

  #verdict(result: InvariantResult): Verdict {
    const { invariant, hasMissedRecords, checks, violations } = result;
    const counts = { checks, violations };
    const lacks = this.#lacking(invariant);
    if (lacks.length > 0) {
      const unjudged = this.#whyNotShown(lacks[0]!);
      const unread = this.#unreadBy(invariant);
      const none = { invariant, checks: 0, violations: 0, verdict: "unjudged" } as const;
      return { ...none, unjudged, lacks, ...unread.length > 0 && { unread } };
    }
    const leansOn = assumptionsOf(invariant, this.#allViews());
    const inDoubt = { invariant, ...counts, verdict: "unjudged", inDoubt: true } as const;
    const first = firstOf(result);
    const why = first && doubtText(first);
    if (why !== undefined) return { ...inDoubt, violations: 0, unjudged: why };
    if (first) return { invariant, ...counts, verdict: "violated", found: first.found, leansOn };
    if (invariant.assumesNewLsns && this.#isInDoubt) {
      return { ...inDoubt, unjudged: TERMS_NOT_TOLD };
    }
    let hasMissed = hasMissedRecords;
    for (const view of this.#allViews()) {
      const { misses } = view.log;
      const unjudged = (view.reading && whyAmbiguous(invariant, view)) ??
        invariant.whyInDoubt?.(view);
      if (unjudged !== undefined) return { ...inDoubt, unjudged };
      hasMissed ||= view.log.misses !== misses || restsOnForgotten(invariant, view);
    }
    if (hasMissed) leansOn.push(OLD_RECORDS);
    if (counts.checks > 0) return { invariant, ...counts, verdict: "holds", leansOn };
    const unjudged = hasMissed ? ONLY_OLD_RECORDS : this.#whyNeverChecked(invariant);
    return { invariant, ...counts, verdict: "unjudged", unjudged };
  }

  #unreadBy({ on, needs }: Invariant): EventKind[] {
    const isJudged = (kind: EventKind) =>
      this.#results.some(({ invariant: other }) =>
        [other.on, ...other.needs].some((kinds) => kinds.includes(kind)) &&
        this.#lacking(other).length === 0
      );
    return needs.flat().filter((kind) =>
      on.includes(kind) && this.#shown.has(kind) && !KINDS_NEVER_UNREAD.has(kind) && !isJudged(kind)
    );
  }

  #allViews(): View[] {
    return [this.view, ...this.#views.values()];
  }

  #whyNotShown(kinds: readonly EventKind[]): string {
    const undeclared = kinds.filter((kind) => this.#shown.has(kind));
    return undeclared.length === 0
      ? `the trace does not show ${kinds.join(" or ")}`
      : `the trace does not declare ${undeclared.join(" or ")} in its declares line`;
  }

  #whyNeverChecked({ on, needs, whyUnjudged }: Invariant): string {
    const shown = on.filter((kind) => this.#shown.has(kind));
    const reason = this.#allViews().map((view) => whyUnjudged?.(view))
      .find((each) => each !== undefined);
    if (reason !== undefined) return reason;
    // Where no VDL is announced, it is computed from the records that end a mini-transaction.
    const needsCpls = needs.some((kinds) => kinds.includes("vdl") && kinds.includes("write")) &&
      !this.view.isVisible("vdl");
    const knowsCpls = this.#knewCpls || this.#allViews().some(({ log }) => log.knowsCpls);
    if (shown.length > 0 && needsCpls && !knowsCpls) {
      return "no record is marked `cpl`, so VDL is unknown";
    }
    return shown.length === 0
      ? `the trace has no ${on.join(" or ")}`
      : `no ${shown.join(" or ")} of the trace put it to the test`;
  }
}

function doubtText({ found, doubt }: Suspect): string | undefined {
  const why = doubt?.();
  return why && `line ${found.line} violates it unless ${why}`;
}

/** Why an invariant that some reading does not violate cannot be said to hold in all. */
function whyAmbiguous({ code, on, whyInDoubt }: Invariant, view: View): string | undefined {
  const { others, isAbandoned, line } = view.reading!;
  const isOpen = isAbandoned && on.some(hasLsn) ||
    [view, ...others].some(({ reading }) => reading!.violated.has(code)) ||
    !whyInDoubt?.(view) && others.some((other) => whyInDoubt?.(other));
  if (!isOpen) return undefined;
  if (isAbandoned && view.log.wentBackToForgotten) return ELECTED_TOO_FAR_BACK;
  return `it depends on which of several records with one LSN a new leader has, first at line ${line}: ` +
    "write the term of each record as its `vepoch`, and a `recovery` line for each election, with " +
    "the leader's copy as `by`";
}

/** Limits on the time and the memory that an ambiguous trace takes. */
const MAX_READINGS = 32;
const MAX_REPLAYED_EVENTS = 10_000;

const TERMS_NOT_TOLD =
  "it depends on whether a new leader may reuse LSNs: if so, write `terms` in the `trace` " +
  "line; if not, write a `lal` line";

/** Header lines, which hold for the volumes that are named later, too. */
const HEADER_KINDS: ReadonlySet<string> = new Set<EventKind>(["trace", "declares", "setting"]);

/** Events that concern every volume unless they name one: a node or an AZ may serve several. */
const KINDS_ABOUT_ALL_VOLUMES: ReadonlySet<string> = new Set<EventKind>([
  ...["crash", "restart", "freeze", "thaw", "disk-loss"] as const,
  ...["az-down", "az-up", "partition", "heal", "end"] as const,
]);

/** Kinds that count as shown when they occur, declared or not. */
const KINDS_ALWAYS_DECLARED: ReadonlySet<string> = new Set<EventKind>([
  ...["group", "lal", "instance", "size-limit", "clone-limit"] as const,
  ...["backtrack-window", "cluster", "disks", "lag-limit", "capacity-range", "end"] as const,
]);

/** L11 reads `receive` where it is shown, without needing it; `end` says nothing by itself. */
const KINDS_NEVER_UNREAD: ReadonlySet<string> = new Set<EventKind>(["receive", "end"]);
