import { SqlError } from "#base/errors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bool, int4, scalar } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { defineType, type BinaryForm, type SqlType } from "#sql/types/sql-type.ts";
import {
  lexemesBytes,
  queryBytes,
  readLexemes,
  readQuery,
} from "#sql/types/text-search/binary-forms.ts";
import { formatLexemes, parseLexemes } from "#sql/types/text-search/lexemes.ts";
import { matches } from "#sql/types/text-search/match.ts";
import { formatQuery, parseQuery } from "#sql/types/text-search/query.ts";
import { textCodec, textHash, textKey, textOrder } from "./string-forms.ts";

/* The words of a document, and conditions on them. A datum is its text as it is shown. Nothing here finds words in prose. */

const vector: ArgType<string> = { oid: oids.tsvector };
const query: ArgType<string> = { oid: oids.tsquery };

/** PostgreSQL's limit, for the text as it comes and as it is shown. Each match reads all of it without a pause. */
const vectorLengthMax = 1_048_575;

function bounded(text: string): string {
  if (text.length <= vectorLengthMax) return text;
  throw new SqlError(
    "program_limit_exceeded",
    `string is too long for tsvector (${text.length} bytes, max ${vectorLengthMax} bytes)`,
  );
}

function isMatch(vectorText: string, queryText: string): boolean {
  const parsed = parseQuery(queryText);
  return parsed !== undefined && matches(parseLexemes(vectorText), parsed);
}

function searchType(
  names: { readonly name: string; readonly oid: number; readonly arrayOid: number },
  canonical: (text: string) => string,
  more: Pick<SqlType, "operators" | "functions"> & { readonly binary: BinaryForm<string> },
): SqlType {
  const type: ArgType<string> = { oid: names.oid };
  const equality: readonly ScalarFunction[] = [
    scalar("=", [type, type], bool, (left, right) => left === right),
    scalar("<>", [type, type], bool, (left, right) => left !== right),
  ];
  return defineType<string>({
    ...names,
    sinceClusterVersion: 4,
    length: -1,
    byValue: false,
    category: "U",
    alignment: "i",
    storage: "x",
    ioPrefix: names.name,
    text: { parse: canonical, formatter: () => String, dependsOn: "nothing" },
    // Read as text once more, so that it has the limits of a text.
    binary: {
      ...more.binary,
      read: (reader, context) => canonical(more.binary.read(reader, context)),
    },
    // For DISTINCT and GROUP BY. PostgreSQL's own order is by size, and means nothing.
    order: { ...textOrder, operators: "none", hasExtremes: false },
    hash: textHash,
    key: textKey,
    value: textCodec,
    column: "text",
    operators: [...equality, ...more.operators],
    functions: more.functions,
  });
}

export const tsvectorType = searchType(
  { name: "tsvector", oid: oids.tsvector, arrayOid: 3643 },
  (text) => bounded(formatLexemes(parseLexemes(bounded(text)))),
  {
    binary: {
      read: (reader) => formatLexemes(readLexemes(reader)),
      write: (text) => lexemesBytes(parseLexemes(text)),
    },
    operators: [scalar("@@", [vector, query], bool, isMatch)],
    functions: [scalar("length", [vector], int4, (text) => parseLexemes(text).size)],
  },
);

export const tsqueryType = searchType(
  { name: "tsquery", oid: oids.tsquery, arrayOid: 3645 },
  (text) => formatQuery(parseQuery(text)),
  {
    binary: {
      read: (reader) => formatQuery(readQuery(reader)),
      write: (text) => queryBytes(parseQuery(text)),
    },
    operators: [scalar("@@", [query, vector], bool, (wanted, words) => isMatch(words, wanted))],
    functions: [],
  },
);
