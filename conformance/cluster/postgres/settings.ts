/**
 * The settings of a session, which a client sends when it connects, or by SET. A setting is honoured
 * or rejected, and never ignored.
 *
 * @module
 */
import parseDuration from "parse-duration";
import { SqlError } from "../sql/errors.ts";
import type { SqliteSession, Timeouts } from "../sql/session.ts";
import { UTC, type Zone, zoneNamed } from "./dates.ts";
import { BOOLEAN } from "./types.ts";

/** The settings that clients expect to be told when they connect, and after a change. */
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
  // SQL_ASCII asks for no conversion, and asyncpg quotes the name.
  client_encoding: ["UTF8", /^'?(utf[-_]?8|unicode|sql_ascii)'?$/i],
  // Only dates that begin with their year are accepted, so the order of fields has no effect.
  datestyle: ["ISO, MDY", /^(\s*(iso|mdy|dmy|ymd|us|euro(pean)?)\s*(,|$))+$/i],
  integer_datetimes: ["on"],
  standard_conforming_strings: ["on", /^on$/i],
  bytea_output: ["hex", /^hex$/i],
  search_path: ["public", /^(?!.*pg_temp).*\bpublic\b/i],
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

/** The settings that keep a new value beyond the end of a transaction. */
const CHANGEABLE = [
  ...Object.keys(TIMEOUTS),
  ...["application_name", "default_transaction_read_only", "timezone"],
];

/** The values of the changeable settings, by name. */
type SettingValues = ReadonlyMap<string, string>;

/** The longest time that a timer can wait. Unit: milliseconds. */
const LONGEST_TIMEOUT = 2 ** 31 - 1;

const onOrOff = (isOn: boolean) => isOn ? "on" : "off";

/** The settings of one session. */
export class Settings {
  readonly #session: SqliteSession;
  /** The values when the session began. */
  readonly #initial: SettingValues;
  /** The values when the transaction began. */
  #committed: SettingValues;
  #savepoints: { readonly name: string; readonly values: SettingValues }[] = [];
  /** The values that the client was told last. */
  readonly #reported = new Map<string, string>();
  #applicationName = "";
  #timeZone = { name: "UTC", zone: UTC };

  /**
   * @param startup Sent by the client when it connected.
   * @throws {SqlError} If a setting in it cannot be honoured.
   */
  constructor(session: SqliteSession, startup: Readonly<Record<string, string>>) {
    this.#session = session;
    const { user: _user, database: _database, options = "", ...named } = startup;
    for (const [name, value] of [...settingsIn(options), ...Object.entries(named)]) {
      this.set(name.toLowerCase(), value);
    }
    this.#initial = this.#values();
    this.#committed = this.#initial;
  }

  get zone(): Zone {
    return this.#timeZone.zone;
  }

  /** The names and values that the client must be told, and has not been told yet. */
  takeUnreported(): (readonly [name: string, value: string])[] {
    const news = REPORTED.map((name) => [name, this.get(name.toLowerCase())] as const)
      .filter(([name, value]) => this.#reported.get(name) !== value);
    for (const [name, value] of news) this.#reported.set(name, value);
    return news;
  }

  /** @throws {SqlError} If there is no setting of this name, which is in lower case. */
  get(name: string): string {
    const { timeouts, readOnly, isOnReplica } = this.#session;
    if (Object.hasOwn(FIXED, name)) return FIXED[name]![0];
    if (Object.hasOwn(TIMEOUTS, name)) return `${timeouts[TIMEOUTS[name]!]}ms`.replace(/^0ms/, "0");
    if (name === "application_name") return this.#applicationName;
    if (name === "timezone") return this.#timeZone.name;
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
    else if (name === "timezone") this.#timeZone = { name: value, zone: zoneIn(value) };
    else if (name === "transaction_read_only") {
      if (this.#session.status === "idle") {
        throw new SqlError("25P01", `${name} can be set only in a transaction`);
      }
      readOnly.transaction = flagIn(name, value);
    } else if (!FIXED[name]?.[1]?.test(value)) {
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

  /** Must be called after each statement, so that a rollback undoes a SET. */
  afterStatement(command: string, savepoint = ""): void {
    const index = this.#savepoints.findLastIndex(({ name }) => name === savepoint);
    if (command === "SAVEPOINT") this.#savepoints.push({ name: savepoint, values: this.#values() });
    if (command === "RELEASE") this.#savepoints.splice(index);
    if (command === "ROLLBACK") this.#restore(this.#committed);
    if (command === "ROLLBACK TO") {
      this.#savepoints.splice(index + 1);
      this.#restore(this.#savepoints[index]?.values ?? this.#committed);
    }
    if (this.#session.status !== "idle") return;
    this.#committed = this.#values();
    this.#savepoints = [];
  }

  #values(): SettingValues {
    return new Map(CHANGEABLE.map((name) => [name, this.get(name)]));
  }

  #restore(values: SettingValues): void {
    for (const [name, value] of values) this.set(name, value);
  }
}

/** The settings in the startup parameter `options`, in which a backslash escapes a character. */
function* settingsIn(options: string): Generator<[name: string, value: string]> {
  const words = options.matchAll(/(?:\\[^]|[^\s\\])+/g)
    .map(([word]) => word.replace(/\\([^])/g, "$1"));
  for (const word of words) {
    const option = word === "-c" ? `-c${words.next().value ?? ""}` : word;
    const [, name, value] = /^-[c-]([^=]+)=([^]*)$/.exec(option) ?? [];
    if (name === undefined) {
      throw new SqlError("42601", `the option ${option} is not -c NAME=VALUE or --NAME=VALUE`);
    }
    yield [name.replaceAll("-", "_"), value!];
  }
}

function zoneIn(text: string): Zone {
  const zone = zoneNamed(text);
  if (zone !== undefined) return zone;
  throw new SqlError("22023", `timezone must be a name such as Europe/Berlin, and not "${text}"`);
}

function millisecondsIn(name: string, text: string): number {
  const milliseconds = /^\d+ ?(ms|s|min|h)?$/.test(text) ? parseDuration(text)! : Infinity;
  if (milliseconds <= LONGEST_TIMEOUT) return milliseconds;
  throw new SqlError("22023", `${name} must be a time such as 500 or '5s', and not "${text}"`);
}

function flagIn(name: string, text: string): boolean {
  const flag = BOOLEAN.parse(text);
  if (flag !== undefined) return flag === 1n;
  throw new SqlError("22023", `${name} must be on or off, and not "${text}"`);
}
