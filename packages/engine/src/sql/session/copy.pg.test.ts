import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { isSqlError, sqlStates } from "#base/errors.ts";
import { CopyOracle } from "#testing/copy-oracle.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampled } from "#testing/sampled.ts";
import { CollectingSink, SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

const table = "CREATE TABLE c (a text, b text NOT NULL, n int CHECK (n > 0))";

/** Pieces that files go wrong at, more often than their letters. */
const usual = ["a", "1", "é", "\t", "\t", ",", ",", "\n", "\n"];
const strange = [
  "\r",
  "\r\n",
  "\\",
  "\\.",
  "\\N",
  '"',
  '""',
  "'",
  "\\303\\251",
  "\\xe9",
  "\\x4",
  "\\12",
  "\\n",
  "\\0",
  "\ufeff",
  "\ufffd",
  "😀",
  "\\😀",
  "",
];
const badBytes = [Buffer.of(0xff), Buffer.of(0xe9), Buffer.of(0xc3), Buffer.of(0)];

const options = [
  "",
  "",
  "CSV",
  "CSV",
  "CSV HEADER",
  "(FORMAT csv, HEADER match)",
  "(FORMAT csv, ESCAPE '\\', QUOTE '''')",
  "(FORMAT csv, NULL 'a', FORCE_NULL (a), FORCE_NOT_NULL (b))",
  "(DELIMITER ',', NULL '')",
  "(ENCODING 'LATIN1')",
  "(FORMAT csv, ENCODING 'WIN1252')",
  "WHERE n > 1 OR a = b",
  "CSV WHERE 1 / (n - 1) = 0",
];

/** Mostly rows of three fields, with strange things among them. */
function file(random: SimRandom): Buffer {
  const pick = <Item>(items: readonly Item[]): Item => {
    const item = items[random.integer(items.length)];
    if (item === undefined) throw new Error("nothing to pick from");
    return item;
  };
  const isOrderly = random.integer(3) > 0;
  const separator = pick(["\t", ","]);
  const lineEnd = pick(["\n", "\n", "\r\n", "\r"]);
  const parts: Buffer[] = [];
  for (let count = random.integer(12); count > 0; count--) {
    if (isOrderly) {
      const field = (): string => pick([...usual.slice(0, 3), pick(strange), '"a\nb"', ""]);
      const number = pick(["1", "2", "\\N", "", "x", "-1"]);
      parts.push(Buffer.from([field(), field(), number].join(separator)));
      if (random.integer(12) === 0) parts.push(pick(badBytes));
      if (count > 1 || random.integer(3) > 0) parts.push(Buffer.from(lineEnd));
    } else {
      parts.push(Buffer.from(pick(random.integer(3) === 0 ? strange : usual)));
    }
  }
  return Buffer.concat(parts);
}

function sorted(rows: readonly unknown[]): readonly string[] {
  return rows.map((row) => JSON.stringify(row)).toSorted();
}

async function copyIn(session: Session, statement: string, input: Buffer): Promise<string> {
  const sink = new CollectingSink(session);
  // Every place is once the end of a piece.
  sink.copyInput = Array.from(input, (_, at) => input.subarray(at, at + 1));
  try {
    await session.simpleQuery(statement, sink);
    return sink.results[0]?.tag ?? "";
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return `${sqlStates[error.condition].code} ${error.message} | ${error.fields.where ?? ""}`;
  }
}

test.skipIf(oracleUrl === undefined).for(sampled([1, 2, 3]))(
  "random files of seed %i are taken, or refused, as by PostgreSQL",
  { timeout: 60_000 },
  async (seed) => {
    const random = new SimRandom(seed);
    const oracle = await CopyOracle.open(oracleUrl ?? "");
    const session = await (await SqlClient.inMemory()).connect();
    const differences: unknown[] = [];
    await oracle.rows(table);
    await runText(session, table);
    try {
      for (let count = 0; count < 200; count++) {
        const input = file(random);
        const option = options[random.integer(options.length)] ?? "";
        const statement = `COPY c FROM STDIN ${option}`;
        const read = "SELECT a, b, n::text FROM c";
        const expected = [await oracle.copyIn(statement, input), sorted(await oracle.rows(read))];
        const outcome = await copyIn(session, statement, input);
        const { results } = await runText(session, read);
        const actual = [outcome, sorted(results[0]?.rows ?? [])];
        if (JSON.stringify(actual) !== JSON.stringify(expected)) {
          differences.push({ option, input: input.toString("latin1"), expected, actual });
        }
        await oracle.rows("TRUNCATE c");
        await runText(session, "TRUNCATE c");
      }
      expect(differences).toEqual([]);
    } finally {
      await oracle.close();
    }
  },
);

const binaryHeader = "5047434f50590aff0d0a00 00000000 00000000";
const row = "0003 00000001 61 00000001 62 00000004 00000005";

test.skipIf(oracleUrl === undefined).for([
  ["a row and the end", `${binaryHeader} ${row} ffff`],
  ["no end", `${binaryHeader} ${row}`],
  ["more after the end", `${binaryHeader} ${row} ffff 00`],
  ["an extension of the header", `5047434f50590aff0d0a00 00000000 00000002 abcd ${row} ffff`],
  ["nothing", ""],
  ["no signature", "61620a"],
  ["no flags", "5047434f50590aff0d0a00 0000"],
  ["flags that are not known", "5047434f50590aff0d0a00 00020000 00000000 ffff"],
  ["too few fields", `${binaryHeader} 0002 00000001 61 00000001 62 ffff`],
  ["a field cut short", `${binaryHeader} 0003 00000005 61`],
  ["a length that cannot be", `${binaryHeader} 0003 fffffffe`],
  ["a number of two bytes", `${binaryHeader} 0003 00000001 61 00000001 62 00000002 0005 ffff`],
  [
    "a number of six bytes",
    `${binaryHeader} 0003 00000001 61 00000001 62 00000006 000000050000 ffff`,
  ],
  ["a missing value", `${binaryHeader} ${row} 0003 00000001 61 ffffffff ffffffff ffff`],
  ["no text", `${binaryHeader} 0003 00000001 ff 00000001 62 ffffffff ffff`],
])("binary format with %s is taken, or refused, as by PostgreSQL", async ([, hex = ""]) => {
  const input = Buffer.from(hex.replaceAll(" ", ""), "hex");
  const oracle = await CopyOracle.open(oracleUrl ?? "");
  try {
    const session = await (await SqlClient.inMemory()).connect();
    await oracle.rows(table);
    await runText(session, table);
    const statement = "COPY c FROM STDIN (FORMAT binary)";
    expect(await copyIn(session, statement, input)).toBe(await oracle.copyIn(statement, input));
  } finally {
    await oracle.close();
  }
});

/** Drivers such as ADBC's decode each message by itself. */
test.skipIf(oracleUrl === undefined).for(["BINARY", "CSV HEADER", "(HEADER)", ""])(
  "COPY TO STDOUT %s is cut into messages as by PostgreSQL",
  async (format) => {
    const oracle = await CopyOracle.open(oracleUrl ?? "");
    try {
      const session = await (await SqlClient.inMemory()).connect();
      for (const count of [0, 1, 3]) {
        const statement = `COPY (SELECT g, 'x' AS t FROM generate_series(1, ${count}) g) TO STDOUT ${format}`;
        const sink = new CollectingSink(session);
        await session.simpleQuery(statement, sink);
        expect(sink.copied).toEqual(await oracle.copyOut(statement));
      }
    } finally {
      await oracle.close();
    }
  },
);
