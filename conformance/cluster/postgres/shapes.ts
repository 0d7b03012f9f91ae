/**
 * The shape of a statement: the names and types of its columns, and the types of its parameters.
 *
 * @module
 */
import type { SqliteConnection } from "../sql/connection.ts";
import type { SqliteValue } from "../sql/values.ts";
import { columnNameOf, type Meetings, type Translation } from "./dialect.ts";
import { inferTypes, type Instruction, OPENS_TREE, parameterName } from "./inference.ts";
import { INT4, type PgType, TEXT, typeNamed, typeOfOid, UNTYPED } from "./types.ts";

/** A column of a result. */
export interface Column {
  readonly name: string;
  readonly type: PgType;
}

/** What a client is told of a statement. */
export interface Shape {
  readonly columns: readonly Column[];
  /** The types of `$1`, `$2`... */
  readonly parameters: readonly PgType[];
  /** The types other than text that literals meet, and that parameters such as `$1` meet. */
  readonly meetings: Meetings;
  /** True if the statement means what it does in PostgreSQL only in the time zone UTC. */
  readonly assumesUtc: boolean;
}

/** The shape of a statement without results and parameters. */
export const NO_SHAPE: Shape = {
  columns: [],
  parameters: [],
  meetings: new Map(),
  assumesUtc: false,
};

/** The most shapes that a connection remembers, and the longest statement that it remembers. */
const CACHE = { shapes: 256, characters: 10_000 };

/** The stored columns of the table or index with a root page. Without a rowid, a table is an index. */
const storedColumnsIn = (
  schema: string,
) => `with tree as (select name, tbl_name from ${schema}.sqlite_schema where rootpage = $1),
    keys(place, cid, name, is_descending, collation, is_key)
      as (select info.* from tree, pragma_index_xinfo(tree.name, '${schema}') as info),
    columns as (select cid, type, hidden from tree, pragma_table_xinfo(tbl_name, '${schema}'))
  select iif(cid = -1, 'integer', type), place from keys left join columns using (cid)
  union all select type, cid from columns where hidden != 2 and not exists (select 1 from keys)
  order by 2`;

/** The columns of the table of a trigger, in the order of its registers: virtual columns come last. */
const COLUMNS_OF_TRIGGER = `select info.type
  from (select * from sqlite_temp_schema union all select * from sqlite_schema) as one,
    pragma_table_xinfo(one.tbl_name) as info
  where one.type = 'trigger' and '-- TRIGGER ' || one.name = $1 order by hidden = 2, cid`;

/** The columns of `sqlite_schema`, which has the root page 1 and does not list itself. */
const SCHEMA_TABLE = [TEXT, TEXT, TEXT, INT4, TEXT];

const declaredTypeIn = ([name]: readonly SqliteValue[]) => typeNamed(`${name ?? ""}`) ?? UNTYPED;

/** The shapes of one connection's statements. They are remembered while the schema stays the same. */
export class Shapes {
  readonly #shapes = new Map<string, Shape>();
  readonly #trees = new Map<string, readonly PgType[]>();
  #schemaVersion: unknown;

  /** Must be called while the schema may differ from the one that its version stands for. */
  forget(): void {
    this.#shapes.clear();
    this.#trees.clear();
  }

  /** @param declared The OIDs that the client has given to parameters, or 0 for none. */
  async of(
    connection: SqliteConnection,
    statement: Translation,
    declared: readonly number[],
  ): Promise<Shape> {
    const version = (await connection.execute("pragma schema_version")).rows[0]![0];
    if (version !== this.#schemaVersion || this.#shapes.size >= CACHE.shapes) this.forget();
    this.#schemaVersion = version;
    const key = `${declared} ${keyOf(statement)}`;
    const shape = this.#shapes.get(key) ?? await this.#find(connection, statement, declared);
    if (key.length <= CACHE.characters) this.#shapes.set(key, shape);
    return shape;
  }

  async #find(connection: SqliteConnection, statement: Translation, oids: readonly number[]) {
    const { columns, parameterNumbers } = await connection.describe(statement.text);
    const length = parameterNumbers.reduce((a, b) => Math.max(a, b), oids.length);
    const parameters = Array.from({ length }, (_, nth) => typeOfOid(oids[nth] ?? 0));
    const declared = new Map<number, PgType>();
    for (const [nth, number] of parameterNumbers.entries()) {
      if (parameters[number - 1]) declared.set(nth + 1, parameters[number - 1]!);
    }
    const explained = statement.command === "EXPLAIN" ? "select 1 where 0" : statement.forTypes;
    const programs = await programsOf(connection, explained, length);
    const columnsOf = await this.#treesOf(connection, programs.flat());
    const inferred = inferTypes({ instructions: programs[0]!, declared, columnsOf });
    let { assumesUtc } = inferred;
    // A trigger has no results. Its types are inferred for what the inference rejects.
    for (const instructions of programs.filter(([init]) => init!.p4.startsWith("-- TRIGGER"))) {
      const { rows } = await connection.execute(COLUMNS_OF_TRIGGER, [instructions[0]!.p4]);
      const row = [INT4, ...rows.map(declaredTypeIn)];
      if (inferTypes({ instructions, declared, columnsOf, row }).assumesUtc) assumesUtc = true;
    }
    for (const [index, type] of inferred.parameters) {
      parameters[parameterNumbers[index - 1]! - 1] = type;
    }
    const meetings = new Map(
      [...inferred.meetings].filter(([, type]) => type !== TEXT && type !== UNTYPED),
    );
    for (const [nth, number] of parameterNumbers.entries()) {
      const type = meetings.get(parameterName(nth + 1));
      if (type !== undefined) meetings.set(`$${number}`, type);
    }
    return {
      meetings,
      assumesUtc,
      columns: columns.map((name, nth) => (
        { name: columnNameOf(name), type: inferred.results[nth] ?? UNTYPED }
      )),
      parameters: parameters.map((type) => type ?? UNTYPED),
    };
  }

  /** Looks up the tables and indexes that a program opens. */
  async #treesOf(connection: SqliteConnection, instructions: readonly Instruction[]) {
    const nameOf = ({ p2, p3 }: Instruction) => `${p3} ${p2}`;
    for (const open of instructions.filter(({ opcode }) => OPENS_TREE.test(opcode))) {
      if (this.#trees.has(nameOf(open))) continue;
      const sql = storedColumnsIn(open.p3 === 1 ? "temp" : "main");
      const { rows } = await connection.execute(sql, [BigInt(open.p2)]);
      this.#trees.set(nameOf(open), open.p2 === 1 ? SCHEMA_TABLE : rows.map(declaredTypeIn));
    }
    return (open: Instruction) => this.#trees.get(nameOf(open))!;
  }
}

/** What statements with one shape have in common. That of a plain write ignores its constants. */
function keyOf({ command, text, forTypes }: Translation): string {
  const isPlainWrite = /^(INSERT|UPDATE|DELETE)$/.test(command) && !/\$|returning/i.test(forTypes);
  return isPlainWrite ? forTypes.replace(/(?<=[(,=] ?)\d{1,9}\b(?!\.)/g, "0") : text + forTypes;
}

/** The program of a statement, and then those of its triggers, whose addresses begin again. */
async function programsOf(connection: SqliteConnection, sql: string, parameters: number) {
  const { rows } = await connection.execute(`explain ${sql}`, Array(parameters).fill(null));
  const programs: Instruction[][] = [];
  for (const row of rows) {
    if (row[0] === 0n) programs.push([]);
    const [p1, p2, p3, , p5] = row.slice(2).map(Number) as [number, number, number, number, number];
    programs.at(-1)!.push({ opcode: `${row[1]}`, p1, p2, p3, p4: `${row[5] ?? ""}`, p5 });
  }
  return programs;
}
