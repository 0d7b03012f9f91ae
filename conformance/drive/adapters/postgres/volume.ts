/**
 * A volume of the `postgres` adapter: a primary, its standbys and a WAL archive. This file is the
 * operator that PostgreSQL lacks. It decides who is promoted, and rebuilds the other nodes.
 *
 * Only `transact` may overlap with another call.
 *
 * @module
 */
import { readdir, rm } from "node:fs/promises";
import { lsnOf } from "../../../../traces/mod.ts";
import { PORT, USER } from "../../../postgres/connections.ts";
import { makeServerFolder, runProgram } from "../../../postgres/server.ts";
import { Timeouts } from "../../../runtime/processes.ts";
import type { Reply, Requests } from "../../protocol/protocol.ts";
import { copy, Node, type Settings, type Site } from "./node.ts";

/** The choices on which the safety of a volume depends. */
export interface Configuration {
  /** How many nodes hold a commit before it is acknowledged, the primary included. */
  readonly copies: number;
  /** The value of `synchronous_commit`. */
  readonly commit: "on" | "local";
  /** Which standby a failover promotes. */
  readonly promote: "most advanced" | "least advanced";
  /** The timeline that a point-in-time recovery follows. */
  readonly timeline: "of the mark" | "latest";
}

/** A point in the WAL. An LSN alone is ambiguous, because timelines reuse LSNs. */
interface Mark {
  readonly timeline: number;
  readonly lsn: string;
}

/** A request was rejected without effect, and may be repeated. */
export class NotNow extends Error {
  override readonly name = "NotNow";
}

/** Any three of six nodes include one of the four that hold a commit. */
const READ_QUORUM = 3;

/** A statement that sets a mark. Its commit waits until a quorum has stored the mark. */
const MARK = `SELECT pg_logical_emit_message(true, 'mark', '') || ' ' ||
  left(pg_walfile_name(pg_current_wal_lsn()), 8) AS result`;

/**
 * Selects the end of a standby's WAL. Returns no row until the standby has replayed its local WAL.
 */
const END_OF_WAL = `SELECT greatest(received, pg_last_wal_replay_lsn()) AS lsn
  FROM pg_last_wal_receive_lsn() AS received WHERE received IS NOT NULL`;

/** A volume on one node or on six. */
export class Volume {
  readonly nodes: readonly Node[];
  /** The node that most recently became the primary. It may be down. */
  writer: Node;
  readonly #site: Site;
  readonly #configuration: Configuration;
  readonly #settings: Settings;
  readonly #archive: string;
  readonly #marks = new Map<string, Mark>();
  /** The base backup from which every mark is restored. */
  #base: string | undefined;
  #term = 0;
  #replicaReads = 0;

  /** Creates the volume without starting any server. See {@link install}. */
  constructor(names: readonly string[], site: Site, configuration: Configuration) {
    this.#site = site;
    this.#configuration = configuration;
    this.#archive = makeServerFolder(site, "archive");
    this.nodes = names.map((name) => new Node(name, site));
    this.writer = this.nodes[0]!;
    const standbys = configuration.copies - 1;
    this.#settings = {
      synchronous_commit: configuration.commit,
      synchronous_standby_names: standbys > 0 ? `ANY ${standbys} (${names})` : "",
    };
  }

  /** Begins a new term, in which `nodes` start from a copy of one data folder. */
  async install(data: string, nodes = this.nodes): Promise<void> {
    this.#term++;
    const term = this.#term;
    if (!nodes.includes(this.writer)) this.writer = nodes[0]!;
    await all(nodes, (node) => node.load(data, term));
    this.#link();
    await all(nodes, (node) => this.#start(node));
    await this.#archiveWal();
  }

  async transact({ operations, node, replica }: Requests["transact"]): Promise<Reply> {
    if (replica) return await this.#readReplica(operations);
    const target = this.nodes.find(({ name }) => name === node) ?? this.writer;
    if (target.running === undefined) throw new NotNow(`${target.name} is down`);
    return await target.running.clients.transact(operations);
  }

  /** Applies a fault to a node. */
  async inject(fault: () => unknown): Promise<void> {
    await fault();
    this.#link();
  }

  async restart(node: Node): Promise<void> {
    if (node.running !== undefined) return;
    if (node.term === 0) this.#requireWriter();
    else await this.#start(node);
    await this.#rebuildOutdated(node);
  }

  async heal(node: Node): Promise<void> {
    await node.setPaused(false);
    node.isIsolated = false;
    this.#link();
    await this.#rebuildOutdated();
  }

  /**
   * Fences a read quorum, which leaves the old primary no write quorum, and promotes one of its
   * nodes.
   */
  async failover(): Promise<void> {
    const voters = this.nodes.filter((node) => node.isReachable && node !== this.writer);
    if (voters.length < READ_QUORUM) throw new NotNow(`only ${voters.length} standbys answer`);
    for (const node of voters) node.isFenced = true;
    this.#link();
    const ranked = await all(voters, async (node) => ({ node, lsn: await this.#endOfWal(node) }));
    ranked.sort((a, b) => b.node.term - a.node.term || Number(b.lsn - a.lsn));
    const { node } = ranked.at(this.#configuration.promote === "most advanced" ? 0 : -1)!;
    // PostgreSQL numbers a new timeline after the history files that it can see.
    await this.#copyFiles(this.#archive, /\.history$/, node.server.wal);
    await node.server.admin.query("SELECT pg_promote(wait => false)");
    await new Timeouts().until("a promotion", async () => {
      const { rows } = await node.server.admin.query("SELECT WHERE NOT pg_is_in_recovery()");
      return rows.length > 0;
    });
    this.#term++;
    Object.assign(node, { term: this.#term, isPrimary: true, isFenced: false });
    this.writer = node;
    await this.#rebuildOutdated();
  }

  async mark(name: string): Promise<void> {
    const base = this.#base ?? await this.#backUp("base");
    const mark = await this.#commitMark();
    await this.#archiveWal();
    this.#base = base;
    this.#marks.set(name, mark);
  }

  async backtrack(mark: string): Promise<void> {
    // With fewer copies of the new term, a failover could bring the abandoned branch back.
    const nodes = this.nodes.filter((node) => node.isReachable);
    if (nodes.length < this.#configuration.copies) throw new NotNow("too few nodes answer");
    await this.install(await this.#restore(mark), nodes);
  }

  /**
   * Returns a data folder with the state of a mark, or the current state. Valid until the next
   * call.
   */
  async snapshot(mark: string | undefined): Promise<string> {
    if (mark !== undefined) return await this.#restore(mark);
    const backup = await this.#backUp("backup");
    await this.#commitMark(); // the backup may hold commits that no quorum had yet
    return backup;
  }

  /** Stops all nodes, and removes all files. */
  async close(): Promise<void> {
    await all(this.nodes, (node) => node.close());
    await rm(this.#site.folder, { recursive: true, force: true });
  }

  // Replication.

  async #start(node: Node): Promise<void> {
    await node.start(node === this.writer ? "primary" : "standby", this.#settings);
    this.#link();
  }

  /** Connects each standby to the primary of the standby's term, which may be a former writer. */
  #link(): void {
    for (const node of this.nodes) {
      const primary = this.nodes.find(({ isPrimary, term }) => isPrimary && term === node.term);
      node.follow(node.isFenced || node.isIsolated || primary?.isIsolated ? undefined : primary);
    }
  }

  /** Rebuilds outdated nodes from a backup of the writer, if they are reachable or `restarted`. */
  async #rebuildOutdated(restarted?: Node): Promise<void> {
    const outdated = this.nodes.filter((node) =>
      node.term < this.#term && (node.isReachable || node === restarted)
    );
    if (outdated.length === 0 || !this.writer.isReachable) return;
    const backup = await this.#backUp("backup");
    await all(outdated, async (node) => {
      await node.load(backup, this.#term);
      await this.#start(node);
    });
  }

  /** Where the WAL of a fenced node ends. A former primary is first restarted as a standby. */
  async #endOfWal(node: Node): Promise<bigint> {
    if (node.isPrimary) {
      await node.crash();
      await this.#start(node);
    }
    let lsn: string | undefined;
    await new Timeouts().until(`${node.name} to replay its WAL`, async () => {
      lsn = (await node.server.admin.query(END_OF_WAL)).rows[0]?.lsn;
      return lsn !== undefined;
    });
    return lsnOf(lsn!)!;
  }

  /**
   * Reads from a standby. A standby shows commits that a failover can still lose, so the read is
   * answered only after a later commit on the primary of the same term.
   */
  async #readReplica(operations: Requests["transact"]["operations"]): Promise<Reply> {
    const term = this.#term;
    const primary = this.writer.running;
    const standbys = this.nodes.filter((node) =>
      node !== this.writer && node.term === term && node.running !== undefined && !node.isPaused
    );
    // A volume on one node has no standby.
    const replica = (standbys[this.#replicaReads % standbys.length] ?? this.writer).running;
    this.#replicaReads++;
    if (primary === undefined || replica === undefined) throw new NotNow("the writer is down");
    const reply = await replica.clients.readSnapshot(operations);
    const { outcome } = await primary.clients.transact([]);
    if (outcome !== "ok" || term !== this.#term) throw new NotNow("the read may not be durable");
    return reply;
  }

  #requireWriter(): Node {
    if (!this.writer.isReachable) throw new NotNow("the writer does not answer");
    return this.writer;
  }

  // Backup and point-in-time recovery.

  async #commitMark(): Promise<Mark> {
    const { result, error } = await this.#requireWriter().running!.clients.run(MARK);
    if (result === undefined) throw new NotNow(`the writer cannot commit: ${error}`);
    const [lsn, timeline] = result.split(" ");
    return { lsn: lsn!, timeline: parseInt(timeline!, 16) };
  }

  /** Takes a base backup of the writer, and returns its data folder. */
  async #backUp(name: string): Promise<string> {
    const { socket } = this.#requireWriter().server;
    const data = `${makeServerFolder(this.#site, name)}/data`;
    await rm(data, { recursive: true, force: true });
    await runProgram(this.#site.binaries, "pg_basebackup", [
      ...["-D", data, "-h", socket, "-p", `${PORT}`, "-U", USER],
      ...["--checkpoint=fast", "--wal-method=fetch", "--no-sync", "--no-manifest"],
    ]);
    // A node that starts from this backup lacks all earlier WAL, and may become the writer.
    await this.#archiveWal();
    return data;
  }

  /** Archives the writer's WAL. Unlike `archive_command`, this includes the current WAL segment. */
  async #archiveWal(): Promise<void> {
    await this.#copyFiles(this.writer.server.wal, /^[\dA-F]+(\.history)?$/, this.#archive);
  }

  async #copyFiles(from: string, pattern: RegExp, to: string): Promise<void> {
    const files = (await readdir(from)).filter((name) => pattern.test(name));
    if (files.length === 0) return;
    await copy(this.#site, "-pu", ...files.map((name) => `${from}/${name}`), to);
  }

  /** Recovers to a mark on a spare server, and returns its data folder after a clean shutdown. */
  async #restore(name: string): Promise<string> {
    const mark = this.#marks.get(name);
    if (mark === undefined) throw new NotNow(`there is no mark ${name}`);
    const spare = new Node("restore", this.#site);
    try {
      await spare.load(this.#base!, this.#term);
      await spare.start("recovery", {
        restore_command: `cp '${this.#archive}/%f' %p`,
        recovery_target_lsn: mark.lsn,
        recovery_target_inclusive: "off",
        recovery_target_timeline: this.#configuration.timeline === "latest"
          ? "latest"
          : `${mark.timeline}`,
        recovery_target_action: "promote",
        hot_standby: "off",
      }).catch(rethrowUnlessTargetIsMissing);
      // Switch WAL segments, so that the new timeline soon passes the LSNs of the abandoned one.
      // Recovery along the wrong timeline then gives wrong data instead of an error.
      await spare.server.admin.query("SELECT pg_switch_wal()");
      await spare.server.shutDown();
      return spare.data;
    } finally {
      await spare.close();
    }
  }
}

/**
 * Rethrows an error, as {@link NotNow} if the recovery target is missing: a misconfigured volume
 * may have lost the mark, which is not the adapter's fault.
 */
function rethrowUnlessTargetIsMissing(error: Error): never {
  const refusal = /recovery ended before.*|requested timeline.*/.exec(error.message);
  throw refusal === null ? error : new NotNow(refusal[0]);
}

/** Like `Promise.all`, but rejects only when all work has ended, so no server starts afterwards. */
async function all<T>(nodes: readonly Node[], work: (node: Node) => Promise<T>): Promise<T[]> {
  const results = nodes.map(work);
  await Promise.allSettled(results);
  return await Promise.all(results);
}
