import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import { checkDimensions, formatArray, parseArray } from "#sql/types/array-text.ts";
import { isOtherType, type BinaryReader } from "#sql/types/binary-reader.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { limitingZeros } from "#sql/types/implied-zeros.ts";
import { steppedDepthMax } from "#sql/types/nested-steps.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type {
  BinaryForm,
  KeyForm,
  SqlType,
  TypeDirectory,
  TypeHash,
  TypeModifier,
  TypeOrder,
} from "#sql/types/sql-type.ts";
import { arrayCodec, itemsInSteps } from "#sql/types/stored-array.ts";
import { compareLists, ListKey, readField, writeField } from "./list-forms.ts";
import { plainArray } from "./plain-array.ts";

/** Items first, then number of dimensions, then their bounds. */
export function arrayOrder(element: TypeOrder<Datum>): TypeOrder<SqlArray> {
  const orderAt = (): TypeOrder<Datum> => element;
  return {
    compare: (left, right) => {
      const order = compareLists(left.items, right.items, orderAt);
      if (order !== 0) return order;
      if (left.dimensions.length !== right.dimensions.length) {
        return left.dimensions.length - right.dimensions.length;
      }
      for (const [index, dimension] of left.dimensions.entries()) {
        const other = right.dimensions[index];
        if (other === undefined) return 1;
        const bounds = dimension.length - other.length || dimension.lowerBound - other.lowerBound;
        if (bounds !== 0) return bounds;
      }
      return 0;
    },
    operators: "none",
    hasExtremes: false,
  };
}

/** A hash table asks for the key of a value again each time that it finds it, so that of a longer array is kept. */
const keptKeyItemsMin = 256;

export function arrayHash(element: TypeHash<Datum>): TypeHash<SqlArray> {
  const keptKeys = new WeakMap<SqlArray, string>();
  const partOf = (item: Datum) => (item === null ? null : element.key(item));
  const begin = ({ dimensions, itemCount }: SqlArray): ListKey => {
    const key = new ListKey(64 + 9 * itemCount);
    key.writer.varint(dimensions.length);
    for (const { length, lowerBound } of dimensions)
      key.writer.varint(length).signedVarint(lowerBound);
    return key;
  };
  return {
    key: (array) => {
      const known = keptKeys.get(array);
      if (known !== undefined) return known;
      const key = begin(array);
      for (const item of array.items) key.add(partOf(item));
      const made = key.finish();
      if (key.isLong || array.itemCount >= keptKeyItemsMin) keptKeys.set(array, made);
      return made;
    },
    *keepKey(array) {
      if (keptKeys.has(array)) return;
      const items = yield* itemsInSteps(array);
      const key = begin(array);
      for (let at = 0; at < items.length; at++) {
        if (key.add(partOf(items[at] ?? null)) || at % stepLength === 0) yield;
      }
      keptKeys.set(array, key.finish());
    },
  };
}

/** Items, then dimensions. Items are present (their own bytes), null (0xFF) or at an end (0x00). */
export function arrayKey(element: KeyForm<Datum>): KeyForm<SqlArray> {
  return {
    write: (writer, { items, dimensions }) => {
      // Never 0xFF, so that the column is not taken for null.
      writer.u8(0x01);
      for (const item of items) {
        if (item === null) writer.null();
        else element.write(writer, item);
      }
      writer.u8(0x00);
      writer.integer(dimensions.length);
      for (const { length, lowerBound } of dimensions) {
        writer.integer(length);
        writer.integer(lowerBound);
      }
    },
  };
}

/** So much of a binary array is read or written in one go. */
const stepBytes = 16_384;

export function arrayBinary(element: SqlType, types: TypeDirectory): BinaryForm<SqlArray> {
  function* readInSteps(reader: BinaryReader, context: InputContext): Steps<SqlArray> {
    const depth = reader.int32();
    reader.int32();
    const sentElementOid = reader.uint32();
    if (depth < 0 || depth > 6) {
      throw new SqlError("invalid_binary_representation", `invalid number of dimensions: ${depth}`);
    }
    if (isOtherType(sentElementOid, element.oid)) {
      const nameOf = (oid: number) => context.catalog.typeName(oid) ?? types.nameOf(oid);
      throw new SqlError(
        "datatype_mismatch",
        `binary data has array element type ${sentElementOid} (${nameOf(sentElementOid)}) instead of expected ${element.oid} (${nameOf(element.oid)})`,
      );
    }
    const dimensions: { length: number; lowerBound: number }[] = [];
    let count = depth === 0 ? 0 : 1;
    for (let index = 0; index < depth; index++) {
      const length = reader.int32();
      dimensions.push({ length, lowerBound: reader.int32() });
      count *= length;
    }
    // Each item takes at least its four bytes of length, so the count cannot outgrow the message.
    if (count < 0 || count * 4 > reader.remaining) {
      throw new SqlError("protocol_violation", "insufficient data left in message");
    }
    checkDimensions(dimensions);
    const items: Datum[] = [];
    const readItem = limitingZeros(readField);
    for (let stepEnd = reader.remaining - stepBytes; items.length < count;) {
      items.push(readItem(element, reader, context));
      if (reader.remaining > stepEnd) continue;
      yield;
      stepEnd = reader.remaining - stepBytes;
    }
    return new SqlArray(element.oid, items, count === 0 ? [] : dimensions);
  }
  return {
    read: (reader, context) => allSteps(readInSteps(reader, context)),
    readInSteps,
    write: (datum, context) => arrayBytes(datum, types, context),
    writeInSteps: (datum, context, depth) => arrayByteSteps(datum, types, context, depth),
    texts: "items",
  };
}

export function arrayBytes(
  array: SqlArray,
  types: TypeDirectory,
  context: InputContext,
): Uint8Array {
  return allSteps(arrayByteSteps(array, types, context, steppedDepthMax));
}

export function* arrayByteSteps(
  array: SqlArray,
  types: TypeDirectory,
  context: InputContext,
  depth = 0,
): Steps<Uint8Array> {
  const { dimensions, elementTypeOid } = array;
  const items = yield* itemsInSteps(array);
  const element = types.get(elementTypeOid);
  const hasNull = items.includes(null) ? 1 : 0;
  // The bytes of each item are copied at once: millions of them would keep the collector busy for seconds.
  const writer = new ByteWriter().u32(dimensions.length).u32(hasNull).u32(elementTypeOid);
  for (const { length, lowerBound } of dimensions) writer.u32(length).u32(lowerBound >>> 0);
  let stepEnd = stepBytes;
  for (const item of items) {
    const steps = writeField(writer, element, item, context, depth);
    if (steps !== undefined) yield* steps;
    if (writer.length < stepEnd) continue;
    yield;
    stepEnd = writer.length + stepBytes;
  }
  return writer.finish();
}

function arrayModifier(element: TypeModifier<Datum>): TypeModifier<SqlArray> {
  return {
    pack: (modifierArguments) => element.pack(modifierArguments),
    format: (typmod) => `${element.format(typmod)}[]`,
    fit: (typmod, isExplicit) => {
      const fit = element.fit(typmod, isExplicit);
      if (fit === undefined) return undefined;
      return ({ elementTypeOid, items, dimensions }) =>
        new SqlArray(
          elementTypeOid,
          items.map((item) => (item === null ? null : fit(item))),
          dimensions,
        );
    },
  };
}

/** The type of arrays of another type, which has an `arrayOid`. */
export function arrayType(element: SqlType, types: TypeDirectory): SqlType {
  const { oid: elementOid, text, modifier, order, hash, key, value } = element;
  return defineType<SqlArray>({
    extension: element.extension,
    oid: element.arrayOid,
    arrayOid: 0,
    name: `_${element.name}`,
    displayName: `${element.displayName}[]`,
    length: -1,
    byValue: false,
    category: "A",
    elementOid,
    alignment: element.alignment === "d" ? "d" : "i",
    storage: "x",
    ioPrefix: "array_",
    text: {
      parse: (source, context, typmod) => {
        const fit = typmod < 0 ? undefined : modifier?.fit(typmod, false);
        const parse = limitingZeros((item: string) => {
          const datum = text.parse(item, context, typmod);
          return fit === undefined ? datum : fit(datum);
        });
        return parseArray(source, elementOid, parse);
      },
      parseInSteps: (source, context) => plainArray(source, element, context),
      formatter: (context) => {
        const formatElement = text.formatter(context);
        return (datum) => formatArray(datum, formatElement);
      },
      dependsOn: text.dependsOn,
      mayBeLarge: true,
    },
    binary: arrayBinary(element, types),
    order: order === undefined ? undefined : arrayOrder(order),
    hash: hash === undefined ? undefined : arrayHash(hash),
    key: key === undefined ? undefined : arrayKey(key),
    value: value === undefined ? undefined : arrayCodec(elementOid, value),
    column: "nested",
    modifier: modifier === undefined ? undefined : arrayModifier(modifier),
  });
}
