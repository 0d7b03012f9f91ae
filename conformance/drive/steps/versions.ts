/**
 * Changes between a store's older and newer version. A run with such steps begins on the older version. A
 * version may refuse data that it cannot read: the operator then gives the node the other version. A change
 * counts only if the node has reported its version both before and after that change.
 *
 * @module
 */
import { kills } from "../../../spec/history/mod.ts";
import type { Store } from "../api/adapter.ts";
import { crash } from "../faults/of_nodes.ts";
import type { Nodes } from "../run/nodes.ts";
import type { Operator } from "../run/operator.ts";
import type { OperatorSession } from "../run/session.ts";
import { impossible, type Miss, type MissedStep, missOf } from "../schedule/miss.ts";
import { ALL, type NodeSet } from "../schedule/node_sets.ts";
import {
  partsOf,
  type Schedule,
  type Step,
  type StepArguments,
  stepText,
} from "../schedule/step.ts";
import { isAlone, whyNoRequest } from "../schedule/support.ts";
import type { Draft, Episode } from "./draft.ts";
import { proposeFault } from "./faults.ts";
import { type Subject, type Verb, verb } from "./subject.ts";
import { meanwhile, repairAll } from "./walk.ts";

const REQUEST = "set-version";
const QUESTION = "get-version";

/** The verbs that lead to the older and to the newer version, in the order of a store's `versions`. */
const DIRECTIONS = ["downgrade", "upgrade"] as const;

/** What a run counts besides its steps: each node that got the other version because it was stuck. */
const REFUSAL = "refused-version";

/** The connections of a library, which can run different versions. Empty for any other store. */
function connectionsOf({ batches: isLibrary, connections }: Store): string[] {
  return isLibrary && connections ? ["c1", "c2"] : [];
}

/** A node's change of version. */
interface Change {
  readonly step: Step;
  /** Why the node's version before the change is not certain, if it is not. */
  readonly doubt: string | undefined;
}

/** The versions of one run. */
class Versions {
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  readonly #store: Store;
  /** The versions of each node that has changed: one, or one for each connection of a library. */
  readonly #present = new Map<string, readonly string[]>();
  /** For each node, the versions that it may still get if it is stuck. Each change fills this again. */
  readonly #untried = new Map<string, string[]>();
  /** Each node's last change, while it is counted. */
  readonly #lastChange = new Map<string, Change>();
  /** The nodes that have not reported their present versions, each with the reason. */
  readonly #unconfirmed = new Map<string, string>();
  readonly #misses: MissedStep[];

  constructor({ session, nodes, misses }: Operator) {
    this.#misses = misses;
    this.#session = session;
    this.#nodes = nodes;
    this.#store = session.connection.store;
  }

  #versionsOf(node: string): readonly string[] {
    const count = Math.max(1, connectionsOf(this.#store).length);
    return this.#present.get(node) ?? Array(count).fill(this.#store.versions[0]);
  }

  /** Asks the nodes for their first versions, if a schedule changes any. */
  async begin(steps: Schedule): Promise<void> {
    if (!steps.flatMap(partsOf).some((step) => DIRECTIONS.some((name) => name === step.do))) return;
    for (const node of this.#nodes.layout.all) this.#expectReportOf(node);
    await this.#awaitReports();
  }

  /** Gives the nodes a last chance to report their versions. */
  async finish(): Promise<void> {
    await this.#awaitReports();
    for (const node of this.#lastChange.keys()) this.#discountIfUnreported(node);
  }

  #expectReportOf(node: string): void {
    this.#unconfirmed.set(node, whyNoRequest(QUESTION, this.#store) ?? `${node} has not run since`);
  }

  async #awaitReports(): Promise<void> {
    await this.#session.retry(() => this.#session.timeout, () => this.askForReports());
  }

  /** Asks the nodes in service for the versions that they have not reported. Returns true if none is left. */
  async askForReports(): Promise<boolean> {
    if (this.#unconfirmed.size === 0 || !this.#session.connection.can(QUESTION)) return true;
    const { outOfService } = this.#session.health;
    const nodes = [...this.#unconfirmed.keys()].filter((node) => !outOfService.has(node));
    for (const node of nodes) {
      const doubt = await this.#doubtOfReport(node);
      if (doubt === undefined) this.#unconfirmed.delete(node);
      else this.#unconfirmed.set(node, doubt);
    }
    return nodes.every((node) => !this.#unconfirmed.has(node));
  }

  async #doubtOfReport(node: string): Promise<string | undefined> {
    for (const [i, wanted] of this.#versionsOf(node).entries()) {
      const connection = connectionsOf(this.#store)[i];
      const reply = await this.#session.ask(QUESTION, { node, ...connection && { connection } });
      if (reply.outcome !== "ok") return `${node} reported no version: ${missOf(reply)!.reason}`;
      if (reply.version !== wanted) {
        return `${node} reported "${reply.version}" in place of "${wanted}"`;
      }
    }
    return undefined;
  }

  /** A store that ignores its version loses nothing by a change, so an unreported change shows nothing. */
  #discountIfUnreported(node: string): void {
    const { step, doubt = this.#unconfirmed.get(node) } = this.#lastChange.get(node) ?? {};
    if (step === undefined || doubt === undefined) return;
    this.#discount(node);
    const reason = `the running version is not confirmed: ${doubt}`;
    this.#misses.push({ kind: "unknown", reason, step, actions: [step.do], wasPromised: false });
  }

  /** Gives the named nodes that are down another version, for their next start. */
  async change(step: Step): Promise<Miss | undefined> {
    const { do: name, on = ALL, connection } = step;
    const { versions, canDowngrade } = this.#store;
    const version = versions[DIRECTIONS.findIndex((one) => one === name)]!;
    const named = await this.#nodes.select(on);
    const nodes = named.filter((node) => this.#session.health.dead.has(node));
    if (nodes.length === 0) return impossible("no such node is down");
    for (const node of nodes) {
      const before = this.#versionsOf(node).join();
      const miss = await this.#set(node, version, connection);
      if (miss !== undefined) return miss;
      if (this.#versionsOf(node).join() === before) continue;
      this.#discountIfUnreported(node);
      this.#session.count(name);
      this.#lastChange.set(node, { step, doubt: this.#unconfirmed.get(node) });
      this.#expectReportOf(node);
    }
    // A node that has not changed may refuse what the changed nodes write.
    const allowed = versions.slice(canDowngrade ? 0 : 1).reverse();
    for (const node of this.#nodes.layout.all) {
      const present = this.#versionsOf(node);
      this.#untried.set(node, allowed.filter((one) => present.some((own) => own !== one)));
    }
    return undefined;
  }

  async #set(node: string, version: string, connection?: string): Promise<Miss | undefined> {
    const reply = await this.#session.act(REQUEST, {
      node,
      version,
      ...connection && { connection },
    });
    if (reply.outcome !== "ok") return missOf(reply);
    const connections = connectionsOf(this.#store);
    const isChanged = (i: number) => connection === undefined || connection === connections[i];
    this.#present.set(node, this.#versionsOf(node).map((own, i) => isChanged(i) ? version : own));
    return undefined;
  }

  /**
   * Gives another version to each node that refuses to start. Returns true if there was any.
   *
   * @param isStuck True if the store has made no progress. A store of one node then refuses also by failing
   * its requests, but not by being slow.
   */
  async replaceRefused(isStuck: boolean): Promise<boolean> {
    const candidates = [...this.#untried].filter(([, versions]) => versions.length > 0);
    if (candidates.length === 0) return false;
    const { connection, recorder, health } = this.#session;
    const { faulty, dead, removed, erased } = health;
    const exits = await this.#session.exits();
    const failsRequests = isStuck && isAlone(this.#store) && !recorder.answers.isSilent;
    const isRefusing = (node: string) => {
      // A removed node has its own reason to refuse, until it is wiped.
      const isRetired = removed.has(node) && !erased.has(node);
      const fault = faulty.get(node);
      const isMeantToRun = !dead.has(node) && !isRetired && kills(fault?.effect ?? "death");
      // A fault may explain an exit, so only a store that is stuck blames the version then.
      const hasOtherReason = fault || health.shaken.has(node) || health.impaired.has(node);
      // An adapter without `inspect` shows a refusal only by a restart that fails.
      const hasExited = connection.can("inspect") ? exits.has(node) : fault !== undefined;
      return isMeantToRun && (isStuck || !hasOtherReason) && (hasExited || failsRequests);
    };
    const refusing = candidates.filter(([node]) => isRefusing(node));
    const nodes = refusing.map(([node]) => node);
    for (const [node, untried] of refusing) {
      if (!faulty.has(node)) await this.#nodes.harm(crash, [node]);
      await this.#set(node, untried.shift()!);
      this.#expectReportOf(node);
      // A refused change has not happened, so a version that never starts cannot pass its scenario.
      this.#discount(node);
      this.#session.count(REFUSAL);
    }
    if (nodes.length > 0) await this.#nodes.heal(nodes);
    return nodes.length > 0;
  }

  /** Takes a node's last change out of the run's counts. */
  #discount(node: string): void {
    const { happened } = this.#session;
    const name = this.#lastChange.get(node)?.step.do;
    this.#lastChange.delete(node);
    if (name === undefined) return;
    happened.set(name, happened.get(name)! - 1);
    if (happened.get(name) === 0) happened.delete(name);
  }
}

function verbOfChange(name: typeof DIRECTIONS[number], version: string): Verb {
  return verb({
    name,
    title: name,
    request: REQUEST,
    isAnnounced: true,
    isLikeFault: true,
    takes: ["connection?", "on?"],
    example: `${name} node2`,
    meaning:
      `a node that is down, or \`c1\` or \`c2\` of a library, next starts the ${version} version`,
    whyUnavailable: ({ versions, canDowngrade }) =>
      name === "downgrade" && versions.length > 0 && !canDowngrade
        ? "the store declares that it cannot downgrade"
        : undefined,
    whyUnsupported: ({ connection }, store) =>
      connection === undefined || connectionsOf(store).includes(connection)
        ? undefined
        : `the store is no library with the connection ${connection}`,
    inWords: ({ connection }, nodes) =>
      `Install the ${version} version for ${connection ?? nodes}.`,
    take: (step, operator) => operator.stateOf(Versions).change(step),
  });
}

/** The parts of a store that change one at a time. An AZ includes its nodes without data. */
function partsOfStore({ store, layout }: Draft): StepArguments[] {
  const connections = connectionsOf(store).map((connection) => ({ connection }));
  if (connections.length > 0) return connections;
  const unit = layout.all.length > layout.storage.length ? "az" : "node";
  return layout.setsOf(unit).map((on) => ({ on }));
}

/** The parts of a store that have the newer version in a draft, each as the text of its upgrade. */
class DrawnUpgrades {
  readonly texts = new Set<string>();
}

/** Adds a clean close or a kill. Returns false if the nodes can have neither now. */
function stop(draft: Draft, on: NodeSet): boolean {
  const preferred = draft.chance(0.4) ? "close" : proposeFault(draft, "death")?.do;
  return [preferred ?? crash.name, crash.name].some((fault) => draft.add({ do: fault, on }));
}

/** Changes the parts one at a time, in any order, and may stop with two versions at work. */
function roll(draft: Draft, name: typeof DIRECTIONS[number]): void {
  const { texts } = draft.stateOf(DrawnUpgrades);
  const textOf = (part: StepArguments) => stepText({ do: "upgrade", ...part });
  const isDue = (part: StepArguments) => texts.has(textOf(part)) === (name === "downgrade");
  while (draft.isPossible({ do: name })) {
    const part = draft.pick(partsOfStore(draft).filter(isDue));
    if (part === undefined) return;
    const on = part.on ?? ALL;
    // The faults of other nodes may last through the change.
    if (!draft.isTolerated || draft.chance(0.5)) repairAll(draft);
    if (!stop(draft, on)) return;
    draft.add({ do: name, ...part }, { do: "heal", on });
    if (name === "upgrade") texts.add(textOf(part));
    else texts.delete(textOf(part));
    if (draft.chance(0.5)) draft.pause();
    meanwhile(draft);
    if (draft.chance(0.2)) return;
  }
}

const ROLLING_CHANGE: Episode = {
  name: "rolling-upgrade",
  summary:
    "One node or connection after another is closed or killed, and starts the newer version. Some then go back.",
  weight: 2,
  draw(draft) {
    roll(draft, "upgrade");
    if (draft.chance(0.7)) roll(draft, "downgrade");
  },
};

export const VERSIONS: Subject = {
  name: "versions",
  summary: "upgrades and downgrades",
  mechanism: "ordered commit",
  about: ["upgrade"],
  verbs: [verbOfChange("upgrade", "newer"), verbOfChange("downgrade", "older")],
  actions: [{ name: REFUSAL, title: "refused version", request: REQUEST, isCause: false }],
  episodes: [ROLLING_CHANGE],
  rescue: (operator) => operator.stateOf(Versions).replaceRefused(true),
  begin: (operator, steps) => operator.stateOf(Versions).begin(steps),
  async afterStep(operator) {
    // A cluster commits without a node that has opened its port and then exited.
    await operator.stateOf(Versions).replaceRefused(false);
    await operator.stateOf(Versions).askForReports();
  },
  finish: (operator) => operator.stateOf(Versions).finish(),
};
