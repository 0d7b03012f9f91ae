/**
 * Transitions that no scope takes, each with the reason why the chart has the transition. An
 * unexercised part that is missing from this list is a bug in the model or in the scopes.
 *
 * @module
 */

/** A part of a chart that is never exercised. */
export interface Unexercised {
  readonly machine: string;
  /** The state, or the transition as `ChartCoverage` names it. */
  readonly part: string;
  readonly why: string;
}

/** The reason for a transition that is tested by `deno task simulate`, and by no search. */
export const ONLY_SIMULATED = "only the simulated cluster takes it";

/** The transitions of the storage machines that only the simulation reaches. */
const SIMULATED_PARTS: Readonly<Record<string, readonly string[]>> = {
  writer: [
    ...["tellRead", "tellFork [hasReached]"]
      .map((event) => `writer --${event}--> writer`),
    ...["submit", "trim"].map((event) => `open --${event}--> open`),
  ],
  segment: [
    ...["tellBaseline", "fork [hasForkPoint]", "inherit", "expire"]
      .map((event) => `online --${event}--> online`),
    ...["tellUndone [keepsRecord]", "hide [lacksHidden]"].map((event) =>
      `online --${event}--> online`
    ),
    "crashed --destroy--> destroyed",
  ],
};

/** Every part of the charts that no scope exercises. */
export const unexercised: readonly Unexercised[] = [
  ...Object.entries(SIMULATED_PARTS).flatMap(([machine, parts]) =>
    parts.map((part) => ({ machine, part, why: ONLY_SIMULATED }))
  ),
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
  ...["available", "stopped"].map((state) => ({
    machine: "database",
    part: `${state} --restore [mayBeOverwritten]--> ${state}`,
    why: "a restore makes a new volume: only a mutant passes the guard",
  })),
];
