import { createHash, type Hash } from "node:crypto";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { numberOf } from "#base/int64.ts";
import type { Steps } from "#base/steps.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { isLargeValue, steppedDepthMax } from "#sql/types/nested-steps.ts";
import type { SqlType, TypeHash, TypeOrder } from "#sql/types/sql-type.ts";
import { readBinary, writeBinary } from "#sql/types/type-parts.ts";
import { isSmall } from "./bigint-forms.ts";

/* What arrays and records share: lists of values that may be null. */

/** NULL items sort last and are equal. */
export function compareLists(
  left: readonly Datum[],
  right: readonly Datum[],
  orderAt: (index: number) => TypeOrder<Datum>,
): number {
  const shared = Math.min(left.length, right.length);
  for (let index = 0; index < shared; index++) {
    const a = left[index] ?? null;
    const b = right[index] ?? null;
    if (a === null || b === null) {
      if (a === b) continue;
      return a === null ? 1 : -1;
    }
    const order = orderAt(index).compare(a, b);
    if (order !== 0) return order;
  }
  return left.length - right.length;
}

const partTags = { null: 0, string: 1, number: 2, bigint: 3, boolean: 4, nan: 5 } as const;

/** A longer key is replaced by its digest, which no key begins like. */
const wholeKeyBytesMax = 65_536;
const digestMark = "\xff";

/**
 * Makes the hash key of a list, item by item. Each item says its kind and has an end, so no two lists share a key. A long one is
 * its SHA-256: hash tables would otherwise keep, hash and compare megabytes in one go.
 */
export class ListKey {
  readonly writer: ByteWriter;
  #digest: Hash | undefined;

  constructor(bytesExpected = 128) {
    this.writer = new ByteWriter(Math.min(bytesExpected, wholeKeyBytesMax));
  }

  get isLong(): boolean {
    return this.#digest !== undefined;
  }

  /** Takes the key of the next item, or null. True if that has been enough for one step. */
  add(part: ReturnType<TypeHash<Datum>["key"]> | null): boolean {
    const { writer } = this;
    if (part === null) writer.u8(partTags.null);
    else if (typeof part === "string") writer.u8(partTags.string).string(part);
    else if (typeof part === "boolean") writer.u8(partTags.boolean).boolean(part);
    else if (typeof part === "bigint") writeBigintPart(writer, part);
    else if (Number.isNaN(part)) writer.u8(partTags.nan);
    else writer.u8(partTags.number).f64(part === 0 ? 0 : part);
    if (writer.length <= wholeKeyBytesMax) return false;
    (this.#digest ??= createHash("sha256")).update(writer.view());
    writer.reset();
    return true;
  }

  /** It has a character for each byte. */
  finish(): string {
    const bytes = this.writer.view();
    if (this.#digest === undefined) return new ByteReader(bytes).latin1(bytes.length);
    return digestMark + this.#digest.update(bytes).digest("binary");
  }
}

export function listKey(
  items: readonly Datum[],
  hashAt: (index: number) => TypeHash<Datum>,
): string {
  const key = new ListKey();
  for (let index = 0; index < items.length; index++) {
    const item = items[index] ?? null;
    key.add(item === null ? null : hashAt(index).key(item));
  }
  return key.finish();
}

function writeBigintPart(writer: ByteWriter, part: bigint): void {
  if (isSmall(part)) writer.u8(partTags.number).f64(numberOf(part));
  else writer.u8(partTags.bigint).string(part.toString());
}

export function readField(type: SqlType, reader: BinaryReader, context: InputContext): Datum {
  const length = reader.int32();
  if (length === -1) return null;
  return readBinary(type, reader.bytes(length), context);
}

/** -1, in the place of a part's length. */
const nullLength = 0xffff_ffff;

/** Adds a field or an item in its binary form, unless it is large: then the steps do that. `depth` is that of the list. */
export function writeField(
  writer: ByteWriter,
  type: SqlType,
  item: Datum,
  context: InputContext,
  depth: number,
): Steps<void> | undefined {
  const isLarge =
    depth < steppedDepthMax && typeof item === "object" && isLargeValue(type.oid, item);
  const steps = isLarge ? type.binary?.writeInSteps?.(item, context, depth + 1) : undefined;
  if (steps !== undefined) return writeLargeField(writer, steps);
  if (item === null) writer.u32(nullLength);
  else writeBytes(writer, writeBinary(type, item, context));
  return undefined;
}

function* writeLargeField(writer: ByteWriter, steps: Steps<Uint8Array>): Steps<void> {
  writeBytes(writer, yield* steps);
}

function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.u32(bytes.length).raw(bytes);
}
