import { stepLength, type Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { checkJoinedLength } from "./characters.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import type { ScalarFunction } from "./function.ts";
import { Numeric, partsOfNumeric } from "./numeric.ts";
import { completeRecord } from "./record-fields.ts";
import { itemsInSteps } from "./stored-array.ts";
import { partsOfDocument } from "./stored-jsonb.ts";
import { longValueMin } from "./text-steps.ts";

/* Arrays, rows and documents lie in one another, and any of them may be large. This is the one walk that converts them in steps. */

/** To parse so many characters of a `json` takes about as long as to convert a short value. */
const partLength = 32;

/** To convert a value with no more parts takes up to some 30 ms. */
export const oneGoPartsMax = 16_384;

/**
 * Of items, fields and members at all depths; a long string or numeric counts as several. What lies in an array or a row counts twice, since
 * the text of each doubles the quotes inside. Above `partsMax` it stops.
 */
export function partsOf(datum: Datum, partsMax: number): number {
  if (typeof datum === "string" || datum instanceof Uint8Array) return datum.length / partLength;
  if (typeof datum !== "object" || datum === null) return 0;
  if (datum instanceof Numeric) return partsOfNumeric(datum);
  if (datum instanceof Jsonb) return partsOfDocument(datum, partsMax);
  if (!(datum instanceof SqlArray || datum instanceof SqlRecord)) return 0;
  if (datum instanceof SqlArray && datum.itemCount > partsMax) return datum.itemCount;
  const inner = datum instanceof SqlArray ? datum.items : datum.fields;
  let parts = inner.length;
  for (let at = 0; at < inner.length && parts <= partsMax; at++) {
    parts += 2 * partsOf(inner[at] ?? null, Math.floor((partsMax - parts) / 2));
  }
  return parts;
}

/** A string is the text of a `json`. */
export type LargeValue = SqlArray | SqlRecord | Jsonb | string;

function isDivisible(typeOid: number, datum: Datum): datum is LargeValue {
  if (typeof datum !== "object") return typeOid === oids.json;
  return datum instanceof SqlArray || datum instanceof SqlRecord || datum instanceof Jsonb;
}

function isLongString(datum: Datum): datum is string {
  return typeof datum === "string" && datum.length >= longValueMin;
}

/** By default: whether one step is too little for it. */
export function isLargeValue(
  typeOid: number,
  datum: Datum,
  partsMax = stepLength,
): datum is LargeValue {
  return isDivisible(typeOid, datum) && partsOf(datum, partsMax) > partsMax;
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
  /** Of a `jsonb` or an `hstore`, or the text of a `json`. */
  document(document: Jsonb | string, typeOid: number): Steps<Result>;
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
  datum: LargeValue,
  conversion: Conversion<Result>,
): Steps<Result> {
  return new Walk(conversion).large(typeOid, datum, "top");
}

/** Steps take more of the stack than plain calls. A text that `embed` quotes is too long well before this depth. */
export const steppedDepthMax = 64;

class Walk<Result> {
  readonly #conversion: Conversion<Result>;
  /** Those that were converted in this step. */
  #parts = 0;
  /** Rows around the present value. */
  #depth = 0;

  constructor(conversion: Conversion<Result>) {
    this.#conversion = conversion;
  }

  *large(typeOid: number, datum: LargeValue, place: Place): Steps<Result> {
    const conversion = this.#conversion;
    const inOneGo = (): Result => conversion.inOneGo(typeOid, place)(datum);
    if (this.#depth >= steppedDepthMax && conversion.embed === undefined) return inOneGo();
    let result: Result;
    if (datum instanceof Jsonb || typeof datum === "string") {
      result = yield* conversion.document(datum, typeOid);
    } else if (datum instanceof SqlRecord) {
      this.#depth++;
      result = yield* this.#record(completeRecord(datum, conversion.context));
      this.#depth--;
    } else {
      const elementOid = conversion.elementOid(typeOid, datum);
      if (elementOid === undefined) return inOneGo();
      yield* itemsInSteps(datum);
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
      const result = this.#isLarge(typeOid, field)
        ? yield* this.large(typeOid, field, "field")
        : isLongString(field)
          ? yield* this.#longString(typeOid, field, "field")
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
      else if (this.#isLarge(elementOid, item))
        result = yield* this.large(elementOid, item, "item");
      else if (isLongString(item)) result = yield* this.#longString(elementOid, item, "item");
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

  /** It may be all quotes. */
  *#longString(typeOid: number, text: string, place: Place): Steps<Result> {
    const conversion = this.#conversion;
    if (conversion.embed === undefined) return conversion.inOneGo(typeOid, place)(text);
    return yield* conversion.embed(conversion.inOneGo(typeOid, "top")(text), place);
  }

  /** Counts it, too. */
  #isLarge(typeOid: number, datum: Datum): datum is LargeValue {
    const parts = partsOf(datum, stepLength);
    this.#parts += 1 + parts;
    return parts > stepLength && isDivisible(typeOid, datum);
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

/**
 * Gives steps to a function of arguments of any types, which would do the same with a large one after `convert` has made a value of
 * the function's own type of it. Long strings of the types that it `quotes` leave the call to a thread.
 */
export function convertingArguments(
  fn: ScalarFunction,
  convert: (typeOid: number, value: LargeValue, context: InputContext) => Steps<Datum>,
  quotes: (typeOid: number) => boolean,
): ScalarFunction {
  const { specialise, returnType } = fn;
  if (specialise === undefined) return fn;
  return {
    ...fn,
    specialise: (call) => ({
      ...specialise(call),
      *steps(args, context) {
        const [values, argTypes] = [[...args], [...call.argTypes]];
        let quotedLength = 0;
        for (const [at, value] of args.entries()) {
          if (typeof value === "string" && quotes(argTypes[at] ?? 0)) quotedLength += value.length;
        }
        if (quotedLength >= longValueMin) return undefined;
        for (const [at, value] of args.entries()) {
          const typeOid = argTypes[at] ?? 0;
          if (!isLargeValue(typeOid, value)) continue;
          values[at] = yield* convert(typeOid, value, context);
          argTypes[at] = returnType;
        }
        return specialise({ ...call, argTypes }).evaluate(values, context);
      },
    }),
  };
}
