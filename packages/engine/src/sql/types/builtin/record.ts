import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { formatRecord } from "#sql/types/array-text.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { limitingZeros } from "#sql/types/implied-zeros.ts";
import { steppedDepthMax } from "#sql/types/nested-steps.ts";
import { completeRecord } from "#sql/types/record-fields.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type {
  BinaryForm,
  KeyForm,
  SqlType,
  TextForm,
  TypeDirectory,
  TypeHash,
  TypeOrder,
  ValueCodec,
} from "#sql/types/sql-type.ts";
import { codecOf, hashOf, orderOf } from "#sql/types/type-parts.ts";
import { listKey, readField, writeField } from "./list-forms.ts";

/* What the type record and composite types share: rows whose fields bring their types along. */

function readRecord(reader: BinaryReader, context: InputContext, types: TypeDirectory): SqlRecord {
  const count = reader.int32();
  if (count < 0 || count * 8 > reader.remaining) {
    throw new SqlError("protocol_violation", "insufficient data left in message");
  }
  const fields: Datum[] = [];
  const fieldTypeOids: number[] = [];
  const read = limitingZeros(readField);
  for (let index = 0; index < count; index++) {
    const typeOid = reader.uint32();
    const type = types.find(typeOid);
    if (type === undefined) {
      throw new SqlError("undefined_object", `type with OID ${typeOid} does not exist`);
    }
    fieldTypeOids.push(typeOid);
    fields.push(read(type, reader, context));
  }
  return new SqlRecord(fields, fieldTypeOids);
}

export function recordWriters(
  types: TypeDirectory,
): Pick<BinaryForm<SqlRecord>, "write" | "writeInSteps" | "texts"> {
  function* writeInSteps(datum: SqlRecord, context: InputContext, depth = 0): Steps<Uint8Array> {
    const { fields, fieldTypeOids, typeOid: ownOid } = completeRecord(datum, context);
    const attributes = ownOid === undefined ? undefined : context.catalog.attributes(ownOid);
    const writer = new ByteWriter().u32(fields.length);
    for (const [index, field] of fields.entries()) {
      const typeOid = fieldTypeOids[index] ?? oids.unknown;
      writer.u32(attributes?.[index]?.domain ?? typeOid);
      const steps = writeField(writer, types.get(typeOid), field, context, depth);
      if (steps !== undefined) yield* steps;
    }
    return writer.finish();
  }
  return {
    write: (datum, context) => allSteps(writeInSteps(datum, context, steppedDepthMax)),
    writeInSteps,
    texts: "fields",
  };
}

/** `typeOid` is that of the composite type that the values have. */
export function recordCodec(types: TypeDirectory, typeOid?: number): ValueCodec<SqlRecord> {
  return {
    write: (writer, { fields, fieldTypeOids }) => {
      writer.varint(fields.length);
      for (const [index, field] of fields.entries()) {
        const fieldOid = fieldTypeOids[index] ?? oids.unknown;
        writer.varint(fieldOid).boolean(field !== null);
        if (field !== null) codecOf(types.get(fieldOid)).write(writer, field);
      }
    },
    *writeSteps(writer, { fields, fieldTypeOids }) {
      writer.varint(fields.length);
      for (const [index, field] of fields.entries()) {
        const fieldOid = fieldTypeOids[index] ?? oids.unknown;
        writer.varint(fieldOid).boolean(field !== null);
        if (field === null) continue;
        const codec = codecOf(types.get(fieldOid));
        if (codec.writeSteps === undefined) codec.write(writer, field);
        else yield* codec.writeSteps(writer, field);
        yield;
      }
    },
    read: (reader) => {
      const length = reader.varint();
      const fields: Datum[] = [];
      const fieldTypeOids: number[] = [];
      for (let index = 0; index < length; index++) {
        const fieldOid = reader.varint();
        fieldTypeOids.push(fieldOid);
        fields.push(reader.boolean() ? codecOf(types.get(fieldOid)).read(reader) : null);
      }
      return new SqlRecord(fields, fieldTypeOids, undefined, typeOid);
    },
  };
}

export function recordFormatter(types: TypeDirectory): TextForm<SqlRecord>["formatter"] {
  return (context) => (datum) =>
    // The rows of a system relation may stand for themselves.
    datum instanceof SqlRecord
      ? formatRecord(completeRecord(datum, context), (typeOid, field) =>
          types.get(typeOid).text.formatter(context)(field),
        )
      : String(datum);
}

/** Field by field, where null is the greatest. Fields that one composite value has no place for yet are null. */
export function recordOrder(types: TypeDirectory): TypeOrder<SqlRecord> {
  return {
    compare: (left, right) => {
      const length = Math.max(left.fields.length, right.fields.length);
      for (let index = 0; index < length; index++) {
        const a = left.fields[index] ?? null;
        const b = right.fields[index] ?? null;
        const typeOid = left.fieldTypeOids[index];
        const otherOid = right.fieldTypeOids[index];
        const isMissing = typeOid === undefined || otherOid === undefined;
        if (isMissing && (left.typeOid === undefined || left.typeOid !== right.typeOid)) {
          throw new SqlError(
            "datatype_mismatch",
            "cannot compare record types with different numbers of columns",
          );
        }
        if (!isMissing && typeOid !== otherOid) {
          throw new SqlError(
            "datatype_mismatch",
            `cannot compare dissimilar column types ${types.nameOf(typeOid)} and ${types.nameOf(otherOid)} at record column ${index + 1}`,
          );
        }
        if (a === null || b === null) {
          if (a === b) continue;
          return a === null ? 1 : -1;
        }
        const order = orderOf(types.get(typeOid ?? oids.unknown)).compare(a, b);
        if (order !== 0) return order;
      }
      return 0;
    },
    operators: "none",
    hasExtremes: false,
  };
}

export function recordHash(types: TypeDirectory): TypeHash<SqlRecord> {
  return {
    key: ({ fields, fieldTypeOids, typeOid }) => {
      // A composite value from before its last attributes equals one in which they are null.
      const last = typeOid === undefined ? -1 : fields.findLastIndex((field) => field !== null);
      return listKey(typeOid === undefined ? fields : fields.slice(0, last + 1), (index) =>
        hashOf(types.get(fieldTypeOids[index] ?? oids.unknown)),
      );
    },
  };
}

/** How a key says what the next field is, in the order of rows: a value, null, or none that is not null. */
const keyMark = { value: 0x01, null: 0x02, end: 0x03 } as const;

/** As in `recordHash`, nulls at the end are as good as no fields. */
export function recordKey(types: TypeDirectory): KeyForm<SqlRecord> {
  return {
    write: (writer, { fields, fieldTypeOids }) => {
      const last = fields.findLastIndex((field) => field !== null);
      for (const [index, field] of fields.slice(0, last + 1).entries()) {
        if (field === null) {
          writer.u8(keyMark.null);
          continue;
        }
        const type = types.get(fieldTypeOids[index] ?? oids.unknown);
        if (type.key === undefined) throw notSupported(`a key of type ${types.nameOf(type.oid)}`);
        type.key.write(writer.u8(keyMark.value), field);
      }
      writer.u8(keyMark.end);
    },
  };
}

/** Rows of fields whose types each value brings along. */
export function recordType(types: TypeDirectory): SqlType {
  return defineType<SqlRecord>({
    oid: oids.record,
    arrayOid: oids.recordArray,
    name: "record",
    length: -1,
    byValue: false,
    kind: "pseudo",
    category: "P",
    alignment: "d",
    storage: "x",
    text: {
      parse: () => {
        throw new SqlError(
          "feature_not_supported",
          "input of anonymous composite types is not implemented",
        );
      },
      formatter: recordFormatter(types),
      dependsOn: "catalog",
      mayBeLarge: true,
    },
    binary: {
      read: (reader, context) => readRecord(reader, context, types),
      ...recordWriters(types),
    },
    order: recordOrder(types),
    hash: recordHash(types),
    key: undefined,
    value: recordCodec(types),
    column: "nested",
  });
}
