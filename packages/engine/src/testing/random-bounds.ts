import { SimRandom } from "#runtime/sim/sim-random.ts";

const int2 = ["-32768", "-1", "0", "1", "2", "32767"];
const int4 = [...int2, "-2147483648", "-32769", "32768", "2147483647"];
const int8 = [...int4, "-9223372036854775808", "2147483648", "9223372036854775807"];
const float4 = ["-Infinity", "-1.1", "-0", "0", "0.1", "16777217", "3e38", "Infinity", "NaN"];
const days = ["-infinity", "1999-12-31", "2000-01-01", "2011-12-30", "2024-11-03", "infinity"];
// New York skips the hour after 2:00 on 10 March and repeats that after 1:00 on 3 November. Apia had no 30 December.
const times = ["2024-03-10", "2024-11-03", "2011-12-30", "1999-12-31"].flatMap((day) =>
  ["00:59", "01:30", "02:30", "03:00", "05:30", "06:30", "07:15", "10:00", "23:59:59.999999"].map(
    (time) => `${day} ${time}`,
  ),
);
const moments = [...days, ...times];

/** Each value of a family is stored in each type that can hold it, and compared with each column. */
const families: readonly Readonly<Record<string, readonly string[]>>[] = [
  { int2, int4, int8 },
  { float4, float8: [...float4, "1e300", "-1e300", "1e-300"] },
  { date: [...days, "2024-03-10", "2011-12-31"], timestamp: moments, timestamptz: moments },
];

const operators = ["=", "<", "<=", ">", ">="];

function literal(values: readonly string[], type: string, random: SimRandom): string {
  return random.chance(0.04) ? `NULL::${type}` : `'${random.pick(values)}'::${type}`;
}

/** A table for each type, with an index on its column `k`. */
export function boundTables(seed: number): readonly string[] {
  const random = new SimRandom(seed);
  return families.flatMap((family) =>
    Object.entries(family).flatMap(([type, values]) => [
      `CREATE TABLE of_${type} (id int PRIMARY KEY, k ${type})`,
      `CREATE INDEX ON of_${type} (k ${random.pick(["", "DESC", "NULLS FIRST"])})`,
      `INSERT INTO of_${type} SELECT id, k FROM unnest('{${values.map((one) => `"${one}"`).join(",")},NULL}'::${type}[]) WITH ORDINALITY AS t (k, id)`,
    ]),
  );
}

/** SELECTs over `boundTables` that compare `k` with values of its own type and of related ones. */
export function boundQueries(seed: number, count: number): readonly string[] {
  const random = new SimRandom(seed);
  return Array.from({ length: count }, () => randomQuery(random));
}

/** The same where an integer is compared with a fraction. */
export function fractionQueries(seed: number, count: number): readonly string[] {
  const random = new SimRandom(seed);
  const values = [
    ...int8,
    "0.5",
    "-0.5",
    "1.00000000000000000001",
    "32767.5",
    "1e30",
    "-Infinity",
    "NaN",
  ];
  return Array.from({ length: count }, () => {
    const value = literal(values, random.pick(["numeric", "float8"]), random);
    const table = `of_${random.pick(["int2", "int4", "int8", "int8"])}`;
    return `SELECT id FROM ${table} WHERE k ${random.pick(operators)} ${value}`;
  });
}

/** The same where a date is made of `k`, or it is truncated or moved to a zone. */
export function coarseQueries(seed: number, count: number): readonly string[] {
  const random = new SimRandom(seed);
  const zone = () => random.pick(["Pacific/Apia", "America/New_York", "Asia/Manila", "UTC+100"]);
  const unit = () => random.pick(["second", "hour", "day", "day", "week", "month", "year"]);
  const coarser = (time: string): string =>
    random.pick([
      `(${time})::date`,
      `date(${time})`,
      `date_trunc('${unit()}', ${time})`,
      `(${time} AT TIME ZONE '${zone()}')`,
    ]);
  return Array.from({ length: count }, () => {
    const type = random.pick(["timestamp", "timestamptz"]);
    const shape = random.chance(0.3) ? coarser(coarser("%")) : coarser("%");
    // Most values are ones that some row has.
    const value = (): string =>
      random.chance(0.7)
        ? shape.replace("%", literal(moments, type, random))
        : literal(days, random.pick(["date", "timestamp", "timestamptz"]), random);
    const [coarse, operator] = [shape.replace("%", "k"), random.pick(["=", ...operators])];
    const condition = random.pick([
      `${coarse} ${operator} ${value()}`,
      `${value()} ${operator} ${coarse}`,
      `${coarse} BETWEEN ${value()} AND ${value()}`,
      `${coarse} ${operator} ${value()} OR ${coarser("k")} ${operator} ${value()}`,
    ]);
    return `SELECT id FROM of_${type} WHERE ${condition}`;
  });
}

function randomQuery(random: SimRandom): string {
  const family = Object.entries(random.pick([...families, ...families.slice(2)]));
  const [columnType] = random.pick(family);
  const [type, values] = random.pick(family);
  const value = (): string => {
    const text = literal(values, type, random);
    return random.chance(0.2) ? `(SELECT ${text})` : text;
  };
  const [operator, first, id] = [random.pick(operators), value(), random.integer(20)];
  const condition = random.pick([
    `k ${operator} ${first}`,
    `${first} ${operator} k`,
    `k BETWEEN ${first} AND ${value()}`,
    `(k, id) ${operator} (${first}, ${id})`,
    `k ${operator} ${first} OR (k = ${first} AND id ${operator} ${id})`,
    `k ${operator} ${first} OR k ${random.pick(operators)} ${value()}`,
    `k BETWEEN SYMMETRIC ${literal(values, type, random)} AND ${literal(values, type, random)}`,
    `k = ANY ((SELECT ARRAY[${first}, ${value()}])::${type}[])`,
  ]);
  const order = random.pick(["", " ORDER BY k, id LIMIT 5", " ORDER BY k DESC, id LIMIT 5"]);
  return `SELECT id FROM of_${columnType} WHERE ${condition}${order}`;
}
