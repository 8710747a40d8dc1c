import { oids } from "./builtin-types.ts";
import { checkJoinedLength } from "./characters.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { completeRecord } from "./record-fields.ts";
import { stepLength, type Steps } from "./steps.ts";
import { partsOfDocument } from "./stored-jsonb.ts";

/* Arrays, rows and documents lie in one another, and any of them may be large. This is the one walk that converts them in steps. */

/** To copy so many characters takes about as long as to convert a short value. */
const partLength = 256;

/** Of items, fields and members at all depths; a long string counts as several. Above `partsMax` it stops. */
export function partsOf(datum: Datum, partsMax: number): number {
  if (typeof datum === "string" || datum instanceof Uint8Array) return datum.length / partLength;
  if (typeof datum !== "object" || datum === null) return 0;
  if (datum instanceof Jsonb) return partsOfDocument(datum, partsMax);
  if (!(datum instanceof SqlArray || datum instanceof SqlRecord)) return 0;
  const inner = datum instanceof SqlArray ? datum.items : datum.fields;
  let parts = inner.length;
  for (let at = 0; at < inner.length && parts <= partsMax; at++) {
    parts += partsOf(inner[at] ?? null, partsMax - parts);
  }
  return parts;
}

export type Container = SqlArray | SqlRecord | Jsonb;

function isContainer(datum: Datum): datum is Container {
  return datum instanceof SqlArray || datum instanceof SqlRecord || datum instanceof Jsonb;
}

/** Whether one step is too little for it. */
export function isLargeContainer(datum: Datum): datum is Container {
  return isContainer(datum) && partsOf(datum, stepLength) > stepLength;
}

/** Where a value stands. */
export type Place = "top" | "item" | "field";

/** What is made of values, and how the results for the parts of a large one are put together. */
export interface Conversion<Result> {
  readonly context: InputContext;
  /** For values that take one step, and for null. */
  inOneGo(typeOid: number, place: Place): (datum: Datum) => Result;
  /** Undefined: such an array is converted in one go. */
  elementOid(typeOid: number, array: SqlArray): number | undefined;
  document(document: Jsonb): Steps<Result>;
  /** Only where results are texts: makes one of neighbouring items. */
  readonly join?: (items: readonly Result[]) => Result;
  /** One dimension of an array; `whole` is given for the outermost. */
  list(items: Result[], whole: SqlArray | undefined): Result;
  record(record: SqlRecord, fields: Result[]): Result;
  /** What becomes of the result for a large value inside another. */
  readonly embed?: (result: Result, place: Place) => Steps<Result>;
}

/** The same as `conversion.inOneGo` gives at the top. */
export function convertInSteps<Result>(
  typeOid: number,
  datum: Container,
  conversion: Conversion<Result>,
): Steps<Result> {
  return new Walk(conversion).large(typeOid, datum, "top");
}

class Walk<Result> {
  readonly #conversion: Conversion<Result>;
  /** Those that were converted in this step. */
  #parts = 0;

  constructor(conversion: Conversion<Result>) {
    this.#conversion = conversion;
  }

  *large(typeOid: number, datum: Container, place: Place): Steps<Result> {
    const conversion = this.#conversion;
    let result: Result;
    if (datum instanceof Jsonb) {
      result = yield* conversion.document(datum);
    } else if (datum instanceof SqlRecord) {
      result = yield* this.#record(completeRecord(datum, conversion.context));
    } else {
      const elementOid = conversion.elementOid(typeOid, datum);
      if (elementOid === undefined) return conversion.inOneGo(typeOid, place)(datum);
      result = yield* this.#dimension(datum, elementOid, 0, 0);
    }
    if (place === "top" || conversion.embed === undefined) return result;
    return yield* conversion.embed(result, place);
  }

  *#record(record: SqlRecord): Steps<Result> {
    const fields: Result[] = [];
    let length = 0;
    for (const [at, field] of record.fields.entries()) {
      const typeOid = record.fieldTypeOids[at] ?? oids.text;
      const result = this.#isLarge(field)
        ? yield* this.large(typeOid, field, "field")
        : this.#conversion.inOneGo(typeOid, "field")(field);
      fields.push(result);
      length = this.#lengthWith(result, length);
      if (this.#endsStep()) yield;
    }
    return this.#conversion.record(record, fields);
  }

  /** `first` is the place of its first item among all of the array. */
  *#dimension(array: SqlArray, elementOid: number, depth: number, first: number): Steps<Result> {
    const conversion = this.#conversion;
    const [own, ...inner] = array.dimensions.slice(depth);
    const width = inner.reduce((product, { length }) => product * length, 1);
    const convert = conversion.inOneGo(elementOid, "item");
    const results: Result[] = [];
    let joinedCount = 0;
    let length = 0;
    for (let at = 0; at < (own?.length ?? 0); at++) {
      const place = first + at * width;
      const item = array.items[place] ?? null;
      let result: Result;
      if (inner.length > 0) result = yield* this.#dimension(array, elementOid, depth + 1, place);
      else if (this.#isLarge(item)) result = yield* this.large(elementOid, item, "item");
      else result = convert(item);
      results.push(result);
      length = this.#lengthWith(result, length);
      const endsStep = this.#endsStep();
      if (
        conversion.join !== undefined &&
        (endsStep || results.length - joinedCount >= stepLength)
      ) {
        joinedCount = results.push(conversion.join(results.splice(joinedCount)));
      }
      if (endsStep) yield;
    }
    return conversion.list(results, depth === 0 ? array : undefined);
  }

  /** Counts it, too. */
  #isLarge(datum: Datum): datum is Container {
    const parts = partsOf(datum, stepLength);
    this.#parts += 1 + parts;
    return parts > stepLength && isContainer(datum);
  }

  /** An array may have one long value a million times, so its text is refused as it grows. */
  #lengthWith(result: Result, before: number): number {
    const length = this.#conversion.join === undefined ? 0 : before + String(result).length;
    checkJoinedLength(length);
    return length;
  }

  #endsStep(): boolean {
    if (this.#parts < stepLength) return false;
    this.#parts = 0;
    return true;
  }
}

/** As `join`, but it copies nothing: to make one string of megabytes is left to whoever reads it. */
export function chained(texts: readonly string[], separator: string): string {
  let whole = "";
  for (const [at, text] of texts.entries()) whole += at === 0 ? text : separator + text;
  checkJoinedLength(whole.length);
  return whole;
}
