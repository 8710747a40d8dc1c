import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { Jsonb, SqlArray, type Datum, type Row } from "./datum.ts";
import { parseJsonInSteps } from "./json-text.ts";
import { documentTextSteps } from "./large-text.ts";
import { itemsInSteps } from "./stored-array.ts";
import { isLargeDocument } from "./stored-jsonb.ts";
import { readSpilledRow, writeSpilledRow } from "./spilled-datum.ts";
import { eachPiece } from "./text-steps.ts";

/** A value as plain data, for another thread. One of many parts is packed and unpacked in steps. */
export type Parcel =
  | { readonly kind: "plain"; readonly value: Exclude<Datum, object> | Uint8Array }
  | { readonly kind: "text"; readonly pieces: string[] }
  | { readonly kind: "bytes"; readonly runs: Uint8Array[] }
  | { readonly kind: "document"; readonly text: string }
  | ({ readonly kind: "array"; readonly runs: Uint8Array[] } & ArrayShape)
  | { readonly kind: "other"; readonly run: Uint8Array };

interface ArrayShape extends Pick<SqlArray, "elementTypeOid" | "dimensions"> {
  readonly length: number;
}

const longValueMin = 2 ** 20;
const runItems = 4 * stepLength;

/**
 * For the way to a thread. A message copies a long value twice in one go, so that goes in pieces. On the way back
 * the event loop copies it once either way.
 */
export function* packArgument(datum: Datum): Steps<Parcel> {
  const isText = typeof datum === "string";
  if (!(isText || datum instanceof Uint8Array) || datum.length < longValueMin)
    return yield* pack(datum);
  const pieces: string[] = [];
  const runs: Uint8Array[] = [];
  yield* eachPiece(datum, (piece) => {
    if (typeof piece === "string") pieces.push(piece);
    else runs.push(new Uint8Array(piece));
  });
  return isText ? { kind: "text", pieces } : { kind: "bytes", runs };
}

export function* pack(datum: Datum): Steps<Parcel> {
  if (datum === null || typeof datum !== "object") return { kind: "plain", value: datum };
  // All of the buffer that it is a view of would go along.
  if (datum instanceof Uint8Array) {
    const isWhole = datum.byteLength === datum.buffer.byteLength;
    return { kind: "plain", value: isWhole ? datum : new Uint8Array(datum) };
  }
  if (datum instanceof SqlArray) {
    const { elementTypeOid, dimensions } = datum;
    const items = yield* itemsInSteps(datum);
    const runs: Uint8Array[] = [];
    for (let at = 0; at < items.length;) {
      const end = endOfRun(items, at);
      runs.push(runOf([items.slice(at, end)]));
      at = end;
      yield;
    }
    return { kind: "array", elementTypeOid, dimensions, length: items.length, runs };
  }
  if (datum instanceof Jsonb && isLargeDocument(datum, stepLength)) {
    return { kind: "document", text: yield* documentTextSteps(datum) };
  }
  return { kind: "other", run: runOf([[datum]]) };
}

/** A run ends with the item that makes it long. */
function endOfRun(items: Row, start: number): number {
  const endMax = Math.min(items.length, start + runItems);
  let end = start;
  for (let length = 0; end < endMax && length < longValueMin; end++) {
    const item = items[end];
    if (typeof item === "string" || item instanceof Uint8Array) length += item.length;
  }
  return end;
}

export function* unpack(parcel: Parcel): Steps<Datum> {
  if (parcel.kind === "plain") return parcel.value;
  if (parcel.kind === "text") return parcel.pieces.join("");
  if (parcel.kind === "bytes") return Buffer.concat(parcel.runs);
  if (parcel.kind === "document") return new Jsonb(yield* parseJsonInSteps(parcel.text));
  if (parcel.kind === "other") return readSpilledRow(new ByteReader(parcel.run))[0] ?? null;
  // An array that grows is copied as a whole, again and again.
  const items = new Array<Datum>(parcel.length);
  let at = 0;
  for (const run of rowsOfRuns(parcel.runs)) {
    for (const item of run) items[at++] = item;
    yield;
  }
  return new SqlArray(parcel.elementTypeOid, items, parcel.dimensions);
}

/** Its part of a ThreadJob's `longListsOf`. */
export function longListOf(parcel: Parcel): unknown[] {
  return parcel.kind === "text" ? parcel.pieces : "runs" in parcel ? parcel.runs : [];
}

/** Its part of a ThreadJob's `buffersOf`. */
export function buffersIn(parcel: Parcel): readonly ArrayBuffer[] {
  return "runs" in parcel ? parcel.runs.map(({ buffer }) => buffer as ArrayBuffer) : [];
}

/** Rows in a buffer of their own. */
export function runOf(rows: readonly Row[]): Uint8Array {
  const writer = new ByteWriter();
  for (const row of rows) writeSpilledRow(writer, row);
  return new Uint8Array(writer.finish());
}

/** Each is read when it is asked for. */
export function* rowsOfRuns(runs: readonly Uint8Array[]): Generator<Row> {
  for (const run of runs) {
    for (const reader = new ByteReader(run); reader.remaining > 0;) yield readSpilledRow(reader);
  }
}
