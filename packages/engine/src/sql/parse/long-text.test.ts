import * as fc from "fast-check";
import { beforeAll, expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import { allSteps } from "#base/steps.ts";
import type { Node } from "./ast.ts";
import { parseTree } from "./grammar.ts";
import { loadParser, parseInSteps, parseStatements, type ParsedStatement } from "./parser.ts";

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
  ["strings of which one has very many quotes", (at) => `'${"''".repeat(at === 7 ? 70_000 : 1)}'`],
  ["fractions of very many digits", (at) => `${at}.${"1".repeat(900 + at)}`],
  ["numbers behind long gaps", (at) => `/* é ${"*".repeat(at)} */${" ".repeat(at)}${at}`],
  ["strings in two parts", (at) => `'a'\n'${at}'`],
  ["strings with escapes", (at) => String.raw`E'a\'b\n${at}'`],
  ["dollar quotes", (at) => `$x$a'(${at}$x$`],
  ["parameters", (at) => `$${at + 1}`],
  ["casts", (at) => `'${at}'::numeric`],
  ["casts of casts", (at) => `'${at}'::text::int`],
  ["typed literals", () => "DATE '2024-01-01'"],
  ["sums", (at) => `${at} + 1`],
  ["arrays", (at) => `ARRAY[${at}, 2]`],
  ["arrays of anything plain", (at) => `array [ -${at}.5, 'é]', $2 , NULL::int ,true ]::text[]`],
  ["arrays of sums", (at) => `ARRAY[1, ${at} + 1]`],
  ["arrays in sums", (at) => `ARRAY[1] || ${at}`],
  ["arrays of arrays", (at) => `ARRAY[[${at}], [2]]`],
  ["empty arrays", () => "ARRAY[]::text"],
  ["signs before casts", (at) => `-${at}::int2`],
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
  `SELECT E'a'\n'it\\'s -- ${longString}', '${blanks}'`,
  `SELECT 1 AS "${longString}", '${longString}'''`,
  `SELECT '${"''".repeat(70_000)}'`,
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

const gapPart = fc
  .tuple(
    fc.constantFrom(" ", "\n", "\t\r", "-- é'😀 /*\n", '/* $a$ /* " */ -- é */', "/**/"),
    fc.constantFrom(1, 1, 3, 70, 300),
  )
  .map(([part, times]) => part.repeat(times));

test("long gaps change no tree, no place and no error", async () => {
  const inLiteral = `-- /* ${" ".repeat(300)}`;
  const lexemes = ["SELECT", `'${inLiteral}'`, "'é'", ",", `$a$${inLiteral}$a$`, `"${inLiteral}"`];
  lexemes.push(",", "1", "+", "-", "a", "FROM", "t");
  const gap = fc.array(gapPart, { minLength: 1, maxLength: 3 }).map((parts) => parts.join(""));
  const gaps = fc.array(gap, { minLength: lexemes.length, maxLength: lexemes.length });
  const end = fc.constantFrom("", "", "-- the end", `/* /* */${"x".repeat(200)}`, "u v");
  let errors = 0;
  await fc.assert(
    fc.property(gaps, end, fc.nat(200), (before, last, lead) => {
      // The grammar by itself does not let a string go on behind a comment.
      before[2] = before[2]?.replaceAll("-- é'😀 /*", "") ?? "";
      // The first step of the search ends in the first gaps.
      const spaced = lexemes.map((lexeme, at) => ` ${before[at]}${lexeme}`).join("");
      const text = `${";".repeat(32_700 - lead)}${spaced} ${last}`;
      const { error } = parseTree(text);
      if (error !== undefined) {
        errors++;
        const fields = expect.objectContaining({ position: error.position });
        expect(() => only(text)).toThrow(expect.objectContaining({ fields }));
        return;
      }
      const short = only(text);
      const { node, position } = whole(text);
      expect(placed(short.node, (location) => short.source.position(location))).toEqual(
        placed(node, position),
      );
    }),
    { numRuns: 60 },
  );
  expect([errors > 10, errors < 55]).toEqual([true, true]);
});

test.each([
  ["comments in a row", "/**/".repeat(250_000)],
  ["lines of comments", "--\n".repeat(330_000)],
  ["comments in each other", `${"/*".repeat(250_000)}${"*/".repeat(250_000)}`],
  ["blanks", " ".repeat(1_000_000)],
])("a megabyte of %s is passed in steps, and the grammar does not see it", (_, gap) => {
  const text = `SELECT ${gap} 1`;
  expect([...parseInSteps(text, limits)].length).toBeGreaterThan(20);
  expect(only(text).source.text.length).toBeLessThan(20);
});

test("a list with a very long array in it goes to the grammar in stretches", () => {
  const text = `VALUES (ARRAY[${list(20_000, String)}]), (NULL)`;
  expect([...parseInSteps(text, limits)].length).toBeGreaterThan(30);
  expect(find(only(text).node, ({ ParamRef }) => ParamRef)).toBeUndefined();
});

test("the steps over a list go by the length of its items", () => {
  const { node, source } = only(`VALUES ${list(10, () => `(1, ARRAY[${list(1_500, String)}])`)}`);
  const standIn = find(node, ({ ParamRef }) => ParamRef) as { location: number };
  const long = source.longListAt(standIn.location);
  const firsts = Array.from({ length: 10 }, (_, row) => long?.beginsStep(2 * row));
  expect(firsts).toEqual([false, ...Array.from({ length: 9 }, () => true)]);
});

test.each([
  ["a name", "a".repeat(300_000)],
  ["a quoted name", `"${"a".repeat(300_000)}"`],
  ["a number", `1 IN (1, 2.${"1".repeat(300_000)})`],
  ["an operator", `1 ${"+".repeat(300_000)} 1`],
  ["a tag", `$${"a".repeat(300_000)}$`],
])("%s of 300,000 characters gets 54000", (_, lexeme) => {
  expect(() => only(`SELECT ${lexeme}`)).toThrow(expect.objectContaining({ code: "54000" }));
});

test("a string with escapes goes on behind a comment, with its escapes", () => {
  const { node } = only(String.raw`SELECT E'a' -- é 'x'${"\n"} 'b\'' -- c${"\n"}'\t'`);
  expect(find(node, ({ A_Const }) => A_Const)).toMatchObject({ sval: { sval: "ab'\t" } });
});

test.each([
  ["a", " -- é\n -- 'c'\n"],
  ["a", "\n-- c\n".repeat(2_000)],
  ["a".repeat(70_000), " -- c\n"],
])("a string goes on behind lines of comment, in case %#", (first, gap) => {
  const { node, source } = only(`SELECT '${first}'${gap}'b', x`);
  expect(find(node, ({ A_Const }) => A_Const)).toMatchObject({ sval: { sval: `${first}b` } });
  const column = find(node, ({ ColumnRef }) => ColumnRef) as { location: number };
  expect(source.slice(column.location, undefined)).toBe("x");
  expect(() => only(`SELECT '${first}'${gap}/* c */ 'b'`)).toThrow(`at or near "'b'"`);
});
