import type { KeyWriter } from "#base/key-encoding.ts";
import type { IndexColumnOrder } from "#catalog/descriptor.ts";
import type { Datum } from "#sql/types/datum.ts";
import {
  findEqualValueDecoder,
  findKeyColumnDecoder,
  keyColumnEncoder,
} from "#sql/types/key-codec.ts";
import type { KeyColumnDecoder, KeyColumnEncoder } from "#sql/types/key-codec.ts";

/**
 * How a column is encoded in keys. Without `read`, the key does not preserve the value exactly, and the row
 * stores it too.
 */
export interface KeyDatum {
  readonly write: KeyColumnEncoder;
  readonly read: KeyColumnDecoder | undefined;
  /** For display: an equal value, which may be written differently from the original. */
  readonly readEqual: KeyColumnDecoder | undefined;
  /** The byte that stands for null: before or behind all values. */
  readonly nullMarker: number;
}

const nullsLast = 0xff;
const nullsFirst = 0x00;

/** 0A000 for types that have no place in a key. */
export function keyDatum(typeOid: number): KeyDatum {
  return {
    write: keyColumnEncoder(typeOid),
    read: findKeyColumnDecoder(typeOid),
    readEqual: findEqualValueDecoder(typeOid),
    nullMarker: nullsLast,
  };
}

/** The same in another order. Only `entryDecoder` reads such keys back. */
export function orderedKeyDatum(typeOid: number, order: IndexColumnOrder): KeyDatum {
  const plain = keyDatum(typeOid);
  return {
    write: order.descending
      ? (writer, datum) => {
          const start = writer.length;
          plain.write(writer, datum);
          writer.complement(start);
        }
      : plain.write,
    read: undefined,
    readEqual: undefined,
    nullMarker: order.nullsFirst ? nullsFirst : nullsLast,
  };
}

export function writeKeyColumn(writer: KeyWriter, codec: KeyDatum, datum: Datum): void {
  if (datum === null) writer.u8(codec.nullMarker);
  else codec.write(writer, datum);
}
