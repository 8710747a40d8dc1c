import { expect, test } from "vitest";
import { literalAt, markEscapeStrings } from "./literals.ts";

test("only plain strings with a backslash are marked, and an escaped quote does not end them", () => {
  expect(markEscapeStrings(String.raw`'a','b\' -- ','c''\t',E'\'',$$'\$$,"'\"`)).toBe(
    String.raw`'a', E'b\' -- ', E'c''\t',E'\'',$$'\$$,"'\"`,
  );
});

test("many strings before one backslash take no search through the text each", () => {
  const plain = "'0123456789abcdef',".repeat(500_000);
  expect(markEscapeStrings(String.raw`${plain}'\t'`).slice(plain.length)).toBe(String.raw` E'\t'`);
});

test.each([
  String.raw`E'a\\'`,
  String.raw`E'a\\\'b''\''`,
  `E'a' -- 'b'\n \n${String.raw`'c\'d'`}`,
  `E'a'${"\n'b'".repeat(300_000)}`,
])("a string with escapes ends where the grammar has it end, in case %#", (string) => {
  expect(literalAt(`${string} 'next'`, 1)?.end).toBe(string.length);
});
