import { compareBytes, keyString } from "#base/bytes.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { oids } from "./builtin-types.ts";
import { comparatorFor } from "./compare.ts";
import type { Datum } from "./datum.ts";
import { isBeyondDoubles, numericToNumber, pow10, type Numeric } from "./numeric.ts";
import { comparePaddedText, compareText, trimTrailingSpaces } from "./text-order.ts";
import { getType } from "./type.ts";

/**
 * Numbers by which the values of one sort are mostly put in order, without a look at the values themselves.
 *
 * - Of two values, the one with the smaller number comes first. Equal numbers say nothing, and none is NaN.
 * - Only values that it has learnt have numbers, and these change when it learns more.
 */
export interface OrderNumbers<Value = Datum> {
  learn(value: Value): void;
  numberOf(value: Value): number;
}

/** Types whose values are numbers, whole or not, and stand in the order of these. */
const numberTypes: ReadonlySet<number> = new Set([
  oids.int2,
  oids.int4,
  oids.int8,
  oids.float4,
  oids.float8,
  oids.date,
  oids.timestamp,
  oids.timestamptz,
]);

/** Makes them for each sort of values that are not null. Undefined if the type has none. */
export function orderNumbersFor(typeOid: number): (() => OrderNumbers) | undefined {
  if (numberTypes.has(typeOid)) return () => ofNumbers;
  if (typeOid === oids.numeric) return () => ofNumerics;
  const textOf = orderTextFor(typeOid);
  return textOf && (() => new TextNumbers(textOf));
}

const keyWriter = new KeyWriter();

/** Of two values, the one whose text comes first does so, too. Undefined where values may be too long to make one of each. */
function orderTextFor(typeOid: number): ((value: Datum) => string) | undefined {
  const compare = comparatorFor(typeOid);
  if (compare === compareText) return (value) => value as string;
  if (compare === comparePaddedText) return (value) => trimTrailingSpaces(value as string);
  if (compare === compareBytes) {
    return (value) => {
      const bytes = value as Uint8Array;
      return keyString(bytes.length > prefixLengthMax ? bytes.subarray(0, prefixLengthMax) : bytes);
    };
  }
  const { key, length, category } = getType(typeOid);
  const isNetwork = category === "I";
  if (key === undefined || (length <= 0 && !isNetwork)) return undefined;
  return (value) => {
    key.write(keyWriter.reset(), value);
    return keyWriter.viewString();
  };
}

/** Whether the number of a value does not depend on what was learnt. */
export function hasFixedNumbers(typeOid: number): boolean {
  return numberTypes.has(typeOid) || typeOid === oids.numeric;
}

/** NaN comes after all numbers. */
function withoutNaN(number: number): number {
  return Number.isNaN(number) ? Infinity : number;
}

const ofNumbers: OrderNumbers = {
  learn() {},
  numberOf: (value) => withoutNaN(Number(value)),
};

/** Numerics are told apart by so many digits behind the point. To round thousands of them correctly would take long. */
const scaleMax = 8;

const ofNumerics: OrderNumbers = {
  learn() {},
  numberOf(value) {
    const numeric = value as Numeric;
    if (numeric.kind !== "finite" || isBeyondDoubles(numeric)) {
      return withoutNaN(numericToNumber(numeric));
    }
    const { coefficient, scale } = numeric;
    return Number(
      scale > scaleMax
        ? coefficient / pow10(scale - scaleMax)
        : coefficient * pow10(scaleMax - scale),
    );
  },
};

const prefixLengthMax = 128;
/** As many as a double has exactly. */
const numberBytes = 6;
/** From here on, characters are not told apart: among them are the surrogates, which UTF-16 has out of order. */
const highCode = 0x7f00;

/** The first characters behind what all texts begin with, as URLs, paths and numbered names do. */
class TextNumbers implements OrderNumbers {
  readonly #textOf: (value: Datum) => string;
  #prefix: string | undefined;

  constructor(textOf: (value: Datum) => string) {
    this.#textOf = textOf;
  }

  learn(value: Datum): void {
    const text = this.#textOf(value);
    const prefix = (this.#prefix ??= text.slice(0, prefixLengthMax));
    let shared = 0;
    while (shared < prefix.length && text.charCodeAt(shared) === prefix.charCodeAt(shared))
      shared++;
    if (shared < prefix.length) this.#prefix = prefix.slice(0, shared);
  }

  /** ASCII takes one byte and other characters two, the first of which is above all of ASCII. */
  numberOf(value: Datum): number {
    const text = this.#textOf(value);
    let number = 0;
    let bytes = 0;
    for (let at = this.#prefix?.length ?? 0; at < text.length && bytes < numberBytes; at++) {
      const code = text.charCodeAt(at);
      number = 256 * number + (code < 0x80 ? code : Math.min(0xff, 0x80 + (code >> 8)));
      bytes++;
      if (code >= highCode) break;
      if (code < 0x80 || bytes === numberBytes) continue;
      number = 256 * number + (code & 0xff);
      bytes++;
    }
    for (; bytes < numberBytes; bytes++) number *= 256;
    return number;
  }
}
