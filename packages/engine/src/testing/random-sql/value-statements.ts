import { SimRandom } from "#runtime/sim/sim-random.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { getType, isPolymorphic } from "#sql/types/type.ts";

/* Values of many types, alone and inside each other, in all that reads, stores, compares or writes them. */

const texts = [`a "b" \\ (c), {d} it's`, "ΟΔΟΣ 😀 éß  x_y%z aaaa", "", "12, b", "a", "(a+)(.)"];
const documents = [
  `{"a": [1, 2.50, {"b": null}], "bb": "x\\"y\\n😀", "c": {"d": true, "a": []}}`,
  `[1, "a", [3, 4, []], {"a": 1e2, "a": 2}, null]`,
  `"a text"`,
  "null",
  "{}",
];

/** Literals by the name of their type. */
const samples: Readonly<Record<string, readonly string[]>> = {
  text: texts,
  varchar: texts,
  bpchar: ["ab  ", "é😀 x ", ""],
  citext: ["AbC déf ΟΣ", "abc DÉF ος", "a"],
  name: ["some name", "UTF8"],
  bytea: ["\\x00ff225c6162636465666768", "", "a"],
  varbit: ["1011001110001", "", "1"],
  bit: ["1", "0"],
  bool: ["t", "f"],
  int2: ["1", "-3"],
  int4: ["1", "2", "0", "-1", "5"],
  int8: ["3", "-2", "0"],
  float8: ["1.5", "-0", "NaN", "1e-20"],
  numeric: ["12.3400", "12.34", "-0.000000001", "NaN"],
  money: ["1234.56", "-1"],
  date: ["2020-02-29", "0044-03-15 BC", "infinity"],
  timestamp: ["2020-02-29 10:11:12.5", "-infinity"],
  timestamptz: ["2020-02-29 10:11:12.5+02", "1999-12-31 23:59:59Z"],
  interval: ["1 year 2 days 03:04:05", "24 hours", "1 day"],
  uuid: ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
  inet: ["192.168.0.1/24", "2001:db8::1"],
  point: ["(1.5,2)"],
  regclass: ["pg_class", "pg_type"],
  int4range: ["[1,50000)", "empty"],
  tstzrange: [`["2020-01-01 00:00Z",)`],
  tsvector: ["'a':1 'it''s':2B cat:3,4"],
  tsquery: ["a & !(cat | dog:*)"],
  json: documents,
  jsonb: documents,
  jsonpath: ["$.a[*]", "$.** ? (@ > 1)", "strict $[2][0]"],
  hstore: [`a=>1, "b c"=>NULL, "d\\""=>"e, f\\\\", bb=>t`, "a=>1", ""],
  _text: [`{a,"b c",NULL,"d\\"e","NULL"}`, "{a,2,b}", "{a,b,c,d}", "{{a,1},{b,2}}", "{}", "{a}"],
  _int4: ["{3,1,NULL,2,1}", "[0:1][2:4]={{1,2,3},{4,5,6}}", "{1,2}", "{}"],
  _numeric: ["{1.0,2.50,3}", "{1,2.5,3.00}"],
  int2vector: ["1 2 3 4"],
  mood: ["so, so", "good"],
  positive: ["7", "1"],
  pair: [`(1,"a ""b"", c")`, "(,)"],
};

/** Some of these are rounded, padded or refused. */
const modifiedSamples: typeof samples = {
  "varchar(3)": ["ab", "abc  ", "é😀c"],
  "varchar(2)": ["ab", "abc"],
  "char(3)": ["a", "a  ", "abc "],
  "numeric(4,1)": ["1.25", "2", "1.3"],
  float4: ["0.1", "16777217", "2"],
  "timestamp(0)": ["2020-02-29 10:11:12.5", "2020-02-29 10:11:13"],
  "interval hour": ["1", "2:30"],
  "bit(3)": ["101", "010"],
};

const setUp = [
  ...extensions.map(({ name }) => `CREATE EXTENSION IF NOT EXISTS "${name}"`),
  "CREATE TYPE mood AS ENUM ('so, so', 'good')",
  "CREATE DOMAIN positive AS int CHECK (VALUE > 0)",
  "CREATE TYPE pair AS (n int, t text)",
];

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** `#` stands for a value, and `@` for its type. */
const conversions = [
  ..."# #::text #::varchar(9) #::text::@ to_json(#) to_jsonb(#) concat(#,#) quote_literal(#)".split(
    " ",
  ),
  ..."format('%s,%L',#,#) concat_ws('-',#,1) json_build_object('k',#) jsonb_build_array(#,#)".split(
    " ",
  ),
  ..."array_to_string(ARRAY[#,#,#],';') row_to_json(ROW(#,1,#)) hstore(ROW(#,1,#)) #||'' #=# #<#".split(
    " ",
  ),
  ..."json_agg(#) jsonb_agg(#) json_object_agg(id,#) jsonb_object_agg(id,#) array_agg(#) max(#)".split(
    " ",
  ),
  "count(DISTINCT #)",
];

const queries = [
  "SELECT id FROM kept ORDER BY #, id",
  "SELECT #, count(*) FROM kept GROUP BY 1",
  "SELECT # FROM kept UNION SELECT # FROM kept",
  "SELECT a.id, b.id FROM kept a JOIN kept b USING (#)",
  "SELECT id, rank() OVER (PARTITION BY # ORDER BY id) FROM kept",
  "SELECT # FROM kept WHERE id = 0",
  ...["text", "csv", "binary"].flatMap((format) => [
    `COPY kept (#) TO STDOUT (FORMAT ${format})`,
    `COPY copied (#) FROM STDIN (FORMAT ${format})`,
    "DELETE FROM copied RETURNING #",
  ]),
  "UPDATE kept SET (id, #) = (id, #) RETURNING #",
  "CREATE INDEX ON kept (#)",
  "SELECT #, id FROM kept ORDER BY 1, 2 LIMIT 3",
  "SELECT id, (SELECT count(*) FROM kept b WHERE b.# = a.#) FROM kept a",
  "SELECT id FROM kept WHERE # IN (SELECT # FROM kept WHERE id < 2)",
];

/** A script for each type. */
export function* valueScripts(): Iterable<readonly [type: string, statements: readonly string[]]> {
  for (const [type, literals] of Object.entries({ ...samples, ...modifiedSamples })) {
    const listType = type.startsWith("_") ? type : `${type}[]`;
    const columns = { alone: type, list: listType, nested: "holder", deep: "holder[]" };
    const definitions = Object.entries(columns).map((column) => column.join(" "));
    const statements = [
      ...setUp,
      `CREATE TYPE holder AS (a ${type}, n int, b ${listType})`,
      `CREATE TABLE kept (id int PRIMARY KEY, ${definitions.join(", ")})`,
      `CREATE TABLE copied (${definitions.join(", ")})`,
    ];
    for (const [id, literal] of literals.entries()) {
      const value = `${quoted(literal)}::${type}`;
      const list = `ARRAY[${value}, ${value}, ${type === listType ? value : "NULL"}]`;
      const row = `ROW(${value}, ${id}, ${list})::holder`;
      const parts = [value, list, row, `ARRAY[${row}, NULL, ${row}]`].join(", ");
      statements.push(`SELECT ${parts}`, `INSERT INTO kept VALUES (${id}, ${parts})`);
    }
    const selects = conversions.map((conversion) => `SELECT ${conversion} FROM kept`);
    for (const [column, columnType] of Object.entries(columns)) {
      for (const text of [...selects, ...queries]) {
        statements.push(text.replaceAll("#", column).replaceAll("@", columnType));
      }
    }
    yield [type, [...statements, ...listStatements(type, literals)]];
  }
}

/** Lists as ORMs write them: their items have no types of their own, or only some have. */
function listStatements(type: string, literals: readonly string[]): readonly string[] {
  const plain = literals.map(quoted);
  const lists = [
    [...plain, ...plain],
    [...plain, "NULL"],
    [...plain, ...plain].map((item, at) => (at === 1 ? `${item}::${type}` : item)),
    [...literals.filter((literal) => /^-?[\d.]+$/.test(literal)), "1", "2.0", "3000000000"],
  ];
  return lists.flatMap((items) => {
    const rows = items.map((item, at) => `(${at}, ${item})`).join(", ");
    const conditions = [
      `alone IN (${items.join(", ")})`,
      `alone NOT IN (${items.slice(-2).join(", ")})`,
      `alone = ANY (ARRAY[${items.join(", ")}]::${type}[])`,
      `(id, alone) IN (${rows})`,
      `(id, alone) IN (VALUES ${rows})`,
      items.map((item) => `alone = ${item}`).join(" OR "),
    ];
    const branches = items.map((item, at) => `WHEN ${item} THEN ${at}`).join(" ");
    return [
      ...conditions.map((condition) => `SELECT id FROM kept WHERE ${condition}`),
      `SELECT id, CASE alone ${branches} END FROM kept`,
      `VALUES ${rows}`,
      `INSERT INTO copied (alone) VALUES (${items.join("), (")}) RETURNING alone`,
      `INSERT INTO kept (id, alone) VALUES ${rows} ON CONFLICT (id) DO UPDATE SET alone = excluded.alone RETURNING alone`,
    ];
  });
}

/** One is slow on purpose, and the other may give billions of rows. */
const slowFunctions = new Set(["crypt", "generate_series"]);

/** Types for the open arguments of a function. */
const openTypes = ["text", "int4", "numeric", "jsonb", "json", "hstore", "pair"];

/** Calls of each function and operator whose result follows from its arguments, with stored values and with constants. */
export function callScript(seed: number): readonly string[] {
  const random = new SimRandom(seed);
  const statements = [...setUp];
  const arrays = openTypes.filter((type) => !Object.hasOwn(samples, `_${type}`));
  const literalsOf = (type: string): readonly string[] =>
    samples[type]?.map((literal) => `${quoted(literal)}::${type}`) ??
    literalsOf(type.slice(1)).map((item, _, all) => `ARRAY[${item}, ${all.join(", ")}]`);
  const types = [...Object.keys(samples), ...arrays.map((type) => `_${type}`)];
  for (const type of types) {
    statements.push(`CREATE TABLE of_${type} (id int PRIMARY KEY, v ${type})`);
    const rows = literalsOf(type).map((literal, id) => `(${id}, ${literal})`);
    statements.push(`INSERT INTO of_${type} VALUES ${rows.join(", ")}`);
  }
  const callOf = (fn: SqlFunction, isOperator: boolean): string[] => {
    const argTypes = argumentTypesOf(fn, random.pick(openTypes));
    if (argTypes.length === 0 || !argTypes.every((type) => types.includes(type))) return [];
    const tables: string[] = [];
    const args = argTypes.map((type, at) => {
      const id = random.integer(literalsOf(type).length);
      if (random.chance(0.3)) return literalsOf(type)[id];
      tables.push(`(SELECT v FROM of_${type} WHERE id = ${id}) a${at}`);
      return `a${at}.v`;
    });
    const [last, first = ""] = args.toReversed();
    const call = isOperator ? `${first} ${fn.name} ${last}` : `"${fn.name}"(${args.join(", ")})`;
    return [`SELECT ${call}${tables.length > 0 ? " FROM " : ""}${tables.join(", ")}`];
  };
  const registry = builtinFunctionRegistry();
  const functions = [...registry.all(), ...extensions.flatMap((added) => added.functions)];
  const operators = [
    ...registry.allOperators(),
    ...extensions.flatMap((added) => added.operators ?? []),
  ];
  for (const fn of [...functions, ...operators]) {
    const isVolatile = "volatility" in fn && fn.volatility === "volatile";
    if (fn.kind === "window" || isVolatile || slowFunctions.has(fn.name)) continue;
    // Values of a fixed size have no other path.
    if (fn.argTypes.every((oid) => !isOpen(oid) && getType(oid).length >= 0)) continue;
    for (let round = 0; round < 3; round++)
      statements.push(
        ...callOf(
          fn,
          operators.some((operator) => operator === fn),
        ),
      );
  }
  return statements;
}

function isOpen(oid: number): boolean {
  return isPolymorphic(oid) || oid === oids.any;
}

function argumentTypesOf({ argTypes }: SqlFunction, openType: string): readonly string[] {
  return argTypes.map((oid) => {
    const { name } = getType(oid);
    if (oid === oids.record) return "pair";
    if (!isOpen(oid)) return name;
    if (name.includes("range")) return "int4range";
    if (name === "anyenum") return "mood";
    return /(?<!non)array/.test(name) ? `_${openType}` : openType;
  });
}
