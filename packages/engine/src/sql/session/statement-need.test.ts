import { beforeAll, expect, test } from "vitest";
import { loadParser, parseStatements } from "#sql/parse/parser.ts";
import { needOfAll } from "./statement-need.ts";

beforeAll(loadParser);

function need(text: string): string {
  const { kind, goesAhead } = needOfAll(parseStatements(text, { statementLengthMax: 2 ** 23 }));
  return goesAhead ? `${kind}, ahead` : kind;
}

const selects = [
  ["SELECT v FROM t WHERE id = 1", "read"],
  ["SELECT 'update', last_update FROM t", "read"],
  ["SELECT * FROM pg_class, t", "read"],
  ["SELECT (SELECT max(v) FROM t)", "read"],
  ["SELECT * FROM generate_series(1, 3)", "read"],
  ["SELECT pg_cancel_backend(pid) FROM pg_stat_activity", "read, ahead"],
  ["SELECT v FROM t FOR UPDATE", "write"],
  ["select v from t for/**/key share", "write"],
  ["SELECT v FROM t WHERE id IN (SELECT id FROM u FOR NO KEY UPDATE)", "write"],
  ["WITH one AS (SELECT v FROM t) TABLE one UNION ALL TABLE one", "read"],
  ["SELECT (SELECT v FROM u FOR UPDATE), (SELECT v FROM t)", "write"],
  ["SELECT 1 INTO u FROM t", "write"],
  ["WITH gone AS (DELETE FROM u) SELECT v FROM t", "write"],
  ["WITH made AS (INSERT INTO u DEFAULT VALUES) SELECT v FROM t", "write"],
  ["EXPLAIN ANALYZE SELECT v FROM t FOR SHARE", "write"],
] as const;

test.for(selects)("%s is a %s, also where it is too long to be searched", ([text, expected]) => {
  expect(need(text)).toBe(expected);
  expect(need(`${text} /* ${"x".repeat(2 ** 22)} */`)).toBe(expected);
});

test("several statements need what the most demanding one needs", () => {
  expect(need("BEGIN; SET work_mem = '1MB'")).toBe("nothing");
  expect(need("SELECT 1; COMMIT")).toBe("write, ahead");
  expect(need("TABLE t; COMMIT")).toBe("read");
  expect(need("TABLE t; DELETE FROM t; COMMIT")).toBe("write");
});
