/**
 * Clients that run transactions side by side until they are told to stop.
 *
 * @module
 */
import type { TxnId } from "../../model/basics.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { type RandomBelow, seededRandom } from "../random.ts";
import { connect, type QueryResult, type Session } from "./connections.ts";
import { type LogEvent, type RecordingContext, txnName } from "./journal.ts";
import { isAsynchronous } from "./setup.ts";
import type { Primary } from "./standby.ts";

export interface WorkloadOptions extends Pick<RecordingContext, "setup" | "note" | "timeouts"> {
  readonly clients: number;
  /** Seeds the workload. */
  readonly seed: number;
}

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #paused = new Set<number>();
  readonly #idle = new Set<number>();
  readonly #waiting = new Set<TxnId>();
  #acked = 0;
  #stopping = false;
  #expectsCrash = false;
  #loops: Promise<void>[] = [];

  /** Starts none yet. */
  constructor(options: WorkloadOptions) {
    this.#options = options;
  }

  /** How many commits were acknowledged so far, of those in the commit mode of the setup. */
  get acked(): number {
    return this.#acked;
  }

  /** The transactions whose commit was asked for and is not answered yet. */
  get waiting(): ReadonlySet<TxnId> {
    return this.#waiting;
  }

  /** Connects every client and lets it run. */
  async start(primary: Primary): Promise<void> {
    this.#stopping = this.#expectsCrash = false;
    const sessions = await Promise.all(
      Array.from({ length: this.#options.clients }, (_, index) => this.#connect(primary, index)),
    );
    this.#loops = sessions.map((session, index) => this.#loop(primary, session, index));
  }

  /** Lets the first `count` clients rest after their transaction; returns when they do. */
  async pause(count: number): Promise<void> {
    for (let index = 0; index < count; index++) this.#paused.add(index);
    await this.#options.timeouts.until("clients to pause", () => this.#idle.size === count);
  }

  /** Lets every client go on. */
  resume(): void {
    this.#paused.clear();
  }

  /** Lets every client finish its transaction; returns when all have. */
  async stop(): Promise<void> {
    this.#stopping = true;
    let ended = false;
    void Promise.all(this.#loops).then(() => ended = true);
    await this.#options.timeouts.until("clients to finish", () => ended);
  }

  /** Crashes the primary in the middle of the clients' work; returns when all have noticed. */
  async crash(primary: Primary): Promise<void> {
    this.#expectsCrash = true;
    await primary[Symbol.asyncDispose]();
    await this.stop();
  }

  #connect({ socket }: Primary, index: number): Promise<Session> {
    return connect({ socket, name: clientName(index), commit: this.#options.setup.commit });
  }

  async #loop(primary: Primary, first: Session, index: number): Promise<void> {
    const { seed, clients, setup, timeouts } = this.#options;
    const client: Client = {
      index,
      choose: seededRandom(seed * clients + index),
      note: (event) => this.#note(event, clientName(index)),
      timeline: primary.timeline.id,
      isAsync: isAsynchronous(setup),
    };
    let session = first;
    try {
      while (!this.#stopping) {
        if (this.#paused.has(index)) await this.#rest(index);
        else if (!await runTransaction(session, client)) {
          session = await this.#connect(primary, index);
        }
      }
      await session.end();
    } catch (error) {
      if (!this.#expectsCrash) {
        timeouts.fail(error instanceof Error ? error : new Error(`${error}`));
      }
    }
  }

  async #rest(index: number): Promise<void> {
    this.#idle.add(index);
    await this.#options.timeouts.until("the pause to end", () => !this.#paused.has(index));
    this.#idle.delete(index);
  }

  #note(event: TraceEvent, by: string): void {
    this.#options.note(event, by);
    if (event.kind === "commit-requested") this.#waiting.add(event.txn);
    else if ("txn" in event && event.txn !== undefined) this.#waiting.delete(event.txn);
    if (event.kind !== "commit-acked") return;
    if (!event.async || isAsynchronous(this.#options.setup)) this.#acked++;
  }
}

function clientName(index: number): string {
  return `client${index + 1}`;
}

// One transaction of a client, and what it notes of it.
//
// Each client has accounts of its own, so that a transaction whose commit waits for storage blocks no
// other client: a commit that stalls is seen as one.

/** How many accounts each client has. */
const ACCOUNTS = 10;
const NO_ACCOUNT = -1;
/** A text has fewer characters. */
const MEMO_LENGTH = 1200;

/** The tables, with accounts for that many clients. */
export function schemaStatements(clients: number): string[] {
  return [
    "CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL)",
    `CREATE TABLE entry (id bigserial PRIMARY KEY, amount int NOT NULL, memo text NOT NULL,
       account int NOT NULL REFERENCES account DEFERRABLE INITIALLY DEFERRED)`,
    `INSERT INTO account SELECT i, 1000 FROM generate_series(0, ${clients * ACCOUNTS - 1}) i`,
  ];
}

/** How a transaction ends. */
type TransactionEnding =
  | "commit"
  | "asynchronous commit"
  | "rollback"
  | "failed statement"
  | "rejected commit";

/** Of 100 transactions, 88 commit, and 4 of them wait for nobody. */
const ENDINGS: readonly (readonly [below: number, TransactionEnding])[] = [
  [5, "rollback"],
  [9, "failed statement"],
  [12, "rejected commit"],
  [16, "asynchronous commit"],
  [100, "commit"],
];

interface Client {
  readonly index: number;
  readonly choose: RandomBelow;
  readonly note: LogEvent;
  /** The timeline of its primary. */
  readonly timeline: number;
  /** Do all its commits wait for no node? */
  readonly isAsync: boolean;
}

/** Runs one transaction of a client. False if the connection was lost. */
async function runTransaction(session: Session, client: Client): Promise<boolean> {
  const { index, choose, note } = client;
  const die = choose(100);
  const ending = ENDINGS.find(([below]) => die < below)![1];
  await session.query("BEGIN");
  const { rows: [row] } = await session.query("SELECT pg_current_xact_id() AS txn");
  const txn = txnName(row!.txn!, client.timeline);
  note({ kind: "begin", txn });
  await transferMoney(session, index, choose);
  if (ending === "rollback") {
    await session.query("ROLLBACK");
    return true;
  }
  if (ending === "failed statement") await failStatement(session, index);
  if (ending === "rejected commit") await insertEntry(session, NO_ACCOUNT, 1, "");
  const isAsync = ending === "asynchronous commit";
  if (isAsync) await session.query("SET LOCAL synchronous_commit = off");
  return await askForCommit(() => session.query("COMMIT"), txn, note, isAsync || client.isAsync);
}

async function transferMoney(session: Session, index: number, choose: RandomBelow): Promise<void> {
  const own = () => index * ACCOUNTS + choose(ACCOUNTS);
  const amount = 1 + choose(100);
  const [from, to] = [own(), own()];
  await updateBalance(session, from, -amount);
  await updateBalance(session, to, amount);
  // Texts of all lengths, so that records end anywhere in a page.
  await insertEntry(session, to, amount, "x".repeat(choose(MEMO_LENGTH)));
  if (choose(4) === 0) {
    await session.query("DELETE FROM entry WHERE account = $1", [from]);
  }
}

async function updateBalance(session: Session, account: number, amount: number): Promise<void> {
  const sql = "UPDATE account SET balance = balance + $2 WHERE id = $1";
  await session.query(sql, [account, amount]);
}

async function insertEntry(session: Session, account: number, amount: number, memo: string) {
  const sql = "INSERT INTO entry (account, amount, memo) VALUES ($1, $2, $3)";
  await session.query(sql, [account, amount, memo]);
}

/** The server rejects a second account of the same number, and will answer a commit with ROLLBACK. */
async function failStatement(session: Session, index: number): Promise<void> {
  await session.query("INSERT INTO account VALUES ($1, 0)", [index * ACCOUNTS]).then(
    () => Promise.reject(new Error("the server took a second account of the same number")),
    () => {},
  );
}

/**
 * Asks for a commit, which may be set to wait for nobody, and notes what its client knows then. False
 * if the connection is lost.
 */
export async function askForCommit(
  commit: () => Promise<QueryResult>,
  txn: TxnId,
  note: LogEvent,
  isAsync = false,
): Promise<boolean> {
  note({ kind: "commit-requested", txn });
  try {
    const { command, warnings: [warning] } = await commit();
    if (command === "ROLLBACK") note({ kind: "commit-failed", txn, why: command.toLowerCase() });
    // A wait for storage that is cancelled, also by a timeout, ends with success and a warning.
    else if (warning !== undefined) note({ kind: "commit-unknown", txn, why: warning });
    else note({ kind: "commit-acked", txn, ...isAsync && { async: true } });
    return true;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    // Only an error that the server reports, and that leaves the connection, says that it failed.
    const isRejected = "severity" in error && error.severity === "ERROR";
    note({ kind: isRejected ? "commit-failed" : "commit-unknown", txn, why: error.message });
    return isRejected;
  }
}
