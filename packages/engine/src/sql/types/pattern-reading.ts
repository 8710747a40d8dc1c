import { SqlError } from "#base/errors.ts";
import {
  civilFromDay,
  dateDayMax,
  dateDayMin,
  dayFromCivil,
  dayFromIsoWeek,
  daysInMonth,
  julianOfEpoch,
  type CivilDate,
} from "./calendar.ts";

export type Calendar = "ISO" | "Gregorian";

/** `era` is 2 before Christ, `halfOfDay` 2 from noon on, and `weekday` 1 on Sundays. */
export type PatternField =
  | "era"
  | "century"
  | "year"
  | "quarter"
  | "month"
  | "week"
  | "weekOfMonth"
  | "dayOfYear"
  | "day"
  | "weekday"
  | "julianDay"
  | "halfOfDay"
  | "hour"
  | "minute"
  | "second"
  | "secondOfDay"
  | "millis"
  | "micros"
  | "zoneHours"
  | "zoneMinutes";

/** What the fields of a pattern say, as far as the text goes. As in PostgreSQL, a 0 in a date says nothing. */
export interface PatternValues {
  readonly fields: Partial<Record<PatternField, number>>;
  calendar?: Calendar;
  isTwelveHourClock: boolean;
  /** The year was written with its century, so that a field for that does not count. */
  hasCentury: boolean;
  isWest?: boolean;
  /** Digits after the point, as FF1 to FF6 ask for. */
  precision?: number;
}

/** What to_date and to_timestamp read out of a text. */
export interface PatternReading {
  readonly day: number;
  /** A whole day, if a fraction has been rounded up to it. */
  readonly microOfDay: number;
  /** Seconds east of UTC, when the pattern has a zone. */
  readonly offset: number | undefined;
}

export function outOfRange(text: string): SqlError {
  return new SqlError("datetime_field_overflow", `date/time field value out of range: "${text}"`);
}

/** Astronomical: 0 is 1 BC. Undefined: the text has none. */
function yearOf({ fields, hasCentury }: PatternValues): number | undefined {
  const { era, year = 0, century = 0 } = fields;
  if (year === 0 && century === 0) return undefined;
  const isInCentury = century !== 0 && (year === 0 || !hasCentury);
  // A century ends with its year 00.
  const yearInCentury = year === 0 ? 1 : year % 100 || 100;
  const counted = !isInCentury
    ? year
    : Math.sign(century) * ((Math.abs(century) - 1) * 100 + yearInCentury);
  const signed = era === 2 ? -counted : counted;
  if (isInCentury && year === 0 && signed < 0) return signed - 98;
  return signed < 0 ? signed + 1 : signed;
}

/** Where fields say different things, the month and its day count most, then the week, then the Julian day. */
function dayOf(text: string, values: PatternValues): number {
  const { fields, calendar } = values;
  const { julianDay = 0, week = 0, weekday = 0, weekOfMonth = 0 } = fields;
  const knownYear = yearOf(values);
  let date: CivilDate = { year: knownYear ?? 0, month: 1, day: 1 };
  if (julianDay !== 0) date = civilFromDay(julianDay - julianOfEpoch);
  if (week !== 0 && calendar === "ISO") {
    const sinceMonday = weekday === 0 ? 0 : weekday > 1 ? weekday - 2 : 6;
    date = civilFromDay(dayFromIsoWeek(date.year, week) + sinceMonday);
  }
  const dayInMonth = weekOfMonth === 0 ? (fields.day ?? 0) : (weekOfMonth - 1) * 7 + 1;
  date = { year: date.year, month: fields.month || date.month, day: dayInMonth || date.day };
  const dayOfYear = week !== 0 && calendar !== "ISO" ? (week - 1) * 7 + 1 : (fields.dayOfYear ?? 0);
  if (dayOfYear !== 0 && (date.month <= 1 || date.day <= 1)) {
    if (date.year === 0 && fields.era !== 2) {
      const message = "cannot calculate day of year without year information";
      throw new SqlError("invalid_datetime_format", message);
    }
    if (calendar === "ISO") return dayFromIsoWeek(date.year, 1) + dayOfYear - 1;
    const { year, month, day } = civilFromDay(dayFromCivil(date.year, 1, 1) + dayOfYear - 1);
    if (year !== date.year) throw outOfRange(text);
    date = { year, month: date.month > 1 ? date.month : month, day: date.day > 1 ? date.day : day };
  }
  const { year, month, day } = date;
  const daysMax = knownYear === undefined && julianDay === 0 ? 31 : daysInMonth(year, month);
  if (month < 1 || month > 12 || day < 1 || day > daysMax) throw outOfRange(text);
  return dayFromCivil(year, month, day);
}

function microOfDayOf(text: string, values: PatternValues): number {
  const { fields, isTwelveHourClock, precision = 6 } = values;
  const { secondOfDay = 0, millis = 0, micros = 0 } = fields;
  let hour = fields.hour || Math.trunc(secondOfDay / 3_600);
  const minute = fields.minute || Math.trunc(secondOfDay / 60) % 60;
  const second = fields.second || secondOfDay % 60;
  if (isTwelveHourClock) {
    if (hour < 1 || hour > 12) {
      throw new SqlError(
        "invalid_datetime_format",
        `hour "${hour}" is invalid for the 12-hour clock`,
        { hint: "Use the 24-hour clock, or give an hour between 1 and 12." },
      );
    }
    hour = (hour % 12) + (fields.halfOfDay === 2 ? 12 : 0);
  }
  const fraction = millis * 1_000 + micros;
  if (Math.min(hour, minute, second, fraction) < 0) throw outOfRange(text);
  if (hour > 23 || minute > 59 || second > 59 || fraction >= 1e6) throw outOfRange(text);
  const unit = 10 ** (6 - precision);
  return (hour * 3_600 + minute * 60 + second) * 1e6 + Math.round(fraction / unit) * unit;
}

function offsetOf(text: string, { fields, isWest }: PatternValues): number | undefined {
  if (fields.zoneHours === undefined && fields.zoneMinutes === undefined) return undefined;
  const { zoneHours = 0, zoneMinutes = 0 } = fields;
  if (zoneHours < 0 || zoneHours > 15 || zoneMinutes < 0 || zoneMinutes > 59) {
    throw new SqlError(
      "invalid_time_zone_displacement_value",
      `time zone displacement out of range: "${text}"`,
    );
  }
  return (isWest === true ? -1 : 1) * (zoneHours * 3_600 + zoneMinutes * 60);
}

/** The moment that the fields add up to; `text` is for complaints. */
export function readingOf(text: string, values: PatternValues): PatternReading {
  const microOfDay = microOfDayOf(text, values);
  const day = dayOf(text, values);
  const offset = offsetOf(text, values);
  if (day >= dateDayMin && day <= dateDayMax) return { day, microOfDay, offset };
  throw new SqlError("datetime_field_overflow", `date out of range: "${text}"`);
}
