import * as fs from "node:fs";
import { expect, test } from "vitest";
import { tablesSpan } from "#base/keys.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { SqlClient } from "#testing/sql-client.ts";
import { difference, postgresDatabase, sideOfSession } from "#testing/told-to-clients.ts";

const [template, first, second] = ["holo_template", "holo_copy", "holo_copy_of_copy"];

function script(name: string): readonly string[] {
  const text = fs.readFileSync(new URL(`./testdata/templates/${name}`, import.meta.url), "utf8");
  const parts = text.replaceAll(/^--.*$/gm, "").split(/;\n/);
  return parts.map((part) => part.trim()).filter((part) => part !== "");
}

test.skipIf(oracleUrl === undefined)(
  "the copy of a database is as PostgreSQL's, and needs nothing of its template",
  { timeout: 60_000 },
  async () => {
    const [kv, runtime] = [new MemoryKv(), simRuntime(1)];
    const client = await SqlClient.open(kv, runtime);
    const differences: string[] = [];
    const run = async (database: string, texts: readonly string[]): Promise<void> => {
      const oracle = await postgresDatabase(database);
      const subject = sideOfSession(await client.connect(new Map(), undefined, { database }));
      for (const text of texts) {
        const found = await difference([oracle, subject], text);
        if (found !== undefined) differences.push(`${database}: ${found}`);
      }
      await Promise.all([oracle.close(), subject.close()]);
    };
    const drop = async (database: string): Promise<void> => {
      await run("postgres", [`DROP DATABASE ${database}`]);
      await runtime.clock.time.runFor(60_000);
    };
    try {
      await run("postgres", [`CREATE DATABASE ${template}`]);
      // A session's own database may be the template.
      await run(template, [
        ...script("template.sql"),
        `CREATE DATABASE ${first} TEMPLATE ${template}`,
      ]);
      await run("postgres", [
        `ALTER DATABASE ${first} IS_TEMPLATE true`,
        `CREATE DATABASE ${second} TEMPLATE ${first}`,
        `SELECT datistemplate FROM pg_database WHERE datname IN ('${first}', '${second}') ORDER BY 1`,
        `DROP DATABASE ${first}`,
        `ALTER DATABASE ${first} IS_TEMPLATE maybe`,
        `ALTER DATABASE ${first} IS_TEMPLATE false`,
      ]);
      await run(template, script("use.sql"));
      await drop(template);
      await run(second, script("use.sql"));
      await drop(second);
      await run(first, script("use.sql"));
      await drop(first);
      expect(differences.join("\n\n")).toBe("");
      // So the garbage collector has been at work after each drop.
      expect((await kv.begin().scan(tablesSpan)).rows).toEqual([]);
    } finally {
      const oracle = await postgresDatabase("postgres");
      for (const name of [template, first, second]) {
        await oracle.run(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
      }
      await oracle.close();
    }
  },
);
