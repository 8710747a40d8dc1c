import { isSqlError, type SqlError } from "#base/errors.ts";
import { wholeUtf8Length } from "#sql/types/utf8.ts";

/** What an error of COPY is about, beside its line: the line's text, or one column of it. */
export type CopyErrorSubject = string | { readonly column: string; readonly value: string };

const placedErrors = new WeakSet<SqlError>();

/** The error with the line of the data that it arose in, unless it names one already. */
export function placeCopyError<Other>(
  error: Other,
  table: string,
  lineNumber: number | undefined,
  subject?: CopyErrorSubject,
): Other | SqlError {
  if (!isSqlError(error) || placedErrors.has(error)) return error;
  let where = `COPY ${table}`;
  if (lineNumber !== undefined) where += `, line ${lineNumber}`;
  if (typeof subject === "string") where += `: "${shortened(subject)}"`;
  else if (subject !== undefined) where += `, column ${subject.column}${subject.value}`;
  const placed = error.within(where);
  placedErrors.add(placed);
  return placed;
}

const shownBytesMax = 100;

/** A line may be long; so much of it tells which it is. */
export function shortened(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= shownBytesMax) return text;
  const cut = bytes.subarray(0, shownBytesMax);
  return `${cut.toString("utf8", 0, wholeUtf8Length(cut))}...`;
}
