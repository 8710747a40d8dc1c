import { beforeAll, expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import { allSteps } from "#sql/types/steps.ts";
import type { Node } from "./ast.ts";
import { parseTree } from "./grammar.ts";
import { loadParser, parseStatements, type ParsedStatement } from "./parser.ts";

const limits = { statementLengthMax: 10_000_000 };

beforeAll(loadParser);

/** Enough for a text to be long, whatever else it holds. */
const blanks = " ".repeat(10_000);

const list = (count: number, item: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(", ");

function only(text: string): ParsedStatement {
  const [statement] = parseStatements(text, limits);
  if (statement === undefined) throw new Error("no statement");
  return statement;
}

/** The items of the first stand-in of a tree, and of the same place in the tree of the whole text. */
function find(value: unknown, wanted: (node: Record<string, unknown>) => unknown): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  const found = wanted(value as Record<string, unknown>);
  if (found !== undefined) return found;
  for (const inner of Object.values(value)) {
    const deeper = find(inner, wanted);
    if (deeper !== undefined) return deeper;
  }
  return undefined;
}

/** With positions in characters, as clients are told them. */
function placed(value: unknown, position: (location: number) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => placed(item, position));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key]) => key !== "list_start" && key !== "list_end")
      .map(([key, inner]) => [
        key,
        key === "location" && typeof inner === "number" ? position(inner) : placed(inner, position),
      ]),
  );
}

/** What the grammar makes of the whole text at once. */
function whole(text: string): {
  readonly node: unknown;
  position(location: number): number | undefined;
} {
  const node = parseTree(text).tree?.stmts?.[0]?.stmt;
  const position = (location: number): number | undefined =>
    location < 0
      ? undefined
      : [...Buffer.from(text).subarray(0, location).toString("utf8")].length + 1;
  return { node, position };
}

const items: readonly (readonly [string, (at: number) => string])[] = [
  ["integers", (at) => String(at - 50)],
  ["large numbers", (at) => `${at}99999999999`],
  ["the smallest integer", () => "-2147483648"],
  ["fractions", (at) => `${at}.5e3`],
  ["strings", (at) => `'it''s é😀 ${at}'`],
  ["strings in two parts", (at) => `'a'\n'${at}'`],
  ["strings with escapes", (at) => String.raw`E'a\'b\n${at}'`],
  ["dollar quotes", (at) => `$x$a'(${at}$x$`],
  ["parameters", (at) => `$${at + 1}`],
  ["casts", (at) => `'${at}'::numeric`],
  ["casts of casts", (at) => `'${at}'::text::int`],
  ["typed literals", () => "DATE '2024-01-01'"],
  ["sums", (at) => `${at} + 1`],
  ["arrays", (at) => `ARRAY[${at}, 2]`],
  ["truth and nothing", (at) => ["true", "FALSE", "null"][at % 3] ?? ""],
  ["comments between", (at) => `/* , */ ${at} -- )\n`],
];

test.each(items)("a long list of %s is what the grammar makes of it", (_, item) => {
  const text = `SELECT 'é', 1 WHERE a IN (${list(200, item)})${blanks}AND b = 1`;
  const short = only(text);
  const standIn = find(short.node, (node) =>
    node.A_Expr === undefined ? undefined : find(node, ({ ParamRef }) => ParamRef),
  ) as { location: number };
  const long = short.source.longListAt(standIn.location);
  const { node, position } = whole(text);
  const expected = find(node, ({ List }) => (List as { items: Node[] } | undefined)?.items);
  const read = long && allSteps(long.nodes());
  expect(placed(read, (location) => short.source.position(location))).toEqual(
    placed(expected, position),
  );
  expect(short.text).toBe(text);
});

const longString = "it''s é ".repeat(10_000);

test.each([
  `SELECT 'é', '${longString}'::jsonb, 'after'`,
  `UPDATE t SET a = '${longString}', b = lower('${longString}') WHERE c = 'é'`,
  `SELECT jsonb '${longString}' || 'x' /* 'y' */`,
  `SELECT 'a'\n'${longString}', '${longString}'\n'b'`,
  `SELECT E'\\n${longString}', U&'\\0041${longString}', $$${longString}$$`,
  `SELECT 1 AS "${longString}", '${longString}'''`,
])("a long string is what the grammar makes of it, in case %#", (text) => {
  const short = only(text);
  const { node, position } = whole(text);
  expect(placed(short.node, (location) => short.source.position(location))).toEqual(
    placed(node, position),
  );
});

test("the grammar does not get to see a long string, unless it is not closed", () => {
  expect(only(`SELECT a = '${longString}'`).source.text).toBe("SELECT a = ''");
  for (const end of ["", "''"]) {
    expect(() => only(`SELECT a = '${longString}${end}`)).toThrow("unterminated quoted string");
  }
});

test("rows of VALUES likewise", () => {
  const text = `INSERT INTO t${blanks}VALUES ${list(200, (at) => `(${at}, 'é${at}', now(), DEFAULT)`)}`;
  const short = only(text);
  const standIn = find(short.node, ({ ParamRef }) => ParamRef) as { location: number };
  const long = short.source.longListAt(standIn.location);
  const rows = long && allSteps(long.nodes());
  const { node, position } = whole(text);
  const lists = find(node, ({ valuesLists }) => valuesLists) as { List: { items: Node[] } }[];
  expect(placed(rows, (location) => short.source.position(location))).toEqual(
    placed(
      lists.flatMap(({ List }) => List.items),
      position,
    ),
  );
});

test.each([
  ["a column", (at: number) => `c${at}`],
  ["a subquery", (at: number) => `(SELECT ${at})`],
])("a list with %s in it stays with the grammar", (_, item) => {
  const { node } = only(`SELECT 1 WHERE a IN (${list(200, item)})${blanks}`);
  expect(find(node, ({ ParamRef }) => ParamRef)).toBeUndefined();
});

test("errors stand where they do in the text, behind long lists as well", () => {
  const before = `SELECT 'é' WHERE a IN (${list(3_000, String)})`;
  const positionOf = (text: string): number | undefined => {
    try {
      parseStatements(text, limits);
    } catch (error) {
      if (isSqlError(error)) return error.fields.position;
      throw error;
    }
    return undefined;
  };
  expect(positionOf(`${before} nonsense here`)).toBe(before.length + 2);
  expect(positionOf(`${before}; SELECT 1; selec 2`)).toBe(before.length + 13);
});

test("a text of very many statements keeps each one's own text and place", () => {
  const texts = Array.from({ length: 3_000 }, (_, at) => `SELECT 'é;${at}', x${at}`);
  const statements = parseStatements(texts.join(";\n"), limits);
  expect(statements.map(({ text }) => text)).toEqual(texts);
  const last = statements.at(-1);
  const column = find(last?.node, ({ ColumnRef }) => ColumnRef) as { location: number };
  const start = [...texts.slice(0, -1).join(";\n")].length + 2;
  expect(last?.source.position(column.location)).toBe(start + 18);
});
