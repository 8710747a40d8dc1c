import type { Steps } from "#base/steps.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { LongList } from "#sql/parse/long-list.ts";
import { ChunkedList } from "#sql/types/chunked-list.ts";
import type { Datum } from "#sql/types/datum.ts";
import { assignTo } from "./assign-to.ts";
import { bindAssigned, isNeverGiven } from "./assignment.ts";
import type { Expression } from "./expression.ts";
import { LongRows } from "./long-rows.ts";
import { callsFunction, computedValue, plainDatum } from "./long-values.ts";
import type { LongValuesPlan } from "./query-plan.ts";
import type { BindContext } from "./bind-context.ts";
import { typeRef } from "./type-ref.ts";

export interface LongInsertTarget {
  readonly table: TableDescriptor;
  /** Those that the rows have a value for, in their order. */
  readonly columns: readonly ColumnDescriptor[];
}

/** INSERT … VALUES with very many rows, each value as its column holds it. */
export function bindLongInsert(
  context: BindContext,
  list: LongList,
  target: LongInsertTarget,
): { readonly source: LongValuesPlan; readonly columns: readonly ColumnDescriptor[] } {
  const rows = context.environment.longResult(`rows at ${list.location(0)}`, () =>
    rowsOf(context, list, target),
  );
  const columns = target.columns.map((column) => ({
    name: column.name,
    ...typeRef(column.type.oid, column.type.typmod),
    tableId: 0,
    attributeNumber: 0,
  }));
  return { source: { kind: "longValues", rows, columns }, columns: target.columns };
}

function* rowsOf(
  context: BindContext,
  list: LongList,
  { table, columns }: LongInsertTarget,
): Steps<LongRows> {
  const { environment } = context;
  const { evalContext } = environment.catalog;
  const types = columns.map(({ type }) => typeRef(type.oid, type.typmod));
  const values = new ChunkedList<Datum | undefined>();
  const expressions = new Map<number, Expression>();
  for (let at = 0; at < list.length; at++) {
    if (list.beginsStep(at)) yield;
    const column = columns[at % list.width];
    const type = types[at % list.width];
    if (column === undefined || type === undefined) continue;
    let value = isNeverGiven(column) ? undefined : plainDatum(list.item(at), type);
    if (value === undefined) {
      const bound = bindAssigned(context, table, column, list.node(at));
      const assigned = assignTo(environment, column, bound);
      value = computedValue(assigned, evalContext);
      if (value === undefined) expressions.set(at, assigned);
      else if (callsFunction(assigned)) yield;
    }
    values.push(value);
  }
  return new LongRows(list.width, values, expressions);
}
