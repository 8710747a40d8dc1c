import { coversColumns } from "#catalog/covered-columns.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Datum } from "#sql/types/datum.ts";
import { findKeyColumnDecoder } from "#sql/types/key-codec.ts";
import { hasFields } from "#sql/types/type.ts";
import type { Expression } from "./expression.ts";
import { expressionsOf } from "./index-binding.ts";

/** By column id. */
type PinnedValues = ReadonlyMap<number, Datum>;

const none: PinnedValues = new Map();

/** The columns that have one value in all rows of a partial index, as under `WHERE state = 'open' AND deleted_at IS NULL`. */
export function pinnedValues(table: TableDescriptor, index: IndexDescriptor): PinnedValues {
  if (index.predicate === undefined) return none;
  const values = new Map<number, Datum>();
  const pin = (condition: Expression | undefined): void => {
    if (condition?.kind === "and") return condition.args.forEach(pin);
    const [column, value = null] = (condition && pinOf(condition)) ?? [];
    const id = column?.kind === "column" ? table.columns[column.slot]?.id : undefined;
    if (id !== undefined) values.set(id, value);
  };
  pin(expressionsOf(table, index).predicate);
  return values;
}

/** Whether the entries of a secondary index and its predicate answer a read of these columns, without the rows. */
export function answersAlone(
  table: TableDescriptor,
  index: IndexDescriptor,
  wanted: readonly number[],
): boolean {
  const pinned = pinnedValues(table, index);
  return coversColumns(
    table,
    index,
    pinned.size === 0 ? wanted : wanted.filter((id) => !pinned.has(id)),
  );
}

/** An expression, and the very value that it has wherever the condition holds. */
function pinOf(condition: Expression): readonly [Expression, Datum] | undefined {
  switch (condition.kind) {
    case "column":
      return [condition, true];
    case "not":
      return [condition.arg, false];
    case "booleanTest":
      if (condition.negated || condition.test === "unknown") return undefined;
      return [condition.arg, condition.test === "true"];
    case "nullTest":
      // A row whose fields are all null passes the test, too.
      if (condition.negated || hasFields(condition.arg.result.type.oid)) return undefined;
      return [condition.arg, null];
    case "call": {
      const [left, right] = condition.args;
      if (condition.fn.name !== "=" || left === undefined || right?.kind !== "constant") {
        return undefined;
      }
      const column = left.kind === "call" && left.syntax === "relabel" ? left.args[0] : left;
      // Where keys give values back, equal values are the same. 1.5 and 1.50 are not.
      const isExact = [column, left, right].every(
        (one) => one !== undefined && findKeyColumnDecoder(one.result.type.oid) !== undefined,
      );
      const isOneType = left.result.type.oid === right.result.type.oid;
      return column && isExact && isOneType ? [column, right.value] : undefined;
    }
    default:
      return undefined;
  }
}
