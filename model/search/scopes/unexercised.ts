/**
 * The parts of the charts that no scope exercises: those that are left to the simulator, and those
 * that nothing takes, each with the reason why the chart has the part. Any other unexercised part is
 * a bug in the model or in the scopes.
 *
 * @module
 */

/**
 * The events, guards and states that are left to the simulator, by machine. A scope has no timers,
 * because any request may arrive at any time. It loses every rejection, and sends a baseline in
 * one piece.
 */
export const ONLY_SIMULATED: Readonly<Record<string, string>> = {
  volume: "raiseEpoch forked locate exit isPinned rewound sealed resend lease",
  writer: "poll rejected learningMembers confirm checkingEpoch awaitingDurability " +
    "close resend compact probe timeout",
  segment: "digest hide expire receive checkEpoch isOutdated poll compact " +
    "isGcHeld hydrate",
  layers: "occupy",
  recovery: "rejected start lacksLastMark resend probe timeout",
  failover: "raised ready exit heartbeat failOver suspecting resend timeout",
  watchdog: "learn reachesWriteQuorums overdue",
  replica: "configure located rejected close skip tellRead isForView promote " +
    "resend poll probe timeout lease",
  membership: "tellStatus resend timeout",
  archiver: "left retire learn backlog deleteSnapshot always probe",
  restore: "restored refused timeout placed resend",
};

/** The words of {@link ONLY_SIMULATED} that occur in the name of a state or a transition. */
export function simulatedWordsIn(machine: string, part: string): string[] {
  const words = ONLY_SIMULATED[machine]?.split(" ") ?? [];
  return part.split(/\W+/).filter((word) => words.includes(word));
}

/** The known reason why no scope exercises a part of a chart. */
export function whyUnexercised(machine: string, part: string): string | undefined {
  const listed = unexercised.find((one) => one.machine === machine && one.part === part);
  if (listed !== undefined) return listed.why;
  return simulatedWordsIn(machine, part).length > 0 ? "the simulator takes it" : undefined;
}

/** A part of a chart that is never exercised. */
export interface Unexercised {
  readonly machine: string;
  /** The state, or the transition as `ChartCoverage` names it. */
  readonly part: string;
  readonly why: string;
}

/** Every part of the charts that neither a scope nor the simulator exercises. */
export const unexercised: readonly Unexercised[] = [
  ...[
    "lose [isWriter]--> promoting",
    "lose [isReader]--> suspecting",
    "attach [isMissing]--> suspecting",
    "retier [isOtherTier]--> suspecting",
    "pointWriter [isWriterElsewhere]--> suspecting",
    "pointCustom [isCustomElsewhere]--> suspecting",
  ].map((transition) => ({
    machine: "failover",
    part: `suspecting --${transition}`,
    why: "only the simulator has timeouts, and it gives these events to no suspecting machine",
  })),
  ...[
    "replacing --timeout [hasHopelessChange]--> watching",
    "draining --timeout--> watching",
    "draining --exit--> draining",
    "draining --heartbeat--> draining",
    "draining --diskLost [hadDisk]--> gathering",
    "draining --status [isNoOlderStatus]--> draining",
    "gathering --exit--> gathering",
  ].map((part) => ({
    machine: "controlPlane",
    part,
    why: "the simulator has spares at once, so the state ends early; a real cluster may wait in it",
  })),
  {
    machine: "recovery",
    part: "repairing --timeout [isStuck]--> closed",
    why:
      "only in the real cluster can a record's bytes be lost between an answer and its write-back",
  },
  {
    machine: "volume",
    part: "available --tellMarks--> available",
    why: "only the real cluster's operator asks for the marks",
  },
  ...["resend", "located", "close"].map((event) => ({
    machine: "replica",
    part: `crashed --${event}--> crashed`,
    why:
      "only the simulator sends the event, and it starts a new replica in place of a crashed one",
  })),
  ...["modify [mayBeChanged]", "add [mayBeChanged]"].map((event) => ({
    machine: "lifecycle",
    part: `stopped --${event}--> stopped`,
    why: "nothing is changed while a cluster is stopped: only a mutant passes the guard",
  })),
  {
    machine: "shard",
    part: "locked --timeOut [mayAbortAlone]--> free",
    why: "a shard waits for the decision however long it takes: only a mutant passes the guard",
  },
  {
    machine: "lifecycle",
    part: "stopped --sevenDays--> stopped",
    why: "after seven days a cluster is started: only a mutant fails the guard before it",
  },
  {
    machine: "lifecycle",
    part: "inaccessible-encryption-credentials --start [mayBeDecrypted]--> starting",
    why: "nothing is decrypted without its key: only a mutant passes the guard",
  },
  {
    machine: "restore",
    part: "absent --restore--> refused",
    why: "a scope leaves out a restore that is refused, and the simulator uses no name twice",
  },
];
