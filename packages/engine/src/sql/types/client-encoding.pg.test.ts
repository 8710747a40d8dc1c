import pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { clientEncoding } from "./client-encoding.ts";

const numbered = (prefix: string, low: number, high: number) =>
  Array.from({ length: high - low + 1 }, (_, offset) => `${prefix}${low + offset}`);
const western = [
  ...numbered("LATIN", 1, 10),
  ...numbered("ISO_8859_", 5, 8),
  ...numbered("WIN", 1250, 1258),
  ...["WIN866", "WIN874", "KOI8R", "KOI8U"],
];

function unlessRefused<T>(convert: () => T): T | null {
  try {
    return convert();
  } catch (error) {
    if (error instanceof SqlError) return null;
    throw error;
  }
}

describe.skipIf(oracleUrl === undefined)("encodings beside PostgreSQL", () => {
  const client = new pg.Client(oracleUrl);

  /** PostgreSQL's character for each code, or null where it has none. */
  async function charactersOf(name: string, codes: readonly Buffer[]): Promise<(string | null)[]> {
    const { rows } = await client.query<{ character: string | null }>(
      "SELECT pg_temp.character_of(code, $2) AS character FROM unnest($1::bytea[]) code",
      [codes, name],
    );
    return rows.map(({ character }) => character);
  }

  beforeAll(async () => {
    await client.connect();
    await client.query(`
      CREATE FUNCTION pg_temp.character_of(code bytea, encoding name) RETURNS text LANGUAGE plpgsql AS
      'BEGIN RETURN convert_from(code, encoding); EXCEPTION WHEN data_exception THEN RETURN NULL; END'`);
  });

  afterAll(() => client.end());

  test.each(western)("%s has the same character for each byte", async (name) => {
    const encoding = clientEncoding(name);
    const codes = Array.from({ length: 255 }, (_, byte) => Buffer.of(byte + 1));
    const characters = await charactersOf(name, codes);
    expect(codes.map((code) => unlessRefused(() => encoding?.decode(code)))).toEqual(characters);
    const known = codes.filter((_, index) => characters[index] !== null);
    expect(encoding?.encode(characters.join(""))).toEqual(Buffer.concat(known));
  });

  test.each([
    ["EUC_JP", "", 0xb0a1, 0xf4fe],
    ["EUC_JP", "8f", 0xb0a1, 0xedfe],
    ["EUC_CN", "", 0xb0a1, 0xfefe],
    ["EUC_KR", "", 0xb0a1, 0xfefe],
    ["SJIS", "", 0x889f, 0x9ffc],
    ["BIG5", "", 0xa440, 0xc67e],
    ["GBK", "", 0xb040, 0xf7fe],
    ["UHC", "", 0x8141, 0xa0fe],
  ])("%s %s has the same ideographs and syllables", async (name, prefix, low, high) => {
    const codes = Array.from({ length: high - low + 1 }, (_, offset) =>
      Buffer.from(prefix + (low + offset).toString(16), "hex"),
    ).filter((code) => (code.at(-1) ?? 0) >= 0x40);
    const characters = await charactersOf(name, codes);
    const bytes = Buffer.concat(codes.filter((_, index) => characters[index] !== null));
    const text = characters.join("");
    expect(text.length).toBeGreaterThan(4_000);
    expect(clientEncoding(name)?.decode(bytes)).toBe(text);
    expect(clientEncoding(name)?.encode(text).toString("hex")).toBe(bytes.toString("hex"));
  });
});
