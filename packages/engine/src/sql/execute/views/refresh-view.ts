import { SqlError, isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { RefreshViewStatement } from "#sql/bind/views/view-statement.ts";
import { compilePlan } from "#sql/execute/compile-plan.ts";
import { Frame } from "#sql/execute/frame.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { withNewIndexIds } from "#sql/execute/table-descriptors.ts";
import { fillFromQuery } from "#sql/execute/table-rewrite.ts";

/** The new rows lie beside the old ones, which whoever began to read before goes on reading. */
export async function refreshView(
  { table, plan, withData }: RefreshViewStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  const { run } = options;
  const { catalog } = run;
  const { materialized } = table;
  const renewed = catalog.putTable(
    withNewIndexIds({
      ...table,
      materialized: materialized && { ...materialized, isPopulated: withData },
    }),
  );
  catalog.addGarbage(table.id, table.primaryIndex.id);
  for (const { id } of table.secondaryIndexes) catalog.addGarbage(table.id, id);
  if (!withData) return;
  if (run.bulk === undefined && options.stage !== undefined) {
    await fillFromQuery(renewed, compilePlan(plan).run(new Frame(run, undefined, [])), options);
    return;
  }
  const insert = compilePlan(insertInto(renewed, plan));
  try {
    await Array.fromAsync(insert.run(new Frame(run, undefined, [])));
  } catch (error) {
    throw isSqlError(error) ? asIndexError(error) : error;
  }
  await run.writes.flush(run.transaction, run.pacer);
}

function insertInto(table: TableDescriptor, source: QueryPlan): QueryPlan {
  return {
    kind: "modify",
    columns: [],
    modify: {
      kind: "insert",
      table,
      source,
      columnIds: table.columns.filter(({ hidden }) => !hidden).map(({ id }) => id),
      defaults: [],
      onConflict: undefined,
      checks: [],
      returning: undefined,
    },
  };
}

/** PostgreSQL builds the indexes when all rows are there. */
function asIndexError(error: SqlError): SqlError {
  if (error.condition !== "unique_violation") return error;
  const { constraint = "", detail } = error.fields;
  return new SqlError("unique_violation", `could not create unique index "${constraint}"`, {
    ...error.fields,
    detail: detail?.replace(/ already exists\.$/, " is duplicated."),
  });
}
