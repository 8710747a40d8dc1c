import { changeColumn } from "#catalog/changed-table.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { attributesOf } from "#sql/bind/row-attributes.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { withNewIndexIds } from "#sql/execute/table-descriptors.ts";
import { rewriteTable } from "#sql/execute/table-rewrite.ts";
import { SqlArray, SqlRecord, type Datum } from "#sql/types/datum.ts";
import { hasFields, itemTypeOf } from "#sql/types/type.ts";
import { isComposite, rowTypeOid } from "#sql/types/user-type.ts";

/* Values of a composite type that columns hold: by themselves, in arrays, or inside values of other such types. */

interface HoldingColumn {
  readonly table: TableDescriptor;
  readonly column: ColumnDescriptor;
}

/** Each id is a type's, or that of the relation whose rows have the type. */
export function columnsHolding(
  snapshot: CatalogSnapshot,
  relationIds: readonly number[],
): readonly HoldingColumn[] {
  const wanted = new Set(relationIds.map((id) => rowTypeOid(id)));
  const known = new Map<number, boolean>();
  const holds = (typeOid: number): boolean => {
    const oid = itemTypeOf(typeOid) ?? typeOid;
    if (!isComposite(oid)) return false;
    let answer = known.get(oid);
    if (answer === undefined) {
      answer =
        wanted.has(oid) ||
        (attributesOf(snapshot, oid) ?? []).some((attribute) => holds(attribute.typeOid));
      known.set(oid, answer);
    }
    return answer;
  };
  const found = snapshot
    .tablesBy(hasComposites, true)
    .flatMap((table) =>
      table.columns.filter(({ type }) => holds(type.oid)).map((column) => ({ table, column })),
    );
  // Arrays have a type of their own, which PostgreSQL looks at first.
  const isArray = ({ column }: HoldingColumn): boolean => itemTypeOf(column.type.oid) !== undefined;
  return [...found.filter(isArray), ...found.filter((one) => !isArray(one))];
}

function hasComposites(relation: StoredRelation): readonly true[] {
  return relation.kind === "table" && hasCompositeColumns(relation.table) ? [true] : [];
}

export function hasCompositeColumns({ columns }: TableDescriptor): boolean {
  return columns.some(({ type }) => hasFields(type.oid));
}

/** Takes out of all values the fields that are not in `kept`, which has the places of the others. */
export async function keepFields(
  relationId: number,
  kept: readonly number[],
  options: SchemaChangeOptions,
): Promise<void> {
  const { run } = options;
  const convert = valuesWith(rowTypeOid(relationId), kept);
  const columns = columnsHolding(run.catalog.snapshot, [relationId]);
  for (const before of new Set(columns.map(({ table }) => table))) {
    const ids = columns.filter(({ table }) => table === before).map(({ column }) => column.id);
    const slots = ids.map((id) => before.columns.findIndex((column) => column.id === id));
    const after = ids.reduce(
      (table, id) => changeColumn(table, id, { missingValue: undefined }),
      withNewIndexIds(before),
    );
    const change = (row: readonly Datum[]): readonly Datum[] =>
      row.map((value, slot) => (slots.includes(slot) ? convert(value) : value));
    await rewriteTable(before, after, { convert: change, follows: "nothing" }, options);
  }
}

function valuesWith(typeOid: number, kept: readonly number[]): (value: Datum) => Datum {
  const convert = (value: Datum): Datum => {
    if (value instanceof SqlArray) {
      return new SqlArray(value.elementTypeOid, value.items.map(convert), value.dimensions);
    }
    if (!(value instanceof SqlRecord)) return value;
    const { fields, fieldTypeOids } = value;
    const places = value.typeOid === typeOid ? kept : [...fields.keys()];
    const there = places.filter((place) => place < fields.length);
    return new SqlRecord(
      there.map((place) => convert(fields[place] ?? null)),
      there.map((place) => fieldTypeOids[place] ?? 0),
      undefined,
      value.typeOid,
    );
  };
  return convert;
}
