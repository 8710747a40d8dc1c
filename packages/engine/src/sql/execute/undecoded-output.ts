import type { ByteReader } from "#base/byte-reader.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { OutputColumn, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { placedBytesMax, placeOf } from "#sql/types/stored-text.ts";
import { getType } from "#sql/types/type.ts";
import type { EntryDecoder } from "./entry-decoder.ts";
import { RowDecoder, tableCodec, type TableCodec } from "./row-codec.ts";
import { wire, type StoredDatum } from "./stored-datum.ts";

/** A query whose scan leaves in the stored rows what only the client looks at. Its rows are as `stored-text.ts` describes. */
export interface UndecodedOutput {
  readonly plan: QueryPlan;
  readonly scan: ScanPlan;
  readonly decoder: EntryDecoder;
}

/** Undefined unless the rows come from one scan, in its order, and some of their values can stay stored. */
export function undecodedOutput(
  plan: QueryPlan,
  columns: readonly OutputColumn[],
): UndecodedOutput | undefined {
  const retyped = [...columns.keys()].filter(
    (slot) => columns[slot]?.type.oid !== plan.columns[slot]?.type.oid,
  );
  return columns.length === plan.columns.length ? below(plan, new Set(retyped)) : undefined;
}

/** `needed`: the slots of the plan's rows whose values something above it needs. */
function below(plan: QueryPlan, needed: ReadonlySet<number>): UndecodedOutput | undefined {
  if (plan.kind === "scan") {
    const decoder = placingDecoder(plan, new Set([...needed, ...slotsReadBy(plan)]));
    // A subquery may have the same node, and needs its values.
    const scan = { ...plan };
    return decoder && { plan: scan, scan, decoder };
  }
  if (plan.kind === "limit") {
    const output = below(plan.input, new Set([...needed, ...slotsReadBy(plan)]));
    return output && { ...output, plan: { ...plan, input: output.plan } };
  }
  if (plan.kind !== "project") return undefined;
  const { columns } = plan.input;
  const isPassedOn = (expression: Expression, slot: number): boolean =>
    expression.kind === "column" &&
    !needed.has(slot) &&
    columns[expression.slot]?.type.oid === plan.columns[slot]?.type.oid;
  if (!plan.expressions.some(isPassedOn)) return undefined;
  const computed = plan.expressions.filter((expression, slot) => !isPassedOn(expression, slot));
  const output = below(plan.input, new Set(slotsReadBy({ ...plan, expressions: computed })));
  const storedRow: Expression = {
    kind: "column",
    slot: columns.length,
    name: "stored row",
    result: { type: getType(oids.bytea), typmod: -1 },
  };
  const expressions = [...plan.expressions, storedRow];
  return output && { ...output, plan: { ...plan, input: output.plan, expressions } };
}

/** By the expressions of this node alone. */
function slotsReadBy(plan: QueryPlan): number[] {
  const slots: number[] = [];
  mapOwnExpressions(plan, (expression) =>
    mapColumns(expression, ({ slot }) => void slots.push(slot)),
  );
  return slots;
}

function placingDecoder(scan: ScanPlan, needed: ReadonlySet<number>): EntryDecoder | undefined {
  const bytesMaxById = new Map<number, number>();
  const { table, columnIds } = scan;
  const codec = tableCodec(table);
  for (const { id, type } of table.columns) {
    const slot = columnIds.indexOf(id);
    const shown = scan.columns[slot]?.type;
    const form = shown?.oid === type.oid ? shown.text.stored : undefined;
    if (form === undefined || needed.has(slot) || codec.storedColumn(id).isKeyOnly) continue;
    bytesMaxById.set(id, form.bytesMax ?? Infinity);
  }
  return bytesMaxById.size === 0 ? undefined : new PlacingDecoder(codec, columnIds, bytesMaxById);
}

/** Its slot is for the stored row. */
const noColumnId = -1;

/** A stored row up to this length may be kept for a small part of it. */
const shortRowBytes = 512;

/** Gives the places of some columns instead of their values. */
class PlacingDecoder implements EntryDecoder {
  readonly #width: number;
  readonly #plain: RowDecoder;
  readonly #placing: RowDecoder;
  /** Of the present row. */
  #placedBytes = 0;

  /** Values beyond the bytes that are given for their column are decoded. */
  constructor(
    codec: TableCodec,
    columnIds: readonly number[],
    bytesMaxById: ReadonlyMap<number, number>,
  ) {
    const columns = codec.table.columns.map(({ id }) => {
      const column = codec.storedColumn(id);
      const bytesMax = bytesMaxById.get(id);
      if (bytesMax === undefined) return column;
      return { ...column, stored: this.#placesOf(column.stored, bytesMax) };
    });
    this.#width = columnIds.length;
    this.#plain = codec.decoder(columnIds);
    this.#placing = new RowDecoder(codec.primary, columns, [...columnIds, noColumnId]);
  }

  decode(key: Uint8Array, value: Uint8Array): Datum[] {
    if (value.length > placedBytesMax) return this.#plain.decode(key, value);
    this.#placedBytes = 0;
    const row = this.#placing.decode(key, value);
    // Rows wait for each other until they have a certain size, which is not to be spent on columns that nobody asked for.
    if (value.length > shortRowBytes + 2 * this.#placedBytes) return this.#plain.decode(key, value);
    row[this.#width] = value;
    return row;
  }

  #placesOf(stored: StoredDatum, bytesMax: number): StoredDatum {
    const read = (reader: ByteReader, wireType: number): Datum => {
      const from = reader.offset;
      const length = wireType === wire.fixed ? 8 : reader.varint();
      if (length > bytesMax) {
        reader.goBackTo(from);
        return stored.read(reader, wireType);
      }
      const start = reader.offset;
      reader.skip(length);
      this.#placedBytes += length;
      return placeOf(start, length);
    };
    return { ...stored, read };
  }
}
