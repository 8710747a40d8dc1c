import iconv from "iconv-lite";
import { expect, test, vi } from "vitest";
import type { SqlError } from "#base/errors.ts";
import { clientEncoding, encodingName, utf8Pieces } from "./client-encoding.ts";
import { decodeText } from "./utf8.ts";

test.each([
  ["utf-8", "UTF8"],
  ["Unicode", "UTF8"],
  ["latin1", "LATIN1"],
  ["ISO-8859-15", "LATIN9"],
  ["windows-1252", "WIN1252"],
  ["Shift_JIS", "SJIS"],
  ["no such", undefined],
])("%s is %s", (text, name) => {
  expect(encodingName(text)).toBe(name);
});

test("what cannot be converted is refused by name", () => {
  expect(() => encodingName("mule_internal")).toThrow(
    "conversion between MULE_INTERNAL and UTF8 is not supported",
  );
});

test.each([
  ["WIN1252", "€ Müller", "8020 4dfc6c6c6572"],
  ["LATIN1", "Müller", "4dfc6c6c6572"],
  ["SJIS", "日本", "93fa967b"],
  ["KOI8R", "мир", "cdc9d2"],
  ["SJIS", "ｱ表", "b1 955c"],
  ["EUC_JP", "ｱ丂日", "8eb1 8fb0a1 c6fc"],
  ["BIG5", "二十卅═", "a447 a451 a4ca a2a4"],
  ["EUC_JP", "aé丨№", "61 8fabb1 8fb0a9 ade2"],
  ["LATIN1", "\u0080\u009f", "80 9f"],
  ["LATIN5", "\u0080ğ", "80 f0"],
  ["KOI8U", "є╝╬", "a4 ae be"],
  ["GB18030", "😀\ufffd中", "9439fc36 8431a437 d6d0"],
])("text goes out in %s and comes back", (name, text, hex) => {
  const encoding = clientEncoding(name);
  const bytes = Buffer.from(hex.replaceAll(" ", ""), "hex");
  expect(encoding?.encode(text)).toEqual(bytes);
  expect(encoding?.decode(bytes)).toBe(text);
});

test("characters that the other side does not have are named", () => {
  expect(() => clientEncoding("LATIN1")?.encode("5 €")).toThrow(
    'character with byte sequence 0xe2 0x82 0xac in encoding "UTF8" has no equivalent in encoding "LATIN1"',
  );
  expect(() => clientEncoding("WIN1252")?.decode(Buffer.of(0x41, 0x81))).toThrow(
    'character with byte sequence 0x81 in encoding "WIN1252" has no equivalent in encoding "UTF8"',
  );
});

test.each([
  ["SJIS", "〜−¢£¬‖", "8160817c8191819281ca8161"],
  ["EUC_CN", "―・", "a1aaa1a4"],
])("%s has bytes for both forms of a sign", (name, text, hex) => {
  expect(clientEncoding(name)?.encode(text).toString("hex")).toBe(hex);
});

test.each([
  ["EUC_KR", "가갂", "0xea 0xb0 0x82"],
  ["EUC_CN", "中丂", "0xe4 0xb8 0x82"],
  ["LATIN1", "é?😀?", "0xf0 0x9f 0x98 0x80"],
  ["SJIS", "日¥", "0xc2 0xa5"],
])("%s does not have all of %s", (name, text, named) => {
  expect(() => clientEncoding(name)?.encode(text)).toThrow(`byte sequence ${named} in encoding`);
});

test.each([
  ["LATIN1", "5 €é", "35203fe9"],
  ["WIN1252", "\u0081€", "3f80"],
  ["EUC_JP", "😀é가丂", "3f8fabb13f8fb0a1"],
])("a message in %s has question marks for what is not there", (name, text, hex) => {
  expect(clientEncoding(name)?.encodeLoosely(text).toString("hex")).toBe(hex);
});

test("a missing character is found without a conversion for each one before it", () => {
  const encode = vi.spyOn(iconv, "encode");
  expect(() => clientEncoding("LATIN1")?.encode(`${"é".repeat(1_000)}€`)).toThrow("0xe2 0x82 0xac");
  expect(encode).toHaveBeenCalledOnce();
  encode.mockRestore();
});

const invalid = (name: string, bytes: string): string =>
  `invalid byte sequence for encoding "${name}": ${bytes}`;
const unknown = (name: string, bytes: string): string =>
  `character with byte sequence ${bytes} in encoding "${name}" has no equivalent in encoding "UTF8"`;

// The messages are those of PostgreSQL 15.
test.each([
  ["SJIS", "93fa96", "日", invalid("SJIS", "0x96")],
  ["SJIS", "93fa962761", "日", invalid("SJIS", "0x96 0x27")],
  ["SJIS", "93fa824061", "日", unknown("SJIS", "0x82 0x40")],
  ["SJIS", "93fa0061", "日", invalid("SJIS", "0x00")],
  ["BIG5", "a451a4", "十", invalid("BIG5", "0xa4")],
  ["GBK", "d6d0d6", "中", invalid("GBK", "0xd6")],
  ["UHC", "b0a1b0", "가", invalid("UHC", "0xb0")],
  ["EUC_KR", "b0a18141", "가", invalid("EUC_KR", "0x81 0x41")],
  ["EUC_JP", "c6fc8fb0", "日", invalid("EUC_JP", "0x8f 0xb0")],
  ["GB18030", "d6d09439fc", "中", invalid("GB18030", "0x94 0x39 0xfc")],
  ["GB18030", "9439fc3685308130", "😀", unknown("GB18030", "0x85 0x30 0x81 0x30")],
  ["GB18030", "fe39fe39", "", unknown("GB18030", "0xfe 0x39 0xfe 0x39")],
  ["WIN1252", "e98161", "é", unknown("WIN1252", "0x81")],
])("%s refuses %s, whole or in pieces of any size", (name, hex, before, message) => {
  const bytes = Buffer.from(hex, "hex");
  const encoding = clientEncoding(name);
  expect(() => encoding?.decode(bytes)).toThrow(message);
  for (let size = 1; size <= bytes.length; size++) {
    const pieces = encoding?.pieces();
    let text = "";
    let error: SqlError | undefined;
    for (let at = 0; at < bytes.length + size && error === undefined; at += size) {
      const piece = pieces?.decode(at < bytes.length ? bytes.subarray(at, at + size) : undefined);
      text += piece?.text ?? "";
      error = piece?.error;
    }
    expect([text, error?.message]).toEqual([before, message]);
  }
});

test.each([
  ["", undefined],
  ["efbbbf61", undefined],
  ["efbfbd", undefined],
  ["61ff", "0xff"],
  ["61e92c0962", "0xe9 0x2c 0x09"],
  ["6192", "0x92"],
  ["6100", "0x00"],
  [`${"c3a9".repeat(70_000)}e9e9`, "0xe9 0xe9"],
])("bytes are text, or the first that are not are named", (hex, named) => {
  const bytes = Buffer.from(hex, "hex");
  const message = named && `invalid byte sequence for encoding "UTF8": ${named}`;
  if (message === undefined) expect(decodeText(bytes)).toBe(bytes.toString());
  else expect(() => decodeText(bytes)).toThrow(message);
  const pieces = utf8Pieces();
  let error: SqlError | undefined;
  for (let at = 0; at <= bytes.length && error === undefined; at++) {
    error = pieces.decode(at < bytes.length ? bytes.subarray(at, at + 1) : undefined).error;
  }
  expect(error?.message).toBe(message);
});
