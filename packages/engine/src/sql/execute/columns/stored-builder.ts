import { ByteWriter } from "#base/byte-writer.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { bytesOfUuid } from "#sql/types/uuid-bytes.ts";
import { readValue, valueCodecFor, type ValueCodec } from "#sql/types/value-codec.ts";
import type { BuiltColumn, ColumnBuilder, StoredValues } from "./column.ts";

/** Values that are longer on average would push many other columns out of memory, and save little. */
const keptBytesMax = 256;

type ColumnCodec = Pick<ValueCodec, "write"> & Pick<StoredValues, "read" | "orderedBytes">;

const rawBytes: ColumnCodec = {
  write: (writer, datum) => void writer.raw(datum as Uint8Array),
  read: (reader, length) => Uint8Array.from(reader.raw(length)),
  orderedBytes: (datum) => datum as Uint8Array,
};

function nestedCodec(typeOid: number): ColumnCodec {
  const codec = valueCodecFor(typeOid);
  return {
    write: (writer, datum) => codec.write(writer, datum),
    read: (reader, length) => readValue(codec, reader, length),
    orderedBytes: typeOid === oids.uuid ? (datum) => bytesOfUuid(datum as string) : undefined,
  };
}

/** For types that are stored in a form of their own, and for bytea. Values stay in that form until they are asked for. */
export class StoredBuilder implements ColumnBuilder {
  readonly #codec: ColumnCodec;
  readonly #writer = new ByteWriter(4_096);
  readonly #ends: number[] = [];
  readonly #nullRows: number[] = [];

  constructor(typeOid: number, layout: "bytes" | "nested") {
    this.#codec = layout === "bytes" ? rawBytes : nestedCodec(typeOid);
  }

  get count(): number {
    return this.#ends.length;
  }

  datum(datum: Datum): void {
    if (datum === null) this.#nullRows.push(this.count);
    else this.#codec.write(this.#writer, datum);
    this.#ends.push(this.#writer.length);
  }

  integer(): void {
    throw new TypeError("the value is stored as a number");
  }

  fixed(): void {
    throw new TypeError("the value is stored as a number");
  }

  bytes(bytes: Uint8Array, start: number, end: number): void {
    this.#ends.push(this.#writer.rawPart(bytes, start, end).length);
  }

  finish(): BuiltColumn {
    const { count } = this;
    const nulls = this.#nullRows.length === 0 ? undefined : new Uint8Array(count);
    if (nulls !== undefined) for (const row of this.#nullRows) nulls[row] = 1;
    const payloads = Buffer.allocUnsafeSlow(this.#writer.length);
    payloads.set(this.#writer.view());
    const isKept = payloads.length <= keptBytesMax * count;
    const { read, orderedBytes } = this.#codec;
    return {
      kind: "stored",
      payloads,
      ends: Uint32Array.from(this.#ends),
      nulls,
      read,
      orderedBytes,
      bytes: isKept ? 300 + payloads.length + 5 * count : Infinity,
    };
  }
}
