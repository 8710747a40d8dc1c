import { upperAscii } from "#base/ascii-case.ts";
import { SqlError } from "#base/errors.ts";
import { dayNames, monthNames } from "./calendar.ts";
import { readPattern, romanMonths, type PatternPart } from "./datetime-pattern.ts";
import { outOfRange, readingOf } from "./pattern-reading.ts";
import type { Calendar, PatternField, PatternReading, PatternValues } from "./pattern-reading.ts";

/**
 * How a text must follow what a pattern has between its fields. `loose`: blanks around fields do not count, and a separator
 * may be missing. `fixed`, from FX on: a character for each character. `exact`: the same character.
 */
type Strictness = "loose" | "fixed" | "exact";

/** The field that a keyword for a number gives, and its digits where the next field follows at once. */
const numberFields = new Map<string, readonly [PatternField, number]>([
  ...["Y", "YY", "YYY", "YYYY", "I", "IY", "IYY", "IYYY"].map(
    (keyword) => [keyword, ["year", keyword.length]] as const,
  ),
  ...[1, 2, 3, 4, 5, 6].map((digits) => [`FF${digits}`, ["micros", digits]] as const),
  ["CC", ["century", 2]],
  ["Q", ["quarter", 1]],
  ["MM", ["month", 2]],
  ["WW", ["week", 2]],
  ["IW", ["week", 2]],
  ["W", ["weekOfMonth", 1]],
  ["DDD", ["dayOfYear", 3]],
  ["IDDD", ["dayOfYear", 3]],
  ["DD", ["day", 2]],
  ["D", ["weekday", 1]],
  ["ID", ["weekday", 1]],
  ["J", ["julianDay", 1]],
  ["HH", ["hour", 2]],
  ["HH12", ["hour", 2]],
  ["HH24", ["hour", 2]],
  ["MI", ["minute", 2]],
  ["SS", ["second", 2]],
  ["SSSS", ["secondOfDay", 4]],
  ["SSSSS", ["secondOfDay", 5]],
  ["MS", ["millis", 3]],
  ["US", ["micros", 6]],
  ["TZM", ["zoneMinutes", 2]],
]);

const abbreviated = (names: readonly string[]) => names.map((name) => name.slice(0, 3));

/** The field that a keyword for a word gives, and the words. */
const wordFields = new Map<string, readonly [PatternField, readonly string[]]>([
  ["MONTH", ["month", monthNames]],
  ["MON", ["month", abbreviated(monthNames)]],
  ["RM", ["month", romanMonths]],
  ["DAY", ["weekday", dayNames]],
  ["DY", ["weekday", abbreviated(dayNames)]],
  ...["AM", "PM"].map((word) => [word, ["halfOfDay", ["AM", "PM"]]] as const),
  ...["A.M.", "P.M."].map((word) => [word, ["halfOfDay", ["A.M.", "P.M."]]] as const),
  ...["AD", "BC"].map((word) => [word, ["era", ["AD", "BC"]]] as const),
  ...["A.D.", "B.C."].map((word) => [word, ["era", ["A.D.", "B.C."]]] as const),
]);

const gregorianField = /^(?:Y|W|MM|MON|RM|D+$)/i;

const isBlank = (char = ""): boolean => char !== "" && " \t\n\r\f\v".includes(char);
const isDigit = (char = ""): boolean => char >= "0" && char <= "9";
const isSeparator = (char = ""): boolean => isBlank(char) || /^[!-/:-@[-`{-~]$/.test(char);

export function mismatch(message: string, detail?: string): SqlError {
  return new SqlError("invalid_datetime_format", message, detail === undefined ? {} : { detail });
}

function invalidValue(value: string, keyword: string, detail: string): SqlError {
  return mismatch(`invalid value "${value}" for "${keyword}"`, detail);
}

/** Years of up to three digits mean the one nearest to 2020. */
function nearestYear(year: number): number {
  if (year < 70) return year + 2000;
  if (year < 100) return year + 1900;
  if (year < 520) return year + 2000;
  return year < 1000 ? year + 1000 : year;
}

function beginsWithDigit({ keyword, text }: PatternPart): boolean {
  if (keyword === undefined) return isDigit(text[0]);
  return numberFields.has(keyword) || keyword === "Y,YYY";
}

/** Goes through a text along a pattern, and notes what its fields say. */
class FieldReader {
  readonly values: PatternValues = { fields: {}, isTwelveHourClock: false, hasCentury: false };
  readonly #text: string;
  #strictness: Strictness;
  #at = 0;
  /** Characters that were passed since the last field, less those that the pattern has had since. */
  #ahead = 0;

  constructor(text: string, strictness: Strictness) {
    this.#text = text;
    this.#strictness = strictness;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  /** False if the text ends before the pattern does. */
  read(parts: readonly PatternPart[]): boolean {
    for (const [index, part] of parts.entries()) {
      if (this.isAtEnd) return false;
      const { keyword } = part;
      if (keyword === "FX") {
        if (this.#strictness === "loose") this.#strictness = "fixed";
        continue;
      }
      const isLoose = this.#strictness === "loose";
      if (isLoose && (keyword !== undefined || index === 0)) this.#ahead += this.skipBlanks();
      if (keyword === undefined) {
        for (const char of part.text) {
          if (this.isAtEnd) return false;
          this.#pass(char, part.kind === "text" && isSeparator(char));
        }
        continue;
      }
      this.#field(keyword, part, parts[index + 1]);
      if (isLoose) this.#ahead = this.skipBlanks();
    }
    return true;
  }

  skipBlanks(): number {
    const start = this.#at;
    while (isBlank(this.#text[this.#at])) this.#at++;
    return this.#at - start;
  }

  #pass(char: string, separates: boolean): void {
    if (this.#strictness === "exact" && !this.#text.startsWith(char, this.#at)) {
      throw mismatch(`unmatched format ${separates ? "separator" : "character"} "${char}"`);
    }
    const isLoose = this.#strictness === "loose";
    // Where a blank has been passed in the place of this character, the next one may belong to a field.
    if (isLoose && (separates ? !isSeparator(this.#text[this.#at]) : this.#ahead > 0))
      this.#ahead--;
    else this.#skipCharacter();
  }

  #skipCharacter(): void {
    if (!this.isAtEnd) this.#at += (this.#text.codePointAt(this.#at) ?? 0) > 0xffff ? 2 : 1;
  }

  #field(keyword: string, part: PatternPart, next: PatternPart | undefined): void {
    this.#noteCalendar(keyword);
    const runsOn =
      part.fill || part.ordinal !== undefined || next === undefined || !beginsWithDigit(next);
    const number = numberFields.get(keyword);
    const word = wordFields.get(keyword.toUpperCase());
    if (word !== undefined) return this.#word(keyword, ...word);
    if (number !== undefined) this.#number(keyword, ...number, runsOn);
    else if (keyword === "TZH") this.#zoneHours(runsOn);
    else if (keyword === "Y,YYY") this.#yearWithComma();
    else {
      const message = `formatting field "${keyword}" is only supported in to_char`;
      throw new SqlError("feature_not_supported", message);
    }
    if (part.ordinal === undefined) return;
    this.#skipCharacter();
    this.#skipCharacter();
  }

  /** Fields of both calendars add up to no date. */
  #noteCalendar(keyword: string): void {
    const isIso = keyword.startsWith("I");
    if (!isIso && !gregorianField.test(keyword)) return;
    const calendar: Calendar = isIso ? "ISO" : "Gregorian";
    if ((this.values.calendar ??= calendar) === calendar) return;
    throw new SqlError("invalid_datetime_format", "invalid combination of date conventions", {
      hint: "Do not mix Gregorian and ISO week date conventions in a formatting template.",
    });
  }

  #set(field: PatternField, value: number, keyword: string): void {
    const previous = this.values.fields[field] ?? 0;
    if (previous !== 0 && previous !== value && field !== "quarter") {
      throw mismatch(
        `conflicting values for "${keyword}" field in formatting string`,
        "This value contradicts a previous setting for the same field type.",
      );
    }
    this.values.fields[field] = value;
  }

  #word(keyword: string, field: PatternField, words: readonly string[]): void {
    const here = this.#text.slice(this.#at, this.#at + 64);
    const capitals = upperAscii(here);
    const fitting = words.filter((word) => capitals.startsWith(word.toUpperCase()));
    const [longest] = fitting.toSorted((left, right) => right.length - left.length);
    if (longest === undefined) {
      const detail = "The given value did not match any of the allowed values for this field.";
      throw invalidValue(here.split(/\s/)[0] ?? "", keyword, detail);
    }
    this.#at += longest.length;
    this.#set(field, words.indexOf(longest) + 1, keyword);
    if (field === "halfOfDay") this.values.isTwelveHourClock = true;
  }

  #number(keyword: string, field: PatternField, width: number, runsOn: boolean): void {
    const { values } = this;
    const start = this.#at;
    let value = this.#integer(keyword, width, runsOn);
    const length = this.#at - start;
    if (field === "millis" || field === "micros") {
      // The digits are those after the point: `.5` read by MS is 500.
      value *= 10 ** Math.max(0, (field === "millis" ? 3 : 6) - length);
      if (keyword.startsWith("FF")) values.precision = width;
    } else if (field === "year") {
      if (width < 4 && length < 4) value = nearestYear(value);
      values.hasCentury = width > 2;
    } else if (keyword === "ID") value = value >= 7 ? 1 : value + 1;
    else if (keyword === "HH" || keyword === "HH12") values.isTwelveHourClock = true;
    this.#set(field, value, keyword);
  }

  /** It has as many characters as the field is wide, unless it `runsOn` to the last digit. */
  #integer(keyword: string, width: number, runsOn: boolean): number {
    const text = this.#text;
    this.skipBlanks();
    const start = this.#at;
    const inField = text.slice(start, start + width);
    if (!runsOn && inField.length < width) {
      throw mismatch(
        `source string too short for "${keyword}" formatting field`,
        `Field requires ${width} characters, but only ${inField.length} remain.`,
      );
    }
    const firstDigit = text[start] === "+" || text[start] === "-" ? start + 1 : start;
    let end = firstDigit;
    while (isDigit(text[end]) && (runsOn || end < start + width)) end++;
    if (end === firstDigit) throw invalidValue(inField, keyword, "Value must be an integer.");
    if (!runsOn && end < start + width) {
      const detail = `Field requires ${width} characters, but only ${end - start} could be parsed.`;
      throw invalidValue(inField, keyword, detail);
    }
    const value = Number(text.slice(start, end));
    if (Math.abs(value) >= 2 ** 31) {
      const message = `value for "${keyword}" in source string is out of range`;
      throw new SqlError("datetime_field_overflow", message);
    }
    this.#at = end;
    return value;
  }

  #zoneHours(runsOn: boolean): void {
    const sign = this.#text[this.#at] ?? "";
    const hasSign = sign === "+" || sign === "-" || sign === " ";
    // A minus sign may have been taken for a separator, if the text has more of those than the pattern.
    const isWest = hasSign ? sign === "-" : this.#ahead > 0 && this.#text[this.#at - 1] === "-";
    if (hasSign) this.#at++;
    this.values.isWest = isWest;
    this.#set("zoneHours", this.#integer("TZH", 2, runsOn), "TZH");
  }

  #yearWithComma(): void {
    const found = /^([+-]?\d+),(\d{1,3})/.exec(this.#text.slice(this.#at, this.#at + 64));
    if (found === null) throw mismatch('invalid input string for "Y,YYY"');
    const year = Number(found[1]) * 1_000 + Number(found[2]);
    if (Math.abs(year) >= 2 ** 31) throw outOfRange(this.#text);
    this.#at += found[0].length;
    this.#set("year", year, "Y,YYY");
    this.values.hasCentury = true;
  }
}

/** For to_date and to_timestamp. Either the text or the pattern may end early. */
export function readWithPattern(text: string, pattern: string): PatternReading {
  const reader = new FieldReader(text, "loose");
  reader.read(readPattern(pattern));
  return readingOf(text, reader.values);
}

/** The text must have exactly what stands between the fields, and nothing else. */
export function readExactly(text: string, parts: readonly PatternPart[]): PatternValues {
  const reader = new FieldReader(text, "exact");
  if (!reader.read(parts)) throw mismatch("input string is too short for datetime format");
  reader.skipBlanks();
  if (parts.length === 0 || reader.isAtEnd) return reader.values;
  throw mismatch("trailing characters remain in input string after datetime format");
}
