import { SqlError } from "#base/errors.ts";
import type { Numeric } from "./numeric.ts";
import {
  bigintAbs,
  finiteNumeric,
  numericFromFloat,
  numericSign,
  pow10,
  roundToScale,
} from "./numeric.ts";
import { PatternMemo } from "./pattern-memo.ts";

/*
 * Patterns for numbers, and to_char with them. They cover 9 0 . D , G MI PL SG S PR
 * $ L V TH FM B RN EEEE and quoted text.
 */

export interface NumberPattern {
  readonly tokens: readonly string[];
  readonly fill: boolean;
  readonly integerDigits: number;
  readonly fractionDigits: number;
  /** Digits behind V: the value is multiplied by ten that often. */
  readonly shift: number;
  readonly hasSign: boolean;
}

const tokenPattern = /"(?:[^"\\]|\\.)*"|EEEE|FM|MI|PL|SG|PR|TH|th|RN|rn|[90.,DGSLVB$]|[\s\S]/gi;

/** Characters of a pattern for numbers or times. */
const patternLengthMax = 65_536;

export function checkPatternLength(pattern: string): void {
  if (pattern.length <= patternLengthMax) return;
  throw new SqlError("program_limit_exceeded", "format is too long");
}

export const numberPatterns = new PatternMemo(readNumberPattern);

function readNumberPattern(pattern: string): NumberPattern {
  checkPatternLength(pattern);
  const tokens = Array.from(pattern.match(tokenPattern) ?? [], (token) =>
    /^(?:fm|mi|pl|sg|pr|eeee|d|g|s|l|v|b)$/i.test(token) ? token.toUpperCase() : token,
  );
  let integerDigits = 0;
  let fractionDigits = 0;
  let shift = 0;
  let place: "integer" | "fraction" | "shift" = "integer";
  for (const token of tokens) {
    if (token === "9" || token === "0") {
      if (place === "integer") integerDigits++;
      else if (place === "fraction") fractionDigits++;
      else shift++;
    } else if (token === "." || token === "D") {
      if (place !== "integer") {
        throw new SqlError("syntax_error", "multiple decimal points");
      }
      place = "fraction";
    } else if (token === "V") {
      if (place === "fraction") {
        throw new SqlError("syntax_error", 'cannot use "V" and decimal point together');
      }
      place = "shift";
    }
  }
  return {
    tokens,
    fill: tokens.includes("FM"),
    integerDigits,
    fractionDigits,
    shift,
    hasSign: tokens.some((token) => ["MI", "SG", "S", "PR"].includes(token)),
  };
}

const romanParts: readonly (readonly [number, string])[] = [
  [1000, "M"],
  [900, "CM"],
  [500, "D"],
  [400, "CD"],
  [100, "C"],
  [90, "XC"],
  [50, "L"],
  [40, "XL"],
  [10, "X"],
  [9, "IX"],
  [5, "V"],
  [4, "IV"],
  [1, "I"],
];

function roman(value: number): string {
  if (value < 1 || value > 3999) return "#".repeat(15);
  let rest = value;
  let out = "";
  for (const [unit, letters] of romanParts) {
    for (; rest >= unit; rest -= unit) out += letters;
  }
  return out;
}

function ordinalSuffix(digits: string): string {
  if (/1\d$/.test(digits)) return "th";
  switch (digits[digits.length - 1]) {
    case "1":
      return "st";
    case "2":
      return "nd";
    case "3":
      return "rd";
    default:
      return "th";
  }
}

function scientific(value: Numeric, pattern: NumberPattern, isNegative: boolean): string {
  if (value.kind !== "finite")
    return "#".repeat(pattern.integerDigits + pattern.fractionDigits + 6);
  const digits = bigintAbs(value.coefficient).toString();
  let exponent = value.coefficient === 0n ? 0 : digits.length - 1 - value.scale;
  const shifted = finiteNumeric(value.coefficient, value.scale + exponent);
  const normal =
    shifted.scale >= 0 ? shifted : finiteNumeric(shifted.coefficient * pow10(-shifted.scale), 0);
  let rounded = roundToScale(normal, pattern.fractionDigits);
  if (bigintAbs(rounded.coefficient) >= pow10(pattern.fractionDigits + 1)) {
    exponent++;
    rounded = finiteNumeric(rounded.coefficient / 10n, pattern.fractionDigits);
  }
  const mantissa = bigintAbs(rounded.coefficient)
    .toString()
    .padStart(pattern.fractionDigits + 1, "0");
  const point = mantissa.length - pattern.fractionDigits;
  const fraction = pattern.fractionDigits > 0 ? `.${mantissa.slice(point)}` : "";
  const sign = isNegative ? "-" : pattern.fill ? "" : " ";
  const magnitude = Math.abs(exponent);
  return `${sign}${mantissa.slice(0, point)}${fraction}e${exponent < 0 ? "-" : "+"}${magnitude < 10 ? "0" : ""}${magnitude}`;
}

export function showNumber(value: Numeric, patternText: string): string {
  return show(value, numberPatterns.get(patternText), false);
}

/**
 * A float is rounded as it is in binary, and a tie goes to the even digit. Behind the point it shows no more digits than make
 * up the `precision` of its type. It stays negative where it is rounded to zero.
 */
export function showFloat(value: number, precision: number, patternText: string): string {
  const pattern = numberPatterns.get(patternText);
  const shifted = value * 10 ** pattern.shift;
  if (!Number.isFinite(shifted)) return show(numericFromFloat(shifted, precision), pattern, false);
  const isNegative = value < 0 || Object.is(value, -0);
  if (pattern.tokens.includes("EEEE")) {
    const scale = pattern.fractionDigits - Number(value.toExponential().split("e")[1]);
    return scientific(finiteNumeric(roundFloat(value, scale), scale), pattern, isNegative);
  }
  const integerDigits = bigintAbs(roundFloat(shifted, 0)).toString().length;
  const fractionDigits = Math.max(0, Math.min(pattern.fractionDigits, precision - integerDigits));
  let excess = pattern.fractionDigits - fractionDigits;
  const tokens = pattern.tokens
    .toReversed()
    .filter((token) => (token !== "9" && token !== "0") || excess-- <= 0)
    .toReversed();
  const rounded = finiteNumeric(
    roundFloat(shifted, fractionDigits),
    fractionDigits + pattern.shift,
  );
  return show(rounded, { ...pattern, tokens, fractionDigits }, isNegative);
}

/** The value times ten to the `scale`, as the nearest integer. */
function roundFloat(value: number, scale: number): bigint {
  let numerator = Math.abs(value);
  let bits = 0n;
  for (; !Number.isInteger(numerator); bits++) numerator *= 2;
  const dividend = BigInt(numerator) * pow10(Math.max(0, scale));
  const divisor = (1n << bits) * pow10(Math.max(0, -scale));
  const whole = dividend / divisor;
  const overHalf = 2n * (dividend % divisor) - divisor;
  const nearest = overHalf > 0n || (overHalf === 0n && whole % 2n === 1n) ? whole + 1n : whole;
  return value < 0 ? -nearest : nearest;
}

function show(value: Numeric, pattern: NumberPattern, keepsMinus: boolean): string {
  const { tokens, fill } = pattern;
  const romanToken = tokens.find((token) => token.toUpperCase() === "RN");
  if (romanToken !== undefined) {
    const text = roman(Number(roundToScale(value, 0).coefficient));
    const cased = romanToken === "rn" ? text.toLowerCase() : text;
    return fill ? cased : cased.padStart(15);
  }
  if (tokens.includes("EEEE")) return scientific(value, pattern, numericSign(value) < 0);
  const shifted =
    pattern.shift > 0 && value.kind === "finite"
      ? finiteNumeric(value.coefficient * pow10(pattern.shift), value.scale)
      : value;
  const rounded = roundToScale(shifted, pattern.fractionDigits);
  const negative = keepsMinus || rounded.kind === "-infinity" || numericSign(rounded) < 0;
  const integerPlaces = pattern.integerDigits + pattern.shift;
  const word = rounded.kind === "nan" ? "NaN" : "Infinity";
  if (rounded.kind !== "finite" && word.length <= integerPlaces) {
    const layout = { integer: word, fraction: "", negative, integerPlaces, pattern };
    return lay(withoutFraction(tokens), layout);
  }
  const all = bigintAbs(rounded.coefficient)
    .toString()
    .padStart(pattern.fractionDigits + 1, "0");
  const point = all.length - pattern.fractionDigits;
  let integer = all.slice(0, point);
  let fraction = all.slice(point);
  const showsZero = fill && rounded.coefficient === 0n && lastFractionZero(tokens) === -1;
  if (integer === "0" && integerPlaces > 0 && pattern.fractionDigits > 0 && !showsZero)
    integer = "";
  const overflows = rounded.kind !== "finite" || integer.length > integerPlaces;
  if (overflows && !(integer === "0" && integerPlaces === 0)) {
    integer = "#".repeat(integerPlaces);
    fraction = "#".repeat(pattern.fractionDigits);
  }
  if (integer === "0" && integerPlaces === 0) integer = "";
  return lay(tokens, { integer, fraction, negative, integerPlaces, pattern });
}

/** A word stands in the places before the point, and the text ends with it. */
function withoutFraction(tokens: readonly string[]): readonly string[] {
  const point = tokens.findIndex((token) => token === "." || token === "D");
  return point === -1 ? tokens : tokens.slice(0, point);
}

interface Layout {
  readonly integer: string;
  readonly fraction: string;
  readonly negative: boolean;
  readonly integerPlaces: number;
  readonly pattern: NumberPattern;
}

/** Puts digits into their places. A place left of the first digit is blank unless a 0 came before. */
function lay(tokens: readonly string[], layout: Layout): string {
  const { integer, fraction, negative, integerPlaces, pattern } = layout;
  const { fill } = pattern;
  const firstZero = indexOfFirstZero(tokens);
  const firstShown = Math.min(integerPlaces - integer.length, firstZero);
  const lastZero = lastFractionZero(tokens);
  let out = "";
  let place = 0;
  let fractionPlace = 0;
  let inFraction = false;
  let signDone = pattern.hasSign;
  const sign = negative ? "-" : " ";
  const putSign = (): void => {
    if (signDone) return;
    signDone = true;
    if (negative) out += "-";
    else if (!fill) out += " ";
  };
  const signTokens: Record<string, () => string> = {
    MI: () => (negative ? "-" : fill ? "" : " "),
    PL: () => (negative ? (fill ? "" : " ") : "+"),
    SG: () => (negative ? "-" : "+"),
  };
  const leadingS = tokens.indexOf("S") !== -1 && tokens.indexOf("S") < firstDigitIndex(tokens);
  let pendingS = leadingS;
  const putS = (): void => {
    if (!pendingS) return;
    pendingS = false;
    out += negative ? "-" : "+";
  };
  const pr = tokens.includes("PR");
  let pendingPr = pr;
  const putPr = (): void => {
    if (!pendingPr) return;
    pendingPr = false;
    if (negative) out += "<";
    else if (!fill) out += " ";
  };
  for (const token of tokens) {
    switch (token) {
      case "9":
      case "0":
        if (inFraction) {
          const digit = fraction[fractionPlace] ?? "0";
          const trailing = /^0*$/.test(fraction.slice(fractionPlace)) && fractionPlace > lastZero;
          if (!(fill && trailing)) out += digit;
          fractionPlace++;
          break;
        }
        if (place >= firstShown) {
          putSign();
          putS();
          putPr();
          out += integer[place - (integerPlaces - integer.length)] ?? "0";
        } else if (!fill) {
          out += " ";
        }
        place++;
        break;
      case ".":
      case "D":
        putSign();
        putS();
        putPr();
        inFraction = true;
        if (pattern.fractionDigits > 0 || integer.startsWith("#")) out += ".";
        break;
      case ",":
      case "G":
        if (place > firstShown) out += ",";
        else if (!fill) out += " ";
        break;
      case "MI":
      case "PL":
      case "SG":
        out += signTokens[token]?.() ?? "";
        break;
      case "S":
        if (!leadingS) out += negative ? "-" : "+";
        break;
      case "PR":
        out += negative ? ">" : fill ? "" : " ";
        break;
      case "TH":
      case "th":
        if (!negative && pattern.fractionDigits === 0 && !integer.startsWith("#")) {
          const suffix = ordinalSuffix(integer);
          out += token === "TH" ? suffix.toUpperCase() : suffix;
        }
        break;
      case "L":
        out += " ";
        break;
      case "FM":
      case "V":
      case "B":
        break;
      default:
        out += literalOf(token);
    }
  }
  if (!signDone && !fill && firstDigitIndex(tokens) !== -1) out = sign + out;
  return out;
}

/** The text of a token that is no keyword. */
export function literalOf(token: string): string {
  return token.startsWith('"') ? token.slice(1, -1).replace(/\\(.)/g, "$1") : token;
}

function firstDigitIndex(tokens: readonly string[]): number {
  return tokens.findIndex((token) => token === "9" || token === "0");
}

/** The first integer place that must be shown because of a 0 in the pattern. */
function indexOfFirstZero(tokens: readonly string[]): number {
  let place = 0;
  for (const token of tokens) {
    if (token === "." || token === "D") break;
    if (token === "0") return place;
    if (token === "9") place++;
  }
  return Infinity;
}

function lastFractionZero(tokens: readonly string[]): number {
  let place = -1;
  let last = -1;
  let inFraction = false;
  for (const token of tokens) {
    if (token === "." || token === "D") inFraction = true;
    else if (inFraction && (token === "9" || token === "0")) {
      place++;
      if (token === "0") last = place;
    }
  }
  return last;
}
