import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { kindFacts, type Column, type Kind } from "./kinds.ts";
import type { RandomExpressions } from "./random-expressions.ts";

export interface Table {
  readonly name: string;
  /** With `id`, the primary key, first. Changes as columns do. */
  columns: readonly TableColumn[];
  /** Column lists that ON CONFLICT may name. */
  readonly keys: readonly string[];
}

export interface TableColumn extends Column {
  readonly isGenerated: boolean;
  /** Keys and references, which other tables and constraints rely on. */
  readonly isFixed: boolean;
  /** PostgreSQL shows such a column with a cast to the type below where an expression is stored. */
  readonly isOfDomain?: boolean;
}

export interface View {
  readonly name: string;
  readonly columns: readonly Column[];
}

const columnKinds: readonly Kind[] =
  "int int int num num float text text text bool date ts tstz time interval uuid jsonb bytes ints texts mood".split(
    " ",
  ) as Kind[];

const actions = ["NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"];

export const typeStatements = [
  "CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')",
  "CREATE DOMAIN small_number AS int CHECK (VALUE > -50 AND VALUE < 1000 AND VALUE NOT IN (77, 78))",
  "CREATE DOMAIN short_text AS text DEFAULT 'none' CHECK (length(VALUE) < 30) CHECK (VALUE NOT IN ('x1', 'x2'))",
];

/** Tables with columns, defaults, constraints and indexes of all sorts, and views of them. */
export class RandomTables {
  readonly #random: SimRandom;
  readonly #expressions: RandomExpressions;

  constructor(random: SimRandom, expressions: RandomExpressions) {
    this.#random = random;
    this.#expressions = expressions;
  }

  create(number: number, others: readonly Table[]): { table: Table; statements: string[] } {
    const random = this.#random;
    const name = `t${number}`;
    const columns: TableColumn[] = [{ name: "id", kind: "int", isGenerated: false, isFixed: true }];
    const parts = [
      random.pick(["id int PRIMARY KEY", "id int PRIMARY KEY", "id bigint PRIMARY KEY"]),
    ];
    const keys = ["id"];
    const count = 3 + random.integer(5);
    for (let at = 0; at < count; at++) {
      const kind = random.pick(columnKinds);
      const type = random.pick(kindFacts[kind].columnTypes);
      const isOfDomain = type.startsWith("short_") || type.startsWith("small_");
      const column = { name: `c${at}`, kind, isGenerated: false, isFixed: false, isOfDomain };
      parts.push(`${column.name} ${type}${this.#extras(kind)}`);
      columns.push(column);
    }
    if (random.chance(0.4)) {
      const kind = random.pick(["int", "num", "text", "bool"] as const);
      const value = this.#immutable(columns, kind);
      parts.push(`g ${kindFacts[kind].type} GENERATED ALWAYS AS (${value}) STORED`);
      columns.push({ name: "g", kind, isGenerated: true, isFixed: true });
    }
    if (random.chance(0.5)) {
      const column = random.pick(columns.filter(({ kind }) => kind !== "jsonb"));
      if (column.name !== "id") {
        parts.push(`UNIQUE (${column.name}, id)`);
        keys.push(`${column.name}, id`);
      }
    }
    if (random.chance(0.3)) parts.push(`CHECK (${this.#immutable(columns, "bool")})`);
    const parent = [...others, { name }][random.integer(others.length + 1)];
    if (parent !== undefined && random.chance(0.7)) {
      const onDelete = random.pick(actions);
      const onUpdate = random.pick(actions);
      parts.push(`ref int REFERENCES ${parent.name} ON DELETE ${onDelete} ON UPDATE ${onUpdate}`);
      columns.push({ name: "ref", kind: "int", isGenerated: false, isFixed: true });
    }
    const table = { name, columns, keys };
    const statements = [`CREATE TABLE ${name} (${parts.join(", ")})`];
    for (let index = random.integer(4); index > 0; index--) statements.push(this.index(table));
    return { table, statements };
  }

  index(table: Table): string {
    const random = this.#random;
    const { columns, name } = table;
    const arrays = columns.filter(({ kind }) => ["jsonb", "ints", "texts"].includes(kind));
    if (arrays.length > 0 && random.chance(0.4)) {
      return `CREATE INDEX ON ${name} USING gin (${random.pick(arrays).name})`;
    }
    const item = () => {
      const column = random.pick(columns);
      const key = random.chance(0.25)
        ? `(${this.#immutable(columns, random.pick(["int", "text", "num"]))})`
        : column.name;
      return key + random.pick(["", "", " DESC", " NULLS FIRST", " DESC NULLS LAST"]);
    };
    const items = random.chance(0.5) ? [item()] : [item(), item()];
    // No index of ours has a column twice.
    if (
      items.length > 1 &&
      columns.some(({ name: column }) => items.every((one) => one.includes(column)))
    )
      items.pop();
    const where = random.chance(0.3) ? ` WHERE ${this.#immutable(columns, "bool")}` : "";
    const include = random.chance(0.1) && !items.join().includes("id") ? " INCLUDE (id)" : "";
    return `CREATE INDEX ON ${name} (${items.join(", ")})${include}${where}`;
  }

  #extras(kind: Kind): string {
    const random = this.#random;
    const expressions = this.#expressions;
    if (random.chance(0.25)) {
      const value = random.chance(0.6) ? expressions.literal(kind) : expressions.assigned([], kind);
      return ` DEFAULT ${value}`;
    }
    if (random.chance(0.1)) return ` NOT NULL DEFAULT '${random.pick(kindFacts[kind].literals)}'`;
    return "";
  }

  /** What a generated column or an index may hold. */
  #immutable(columns: readonly TableColumn[], kind: Kind): string {
    const random = this.#random;
    const scope = columns.filter(
      ({ isGenerated, isOfDomain }) => !isGenerated && isOfDomain !== true,
    );
    // A text alone has no collation in such places.
    if (!scope.some((column) => column.kind === "text"))
      return kind === "bool" ? "id > -40" : `id::${kindFacts[kind].type}`;
    const column = (wanted: Kind) => this.#expressions.column(scope, wanted);
    const makers: Partial<Record<Kind, readonly (() => string)[]>> = {
      int: [
        () => `${column("int")} + 1`,
        () => `length(${column("text")})`,
        () => `${column("int")} * ${column("int")}`,
        () => `coalesce(${column("int")}, 0)`,
      ],
      num: [() => `round(${column("num")}, 1)`, () => `${column("num")} * ${column("int")}`],
      text: [() => `lower(${column("text")})`, () => `${column("text")} || 'x'`],
      bool: [
        () => `${column("int")} > -40`,
        () => `${column("text")} IS NOT NULL`,
        () => `${column("int")} IS DISTINCT FROM 3`,
        () => `length(${column("text")}) < 20`,
        () => `${column("int")} NOT IN (3, 4 + 4)`,
        () => `left(${column("text")}, 1) <> ALL (ARRAY['q', 'z'])`,
        () => `${column("num")} >= 0 OR ${column("bool")}`,
      ],
    };
    return random.pick(makers[kind] ?? [() => column(kind)])();
  }
}
