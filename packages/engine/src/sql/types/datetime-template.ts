import { mismatch, readExactly } from "./datetime-pattern-parse.ts";
import { readPattern } from "./datetime-pattern.ts";
import { readingOf, type PatternReading } from "./pattern-reading.ts";

/*
 * Templates of the SQL standard, as the datetime() of JSON paths has them: the same fields as in to_timestamp, but the text
 * must have exactly what stands between them, and nothing else.
 */

export interface TemplateReading extends PatternReading {
  readonly offset: number;
  readonly isDated: boolean;
  readonly isTimed: boolean;
  readonly isZoned: boolean;
}

const timeField = /^(?:HH|HH12|HH24|MI|SS|SSSS|SSSSS|MS|US|FF[1-6]|[AP]\.?M\.?)$/i;
const zoneField = /^(?:TZ|TZH|TZM|OF)$/i;

/** Templates with another separator than the standard's are an error whatever the text. */
export function checkTemplate(template: string): void {
  for (const { kind, text } of readPattern(template)) {
    if (kind !== "text" || "-./,':; ".includes(text)) continue;
    throw mismatch(`invalid datetime format separator: "${text}"`);
  }
}

/** The template has passed `checkTemplate`. */
export function readWithTemplate(text: string, template: string): TemplateReading {
  const parts = readPattern(template);
  const values = readExactly(text, parts);
  const fields = parts.flatMap(({ keyword }) => keyword ?? []).filter((field) => field !== "FX");
  const isZoned = fields.some((field) => zoneField.test(field));
  const isTimed = fields.some((field) => timeField.test(field));
  const isDated = fields.some((field) => !zoneField.test(field) && !timeField.test(field));
  if (isDated && isZoned && !isTimed) throw mismatch("datetime format is zoned but not timed");
  if (!isDated && !isTimed) throw mismatch("datetime format is not dated and not timed");
  const { day, microOfDay, offset = 0 } = readingOf(text, values);
  return { day, microOfDay, offset, isDated, isTimed, isZoned };
}
