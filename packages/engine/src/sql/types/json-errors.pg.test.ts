import { Client, DatabaseError } from "pg";
import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { parseJson } from "./json-text.ts";

const broken = [
  ...["", " ", "nope", "tru e", "nullx", "1 2", "{} x", "[] ]", "@", "[1, @x]", "[é]"],
  ...["01", "-", "-x", "+1", "1.", "1.x", ".5", "1e", "1e+", "[1.2.3]", "[1-2]", "[12ab, 1]"],
  ...["[", "[1", "[1,", "[1,]", "[,1]", "[1 2]", "[1:2]", "[1}", "[a-b]", "[a.b]"],
  ...[
    "{",
    "{1: 2}",
    "{a: 1}",
    '{"a"',
    '{"a" 1}',
    '{"a":}',
    '{"a": nope}',
    '{"a": 1,}',
    '{"a": 1 "b": 2}',
  ],
  ...[
    '"open',
    '["open',
    '["a\nb"]',
    '["a\tb", 1]',
    '["\\x", 1]',
    '["\\😀", 1]',
    '["\\',
    '["\\u12", 1]',
    '["\\u12',
  ],
  ...[
    '["\\u0000 a"]',
    '["\\ud800 a"]',
    '["\\udc00 a"]',
    '["\\ud800\\u0041 a"]',
    '["\\ud800\\ud800 a"]',
    '["\\ud800"]',
  ],
  '{\n  "a": 1,\n  "b": nope,\n  "c": 3\n}',
  '{\r\n  "a": nope\r\n}',
  "[1,\n",
  ...[20, 23, 24, 25, 26, 40].map((count) => `[${"1,".repeat(count)}no, 2]`),
  `[${'"é",'.repeat(20)}no]`,
];

test.skipIf(oracleUrl === undefined)(
  "errors show the place in a document as PostgreSQL's do",
  async () => {
    const client = new Client({ connectionString: oracleUrl });
    await client.connect();
    const [expected, found]: [string[], string[]] = [[], []];
    try {
      for (const text of broken) {
        const told = (code?: string, detail?: string, where?: string) =>
          JSON.stringify([text, code, detail, where]);
        await client
          .query(`SELECT ${client.escapeLiteral(text)}::jsonb`)
          .catch((error: unknown) => {
            if (!(error instanceof DatabaseError)) throw error;
            expected.push(told(error.code, error.detail, error.where));
          });
        try {
          parseJson(text);
        } catch (error) {
          if (!(error instanceof SqlError)) throw error;
          found.push(told(error.code, error.fields.detail, error.fields.where));
        }
      }
    } finally {
      await client.end();
    }
    expect(found).toEqual(expected);
    expect(found).toHaveLength(broken.length);
  },
);
