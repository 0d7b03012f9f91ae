/**
 * The simple and the extended query protocol, on one session.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import type { SqliteValue } from "./connection.ts";
import { SqlError } from "./errors.ts";
import {
  cString,
  errorMessage,
  type Fields,
  int16,
  int32,
  message,
  violation,
} from "./messages.ts";
import { Script } from "./script.ts";
import type { SqliteSession, StatementResult } from "./session.ts";
import { splitStatements, type Statement } from "./statements.ts";
import type { Output, Reader } from "./streams.ts";
import { decodeParameter, encodeColumn, OID, typeOfColumn } from "./values.ts";

/** The longest message of an authenticated client. Unit: bytes. */
const MAX_MESSAGE = 64 * 2 ** 20;

const STATUS = { idle: "I", open: "T", failed: "E" };
const PARSE_COMPLETE = message("1");
const BIND_COMPLETE = message("2");
const CLOSE_COMPLETE = message("3");
const EMPTY_QUERY = message("I");
const NO_DATA = message("n");
const PORTAL_SUSPENDED = message("s");

/** What Parse makes. SQLite sees the text only when the statement is described or executed. */
interface Prepared {
  /** Undefined for an empty query. */
  readonly statement: Statement | undefined;
  types: readonly number[];
}

/** A statement with its parameters, and later with its answer. */
interface Portal {
  readonly statement: Statement | undefined;
  readonly parameters: readonly SqliteValue[];
  readonly formats: readonly number[];
  /** True if the client waits for a RowDescription, which is made from the rows. */
  needsDescription: boolean;
  /** The types that the client was told. A column without a type is sent as text. */
  types?: readonly number[];
  answer?: StatementResult;
  rowsSent: number;
}

/** No format code means text, and a single code applies to all values. */
function isBinary(formats: readonly number[], index: number): boolean {
  return formats[formats.length === 1 ? 0 : index] === 1;
}

function rowDescription(columns: readonly string[], portal?: Portal): Buffer {
  if (columns.length === 0) return NO_DATA;
  const fields = columns.flatMap((name, index) => {
    const type = int32(portal?.types?.[index] ?? OID.text);
    const format = int16(isBinary(portal?.formats ?? [], index) ? 1 : 0);
    // A column has no table, no number in a table, no fixed size and no modifier.
    return [cString(name), int32(0), int16(0), type, int16(-1), int32(-1), format];
  });
  return message("T", [int16(columns.length), ...fields]);
}

function dataRow(row: readonly SqliteValue[], { types, formats }: Portal): Buffer {
  const fields = row.flatMap((value, index) => {
    if (value === null) return [int32(-1)];
    const bytes = encodeColumn(value, types?.[index] ?? OID.text, isBinary(formats, index));
    return [int32(bytes.length), bytes];
  });
  return message("D", [int16(row.length), ...fields]);
}

function commandTag({ command, changes, rows }: StatementResult): string {
  if (command === "INSERT") return `INSERT 0 ${changes}`;
  if (command === "UPDATE" || command === "DELETE") return `${command} ${changes}`;
  if (command === "SELECT") return `SELECT ${rows.length}`;
  return command === "ROLLBACK TO" ? "ROLLBACK" : command;
}

/** Answers the queries of one client. */
export class Queries {
  readonly #session: SqliteSession;
  readonly #reader: Reader;
  readonly #output: Output;
  readonly #prepared = new Map<string, Prepared>();
  readonly #portals = new Map<string, Portal>();

  constructor(session: SqliteSession, reader: Reader, output: Output) {
    this.#session = session;
    this.#reader = reader;
    this.#output = output;
  }

  /** Resolves when the client says goodbye, and rejects with any error that ends the session. */
  async serve(): Promise<void> {
    /** After an error in the extended protocol, messages are skipped until the next Sync. */
    let isSkipping = false;
    await this.#ready();
    while (true) {
      const { type, fields } = await this.#reader.message(MAX_MESSAGE);
      if (type === "X") return;
      if (type === "H") {
        await this.#output.flush();
      } else if (type === "S") {
        isSkipping = false;
        await this.#ready();
      } else if (!isSkipping) {
        const hasSucceeded = await this.#tryMessage(type, fields);
        if (type === "Q") await this.#ready();
        else isSkipping = !hasSucceeded;
      }
    }
  }

  async #ready(): Promise<void> {
    if (this.#session.status === "idle") this.#portals.clear();
    this.#output.add(message("Z", [Buffer.from(STATUS[this.#session.status])]));
    await this.#output.flush();
  }

  async #tryMessage(type: string, fields: Fields): Promise<boolean> {
    try {
      if (type === "Q") await this.#query(fields.cString());
      else if (type === "P") this.#parse(fields);
      else if (type === "B") this.#bind(fields);
      else if (type === "D") await this.#describe(fields.bytes(1).toString(), fields.cString());
      else if (type === "E") await this.#execute(this.#portal(fields.cString()), fields.int32());
      else if (type === "C") this.#close(fields.bytes(1).toString(), fields.cString());
      else throw violation(`a message has the type ${JSON.stringify(type)}`);
      return true;
    } catch (error) {
      if (!(error instanceof SqlError) || error.isFatal) throw error;
      this.#session.failTransaction();
      this.#output.add(errorMessage(error));
      return false;
    }
  }

  async #query(sql: string): Promise<void> {
    const statements = splitStatements(sql);
    if (statements.length === 0) this.#output.add(EMPTY_QUERY);
    const script = new Script(this.#session, statements);
    for (const statement of statements) {
      const answer = await script.run(statement);
      const needsDescription = answer.columns.length > 0;
      const portal = { statement, parameters: [], formats: [], rowsSent: 0 };
      await this.#execute({ ...portal, needsDescription, answer }, 0);
    }
  }

  #parse(fields: Fields): void {
    const name = fields.cString();
    const [statement, ...others] = splitStatements(fields.cString());
    if (others.length > 0) {
      throw new SqlError("42601", "cannot insert multiple commands into a prepared statement");
    }
    this.#prepared.set(name, { statement, types: fields.list(() => fields.int32()) });
    this.#output.add(PARSE_COMPLETE);
  }

  #bind(fields: Fields): void {
    const name = fields.cString();
    const { statement, types } = this.#statement(fields.cString());
    const parameterFormats = fields.list(() => fields.int16());
    const parameters = fields.list((index) => {
      const length = fields.int32();
      if (length === -1) return null;
      const type = types[index] ?? OID.unspecified;
      return decodeParameter(fields.bytes(length), type, isBinary(parameterFormats, index));
    });
    const formats = fields.list(() => fields.int16());
    const portal = { statement, parameters, formats, needsDescription: false, rowsSent: 0 };
    this.#portals.set(name, portal);
    this.#output.add(BIND_COMPLETE);
  }

  async #describe(kind: string, name: string): Promise<void> {
    if (kind === "S") return await this.#describeStatement(this.#statement(name));
    const portal = this.#portal(name);
    // Only the rows tell the types, so the description waits if the portal's Execute comes next.
    portal.needsDescription = portal.statement !== undefined && await this.#isExecuteNext(name);
    if (portal.needsDescription) return;
    const description = portal.statement && await this.#session.describe(portal.statement);
    this.#output.add(rowDescription(description?.columns ?? [], portal));
  }

  /** Looking ahead cannot hang, because a client sends Sync or Flush before it waits. */
  async #isExecuteNext(portalName: string): Promise<boolean> {
    const next = await this.#reader.peekMessage(MAX_MESSAGE);
    return next.type === "E" && next.fields.cString() === portalName;
  }

  async #describeStatement(prepared: Prepared): Promise<void> {
    const description = prepared.statement && await this.#session.describe(prepared.statement);
    const length = Math.max(description?.parameterCount ?? 0, prepared.types.length);
    prepared.types = Array.from({ length }, (_, index) => prepared.types[index] || OID.unknown);
    const types = prepared.types.map((type) => int32(type === OID.unknown ? OID.text : type));
    this.#output.add(message("t", [int16(length), ...types]));
    this.#output.add(rowDescription(description?.columns ?? []));
  }

  /** Sends the portal's next `limit` rows, or all its rows if `limit` is 0. */
  async #execute(portal: Portal, limit: number): Promise<void> {
    if (!portal.statement) return this.#output.add(EMPTY_QUERY);
    portal.answer ??= await this.#session.run(portal.statement, portal.parameters);
    const { columns, rows } = portal.answer;
    if (portal.needsDescription) {
      portal.needsDescription = false;
      portal.types = columns.map((_, index) => typeOfColumn(rows.map((row) => row[index]!)));
      this.#output.add(rowDescription(columns, portal));
    }
    const end = limit > 0 ? Math.min(portal.rowsSent + limit, rows.length) : rows.length;
    for (const row of rows.slice(portal.rowsSent, end)) {
      this.#output.add(dataRow(row, portal));
      if (this.#output.isFull) await this.#output.flush();
    }
    portal.rowsSent = end;
    if (end < rows.length) this.#output.add(PORTAL_SUSPENDED);
    else this.#output.add(message("C", [cString(commandTag(portal.answer))]));
  }

  #close(kind: string, name: string): void {
    if (kind === "S") this.#prepared.delete(name);
    else this.#portals.delete(name);
    this.#output.add(CLOSE_COMPLETE);
  }

  #statement(name: string): Prepared {
    const prepared = this.#prepared.get(name);
    if (!prepared) throw new SqlError("26000", `prepared statement "${name}" does not exist`);
    return prepared;
  }

  #portal(name: string): Portal {
    const portal = this.#portals.get(name);
    if (!portal) throw new SqlError("34000", `portal "${name}" does not exist`);
    return portal;
  }
}
