import { assert } from "#base/assert.ts";
import { compareBytes, keyString } from "#base/bytes.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { prefixSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type {
  ForeignKeyDescriptor,
  IndexDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { equalValueIn, ignoresPadding, type EqualValue } from "#sql/types/equal-value.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { formatText } from "#sql/types/text-format.ts";
import { writeKeyColumn } from "#sql/execute/key-datum.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { IndexCodec } from "#sql/execute/row-codec.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";

const noSuffix = new Uint8Array(0);

/** How to find the rows of the child by the leading columns of an index. */
interface ChildIndex {
  readonly codec: IndexCodec;
  /** Places in the foreign key of the index's first columns. */
  readonly places: readonly number[];
  /** The last of them is a text that may have any number of spaces at its end. */
  readonly endsPadded: boolean;
}

/**
 * A foreign key between two versions of its tables: which key of the parent a row of the child names, and where the
 * child's rows are that name a key. The values of a key are in the order of the constraint's columns, in the types of the
 * table that they come from.
 */
export class Reference {
  readonly key: ForeignKeyDescriptor;
  readonly child: TableDescriptor;
  readonly parent: TableDescriptor;
  /** Places of the key's columns in rows of the two tables. */
  readonly childSlots: readonly number[];
  readonly parentSlots: readonly number[];
  readonly parentTypes: readonly number[];
  /** The index of the child with the most leading columns from the key; undefined: there is none. */
  readonly childIndex: ChildIndex | undefined;
  readonly #parentIndex: IndexDescriptor;
  readonly #toParent: readonly EqualValue[];
  readonly #toChild: readonly EqualValue[];
  readonly #writer = new KeyWriter();

  constructor(key: ForeignKeyDescriptor, child: TableDescriptor, parent: TableDescriptor) {
    this.key = key;
    this.child = child;
    this.parent = parent;
    this.childSlots = slotsOf(child, key.columnIds);
    this.parentSlots = slotsOf(parent, key.parentColumnIds);
    const index = indexesOf(parent).find(({ oid }) => oid === key.parentIndexOid);
    assert(index !== undefined, `foreign key ${key.name} names no index of ${parent.name}`);
    this.#parentIndex = index;
    const typesOf = (table: TableDescriptor, slots: readonly number[]): readonly number[] =>
      slots.map((slot) => table.columns[slot]?.type.oid ?? 0);
    const childTypes = typesOf(child, this.childSlots);
    const parentTypes = typesOf(parent, this.parentSlots);
    const arePadded = childTypes.map((oid, at) => ignoresPadding(oid, parentTypes[at] ?? 0));
    this.parentTypes = parentTypes;
    this.childIndex = findChildIndex(child, key, arePadded);
    this.#toParent = childTypes.map((oid, at) =>
      arePadded[at] === true ? (text) => text : equalValueIn(oid, parentTypes[at] ?? 0),
    );
    this.#toChild = parentTypes.map((oid, at) => equalValueIn(oid, childTypes[at] ?? 0));
  }

  /** A job adds the key, and removes it again if it fails. */
  get isBeingAdded(): boolean {
    const { oid, isChecking, validated } = this.key;
    if (isChecking === true && !validated) return true;
    return this.child.successor?.newReferenceOids?.includes(oid) === true;
  }

  /** The key of the parent's row that these values of a child name; undefined: there can be none. */
  parentKey(values: Row, context: EvalContext): NamedKey | undefined {
    const converted = convert(values, this.#toParent, context);
    return converted === undefined ? undefined : this.keyOfParent(converted);
  }

  /** The key under which the parent has a row with these values. */
  keyOfParent(values: Row): NamedKey {
    const row: Datum[] = this.parent.columns.map(() => null);
    for (const [at, slot] of this.parentSlots.entries()) row[slot] = values[at] ?? null;
    const codec = tableCodec(this.parent);
    const key = this.#parentIndex.isPrimary
      ? codec.primaryKey(row)
      : codec.indexEntry(codec.indexCodec(this.#parentIndex.id), row, noSuffix).key;
    return { key, name: keyString(key) };
  }

  /** Whether the keys of the parent are entries of a secondary index, and not those of its rows. */
  get isToEntries(): boolean {
    return !this.#parentIndex.isPrimary;
  }

  /** The key of the parent's row that an entry with this value stands for. */
  rowKeyOfEntry(value: Uint8Array): Uint8Array {
    const codec = tableCodec(this.parent);
    return codec.primaryKeyOfEntry(codec.indexCodec(this.#parentIndex.id), value);
  }

  isSameChildKey(left: Row, right: Row, context: EvalContext): boolean {
    const isNull = (row: Row) => row.map((datum) => datum === null).join();
    if (isNull(left) !== isNull(right)) return false;
    return this.parentKey(left, context)?.name === this.parentKey(right, context)?.name;
  }

  /** Of two equal keys of the parent, whether one is written in another way: 1.0 and 1.00, or a citext in other letters. */
  isRespelt(before: Row, after: Row, context: EvalContext): boolean {
    return this.parentTypes.some((oid, at) => {
      const textIn = (values: Row) => formatText(oid, values[at] ?? null, context);
      return textIn(before) !== textIn(after);
    });
  }

  /** Values of a parent's key as the child has them; undefined: no row of it can. */
  childValues(parentValues: Row, context: EvalContext): Row | undefined {
    return convert(parentValues, this.#toChild, context);
  }

  /** Where an index of the child has the rows with these values, and perhaps others. */
  childSpan(index: ChildIndex, childValues: Row): Span {
    const exact = this.#exactSpan(index, childValues);
    if (!index.endsPadded) return exact;
    const place = index.places.at(-1) ?? 0;
    const text = childValues[place];
    assert(typeof text === "string", "a padded key is a text");
    // "!" is the character behind the space. The index may be descending.
    const beyond = this.#exactSpan(index, childValues.with(place, `${text}!`));
    return compareBytes(exact.start, beyond.start) < 0
      ? { start: exact.start, end: beyond.start }
      : { start: beyond.start, end: exact.end };
  }

  #exactSpan({ codec, places }: ChildIndex, childValues: Row): Span {
    const writer = this.#writer.reset(codec.prefix);
    for (const [at, place] of places.entries()) {
      const column = codec.columns[at];
      if (column !== undefined) writeKeyColumn(writer, column.codec, childValues[place] ?? null);
    }
    return prefixSpan(writer.finish());
  }
}

function slotsOf(table: TableDescriptor, columnIds: readonly number[]): readonly number[] {
  return columnIds.map((id) => {
    const slot = table.columns.findIndex((column) => column.id === id);
    assert(slot >= 0, `table ${table.name} has no column ${id}`);
    return slot;
  });
}

function convert(values: Row, steps: readonly EqualValue[], context: EvalContext): Row | undefined {
  const converted: Datum[] = [];
  for (const [at, step] of steps.entries()) {
    const datum = values[at] ?? null;
    const equal = datum === null ? null : step(datum, context);
    if (equal === undefined) return undefined;
    converted.push(equal);
  }
  return converted;
}

function findChildIndex(
  child: TableDescriptor,
  { columnIds }: ForeignKeyDescriptor,
  arePadded: readonly boolean[],
): ChildIndex | undefined {
  const codec = tableCodec(child);
  let best: ChildIndex | undefined;
  for (const index of indexesOf(child)) {
    // The bucket before the columns depends on all of them. A partial index lacks rows.
    if (index.hashBuckets !== undefined || index.predicate !== undefined) continue;
    if (index.method === "gin") continue;
    if (index.isBuilding === true) continue;
    const places: number[] = [];
    for (const id of index.columnIds) {
      const place = columnIds.indexOf(id);
      if (place === -1) break;
      places.push(place);
      if (arePadded[place] === true) break;
    }
    if (places.length > (best?.places.length ?? 0)) {
      const endsPadded = places.some((place) => arePadded[place]);
      best = { codec: codec.indexCodec(index.id), places, endsPadded };
    }
  }
  return best;
}

/** A UNIQUE constraint that rows may break for a while. */
export interface DeferrableKey {
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
  /** Places of its columns in rows. */
  readonly slots: readonly number[];
}

/** The constraints that are looked at when a statement, or a transaction, has changed a table's rows. */
export interface TableReferences {
  readonly deferrableKeys: readonly DeferrableKey[];
  /** Of other tables, or itself, to this one. */
  readonly incoming: readonly Reference[];
  readonly outgoing: readonly Reference[];
}

const known = new WeakMap<CatalogSnapshot, Map<number, TableReferences>>();

/** Undefined when the table has no such constraints and none refers to it. */
export function referencesOf(
  snapshot: CatalogSnapshot,
  table: TableDescriptor,
): TableReferences | undefined {
  const referrers = snapshot.referrersOf(table.id);
  const isDeferrable = ({ deferrable }: IndexDescriptor): boolean => deferrable !== undefined;
  const hasKeys = (table.foreignKeys ?? []).length > 0 || table.secondaryIndexes.some(isDeferrable);
  if (!hasKeys && referrers.length === 0) return undefined;
  let byTable = known.get(snapshot);
  if (byTable === undefined) {
    byTable = new Map();
    known.set(snapshot, byTable);
  }
  let references = byTable.get(table.id);
  if (references === undefined) {
    const isChecked = table.ignoresForeignKeys !== true;
    references = {
      deferrableKeys: table.secondaryIndexes
        .filter(isDeferrable)
        .map((index) => ({ table, index, slots: slotsOf(table, index.columnIds) })),
      incoming: isChecked
        ? referrers.map(({ child, key }) => new Reference(key, child, table))
        : [],
      outgoing: (isChecked ? (table.foreignKeys ?? []) : []).map((key) => {
        const parent = snapshot.findTableById(key.parentId);
        assert(parent !== undefined, `foreign key ${key.name} names no table`);
        return new Reference(key, table, parent);
      }),
    };
    byTable.set(table.id, references);
  }
  return references;
}

/** Rows of such a table may refer to others of the same statement, which must not have left by the end of it. */
export function refersToItself({ id, foreignKeys = [] }: TableDescriptor): boolean {
  return foreignKeys.some(({ parentId }) => parentId === id);
}
