/**
 * Reads DuckDB's plan of a statement, to find the columns of the log that a result repeats.
 *
 * @module
 */
import type { DuckDBConnection } from "@duckdb/node-api";
import { quoted, rowsOf } from "./sql.ts";

/** An operator or expression, as DuckDB's `json_serialize_plan` writes it. */
// deno-lint-ignore no-explicit-any -- Each of some hundred kinds of node has its own fields.
export type PlanNode = Readonly<Record<string, any>>;

/** The plan of `sql` as JSON, which has either `plans` or an `error`. */
export async function planOf(connection: DuckDBConnection, sql: string): Promise<string> {
  return `${(await rowsOf(connection, `SELECT json_serialize_plan(${quoted(sql)})`))[0]![0]}`;
}

/** For each column of a result, the columns of the log that it repeats, such as `event.term`. */
export type Sources = readonly (readonly string[])[];

/** The sources of the result of `node`. `tables` collects those of the tables that it defines. */
export function sourcesOf(node: PlanNode, tables: Map<unknown, Sources>): Sources {
  const inputs: Sources[] = [];
  for (const child of node.children ?? []) {
    const all = sourcesOf(child, tables);
    const kept = inputs.length === 0 ? node.left_projection_map : node.right_projection_map;
    inputs.push(kept?.length > 0 ? kept.map((index: number) => all[index] ?? []) : all);
    if (/_CTE$/.test(node.type) && inputs.length === 1) tables.set(node.table_index, inputs[0]!);
  }
  const input = inputs.flat();
  const own = [...node.groups ?? [], ...node.expressions ?? []].map((e) => repeatedBy(e, input));
  const none = (node.chunk_types ?? node.expr_types ?? [0]).map(() => []);
  switch (node.type.replace("LOGICAL_", "")) {
    case "GET": {
      const table = node.function_data?.table;
      const scanned = node.column_indexes.map(({ index }: PlanNode) => [
        ...table === "log"
          ? [`${node.names[index]}`]
          : input.slice(0, node.input_table_types.length).flat(),
        ...tables.get(table)?.[index] ?? [],
      ]);
      return [...scanned, ...node.projected_input.map((index: number) => input[index])];
    }
    case "CREATE_TABLE":
      tables.set(node.info.table ?? node.info.qualified_name.path.at(-1), input);
      return none;
    case "INSERT":
    case "UPDATE": {
      const held = [...tables.get(node.table_info.table) ?? []];
      for (const [nth, index] of (node.columns ?? [...input.keys()]).entries()) {
        held[index] = [...held[index] ?? [], ...own[nth] ?? input[nth]!];
      }
      tables.set(node.table_info.table, held);
      return none;
    }
    case "CTE_REF":
      return tables.get(node.cte_index) ?? none;
    case "MATERIALIZED_CTE":
      return inputs[1]!;
    case "PROJECTION":
    case "AGGREGATE_AND_GROUP_BY":
      return own;
    case "WINDOW":
    case "UNNEST":
      return [...input, ...own];
    case "EXPRESSION_GET":
      return none.map(() => input.flat());
    case "UNION":
      return united(inputs);
    case "RECURSIVE_CTE":
      // Each round can move a value to another column, and no path is longer than the columns.
      return inputs[0]!.reduce((found: Sources) => {
        tables.set(node.table_index, found);
        return united([found, sourcesOf(node.children[1], tables)]);
      }, united(inputs));
  }
  if (node.join_type === "MARK") return [...inputs[0]!, []];
  if (/^(SEMI|ANTI)$/.test(node.join_type)) return inputs[0]!;
  return inputs.length > 0 ? input : none;
}

const united = (all: readonly Sources[]): Sources =>
  all[0]!.map((_, nth) => [...new Set(all.flatMap((columns) => columns[nth] ?? []))]);

/** The functions whose result is a new value, not another spelling of an operand. */
const COMPUTING = /^([-+*/%<>&|]|<<|>>|\/\/|count|sum|avg|round|strftime|epoch.*|date_.*)$/;

function repeatedBy(node: PlanNode, input: Sources): readonly string[] {
  if (node.type === "BOUND_REF") return input[node.index] ?? [];
  // The operands of a table function have no index, so any column may be meant.
  if (node.type === "BOUND_COLUMN_REF") return input.flat();
  const name = node.qname?.path.at(-1) ?? "";
  if (COMPUTING.test(name) || /^COMPARE_/.test(node.type)) return [];
  const operands: PlanNode[] = node.case_checks?.map((check: PlanNode) => check.then_expr)
    .concat(node.else_expr) ?? node.children ?? [node.child ?? []].flat();
  const paths = operands.slice(0, /^arg_?(min|max)|^(min|max)_by/.test(name) ? 1 : undefined)
    .flatMap((operand) => repeatedBy(operand, input));
  return name === "struct_extract" ? paths.map((p) => `${p}.${operands[1]!.value.value}`) : paths;
}
