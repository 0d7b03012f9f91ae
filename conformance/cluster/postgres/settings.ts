/**
 * The settings of a session, which a client sends when it connects, or by SET. A setting that would
 * change the meaning of values is rejected, and not ignored.
 *
 * @module
 */
import { SqlError } from "../sql/errors.ts";
import type { SqliteSession, Timeouts } from "../sql/session.ts";

/** The settings that clients expect to be told when they connect. */
const REPORTED = [
  ...["server_version", "server_encoding", "client_encoding", "DateStyle", "TimeZone"],
  ...["integer_datetimes", "standard_conforming_strings"],
  ...["in_hot_standby", "default_transaction_read_only"],
];

/** The version that clients are told. */
export const SERVER_VERSION = "15.0 (Redoubt, with the SQL of SQLite)";

/** The settings that have one value, each with the requests that it satisfies. */
const FIXED: Readonly<Record<string, readonly [value: string, satisfies?: RegExp]>> = {
  server_version: [SERVER_VERSION],
  server_version_num: ["150000"],
  server_encoding: ["UTF8"],
  client_encoding: ["UTF8", /^(utf-?8|unicode)$/i],
  datestyle: ["ISO, MDY", /^iso\b/i],
  timezone: ["UTC", /^(etc\/)?(utc|gmt)$/i],
  integer_datetimes: ["on"],
  standard_conforming_strings: ["on", /^on$/i],
  bytea_output: ["hex", /^hex$/i],
  search_path: ["public", /\bpublic\b/i],
  // A float always has all its digits, no notice is sent, and no isolation level is stricter.
  extra_float_digits: ["1", /^[1-3]$/],
  client_min_messages: ["notice", /./],
  transaction_isolation: ["serializable", /./],
  default_transaction_isolation: ["serializable", /./],
};

const TIMEOUTS: Readonly<Record<string, keyof Timeouts>> = {
  lock_timeout: "lock",
  statement_timeout: "statement",
  idle_in_transaction_session_timeout: "idleInTransaction",
};

/** Unit: milliseconds. */
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, min: 60_000, h: 3_600_000 };

/** The longest time that a timer can wait. Unit: milliseconds. */
const LONGEST_TIMEOUT = 2 ** 31 - 1;

const onOrOff = (isOn: boolean) => isOn ? "on" : "off";

/** The settings of one session. Unlike in PostgreSQL, a rollback does not undo a SET. */
export class Settings {
  readonly #session: SqliteSession;
  /** The values when the session began. */
  readonly #initial = new Map<string, string>();
  #applicationName = "";

  /** @param startup Sent by the client when it connected. It is told the fixed settings in return. */
  constructor(session: SqliteSession, startup: Readonly<Record<string, string>>) {
    this.#session = session;
    const changeable = [
      ...Object.keys(TIMEOUTS),
      "application_name",
      "default_transaction_read_only",
    ];
    const options = (startup["options"] ?? "").matchAll(/(?:-c ?|--)(\w+)=(\S+)/g);
    const given = { ...Object.fromEntries(options.map((match) => match.slice(1))), ...startup };
    for (const name of changeable) {
      if (name in given) this.set(name, given[name]);
      this.#initial.set(name, this.get(name));
    }
  }

  /** The names and values that a client is told when it connects. */
  get reported(): [name: string, value: string][] {
    return REPORTED.map((name) => [name, this.get(name.toLowerCase())]);
  }

  /** @throws {SqlError} If there is no setting of this name, which is in lower case. */
  get(name: string): string {
    const { timeouts, readOnly, isOnReplica } = this.#session;
    if (Object.hasOwn(FIXED, name)) return FIXED[name]![0];
    if (Object.hasOwn(TIMEOUTS, name)) return `${timeouts[TIMEOUTS[name]!]}ms`.replace(/^0ms/, "0");
    if (name === "application_name") return this.#applicationName;
    if (name === "in_hot_standby") return onOrOff(isOnReplica);
    if (name === "default_transaction_read_only") return onOrOff(readOnly.byDefault);
    if (name === "transaction_read_only") return onOrOff(this.#session.isReadOnly);
    throw new SqlError("42704", `unrecognized configuration parameter "${name}"`);
  }

  /** @throws {SqlError} If there is no such setting, or it cannot have the value. */
  set(name: string, value: string): void {
    const { timeouts, readOnly } = this.#session;
    const current = this.get(name);
    if (Object.hasOwn(TIMEOUTS, name)) timeouts[TIMEOUTS[name]!] = millisecondsIn(name, value);
    else if (name === "application_name") this.#applicationName = value;
    else if (name === "default_transaction_read_only") readOnly.byDefault = flagIn(name, value);
    else if (name === "transaction_read_only") readOnly.transaction = flagIn(name, value);
    else if (!FIXED[name]?.[1]?.test(value)) {
      throw new SqlError("0A000", `${name} is always ${current}, and cannot be set to ${value}`);
    }
  }

  /** Gives a setting, or `all`, its value from the start of the session. */
  reset(name: string): void {
    if (name !== "all") this.get(name);
    for (const [one, value] of this.#initial) {
      if (name === one || name === "all") this.set(one, value);
    }
  }
}

function millisecondsIn(name: string, text: string): number {
  const [, count, unit = "ms"] = /^(\d+) ?(ms|s|min|h)?$/.exec(text) ?? [];
  const milliseconds = Number(count) * UNITS[unit]!;
  if (milliseconds <= LONGEST_TIMEOUT) return milliseconds;
  throw new SqlError("22023", `${name} must be a time such as 500 or '5s', and not "${text}"`);
}

function flagIn(name: string, text: string): boolean {
  if (/^(on|off|true|false)$/i.test(text)) return /^(on|true)$/i.test(text);
  throw new SqlError("22023", `${name} must be on or off, and not "${text}"`);
}
