import { SqlError, notSupported } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { isOtherType, type BinaryReader } from "#sql/types/binary-reader.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import { requireDomainOfPart } from "#sql/types/domain-parts.ts";
import type { Attribute, InputContext } from "#sql/types/format-settings.ts";
import { limitingZeros } from "#sql/types/implied-zeros.ts";
import { fieldTexts, splitRecordText } from "#sql/types/record-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType, TypeDirectory } from "#sql/types/sql-type.ts";
import { typeReference } from "#sql/types/user-type.ts";
import { readField } from "./list-forms.ts";
import {
  recordCodec,
  recordFormatter,
  recordHash,
  recordKey,
  recordOrder,
  recordWriters,
} from "./record.ts";

/**
 * A composite type of this oid: one that a user has made, or that of a relation's rows. Values bring the types of their
 * fields along, so only input needs the catalog, and output for what values from before ADD ATTRIBUTE lack.
 */
export function compositeType(oid: number, arrayOid: number, types: TypeDirectory): SqlType {
  return defineType<SqlRecord>({
    oid,
    arrayOid,
    name: typeReference(oid),
    length: -1,
    byValue: false,
    kind: "composite",
    sinceClusterVersion: 3,
    category: "C",
    alignment: "d",
    storage: "x",
    ioPrefix: "record_",
    text: {
      parse: (text, context) => parseRecord(oid, text, context, types),
      parseInSteps: (text, context) => recordSteps(oid, text, context, types),
      formatter: recordFormatter(types),
      dependsOn: "labels",
      mayBeLarge: true,
      // A field may be one of a time.
      isTimeDependent: (text) => /now|today|tomorrow|yesterday/i.test(text),
    },
    binary: {
      read: (reader, context) => readRecord(oid, reader, context, types),
      ...recordWriters(types),
    },
    order: recordOrder(types),
    hash: recordHash(types),
    key: recordKey(types),
    value: recordCodec(types, oid),
    column: "nested",
  });
}

function attributesOf(oid: number, { catalog }: InputContext): readonly Attribute[] {
  const attributes = catalog.attributes(oid);
  if (attributes === undefined) throw notSupported(`input of type ${typeReference(oid)}`);
  return attributes;
}

function made(oid: number, attributes: readonly Attribute[], fields: readonly Datum[]): SqlRecord {
  const typeOids = attributes.map(({ typeOid }) => typeOid);
  const names = attributes.map(({ name }) => name);
  return new SqlRecord(fields, typeOids, names, oid);
}

/** The value as the attribute has it, if it keeps the rules of the attribute's domain. */
function fitted(
  { typmod, domain }: Attribute,
  type: SqlType,
  datum: Datum,
  context: InputContext,
): Datum {
  const fit = typmod < 0 || datum === null ? undefined : type.modifier?.fit(typmod, false);
  const value = fit === undefined || datum === null ? datum : fit(datum);
  if (domain !== undefined) requireDomainOfPart(domain, value, context);
  return value;
}

function parseRecord(
  oid: number,
  text: string,
  context: InputContext,
  types: TypeDirectory,
): SqlRecord {
  const attributes = attributesOf(oid, context);
  const parse = (part: string | null, index: number): Datum => {
    const attribute = attributes[index] ?? { name: "", typeOid: 0, typmod: -1 };
    const type = types.get(attribute.typeOid);
    const datum = part === null ? null : type.text.parse(part, context, attribute.typmod);
    return fitted(attribute, type, datum, context);
  };
  const fields = splitRecordText(
    text,
    attributes.length,
    limitingZeros(parse),
    context.isStored === true,
  );
  return made(oid, attributes, fields);
}

/** A shorter field is read in one go. */
const longFieldMin = 65_536;

function* recordSteps(
  oid: number,
  text: string,
  context: InputContext,
  types: TypeDirectory,
): Steps<SqlRecord | undefined> {
  if (text.length < longFieldMin) return undefined;
  const attributes = attributesOf(oid, context);
  const fields: Datum[] = [];
  const parse = limitingZeros((type: SqlType, part: string, typmod: number) =>
    type.text.parse(part, context, typmod),
  );
  for (const part of fieldTexts(text, attributes.length, context.isStored === true)) {
    yield;
    const attribute = attributes[fields.length];
    if (part === undefined || attribute === undefined) continue;
    const type = types.get(attribute.typeOid);
    const isLong = part !== null && part.length >= longFieldMin;
    const steps = isLong ? type.text.parseInSteps?.(part, context) : undefined;
    let datum = (steps && (yield* steps)) ?? null;
    if (part !== null) datum ??= parse(type, part, attribute.typmod);
    fields.push(fitted(attribute, type, datum, context));
  }
  return made(oid, attributes, fields);
}

function readRecord(
  oid: number,
  reader: BinaryReader,
  context: InputContext,
  types: TypeDirectory,
): SqlRecord {
  const attributes = attributesOf(oid, context);
  const count = reader.int32();
  if (count !== attributes.length) {
    throw new SqlError(
      "datatype_mismatch",
      `wrong number of columns: ${count}, expected ${attributes.length}`,
    );
  }
  const nameOf = (typeOid: number) => context.catalog.typeName(typeOid) ?? types.nameOf(typeOid);
  const read = limitingZeros(readField);
  const fields = attributes.map((attribute, index) => {
    const typeOid = attribute.domain ?? attribute.typeOid;
    const sentOid = reader.uint32();
    if (isOtherType(sentOid, typeOid)) {
      throw new SqlError(
        "datatype_mismatch",
        `binary data has type ${sentOid} (${nameOf(sentOid)}) instead of expected ${typeOid} (${nameOf(typeOid)}) in record column ${index + 1}`,
      );
    }
    const type = types.get(attribute.typeOid);
    return fitted(attribute, type, read(type, reader, context), context);
  });
  return made(oid, attributes, fields);
}
