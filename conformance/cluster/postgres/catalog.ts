/**
 * Answers the few queries to PostgreSQL's catalog that `psql` sends for `\d` and `\dt`, and that a
 * driver sends when it connects. There is no catalog: each query is recognized by its text, and
 * replaced by a query of SQLite's schema. The OID of a table is its rowid in `sqlite_schema`.
 *
 * @module
 */
import type { SqlFunctions } from "../sql/connection.ts";
import { textLiteral } from "./dialect.ts";
import { SERVER_VERSION } from "./settings.ts";

/** The functions of the catalog that drivers call by themselves. */
export const SERVER_FUNCTIONS: SqlFunctions = {
  version: () => `PostgreSQL ${SERVER_VERSION}`,
  // No session can take an advisory lock.
  pg_advisory_unlock_all: () => "",
};

const KINDS = "case type when 'table' then 'r' when 'view' then 'v' else 'i' end";

/** The objects of the schema that a query names by its OID or by a pattern, or else all. */
function objectsIn(query: string): string {
  const [, oid] = /(?:c\.oid|a\.attrelid) = '(\d+)'/.exec(query) ?? [];
  const [, pattern = ".*"] = /c\.relname OPERATOR\(pg_catalog\.~\) E?'\^\((.*?)\)\$'/.exec(query) ??
    [];
  const glob = pattern.replaceAll(".*", "*").replaceAll(".", "?").toLowerCase();
  const which = oid ? `rowid = ${oid}` : `lower(name) glob ${textLiteral(glob)}`;
  return `(select rowid as oid, * from sqlite_schema
    where ${which} and type != 'trigger' and name not glob 'sqlite_*') as one`;
}

const list = (
  query: string,
) => `select 'public' as "Schema", name as "Name", type as "Type", 'redoubt' as "Owner"
  from ${objectsIn(query)} where ${KINDS} in ${/c\.relkind IN (\(.*?\))/.exec(query)?.[1] ?? "()"}
  order by name`;

const lookUp = (query: string) =>
  `select oid, 'public', name from ${objectsIn(query)} where type != 'index' order by name`;

const properties = (
  query: string,
) => `select 0, ${KINDS}, 't', 'f', 'f', 'f', 'f', 'f', 'f', '', 0, '', 'p', 'd', null
  from ${objectsIn(query)}`;

const columns = (
  query: string,
) => `select field.name, lower(field.type), dflt_value, iif("notnull" or pk, 't', 'f'), null, '', ''
  from ${objectsIn(query)}, pragma_table_xinfo(one.name) as field order by cid`;

/** A primary key is listed apart, because a rowid has no index. */
const indexes = (query: string) => `with keys(name, isPrimary, isUnique, fields) as (
    select one.name || '_pkey', 't', 't', group_concat(field.name, ', ' order by pk)
    from ${objectsIn(query)}, pragma_table_info(one.name) as field where pk group by one.name
    union all select list.name, 'f', iif("unique", 't', 'f'),
      (select group_concat(coalesce(name, 'expression'), ', ') from pragma_index_info(list.name))
    from ${objectsIn(query)}, pragma_index_list(one.name) as list where origin != 'pk')
  select name, isPrimary, isUnique, 'f', 't', ' USING btree (' || fields || ')',
    null, null, 'f', 'f', 'f', 0 from keys`;

const nothing = () => "select null where 0";

/** Each query by a pattern of its text. */
const QUERIES: readonly (readonly [RegExp, (query: string) => string])[] = [
  [/^SELECT n\.nspname as "Schema",\s+c\.relname as "Name",[^]* as "Owner"\s+FROM /, list],
  [/^SELECT c\.oid,\s+n\.nspname,\s+c\.relname\s+FROM pg_catalog\.pg_class c/, lookUp],
  [/^SELECT c\.relchecks, c\.relkind, /, properties],
  [/^SELECT a\.attname,\s+pg_catalog\.format_type[^]*(attgenerated|atttypmod\))\s+FROM /, columns],
  [/^SELECT c2\.relname, i\.indisprimary, /, indexes],
  [/^\s*select pg_catalog\.version\(\)\s*$/i, () => "select version()"],
  // Policies, statistics, publications and partitions.
  [/^SELECT [^]*\bpg_catalog\.pg_(policy|statistic_ext|publication|inherits)\b/, nothing],
  // The domains and arrays that users have defined, for the npm package `postgres`.
  [/^\s*select [^]*\bfrom pg_catalog\.pg_type\b[^]*\btypcategory = 'A'/, nothing],
];

/** The query of SQLite that answers a query to the catalog. Absent for any other statement. */
export function catalogQueryFor(text: string): string | undefined {
  if (!text.includes("pg_catalog.")) return undefined;
  return QUERIES.find(([pattern]) => pattern.test(text))?.[1](text);
}
