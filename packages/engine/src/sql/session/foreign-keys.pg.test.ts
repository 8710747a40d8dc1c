import * as fs from "node:fs";
import { expect, test } from "vitest";
import { keyLayouts, withKeyLayout } from "#testing/hash-keys.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { RandomReferences } from "#testing/random-references.ts";
import { sampled } from "#testing/sampled.ts";
import { difference, holoFusion, postgres } from "#testing/told-to-clients.ts";

const folder = new URL("./testdata/foreign-keys/", import.meta.url);
const cases = fs
  .readdirSync(folder)
  .flatMap((file, at) => sampled(keyLayouts, at).map((layout) => [file, layout] as const));

test.skipIf(oracleUrl === undefined).for(cases)(
  "%s: clients are told the same as by PostgreSQL, keys %s",
  { timeout: 60_000 },
  async ([file, layout]) => {
    const schema = `holo_keys_${file.replace(/\W.*/, "")}_${layout === "USING HASH" ? "hash" : ""}`;
    const oracle = await postgres(schema);
    const subject = await holoFusion(schema);
    try {
      const differences: string[] = [];
      const script = fs.readFileSync(new URL(file, folder), "utf8").replaceAll(/^--.*$/gm, "");
      for (const part of script.split(/;[ \t]*\n/)) {
        const text = part.trim();
        if (text === "") continue;
        const found = await difference([oracle, subject], text, withKeyLayout(text, layout));
        if (found !== undefined) differences.push(found);
      }
      expect(differences.join("\n\n")).toBe("");
    } finally {
      await oracle.close();
      await subject.close();
    }
  },
);

test.skipIf(oracleUrl === undefined)(
  "many parents that one table refers to twice are deleted as by PostgreSQL",
  async () => {
    const sides = [await postgres("holo_twice"), await holoFusion("holo_twice")] as const;
    const actions = ["NO ACTION", "CASCADE", "SET NULL"];
    const tables = actions.flatMap((a) =>
      actions.flatMap((b) =>
        ["", ", CHECK (a IS NOT NULL OR b IS NOT NULL)"].map(
          (check) =>
            `(a int REFERENCES p ON DELETE ${a}, b int REFERENCES p ON DELETE ${b} ${check})`,
        ),
      ),
    );
    // The second reference is to a parent that stays, or goes before, with or after that of the first.
    const statements = tables.flatMap((columns) => [
      `CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c ${columns}; INSERT INTO p SELECT generate_series(0, 40)`,
      ...["g + 20", "g - 1", "g", "g + 1"].flatMap((b) => [
        `BEGIN; INSERT INTO c SELECT g, ${b} FROM generate_series(1, 20) g`,
        "DELETE FROM p WHERE id < 15",
        "SELECT * FROM c ORDER BY a, b",
        "ROLLBACK",
      ]),
      "DROP TABLE c, p",
    ]);
    try {
      for (const text of statements) expect(await difference(sides, text)).toBeUndefined();
    } finally {
      await Promise.all(sides.map((side) => side.close()));
    }
  },
);

const randomRuns = [
  ...sampled([1, 2, 3, 4, 5, 6]).map((seed) => ({ seed, movesRows: false })),
  ...[26, 34, 63].map((seed) => ({ seed, movesRows: true })),
];

test.skipIf(oracleUrl === undefined).for(randomRuns)(
  "random references of seed $seed end as with PostgreSQL",
  { timeout: 60_000 },
  async ({ seed, movesRows }) => {
    const schema = `holo_references_${seed}`;
    const sides = [await postgres(schema), await holoFusion(schema)] as const;
    const statements = new RandomReferences(seed, { movesRows });
    const log: string[] = [];
    const compare = async (text: string) => {
      if (text !== statements.state) log.push(text);
      const found = await difference(sides, text);
      if (found !== undefined) throw new Error(`${log.join(";\n")}\n\n${found}`);
    };
    try {
      for (const text of statements.setup()) await compare(text);
      for (let count = 0; count < 300; count++) {
        await compare(statements.next());
        await compare(statements.state);
      }
    } finally {
      await Promise.all(sides.map((side) => side.close()));
    }
  },
);
