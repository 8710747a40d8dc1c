import { cast } from "#sql/types/cast-table.ts";
import { bool, bpchar, scalar, text, varchar } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { isLikeIgnoringCase } from "#sql/types/like.ts";
import { matchesPattern } from "#sql/types/regular-expression.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { compareText, trimTrailingSpaces } from "#sql/types/text-order.ts";
import { asWritten, textBinary, textCodec } from "./string-forms.ts";

/** PostgreSQL gives the type an oid of its own in each database, so that no client knows a number for it. */
export const citext: ArgType<string> = { oid: 15_000 };

const lower = (source: string): string => source.toLowerCase();

function predicate(
  symbol: string,
  negated: string,
  test: (source: string, pattern: string) => boolean,
): readonly ScalarFunction[] {
  return [citext, text].flatMap((pattern) => [
    scalar(symbol, [citext, pattern], bool, test),
    scalar(negated, [citext, pattern], bool, (source, other) => !test(source, other)),
  ]);
}

const isMatch = (source: string, pattern: string): boolean => matchesPattern(source, pattern, true);
const asIs = (value: string): string => value;

/** Text that keeps its letters, and is equal to the same in capitals. */
export const citextType = defineType<string>({
  extension: "citext",
  sinceClusterVersion: 3,
  oid: citext.oid,
  arrayOid: 15_001,
  name: "citext",
  length: -1,
  byValue: false,
  category: "S",
  alignment: "i",
  storage: "x",
  ioPrefix: "citext",
  text: asWritten,
  binary: textBinary,
  order: {
    compare: (left, right) => compareText(lower(left), lower(right)),
    operators: "compare",
    hasExtremes: true,
  },
  hash: { key: lower },
  key: {
    write: (writer, datum) => {
      writer.text(lower(datum));
    },
    readEqual: (reader) => reader.text(),
  },
  value: textCodec,
  column: "text",
  casts: [
    cast(citext, text, "implicit", asIs),
    cast(citext, varchar, "implicit", asIs),
    cast(citext, bpchar, "assignment", asIs),
    cast(text, citext, "assignment", asIs),
    cast(varchar, citext, "assignment", asIs),
    cast(bpchar, citext, "assignment", trimTrailingSpaces),
    cast(bool, citext, "assignment", String),
  ],
  operators: [
    ...predicate("~~", "!~~", isLikeIgnoringCase),
    ...predicate("~~*", "!~~*", isLikeIgnoringCase),
    ...predicate("~", "!~", isMatch),
    ...predicate("~*", "!~*", isMatch),
  ],
});
