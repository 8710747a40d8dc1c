import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sqlStates, isSqlError } from "#base/errors.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import { keyLayouts, withKeyLayout, type KeyLayout } from "#testing/hash-keys.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { CollectingSink, SqlClient, runText } from "#testing/sql-client.ts";
import { fieldsOf, type CopyFields } from "./copy-fields.ts";
import { PlainLines } from "./copy-plain-lines.ts";
import { CopyReader } from "./copy-reader.ts";
import { copyLineWriter } from "./copy-writer.ts";
import type { Session } from "./protocol.ts";

const text: CopyFormat = {
  kind: "text",
  encoding: undefined,
  delimiter: "\t",
  nullText: "\\N",
  header: false,
  quote: '"',
  escape: '"',
  forceQuote: new Set(),
  forceNotNull: new Set(),
  forceNull: new Set(),
};
const csv: CopyFormat = { ...text, kind: "csv", delimiter: ",", nullText: "" };

function readAll(format: CopyFormat, pieces: readonly Uint8Array[]): readonly CopyFields[] {
  const reader = new CopyReader(format);
  const rows: CopyFields[] = [];
  for (const piece of [...pieces, undefined]) {
    for (const line of reader.lines(piece)) rows.push(reader.fields(line));
  }
  return rows;
}

test.each([
  ["text", text],
  ["text whose delimiter is in its null", { ...text, delimiter: "N", nullText: "" }],
  ["text whose null is a backslash", { ...text, nullText: "\\" }],
  ["csv", csv],
  ["csv with an escape", { ...csv, escape: "\\", nullText: "N" }],
  ["csv whose escape is its delimiter", { ...csv, escape: "," }],
])("plain lines of %s are read as all others are, errors included", async (_name, format) => {
  let plainCount = 0;
  const read = (pieces: readonly string[], plain: PlainLines | undefined): unknown[] => {
    const reader = new CopyReader(format);
    const seen: unknown[] = [];
    try {
      for (const piece of [...pieces.map((each) => Buffer.from(each)), undefined]) {
        for (const line of reader.lines(piece)) {
          seen.push([reader.lineNumber, line, reader.fields(line)]);
          for (let next; (next = plain && reader.takePlain(plain)) !== undefined; plainCount++) {
            seen.push([reader.lineNumber, next, plain?.fields]);
          }
        }
      }
    } catch (error) {
      seen.push([reader.lineNumber, String(error)]);
    }
    return seen;
  };
  const { delimiter } = format;
  const inputs = fc.constantFrom("\n", "\r\n", "\r").chain((end) => {
    const common = fc.constantFrom(
      "a",
      "é",
      "N",
      "\\N",
      '"a"',
      '""',
      delimiter,
      delimiter,
      end,
      end,
    );
    const rare = fc.constantFrom("\\", ".", "\\.", '"', "\r", "\n");
    const unit = fc.oneof({ arbitrary: common, weight: 9 }, { arbitrary: rare, weight: 1 });
    return fc.array(fc.string({ unit, maxLength: 30, size: "max" }), { maxLength: 3 });
  });
  await fc.assert(
    fc.property(inputs, (pieces) => {
      expect(read(pieces, PlainLines.of(format))).toEqual(read(pieces, undefined));
    }),
    { numRuns: 2_000 },
  );
  expect(plainCount).toBeGreaterThan(500);
});

test.each([
  ["text", text],
  ["text with a visible delimiter", { ...text, delimiter: "|" }],
  ["csv", csv],
  [
    "csv with its own quotes",
    { ...csv, delimiter: ";", quote: "'", escape: "\\", nullText: "null" },
  ],
])("what is written as %s is read back, however it is cut", async (_name, format) => {
  const field = fc.option(
    fc.string({
      unit: fc.constantFrom(
        "a",
        "é",
        "𝄞",
        "\\",
        "\n",
        "\t",
        ",",
        ";",
        "|",
        '"',
        "'",
        "N",
        ".",
        "-",
        "\b",
      ),
    }),
  );
  const rows = fc.array(fc.array(field, { minLength: 2, maxLength: 2 }));
  await fc.assert(
    fc.property(rows, fc.integer({ min: 1, max: 7 }), (given, size) => {
      const bytes = Buffer.from(given.map((row) => copyLineWriter(format)(row)).join(""));
      const pieces: Uint8Array[] = [];
      for (let at = 0; at < bytes.length; at += size) pieces.push(bytes.subarray(at, at + size));
      expect(readAll(format, pieces)).toEqual(given);
    }),
  );
});

test.each<[string, CopyFormat, string, readonly CopyFields[]]>([
  ["the last line needs no end", text, "a\tb", [["a", "b"]]],
  ["a backslash and a point end the data", text, "a\n\\.\nb\n", [["a"]]],
  ["octal and hexadecimal bytes", text, "\\101\\x42\\303\\251\n", [["ABé"]]],
  ["a protected delimiter is data", text, "a\\\tb\t\\\\\tc\\", [["a\tb", "\\", "c"]]],
  ["a protected line feed is data", text, "a\\\nb\tc\n", [["a\nb", "c"]]],
  [
    "lines of other systems",
    text,
    "a\tb\r\nc\td\r\n",
    [
      ["a", "b"],
      ["c", "d"],
    ],
  ],
  ["quotes protect line feeds", csv, '"a\nb",c\n', [["a\nb", "c"]]],
  ["quotes make the empty string", csv, '"",\n', [["", null]]],
  ["quotes may stand inside", csv, 'a"b,c"d,"e""f"\n', [["ab,cd", 'e"f']]],
])("%s", (_name, format, input, rows) => {
  expect(readAll(format, [Buffer.from(input)])).toEqual(rows);
});

test("a long line of protected delimiters is read in one pass", () => {
  const count = 200_000;
  const pieces = Array.from({ length: 1_000 }, () => Buffer.from("\\\t".repeat(count / 1_000)));
  const [fields] = readAll(text, [...pieces, Buffer.from("end\n")]);
  expect(fields?.length).toBe(1);
  expect(fields?.[0] === `${"\t".repeat(count)}end`).toBe(true);
});

test.each([
  ["text", text, "a\\n\\303\\251\\😀", "a\né😀"],
  ["csv", csv, 'a"""\n"😀', 'a"\n😀'],
])("a long line of %s is split in steps", (_name, format, part, value) => {
  const steps = fieldsOf(`${part.repeat(50_000)}${format.delimiter}${format.nullText}`, format);
  let [step, count] = [steps.next(), 0];
  for (; step.done !== true; step = steps.next()) count++;
  expect(count).toBeGreaterThan(10);
  expect(step.value).toEqual([value.repeat(50_000), null]);
});

async function open(keyLayout: KeyLayout = "in one order"): Promise<Session> {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const session = await client.connect();
  await runText(
    session,
    withKeyLayout(
      "CREATE TABLE parts (id int PRIMARY KEY, name varchar(5) NOT NULL, weight numeric DEFAULT 1.5)",
      keyLayout,
    ),
  );
  return session;
}

async function copyIn(
  session: Session,
  statement: string,
  input: string | Buffer,
): Promise<string> {
  const sink = new CollectingSink(session);
  sink.copyInput = [Buffer.from(input)];
  try {
    await session.simpleQuery(statement, sink);
    return sink.results[0]?.tag ?? "";
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return `${sqlStates[error.condition].code} ${error.message} | ${error.fields.where ?? ""}`;
  }
}

async function copyOut(session: Session, statement: string): Promise<readonly string[]> {
  const sink = new CollectingSink(session);
  await session.simpleQuery(statement, sink);
  return [...sink.copied, sink.results[0]?.tag ?? ""];
}

test.for(keyLayouts)("rows go in and out, with defaults, keys %s", async (keyLayout) => {
  const session = await open(keyLayout);
  expect(await copyIn(session, "COPY parts FROM STDIN", "1\tbolt\t\\N\n2\tnut\t0.25\n")).toBe(
    "COPY 2",
  );
  expect(
    await copyIn(
      session,
      "COPY parts (name, id) FROM STDIN WITH (FORMAT csv, HEADER)",
      'name,id\n"a,b",3\n',
    ),
  ).toBe("COPY 1");
  expect((await copyOut(session, "COPY parts TO STDOUT")).toSorted()).toEqual([
    "1\tbolt\t\\N\n",
    "2\tnut\t0.25\n",
    "3\ta,b\t1.5\n",
    "COPY 3",
  ]);
  expect(
    await copyOut(
      session,
      "COPY (SELECT name, weight FROM parts ORDER BY id DESC) TO STDOUT CSV HEADER",
    ),
  ).toEqual(["name,weight\n", '"a,b",1.5\n', "nut,0.25\n", "bolt,\n", "COPY 3"]);
});

test("rows for which WHERE is not true are passed over", async () => {
  const session = await open();
  const copy = (rest: string, input: string) => copyIn(session, `COPY parts ${rest}`, input);
  const outcomes = [
    await copy("FROM STDIN WHERE id > 1 AND name <> 'c'", "1\ta\t1\n2\tb\t1\n3\tc\t1\n4\td\t\\N\n"),
    await copy("(name, id) FROM STDIN WHERE weight > 1", "e\t5\n"),
    await copy("(name, id) FROM STDIN WHERE weight IS NULL", "f\t6\n"),
    await copy("FROM STDIN WHERE id > 1 AND 1 / (id - 8) < 0", "7\tg\t1\n8\th\t1\n"),
    await copy("FROM STDIN WHERE id > 8", "1\ta\t1\n9\ttoo long\t1\n"),
    await copy("FROM STDIN WHERE id > 8", "1\ta\t1\n9\t\\N\t1\n"),
    await copy("FROM STDIN WHERE id IN (SELECT 1)", ""),
    await copy("FROM STDIN WHERE count(*) > 1", ""),
    await copy("FROM STDIN WHERE id", ""),
  ];
  expect(outcomes).toEqual([
    "COPY 2",
    "COPY 1",
    "COPY 0",
    '22012 division by zero | COPY parts, line 2: "8\th\t1"',
    '22001 value too long for type character varying(5) | COPY parts, line 2, column name: "too long"',
    '23502 null value in column "name" of relation "parts" violates not-null constraint | COPY parts, line 2: "9\t\\N\t1"',
    "0A000 cannot use subquery in COPY FROM WHERE condition | ",
    "42803 aggregate functions are not allowed in COPY FROM WHERE conditions | ",
    "42804 argument of WHERE must be type boolean, not type integer | ",
  ]);
  expect((await copyOut(session, "COPY parts (id) TO STDOUT")).toSorted()).toEqual([
    "2\n",
    "4\n",
    "5\n",
    "COPY 3",
  ]);
});

test("a line that does not fit ends the statement, and nothing of it stays", async () => {
  const session = await open();
  const outcomes = [
    await copyIn(session, "COPY parts FROM STDIN", "1\ta\t1\n2\tb\n"),
    await copyIn(session, "COPY parts FROM STDIN", "1\ta\t1\t1\n"),
    await copyIn(session, "COPY parts FROM STDIN", "1\ta\t1\nx\tb\t1\n"),
    await copyIn(session, "COPY parts FROM STDIN", "1\ttoo long\t1\n"),
    await copyIn(session, "COPY parts FROM STDIN", "1\t\\N\t1\n"),
    await copyIn(session, "COPY parts FROM STDIN", "1\ta\t1\n1\ta\t1\n"),
    await copyIn(session, "COPY parts FROM STDIN CSV", '1,"a,1\n'),
    await copyIn(session, "COPY parts (id, nme) FROM STDIN", ""),
    await copyIn(session, "COPY parts FROM '/etc/passwd'", ""),
    await copyIn(session, "COPY parts FROM STDIN (FORMAT csv, DELIMITER '\"')", ""),
  ];
  expect(outcomes).toEqual([
    '22P04 missing data for column "weight" | COPY parts, line 2: "2\tb"',
    '22P04 extra data after last expected column | COPY parts, line 1: "1\ta\t1\t1"',
    '22P02 invalid input syntax for type integer: "x" | COPY parts, line 2, column id: "x"',
    '22001 value too long for type character varying(5) | COPY parts, line 1, column name: "too long"',
    '23502 null value in column "name" of relation "parts" violates not-null constraint | COPY parts, line 1: "1\t\\N\t1"',
    '23505 duplicate key value violates unique constraint "parts_pkey" | COPY parts, line 2',
    '22P04 unterminated CSV quoted field | COPY parts, line 1: "1,"a,1\n"',
    '42703 column "nme" of relation "parts" does not exist | ',
    "0A000 COPY with a file of the server is not supported | ",
    "22023 COPY delimiter and quote must be different | ",
  ]);
  expect(await copyOut(session, "COPY parts TO STDOUT")).toEqual(["COPY 0"]);
});

test("binary format comes back as it went out, however it is cut", async () => {
  const session = await open();
  await runText(
    session,
    "INSERT INTO parts VALUES (1, 'bolt', NULL), (2, 'é', -2.50); CREATE TABLE copies (id int, name text, weight numeric)",
  );
  const sink = new CollectingSink(session);
  await session.simpleQuery("COPY parts TO STDOUT (FORMAT binary)", sink);
  const bytes = Buffer.from(sink.copied.join(""), "latin1");
  expect(bytes.toString("latin1", 0, 11)).toBe("PGCOPY\n\xff\r\n\0");
  for (const size of [1, 7, bytes.length]) {
    const input = new CollectingSink(session);
    for (let at = 0; at < bytes.length; at += size) {
      input.copyInput.push(bytes.subarray(at, at + size));
    }
    await session.simpleQuery("COPY copies FROM STDIN (FORMAT binary)", input);
    const { results } = await runText(
      session,
      "SELECT * FROM copies ORDER BY id; DELETE FROM copies",
    );
    expect(results[0]?.rows).toEqual([
      ["1", "bolt", null],
      ["2", "é", "-2.50"],
    ]);
  }
});

test.each(["text", "csv", "binary"])(
  "rows with long values come back from %s as they were",
  async (format) => {
    const session = await open();
    const columns = "id int PRIMARY KEY, t text, j jsonb, a numeric(9, 2)[], c char(3), u text";
    const { error } = await runText(
      session,
      `CREATE TABLE long (${columns}); CREATE TABLE again (${columns});
    INSERT INTO long SELECT 1, repeat(E'a"\\\n,😀', 60000), jsonb_agg(jsonb_build_object('k', E'x\n' || g)), array_agg(g / 8.0), 'c'
    FROM generate_series(1, 12000) g;
    INSERT INTO long VALUES (2, '', NULL, '{}'), (3, repeat('plain', 60000), '1', NULL)`,
    );
    expect(error).toBeUndefined();
    const lines = await copyOut(session, `COPY long TO STDOUT (FORMAT ${format})`);
    const statement = `COPY again FROM STDIN (FORMAT ${format})`;
    const input = Buffer.from(lines.slice(0, -1).join(""), format === "binary" ? "latin1" : "utf8");
    expect(await copyIn(session, statement, input)).toBe("COPY 3");
    const { results } = await runText(
      session,
      "SELECT count(*) FROM (TABLE long INTERSECT TABLE again) both_have",
    );
    expect(results[0]?.rows).toEqual([["3"]]);
  },
);

test("a long value is fitted to its column, and its error names its line", async () => {
  const session = await open();
  await runText(session, "CREATE TABLE fitted (a numeric(3, 1)[], v varchar(5))");
  const copy = (a: string, v: string) =>
    copyIn(session, "COPY fitted FROM STDIN", `{}\tv\n${a}\t${v}\n`);
  const items = "1.25,".repeat(20_000);
  expect(await copy(`{${items}100}`, "v")).toMatch(/^22003 .* COPY fitted, line 2, column a: /);
  expect(await copy("{}", "v".repeat(70_000))).toMatch(/^22001 .* COPY fitted, line 2, column v: /);
  expect(await copy(`{${items}1}`, `v${" ".repeat(70_000)}`)).toBe("COPY 2");
  const { results } = await runText(session, "SELECT max(a[1]), max(length(v)) FROM fitted");
  expect(results[0]?.rows).toEqual([["1.3", "5"]]);
});
