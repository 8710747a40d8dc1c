import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hash } from "node:crypto";
import { zstdDecompressSync } from "node:zlib";
import type { PGlite } from "@electric-sql/pglite";
import { verifyPassword } from "better-auth/crypto";
import { PGlite as OldPGlite } from "pglite-18";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";

vi.mock("server-only", () => ({}));
const { openFolder } = await import("./embedded-store.ts");
const { convertOldStore } = await import("./store-conversion.ts");
const { openStore } = await import("./store.ts");
const schema = await import("./schema.ts");

const migrationsFolder = join(import.meta.dirname, "../../../drizzle");

/** The console of 9a5605c wrote it and was killed: an admin, two sessions, a refused sign-in and nodes that went away. */
const golden = join(import.meta.dirname, "golden/store-9a5605c.tar.zst");

describe("a store of PostgreSQL 18", { timeout: 300_000 }, () => {
  let root: string;
  /** A data folder after its conversion, and what was logged. */
  let converted: string;
  const log: string[] = [];

  const goldenFolder = () => {
    const folder = mkdtempSync(join(root, "console-"));
    execFileSync("tar", ["-xf", "-", "-C", folder], {
      input: zstdDecompressSync(readFileSync(golden)),
    });
    return folder;
  };
  const convertedFolder = () => {
    const folder = mkdtempSync(join(root, "console-"));
    cpSync(join(converted, "store"), join(folder, "store"), { recursive: true });
    return folder;
  };

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), "holo-conversion-"));
    converted = goldenFolder();
    // These are left by conversions that were cut short.
    for (const name of ["store-copy", "store-converting", "store-converted"]) {
      mkdirSync(join(converted, name));
      writeFileSync(join(converted, name, "PG_VERSION"), "half");
    }
    await convertOldStore(converted, migrationsFolder, (line) => log.push(line));
  }, 300_000);

  afterAll(() => rmSync(root, { recursive: true, force: true }), 60_000);

  test("is converted with every row, index and constraint", async () => {
    const before = await describeStore(await OldPGlite.create(join(goldenFolder(), "store")));
    const folder = join(convertedFolder(), "store");
    expect(await describeStore(await openFolder(folder, () => undefined))).toEqual(before);
    expect(before.rows["public.audit"]).toHaveLength(3);
    expect(before.rows["public.cluster_change"]?.length).toBeGreaterThan(0);
  });

  test("is kept unchanged, for going back", () => {
    const [, kept = "", ...others] = readdirSync(converted).toSorted();
    expect(others).toEqual([]);
    expect(log).toEqual([expect.stringContaining(join(converted, kept))]);
    expect(statSync(join(converted, kept)).mode & 0o777).toBe(0o700);
    expect(hashesOf(join(converted, kept))).toEqual(hashesOf(join(goldenFolder(), "store")));
  });

  test("serves the console, also when the power failed between the last two renames", async () => {
    const dataFolder = convertedFolder();
    renameSync(join(dataFolder, "store"), join(dataFolder, "store-converted"));
    const store = await openStore({ dataFolder, databaseUrl: undefined, migrationsFolder });
    const { database } = store;
    try {
      expect(await database.select().from(schema.user)).toMatchObject([
        { name: 'Zoë "Z" \\N\t東京', email: "admin@example.com", role: "admin" },
      ]);
      const [account] = await database.select().from(schema.account);
      const password = "correct horse battery";
      expect(await verifyPassword({ hash: account?.password ?? "", password })).toBe(true);
      // This table came after 9a5605c.
      expect(await database.select().from(schema.upgradeRun)).toEqual([]);
      const entry = { action: "signIn", actor: "admin@example.com", outcome: "done" } as const;
      const [added] = await database.insert(schema.audit).values(entry).returning();
      expect(added?.id).toBeGreaterThan(3);
    } finally {
      await store.close();
    }
  });

  test("stays as it is when it is damaged, and the log says why", async () => {
    const folder = goldenFolder();
    writeFileSync(join(folder, "store/global/pg_control"), Buffer.alloc(8_192, 1));
    const before = hashesOf(folder);
    const lines: string[] = [];
    await convertOldStore(folder, migrationsFolder, (line) => lines.push(line));
    expect(lines).toEqual([expect.stringMatching(/cannot be converted: \w/)]);
    expect(hashesOf(folder)).toEqual(before);
  });
});

/** It closes the store. */
async function describeStore(store: Pick<PGlite, "query" | "close">) {
  const column = async (text: string) =>
    (await store.query<[string]>(text, [], { rowMode: "array" })).rows.flat().toSorted();
  await store.query("SET TIME ZONE UTC");
  const ours = "IN ('public', 'drizzle')";
  const tables = await column(
    `SELECT schemaname || '.' || tablename FROM pg_tables WHERE schemaname ${ours}`,
  );
  const described = {
    rows: Object.fromEntries(
      await Array.fromAsync(
        tables,
        async (name) => [name, await column(`SELECT t::text FROM ${name} t`)] as const,
      ),
    ),
    indexes: await column(`SELECT indexdef FROM pg_indexes WHERE schemaname ${ours}`),
    constraints: await column(
      `SELECT conname || pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace::regnamespace::text ${ours}`,
    ),
    sequences: await column("SELECT concat(sequencename, ' ', last_value) FROM pg_sequences"),
  };
  await store.close();
  return described;
}

function hashesOf(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => `${path} ${hash("sha1", readFileSync(join(folder, path)))}`)
    .toSorted();
}
