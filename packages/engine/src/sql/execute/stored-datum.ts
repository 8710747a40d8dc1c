import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { bigintOf, numberOf } from "#base/int64.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { Jsonb, SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import { isLarge } from "#sql/types/json-text.ts";
import { oneGoPartsMax, partsOf } from "#sql/types/nested-steps.ts";
import type { ColumnLayout } from "#sql/types/sql-type.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";
import { getType } from "#sql/types/type.ts";
import { readValue, valueCodecFor } from "#sql/types/value-codec.ts";

/**
 * How a column's value is stored in a row: a tag, then a payload whose length follows from the tag. So
 * readers can skip columns whose type they no longer know.
 *
 *   tag     varint: distance to the previous column's id × 8 + wire
 *   wire 0  varint, zigzag        integers near zero
 *   wire 1  8 bytes               large integers, floats, timestamps
 *   wire 2  length and bytes      everything else
 *   wire 3  nothing: true         wire 4  nothing: false         wire 5  nothing: null
 */
export const wire = { integer: 0, fixed: 1, bytes: 2, true: 3, false: 4, null: 5 } as const;

export interface StoredDatum {
  /** `tag` is the tag without its wire. The datum is not null. */
  write(writer: ByteWriter, tag: number, datum: Datum): void;
  /** The same in steps, for types whose values may be long. `requireRoom` hears of bytes that are not in the writer yet. */
  readonly writeSteps?: (
    writer: ByteWriter,
    tag: number,
    datum: Datum,
    requireRoom: (bytes: number) => void,
  ) => Steps<void>;
  read(reader: ByteReader, wireType: number): Datum;
}

/** Characters or bytes that are written in one step. */
const stepCharacters = 256 * 1024;

function* bytesSteps(writer: ByteWriter, value: Uint8Array): Steps<void> {
  writer.varint(value.length);
  for (let at = 0; at < value.length; at += stepCharacters) {
    writer.raw(value.subarray(at, at + stepCharacters));
    yield;
  }
}

function isHighSurrogate(code: number): boolean {
  return code >= 0xd800 && code < 0xdc00;
}

/** Whether the value takes so long to write that steps are worth it. */
export function isLongDatum(datum: Datum): boolean {
  if (typeof datum === "string" || datum instanceof Uint8Array) {
    return datum.length > stepCharacters;
  }
  if (datum instanceof StoredJsonb) return datum.bytes.length > stepCharacters;
  if (datum instanceof Jsonb) return isLarge(datum.value);
  if (datum instanceof SqlArray && datum.itemCount > stepLength) return true;
  return typeof datum === "object" && partsOf(datum, oneGoPartsMax) > oneGoPartsMax;
}

/** Passes over a payload. */
export function skipPayload(reader: ByteReader, wireType: number): void {
  switch (wireType) {
    case wire.integer:
      reader.varint();
      return;
    case wire.fixed:
      reader.skip(8);
      return;
    case wire.bytes:
      reader.skip(reader.varint());
      return;
    case wire.true:
    case wire.false:
    case wire.null:
      return;
    default:
      throw new MalformedBytes(`column wire ${wireType}`);
  }
}

/** How values of a type are stored; 0A000 for types that no column may have. */
export function storedDatum(typeOid: number): StoredDatum {
  const { column } = getType(typeOid);
  return column === "nested" ? nested(typeOid) : layouts[column];
}

const boolean: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + (datum === true ? wire.true : wire.false));
  },
  read: (_reader, wireType) => wireType === wire.true,
};

const integer: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + wire.integer).signedVarint(datum as number);
  },
  read: (reader) => reader.signedVarint(),
};

const varintMagnitudeMax = 2 ** 51;

const bigInteger: StoredDatum = {
  write(writer, tag, datum) {
    const near = typeof datum === "bigint" ? numberOf(datum) : Number(datum);
    if (near > -varintMagnitudeMax && near < varintMagnitudeMax) {
      writer.varint(tag + wire.integer).signedVarint(near);
    } else {
      writer.varint(tag + wire.fixed).i64(datum as bigint);
    }
  },
  read: (reader, wireType) =>
    wireType === wire.integer ? bigintOf(reader.signedVarint()) : reader.i64(),
};

const fixedBigInteger: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + wire.fixed).i64(datum as bigint);
  },
  read: (reader) => reader.i64(),
};

const float: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + wire.fixed).f64(datum as number);
  },
  read: (reader) => reader.f64(),
};

/** Days; the infinities do not fit an integer. */
const date: StoredDatum = {
  write(writer, tag, datum) {
    (Number.isFinite(datum) ? integer : float).write(writer, tag, datum);
  },
  read: (reader, wireType) => (wireType === wire.integer ? reader.signedVarint() : reader.f64()),
};

const text: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + wire.bytes).string(datum as string);
  },
  *writeSteps(writer, tag, datum) {
    const whole = datum as string;
    writer.varint(tag + wire.bytes).varint(Buffer.byteLength(whole));
    for (let at = 0; at < whole.length;) {
      let end = at + stepCharacters;
      // Both halves of a character belong to one step.
      if (isHighSurrogate(whole.charCodeAt(end - 1))) end++;
      writer.text(whole.slice(at, end));
      at = end;
      yield;
    }
  },
  read: (reader) => reader.string(),
};

const bytes: StoredDatum = {
  write(writer, tag, datum) {
    writer.varint(tag + wire.bytes).bytes(datum as Uint8Array);
  },
  *writeSteps(writer, tag, datum) {
    writer.varint(tag + wire.bytes);
    yield* bytesSteps(writer, datum as Uint8Array);
  },
  read: (reader) => Uint8Array.from(reader.bytes()),
};

/** Every other type: the type's own form behind its length. */
function nested(typeOid: number): StoredDatum {
  const codec = valueCodecFor(typeOid);
  const payload = new ByteWriter(64);
  return {
    ...(codec.writeSteps !== undefined && {
      *writeSteps(writer, tag, datum, requireRoom) {
        // Other rows use `payload` between the steps.
        const own = new ByteWriter(stepCharacters);
        for (const errand of codec.writeSteps?.(own, datum) ?? []) {
          // An array may have one long value a million times.
          requireRoom(own.length);
          yield errand;
        }
        writer.varint(tag + wire.bytes);
        yield* bytesSteps(writer, own.view());
      },
    }),
    write(writer, tag, datum) {
      codec.write(payload.reset(), datum);
      payload.copyTo(writer.varint(tag + wire.bytes).varint(payload.length));
    },
    read: (reader) => readValue(codec, reader, reader.varint()),
  };
}

const layouts: Readonly<Record<Exclude<ColumnLayout, "nested">, StoredDatum>> = {
  boolean,
  integer,
  bigint: bigInteger,
  int64: fixedBigInteger,
  float,
  date,
  text,
  bytes,
};
