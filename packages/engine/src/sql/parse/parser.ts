import type { Node, ParseResult } from "libpg-query";
import { SqlError } from "#base/errors.ts";
import type { SqlCondition } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { withoutCommentsInStrings } from "./continued-strings.ts";
import { loadGrammar, tooDeep } from "./grammar.ts";
import { SourceText } from "./source-text.ts";
import { cutKeyClauses, type KeyClause } from "./key-clause.ts";
import type { JobStatement } from "./job-statement.ts";
import type { KnobStatement } from "./knob-statement.ts";
import { cutOwnStatements } from "./own-statement.ts";
import { requireShallow } from "./nesting.ts";
import type { RangeStatement } from "./range-statement.ts";
import { putBack } from "./long-string.ts";
import { longTextMin, shorten } from "./shorten.ts";
import {
  cutSystemTime,
  isSameSystemTime,
  type SystemTime,
  type SystemTimeClause,
} from "./system-time.ts";
import { tokensBeyondGrammar } from "./tokens.ts";
import { treeInParts } from "./tree-in-parts.ts";

/** One statement of a query text: its tree, and where in the text it stands. */
export interface ParsedStatement {
  readonly node: Node;
  readonly source: SourceText;
  /** The statement alone, without the semicolon and surrounding blanks. */
  readonly text: string;
  /** Of AS OF SYSTEM TIME; absent: now. */
  readonly systemTime?: SystemTime;
  /** Of its primary key; absent: no more than `node` holds. */
  readonly keyClause?: KeyClause;
  /** The statement is about ranges, and `node` holds no more than its values. */
  readonly rangeStatement?: RangeStatement;
  /** The statement is about cluster settings, and `node` stands in its place. */
  readonly knobStatement?: KnobStatement;
  /** The same for one about jobs. */
  readonly jobStatement?: JobStatement;
}

export interface ParseLimits {
  /** Longest query text, in UTF-16 units; longer ones get 54000. */
  readonly statementLengthMax: number;
}

/** For a text from the catalog: it was accepted once, whatever the limit is now. */
export const noLimits: ParseLimits = { statementLengthMax: Infinity };

/** Loads PostgreSQL's grammar (WebAssembly). To be awaited once, before the first parse. */
export async function loadParser(): Promise<void> {
  await loadGrammar();
}

/**
 * Parses a query text of any number of statements with PostgreSQL's own grammar. An empty text
 * or one of only comments gives none. Errors: 42601 with position, 54000 when too long, 54001 when nested too deep.
 */
export function parseStatements(text: string, limits: ParseLimits): readonly ParsedStatement[] {
  if (isLongText(text)) return allSteps(parseInSteps(text, limits));
  requireLength(text, limits);
  return allSteps(parseSource(new SourceText(text)));
}

/** Such a text takes long enough that others should have their turn meanwhile. */
export function isLongText(text: string): boolean {
  return text.length >= longTextMin;
}

/** The same as `parseStatements`, for long texts. */
export function* parseInSteps(
  text: string,
  limits: ParseLimits,
): Steps<readonly ParsedStatement[]> {
  requireLength(text, limits);
  const statements: ParsedStatement[] = [];
  for (const source of yield* shorten(text)) {
    yield* requireShallow(source.text);
    statements.push(...(yield* parseSource(source)));
  }
  return statements;
}

function requireLength(text: string, { statementLengthMax }: ParseLimits): void {
  if (text.length <= statementLengthMax) return;
  throw new SqlError(
    "program_limit_exceeded",
    `statement of ${text.length} characters exceeds the limit of ${statementLengthMax}`,
  );
}

function* parseSource(original: SourceText): Steps<readonly ParsedStatement[]> {
  const { text } = original;
  if (text === "") return [];
  const tokens = yield* tokensBeyondGrammar(text);
  const ours = tokens && cutOwnStatements(text, tokens, original);
  const withoutOurs = ours?.text ?? text;
  const keys = tokens && cutKeyClauses(withoutOurs, tokens, original);
  const withoutKeys = keys?.text ?? withoutOurs;
  const cut = tokens && cutSystemTime(withoutKeys, tokens, original);
  const plain = cut?.text ?? withoutKeys;
  const source = original.withText(plain);
  const statements: ParsedStatement[] = [];
  const tree = yield* parseText(plain, source);
  const [misplaced] = source.longStrings.size === 0 ? [] : yield* putBack(tree, source.longStrings);
  if (misplaced !== undefined) {
    throw new SqlError("syntax_error", "a string of this length cannot stand here", {
      position: source.position(misplaced),
    });
  }
  for (const raw of tree.stmts ?? []) {
    if (raw.stmt === undefined) continue;
    const start = raw.stmt_location ?? 0;
    const end = raw.stmt_len === undefined ? undefined : start + raw.stmt_len;
    const about = ours?.clauses.find(
      ({ startByte, endByte }) => start < endByte && (end === undefined || startByte < end),
    );
    if (about !== undefined) {
      const own = original.slice(about.startByte, about.endByte);
      statements.push({ node: raw.stmt, source, text: own, ...about.own });
      continue;
    }
    const isOwn = ({ startByte }: { readonly startByte: number }): boolean =>
      startByte >= start && (end === undefined || startByte < end);
    const keyClause = keys?.clauses.find(isOwn);
    const statement = {
      node: raw.stmt,
      source,
      text: (keyClause === undefined ? source : original).slice(start, end).trim(),
      ...(keyClause === undefined ? {} : { keyClause }),
    };
    const own = cut?.clauses.filter(isOwn);
    statements.push(own?.[0] === undefined ? statement : atSystemTime(statement, own, own[0]));
  }
  return statements;
}

/** Statements that may read the past. What they read, they read at one time. */
const historicKinds = [
  "SelectStmt",
  "ExplainStmt",
  "TransactionStmt",
  "VariableSetStmt",
  "CopyStmt",
];

function atSystemTime(
  statement: ParsedStatement,
  clauses: readonly SystemTimeClause[],
  { systemTime, startByte }: SystemTimeClause,
): ParsedStatement {
  const position = statement.source.position(startByte);
  const kind = Object.keys(statement.node)[0] ?? "";
  if (!historicKinds.includes(kind)) {
    throw new SqlError(
      "feature_not_supported",
      "AS OF SYSTEM TIME is only supported in SELECT, EXPLAIN, COPY TO, BEGIN and SET TRANSACTION",
      { position },
    );
  }
  if (clauses.some((other) => !isSameSystemTime(other.systemTime, systemTime))) {
    throw new SqlError("syntax_error", "a statement reads at one AS OF SYSTEM TIME only", {
      position,
    });
  }
  return { ...statement, systemTime };
}

function* parseText(text: string, source: SourceText): Steps<ParseResult> {
  const { tree, error } = yield* treeInParts(text);
  if (error === undefined) return tree;
  const mended = yield* withoutCommentsInStrings(text);
  if (mended !== undefined) return yield* parseText(mended, source);
  const { message, position } = error;
  if (message.startsWith("memory exhausted")) throw tooDeep();
  // To count the characters of a long text takes long, and only this error depends on them.
  const isEscape = position !== undefined && message === "invalid Unicode escape";
  const atError = isEscape ? [...text].slice(position - 1, position + 1).join("") : "";
  throw new SqlError(grammarCondition(message, atError), message, {
    hint: grammarHint(message, atError),
    position: position === undefined ? undefined : source.positionOfParser(position),
  });
}

/** The grammar's hints do not come through either; this is the one that users meet. */
function grammarHint(message: string, atError: string): string | undefined {
  if (message !== "invalid Unicode escape") return undefined;
  return /^\\u$/i.test(atError)
    ? String.raw`Unicode escapes must be \uXXXX or \UXXXXXXXX.`
    : String.raw`Unicode escapes must be \XXXX or \+XXXXXX.`;
}

const grammarConditions: readonly (readonly [RegExp, SqlCondition])[] = [
  [/^LIMIT #,# syntax/, "syntax_error"],
  [/^frame (start|end)/, "windowing_error"],
  [/^precision for type float must be/, "invalid_parameter_value"],
  [/^column number must be in range/, "invalid_parameter_value"],
  [/^unrecognized partitioning strategy/, "invalid_parameter_value"],
  [/^role name "\w+" is reserved$|cannot be used as a role name here$/, "reserved_name"],
  [/constraints cannot be (marked|altered to be) /, "feature_not_supported"],
  [/is only supported for ON DELETE actions$/, "feature_not_supported"],
  [/^CREATE SCHEMA IF NOT EXISTS cannot include/, "feature_not_supported"],
  [/^WITH CHECK OPTION not supported/, "feature_not_supported"],
];

/** The grammar reports text but no SQLSTATE; these are the few that are not plain syntax errors. */
function grammarCondition(message: string, atError: string): SqlCondition {
  // In E'…' it is the value that is wrong, in U&'…' the syntax.
  if (message === "invalid Unicode escape" && /^\\u$/i.test(atError)) {
    return "invalid_escape_sequence";
  }
  const known = grammarConditions.find(([pattern]) => pattern.test(message));
  if (known !== undefined) return known[1];
  if (
    /is not (yet )?(implemented|supported)|are not (yet )?(implemented|supported)/.test(message)
  ) {
    return "feature_not_supported";
  }
  if (message.startsWith("invalid byte sequence")) return "character_not_in_repertoire";
  if (message === "out of memory") return "out_of_memory";
  if (message.startsWith("stack depth limit")) return "statement_too_complex";
  return "syntax_error";
}
