import type { KeyValue } from "#kv/api.ts";
import { tableCodec, type RowDecoder } from "#sql/execute/row-codec.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { hashKeyFor, type HashKey } from "#sql/types/compare.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { Reference } from "./reference.ts";

const texts: ReadonlySet<number> = new Set([oids.text, oids.varchar]);

/** Whether a value of the one type equals at most one of the other, so that `Reference.childValues` finds all that refer to a key. */
function areAlike(one: number, other: number): boolean {
  if (one === other && one === oids.uuid) return true;
  return (isInteger(one) && isInteger(other)) || (texts.has(one) && texts.has(other));
}

/**
 * Where no index leads to the rows of a child, all are read. This drops most of those that refer to other keys than the wanted ones by one
 * column, before they are decoded. It drops none that refers to a wanted key.
 */
export class ChildSieve {
  readonly #reference: Reference;
  readonly #place: number;
  readonly #decoder: RowDecoder;
  readonly #keyOf: HashKey;
  readonly #wanted = new Set<ReturnType<HashKey>>();

  private constructor(reference: Reference, place: number, columnId: number, typeOid: number) {
    this.#reference = reference;
    this.#place = place;
    this.#decoder = tableCodec(reference.child).decoder([columnId]);
    this.#keyOf = hashKeyFor(typeOid);
  }

  /** It goes by the last column that will do, since a key of several mostly begins with a tenant. Undefined if there is an index, or no such column. */
  static of(reference: Reference): ChildSieve | undefined {
    if (reference.childIndex !== undefined) return undefined;
    const columns = reference.childSlots.map((slot) => reference.child.columns[slot]);
    const place = columns.findLastIndex((column, at) =>
      areAlike(column?.type.oid ?? 0, reference.parentTypes[at] ?? 0),
    );
    const column = columns[place];
    return column && new ChildSieve(reference, place, column.id, column.type.oid);
  }

  want(parentValues: Row, context: EvalContext): void {
    const value = this.#reference.childValues(parentValues, context)?.[this.#place] ?? null;
    if (value !== null) this.#wanted.add(this.#keyOf(value));
  }

  sift(rows: readonly KeyValue[]): readonly KeyValue[] {
    return rows.filter(({ key, value }) => {
      const datum = this.#decoder.decode(key, value)[0] ?? null;
      return datum !== null && this.#wanted.has(this.#keyOf(datum));
    });
  }
}
