/**
 * One node in a run: its inputs, its timers, its clocks and its disk.
 *
 * @module
 */
import {
  type CallId,
  ContractError,
  type EffectOf,
  type NodeEffect,
  type NodeInput,
  type PlacedNode,
} from "../api/contract.ts";
import type { Stepper } from "../hosts/host.ts";
import type { DueCall } from "./clock.ts";
import { SimulatedDisk } from "./disk.ts";
import { RunPoint, seedFor } from "./points.ts";
import type { RunContext } from "./context.ts";

/** The parts of a run that take a node's effects. */
interface ProcessContext extends RunContext {
  readonly network: { send(sender: NodeProcess, effect: EffectOf<"send">): void };
  readonly clients: { takeReply(from: NodeProcess, effect: EffectOf<"reply">): void };
  readonly faults: { restartSoon(node: NodeProcess): void };
}

/** The wall clock at the start of a run: 2030-01-01. Unit: milliseconds since 1970. */
const EPOCH = Date.UTC(2030, 0);

export class NodeProcess implements Stepper {
  readonly name: string;
  isUp = false;
  isPaused = false;
  /** Counts the crashes. What an earlier life has begun has no effect. */
  life = 0;
  generation = 0;
  disk = new SimulatedDisk();
  /** The inputs that have arrived, oldest first. */
  inbox: NodeInput[] = [];
  lastInput: NodeInput | undefined;
  #isBlocked = false;
  readonly #timers = new Map<CallId, DueCall>();
  readonly #points = { write: new Map<string, RunPoint>(), sync: new Map<string, RunPoint>() };
  /** The node's clock shows `base + rate * time`. Its wall clock and uptime differ from that by offsets. */
  #clock = { base: 0, rate: 1, wall: EPOCH, started: 0 };

  constructor(readonly run: ProcessContext, readonly place: PlacedNode, readonly index: number) {
    this.name = place.name;
  }

  get canStep(): boolean {
    return this.inbox.length > 0 && !this.isPaused && !this.#isBlocked;
  }

  get #ticks(): number {
    return this.#clock.base + this.#clock.rate * this.run.clock.now;
  }

  get now(): number {
    return this.#clock.wall + this.#ticks;
  }

  get uptime(): number {
    return this.#ticks - this.#clock.started;
  }

  stepClock(ms: number): void {
    this.#clock.wall += ms;
  }

  setClockRate(rate: number): void {
    this.#clock = { ...this.#clock, rate, base: this.#ticks - rate * this.run.clock.now };
  }

  start(): void {
    const { place: node, generation, run: { store: { nodes }, settings } } = this;
    const seed = seedFor(settings.seed, `${this.name} ${this.life}`) >>> 0;
    this.isUp = true;
    this.#clock.started = this.#ticks;
    this.inbox.push({ kind: "start", node, nodes, files: this.disk.files, seed, generation });
  }

  stop(): void {
    this.isUp = this.isPaused = this.#isBlocked = false;
    this.life++;
    this.inbox = [];
    for (const alarm of this.#timers.values()) alarm.act = undefined;
    this.#timers.clear();
  }

  /** Takes the next input. */
  nextInput(): NodeInput {
    const input = this.lastInput = this.inbox.shift()!;
    if (input.kind === "timer") this.#timers.delete(input.id);
    return input;
  }

  /** Applies the effects of a step in order, until the node crashes or waits for a sync. */
  apply(effects: readonly NodeEffect[], from = 0): void {
    try {
      this.#applyFrom(effects, from);
    } catch (error) {
      if (error instanceof ContractError) error.node = this.name;
      throw error;
    }
  }

  #applyFrom(effects: readonly NodeEffect[], from: number): void {
    const { life, run } = this;
    for (let nth = from; nth < effects.length && life === this.life && !run.checks.failure; nth++) {
      const effect = effects[nth]!;
      if (effect.kind === "sync" && effect.id === undefined) {
        return this.#syncAndGoOn(effect, () => this.apply(effects, nth + 1));
      }
      this.#applyOne(effect);
    }
  }

  #applyOne(effect: NodeEffect): void {
    const { run } = this;
    switch (effect.kind) {
      case "send":
        return run.network.send(this, effect);
      case "timer":
        return this.#setTimer(effect);
      case "cancel":
        return this.#cancel(effect.id);
      case "append":
      case "replace":
        return this.#write(effect);
      case "sync":
        return this.#sync(effect, (ok) => this.inbox.push({ kind: "synced", id: effect.id!, ok }));
      case "reply":
        return run.clients.takeReply(this, effect);
      case "record":
        return run.checks.record(effect.line, this.name);
      case "throw":
        return run.checks.noteThrow(`${this.name} has thrown ${effect.error}`);
    }
  }

  #setTimer({ id, ms }: EffectOf<"timer">): void {
    if (!(ms >= 0)) throw new ContractError(`a timer needs a number of milliseconds, not ${ms}`);
    this.#cancel(id);
    const fire = () => this.inbox.push({ kind: "timer", id });
    this.#timers.set(id, this.run.clock.after(ms / this.#clock.rate, fire));
  }

  #cancel(id: CallId): void {
    const alarm = this.#timers.get(id);
    if (alarm === undefined) return;
    alarm.act = undefined;
    this.#timers.delete(id);
    if (alarm.at > this.run.clock.now) return;
    this.inbox = this.inbox.filter((input) => input.kind !== "timer" || input.id !== id);
  }

  #pointOf(kind: "write" | "sync", file: string): RunPoint {
    return this.#points[kind].getOrInsertComputed(file, () => {
      if (typeof file !== "string") throw new ContractError("a write or a sync needs a file name");
      return new RunPoint(
        kind,
        `${this.name} ${kind}s ${file}`,
        [this.name],
        this.run.settings.seed,
      );
    });
  }

  #write(effect: EffectOf<"append" | "replace">): void {
    this.run.reach(this.#pointOf("write", effect.file));
    if (!this.isUp) return;
    this.disk.write(effect);
    this.run.story?.writes(this.name, effect);
  }

  #syncAndGoOn(effect: EffectOf<"sync">, goOn: () => void): void {
    this.#isBlocked = true;
    this.#sync({ ...effect, mayFail: false }, () => {
      this.#isBlocked = false;
      goOn();
    });
  }

  #sync({ file, mayFail }: EffectOf<"sync">, done: (ok: boolean) => void): void {
    const { run, life, disk } = this;
    const point = this.#pointOf("sync", file);
    const fate = run.reach(point);
    const upTo = disk.writes;
    run.clock.after(fate?.do === "slow-sync" ? fate.ms : point.spread(run.syncMs), () => {
      if (life !== this.life) return;
      const ok = fate?.do !== "fail-sync";
      run.story?.tell(this.name, ok ? `has synced ${file}` : `fails to sync ${file}`);
      if (ok) disk.sync(file, upTo);
      else disk.drop(file, mayFail ? upTo : Infinity);
      if (ok || mayFail) done(ok);
      else run.faults.restartSoon(this);
    });
  }
}
