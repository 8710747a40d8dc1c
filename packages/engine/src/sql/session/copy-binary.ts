import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { CopyFromStatement } from "#sql/bind/statement.ts";
import { inUtf8, parseBinary } from "#sql/types/binary-format.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { fitted } from "#sql/types/typmod.ts";
import { longInputMin, parseBinaryInSteps } from "#sql/types/long-input.ts";
import { placeCopyError, type CopyErrorSubject } from "./copy-error.ts";
import { LongRow, type CopyInput } from "./copy-input.ts";
import { malformed } from "./copy-lines.ts";

const signature = Buffer.from("PGCOPY\n\xff\r\n\0", "latin1");
/** What stands before the first row: no flags, and no extension. */
export const binaryCopyHeader: Uint8Array = Buffer.concat([signature, Buffer.alloc(8)]);
const headerBytes = binaryCopyHeader.length;
/** Flags in the header that a reader must understand. None are supported. */
const criticalFlags = 0xffff_0000;
const endOfData = -1;
/** What stands behind the last row. */
export const binaryCopyEnd: Uint8Array = Uint8Array.of(0xff, 0xff);
/** A row longer than this is refused, as a value of that size would be. */
const rowBytesMax = 64 * 1024 * 1024;

/**
 * Binary format: a header with a signature, then for each row the number of its fields and each field with its
 * length, and -1 in place of a number at the end. A row may end anywhere in a piece.
 */
export class BinaryCopyInput implements CopyInput {
  readonly #statement: CopyFromStatement;
  readonly #context: InputContext;
  readonly #encoding: ClientEncoding | undefined;
  #pieces: Uint8Array[] = [];
  #pieceBytes = 0;
  /** Do not look at less than this, so that a long row is not assembled again with each piece. */
  #neededBytes = headerBytes;
  #isAfterHeader = false;
  #isEnded = false;
  lineNumber = 0;
  readonly line = undefined;

  constructor(
    statement: CopyFromStatement,
    context: InputContext,
    encoding: ClientEncoding | undefined,
  ) {
    this.#encoding = encoding;
    this.#statement = statement;
    this.#context = context;
  }

  *rows(piece: Uint8Array | undefined): Generator<Row | LongRow> {
    if (piece !== undefined) {
      if (this.#isEnded && piece.length > 0) {
        throw this.#placed(malformed("received copy data after EOF marker"));
      }
      this.#pieces.push(piece);
      this.#pieceBytes += piece.length;
      if (this.#pieceBytes < this.#neededBytes) return;
    }
    const bytes = Buffer.concat(this.#pieces);
    let at = this.#isAfterHeader ? 0 : this.#header(bytes, piece === undefined);
    while (!this.#isEnded && this.#isAfterHeader) {
      const end = this.#rowEnd(bytes, at, piece === undefined);
      if (end === undefined) break;
      if (!this.#isEnded) {
        yield end - at < longInputMin
          ? this.#row(bytes, at)
          : new LongRow(this.#longRow(bytes, at));
      }
      at = end;
    }
    const rest = bytes.subarray(at);
    this.#pieces = [rest];
    this.#pieceBytes = rest.length;
    this.#neededBytes -= at;
    if (this.#neededBytes > rowBytesMax) {
      throw new SqlError("program_limit_exceeded", "a row of COPY is too long");
    }
    if (this.#isEnded && rest.length > 0) {
      throw this.#placed(malformed("received copy data after EOF marker"));
    }
  }

  /** Where the rows begin. */
  #header(bytes: Buffer, isEnd: boolean): number {
    if (!bytes.subarray(0, signature.length).equals(signature)) {
      throw malformed("COPY file signature not recognized");
    }
    if (bytes.length < headerBytes) {
      if (isEnd) throw malformed("invalid COPY file header (missing flags)");
      return 0;
    }
    if ((bytes.readUInt32BE(signature.length) & criticalFlags) !== 0) {
      throw malformed("unrecognized critical flags in COPY file header");
    }
    const extensionBytes = bytes.readInt32BE(signature.length + 4);
    if (extensionBytes < 0) {
      throw malformed("invalid COPY file header (missing length)");
    }
    this.#neededBytes = headerBytes + extensionBytes;
    if (bytes.length < this.#neededBytes) return 0;
    this.#isAfterHeader = true;
    return this.#neededBytes;
  }

  /** Undefined while it has not come whole. */
  #rowEnd(bytes: Buffer, start: number, isEnd: boolean): number | undefined {
    let at = start + 2;
    this.#neededBytes = at;
    if (at > bytes.length) return undefined;
    const count = bytes.readInt16BE(start);
    this.lineNumber++;
    if (count === endOfData) {
      this.#isEnded = true;
      return at;
    }
    const { columns } = this.#statement;
    if (count !== columns.length) {
      throw this.#placed(malformed(`row field count is ${count}, expected ${columns.length}`));
    }
    for (const { name } of columns) {
      this.#neededBytes = at + 4;
      const length = at + 4 > bytes.length ? undefined : bytes.readInt32BE(at);
      if (length !== undefined && length < -1) {
        throw this.#placed(malformed("invalid field size"), { column: name, value: "" });
      }
      at += 4 + Math.max(length ?? 0, 0);
      this.#neededBytes = at;
      if (length !== undefined && at <= bytes.length) continue;
      if (isEnd) {
        throw this.#placed(malformed("unexpected EOF in COPY data"), { column: name, value: "" });
      }
      this.lineNumber--;
      return undefined;
    }
    return at;
  }

  #row(bytes: Buffer, start: number): Row {
    let at = start + 2;
    return this.#statement.columns.map(({ name, type }): Datum => {
      const length = bytes.readInt32BE(at);
      const from = at + 4;
      at = from + Math.max(length, 0);
      if (length === -1) return null;
      try {
        const value = inUtf8(type.oid, bytes.subarray(from, at), this.#encoding, this.#context);
        return parseBinary(type.oid, type.typmod, value, this.#context);
      } catch (error) {
        throw this.#placed(error, { column: name, value: "" });
      }
    });
  }

  /** The same as `#row`. */
  *#longRow(bytes: Buffer, start: number): Steps<Row> {
    const row: Datum[] = [];
    let at = start + 2;
    for (const { name, type } of this.#statement.columns) {
      const length = bytes.readInt32BE(at);
      const from = at + 4;
      at = from + Math.max(length, 0);
      try {
        const value =
          length === -1
            ? null
            : inUtf8(type.oid, bytes.subarray(from, at), this.#encoding, this.#context);
        const datum = value && (yield* parseBinaryInSteps(type.oid, value, this.#context));
        row.push(datum === null ? null : fitted(type.oid, type.typmod, datum));
      } catch (error) {
        throw this.#placed(error, { column: name, value: "" });
      }
      yield;
    }
    return row;
  }

  #placed<Other>(error: Other, subject?: CopyErrorSubject): Other | Error {
    return placeCopyError(error, this.#statement.plan.table.name, this.lineNumber, subject);
  }
}
