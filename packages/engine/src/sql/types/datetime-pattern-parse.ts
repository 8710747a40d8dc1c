import { SqlError } from "#base/errors.ts";
import {
  dateDayMax,
  dateDayMin,
  dayFromCivil,
  dayFromIsoWeek,
  daysInMonth,
  julianOfEpoch,
  monthNames,
  dayNames,
} from "./calendar.ts";
import { readPattern, romanMonths } from "./datetime-pattern.ts";
import type { PatternPart } from "./datetime-pattern.ts";

/** What to_date and to_timestamp read out of a text. */
export interface PatternReading {
  readonly day: number;
  readonly microOfDay: number;
  /** Seconds east of UTC, when the pattern has a zone. */
  readonly offset: number | undefined;
}

const digitWidths: ReadonlyMap<string, number> = new Map([
  ["YYYY", 4],
  ["YYY", 3],
  ["YY", 2],
  ["Y", 1],
  ["IYYY", 4],
  ["IYY", 3],
  ["IY", 2],
  ["I", 1],
  ["MM", 2],
  ["DD", 2],
  ["DDD", 3],
  ["IDDD", 3],
  ["HH", 2],
  ["HH12", 2],
  ["HH24", 2],
  ["MI", 2],
  ["SS", 2],
  ["SSSS", 5],
  ["SSSSS", 5],
  ["MS", 3],
  ["US", 6],
  ["FF1", 1],
  ["FF2", 2],
  ["FF3", 3],
  ["FF4", 4],
  ["FF5", 5],
  ["FF6", 6],
  ["CC", 2],
  ["Q", 1],
  ["WW", 2],
  ["IW", 2],
  ["W", 1],
  ["D", 1],
  ["ID", 1],
  ["TZM", 2],
]);

/** What the fields of a pattern say, as far as the text goes. */
export interface PatternValues {
  readonly numbers: Map<string, number>;
  beforeChrist: boolean;
  meridian: "am" | "pm" | undefined;
  isTwelveHourClock: boolean;
  month: number | undefined;
  offsetSign: 1 | -1;
  zoneHours: number | undefined;
  /** Digits after the point beyond those that the field can have. */
  hasExcessDigits: boolean;
}

/** Goes over what a pattern has between its fields; gives the place behind it. */
export type TextSkipper = (
  text: string,
  at: number,
  part: PatternPart,
  next: PatternPart | undefined,
) => number;

function invalidValue(value: string, keyword: string, detail?: string): SqlError {
  return new SqlError(
    "invalid_datetime_format",
    `invalid value "${value}" for "${keyword}"`,
    detail === undefined ? {} : { detail },
  );
}

function noSuchName(text: string, at: number, keyword: string): SqlError {
  const word = /^\S*/.exec(text.slice(at))?.[0] ?? "";
  const detail = "The given value did not match any of the allowed values for this field.";
  return invalidValue(word, keyword, detail);
}

export function outOfRange(text: string): SqlError {
  return new SqlError("datetime_field_overflow", `date/time field value out of range: "${text}"`);
}

/** Years of up to three digits mean the one nearest to 2020. */
function adjustYear(year: number): number {
  if (year < 70) return year + 2000;
  if (year < 100) return year + 1900;
  if (year < 520) return year + 2000;
  return year < 1000 ? year + 1000 : year;
}

function isDigitKeyword(part: PatternPart | undefined): boolean {
  return part?.keyword !== undefined && (digitWidths.has(part.keyword) || part.keyword === "J");
}

function findName(
  text: string,
  at: number,
  names: readonly string[],
  short: boolean,
): { readonly index: number; readonly length: number } | undefined {
  const rest = text.slice(at).toLowerCase();
  for (const [index, name] of names.entries()) {
    const wanted = (short ? name.slice(0, 3) : name).toLowerCase();
    if (rest.startsWith(wanted)) return { index, length: wanted.length };
  }
  return undefined;
}

/** A separator of the pattern matches any run of separators, or nothing. */
const skipLeniently: TextSkipper = (text, at, part, next) => {
  if (!/^[^\p{L}\p{Nd}"]+$/u.test(part.text)) return at + part.text.length;
  let end = at;
  if (/[^\p{L}\p{Nd}]/u.test(text[at] ?? "a") && !/[+-]/.test(text[at] ?? "")) end++;
  else if (/[+-]/.test(text[at] ?? "") && next?.keyword !== "TZH") end++;
  while (/\s/.test(text[end] ?? "a")) end++;
  return end;
};

type Calendar = "ISO" | "Gregorian";

const gregorianField = /^(?:Y|W|MM|MON|RM|D+$)/i;

/** Fields of both calendars add up to no date. */
function calendarWith(keyword: string, before: Calendar | undefined): Calendar | undefined {
  const calendar = keyword.startsWith("I")
    ? "ISO"
    : gregorianField.test(keyword)
      ? "Gregorian"
      : before;
  if (before === undefined || calendar === before) return calendar;
  throw new SqlError("invalid_datetime_format", "invalid combination of date conventions", {
    hint: "Do not mix Gregorian and ISO week date conventions in a formatting template.",
  });
}

export function readValues(
  text: string,
  parts: readonly PatternPart[],
  skipText: TextSkipper,
): { readonly values: PatternValues; readonly end: number; readonly partsRead: number } {
  const values: PatternValues = {
    numbers: new Map(),
    beforeChrist: false,
    meridian: undefined,
    isTwelveHourClock: false,
    month: undefined,
    offsetSign: 1,
    zoneHours: undefined,
    hasExcessDigits: false,
  };
  let at = 0;
  let calendar: Calendar | undefined;
  for (const [index, part] of parts.entries()) {
    if (at >= text.length) return { values, end: at, partsRead: index };
    const { keyword } = part;
    if (keyword === undefined) {
      at = skipText(text, at, part, parts[index + 1]);
      continue;
    }
    while (/\s/.test(text[at] ?? "a")) at++;
    calendar = calendarWith(keyword, calendar);
    const width = digitWidths.get(keyword);
    if (keyword === "J" || width !== undefined) {
      const next = parts[index + 1];
      // Digits run on unless the next field begins right after this one.
      const limit =
        keyword === "J" || part.fill || !isDigitKeyword(next) ? Infinity : (width ?? Infinity);
      const found = /^[+-]?\d+/
        .exec(text.slice(at))?.[0]
        .slice(0, limit === Infinity ? undefined : limit);
      if (found === undefined) {
        throw invalidValue(text.slice(at, at + (width ?? 4)), keyword, "Value must be an integer.");
      }
      at += found.length;
      recordNumber(values, keyword, found);
      if (part.ordinal !== undefined) at += 2;
      continue;
    }
    at += readWord(text, at, keyword, values);
  }
  return { values, end: at, partsRead: parts.length };
}

function recordNumber(values: PatternValues, keyword: string, digits: string): void {
  const value = Number(digits);
  const { numbers } = values;
  const fraction = /^(?:MS|US|FF([1-6]))$/.exec(keyword);
  if (fraction !== null) {
    // The digits are those after the point: `.5` read by MS is 500.
    numbers.set("micros", Math.round(Number(`0.${digits}`) * 1e6));
    values.hasExcessDigits = digits.length > (keyword === "MS" ? 3 : 6);
    return;
  }
  const isPartialYear = /^I?Y{1,3}$|^I$/.test(keyword) && digits.length < 4;
  const field = fieldOf(keyword);
  const previous = numbers.get(field) ?? 0;
  if (previous !== 0 && previous !== value) {
    throw new SqlError(
      "invalid_datetime_format",
      `conflicting values for "${keyword}" field in formatting string`,
      { detail: "This value contradicts a previous setting for the same field type." },
    );
  }
  numbers.set(field, isPartialYear ? adjustYear(value) : value);
  if (field === "hour" && keyword !== "HH24") values.isTwelveHourClock = true;
}

function fieldOf(keyword: string): string {
  if (/^Y{1,4}$/.test(keyword)) return "year";
  if (/^IY{0,3}$/.test(keyword)) return "isoYear";
  if (keyword.startsWith("HH")) return "hour";
  return keyword === "SSSSS" ? "SSSS" : keyword;
}

/** Reads a keyword that is not a number; returns how many characters it took. */
function readWord(text: string, at: number, keyword: string, values: PatternValues): number {
  switch (keyword.toUpperCase()) {
    case "MONTH":
    case "MON": {
      const long = keyword.length > 3;
      const found =
        (long ? findName(text, at, monthNames, false) : undefined) ??
        (long ? undefined : findName(text, at, monthNames, true));
      if (found === undefined) throw noSuchName(text, at, keyword);
      values.month = found.index + 1;
      return found.length;
    }
    case "RM": {
      const roman = /^[ivx]*/i.exec(text.slice(at))?.[0] ?? "";
      const month = romanMonths.indexOf(roman.toUpperCase()) + 1;
      if (month === 0) throw noSuchName(text, at, keyword);
      values.month = month;
      return roman.length;
    }
    case "DAY":
    case "DY": {
      const found = findName(text, at, dayNames, keyword.length === 2);
      return found?.length ?? 0;
    }
    case "AM":
    case "PM":
    case "A.M.":
    case "P.M.": {
      const found = /^([ap])\.?m\.?/i.exec(text.slice(at));
      if (found === null) return 0;
      values.meridian = found[1]?.toLowerCase() === "p" ? "pm" : "am";
      values.isTwelveHourClock = true;
      return found[0].length;
    }
    case "BC":
    case "AD":
    case "B.C.":
    case "A.D.": {
      const found = /^([ab])\.?[dc]\.?/i.exec(text.slice(at));
      if (found === null) return 0;
      values.beforeChrist = found[1]?.toLowerCase() === "b";
      return found[0].length;
    }
    case "Y,YYY": {
      const found = /^(\d+),(\d{3})/.exec(text.slice(at));
      if (found === null) throw invalidValue(text.slice(at, at + 5), keyword);
      values.numbers.set("year", Number(`${found[1]}${found[2]}`));
      return found[0].length;
    }
    case "TZH": {
      const found = /^([+-]?)(\d{1,2})/.exec(text.slice(at));
      if (found === null) throw invalidValue(text.slice(at, at + 2), keyword);
      values.offsetSign = found[1] === "-" ? -1 : 1;
      values.zoneHours = Number(found[2]);
      return found[0].length;
    }
    default:
      throw new SqlError(
        "feature_not_supported",
        `formatting field "${keyword}" is only supported in to_char`,
      );
  }
}

function readDay(text: string, values: PatternValues): number {
  const { numbers } = values;
  const julian = numbers.get("J");
  if (julian !== undefined) return julian - julianOfEpoch;
  const isoYear = numbers.get("isoYear");
  if (isoYear !== undefined) {
    const week = numbers.get("IW") ?? 1;
    const weekday = numbers.get("ID") ?? 1;
    const dayOfIsoYear = numbers.get("IDDD");
    const first = dayFromIsoWeek(isoYear, dayOfIsoYear === undefined ? week : 1);
    return first + (dayOfIsoYear ?? weekday) - 1;
  }
  let year = numbers.get("year");
  const century = numbers.get("CC");
  if (century !== undefined) {
    year = year === undefined ? (century - 1) * 100 + 1 : (year % 100) + (century - 1) * 100;
  }
  const signedYear = values.beforeChrist ? -(year ?? 0) : (year ?? 0);
  // There is no year 0: the one before 1 is 1 BC.
  const astronomical = signedYear < 0 ? signedYear + 1 : signedYear;
  const dayOfYear = numbers.get("DDD");
  if (dayOfYear !== undefined) {
    const days = dayFromCivil(astronomical + 1, 1, 1) - dayFromCivil(astronomical, 1, 1);
    if (dayOfYear < 1 || dayOfYear > days) throw outOfRange(text);
    return dayFromCivil(astronomical, 1, 1) + dayOfYear - 1;
  }
  const weekOfYear = numbers.get("WW");
  if (weekOfYear !== undefined) return dayFromCivil(astronomical, 1, 1) + (weekOfYear - 1) * 7;
  const month = values.month ?? numbers.get("MM") ?? 1;
  const weekOfMonth = numbers.get("W");
  const day = numbers.get("DD") ?? (weekOfMonth === undefined ? 1 : (weekOfMonth - 1) * 7 + 1);
  const isValid = month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth(astronomical, month);
  if (!isValid) throw outOfRange(text);
  return dayFromCivil(astronomical, month, day);
}

function readClock(text: string, values: PatternValues): number {
  const { numbers } = values;
  let hour = numbers.get("hour") ?? 0;
  if (values.isTwelveHourClock) {
    if (hour < 1 || hour > 12) {
      throw new SqlError(
        "invalid_datetime_format",
        `hour "${hour}" is invalid for the 12-hour clock`,
        { hint: "Use the 24-hour clock, or give an hour between 1 and 12." },
      );
    }
    if (values.meridian === "pm" && hour !== 12) hour += 12;
    if (values.meridian !== "pm" && hour === 12) hour = 0;
  }
  const minute = numbers.get("MI") ?? 0;
  const second = numbers.get("SS") ?? 0;
  const micros = numbers.get("micros") ?? 0;
  const ofDay = numbers.get("SSSS");
  // A fraction with a sign is NaN.
  if (!(Math.min(hour, minute, second, micros, ofDay ?? 0) >= 0) || (ofDay ?? 0) >= 86_400)
    throw outOfRange(text);
  if (ofDay !== undefined) return ofDay * 1e6 + micros;
  if (hour > 23 || minute > 59 || second > 59) throw outOfRange(text);
  return (hour * 3600 + minute * 60 + second) * 1e6 + micros;
}

function readOffset(values: PatternValues): number | undefined {
  if (values.zoneHours === undefined) return undefined;
  return values.offsetSign * (values.zoneHours * 3600 + (values.numbers.get("TZM") ?? 0) * 60);
}

/** The moment that the fields add up to; `text` is for complaints. */
export function readingOf(text: string, values: PatternValues): PatternReading {
  if (values.hasExcessDigits) throw outOfRange(text);
  const day = readDay(text, values);
  if (!(day >= dateDayMin && day <= dateDayMax)) {
    throw new SqlError("datetime_field_overflow", `date out of range: "${text}"`);
  }
  return {
    day,
    microOfDay: readClock(text, values),
    offset: readOffset(values),
  };
}

export function readWithPattern(text: string, pattern: string): PatternReading {
  const trimmed = text.trimStart();
  return readingOf(trimmed, readValues(trimmed, readPattern(pattern), skipLeniently).values);
}
