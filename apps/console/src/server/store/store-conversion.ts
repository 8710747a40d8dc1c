/** PostgreSQL opens only the files of its own major version, so the rows of an older store are copied into a new one. */
import "server-only";
import { chmodSync, cpSync, existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { PGlite } from "@electric-sql/pglite";
import { readMigrationFiles } from "drizzle-orm/migrator";
import { syncFile } from "./durable-files.ts";
import {
  failureOf,
  makeStore,
  nameAside,
  openFolder,
  reasonIn,
  UnreadableStore,
} from "./embedded-store.ts";

const oldVersion = "18";
const migrationsTable = "drizzle.__drizzle_migrations";

/** Everything in a store that its migrations do not make. */
interface Contents {
  /** Drizzle names a migration by the time at which it was written. A store without any has 0. */
  readonly lastMigrationMs: number;
  /** The rows are in COPY's text format, and absent where there are none. */
  readonly tables: readonly { readonly name: string; readonly rows: Blob | undefined }[];
  readonly sequences: readonly { readonly name: string; readonly value: string }[];
}

/**
 * Converts the store of a data folder if PostgreSQL 18 wrote it. The old store is kept unchanged under another name,
 * for going back. A conversion that was cut short at any point is finished or done again by the next call.
 */
export async function convertOldStore(
  dataFolder: string,
  migrationsFolder: string,
  log: (line: string) => void,
): Promise<void> {
  const folder = join(dataFolder, "store");
  const converted = `${folder}-converted`;
  // The old store leaves its place only when the converted one is whole and on the disk.
  if (!existsSync(folder) && existsSync(converted)) rename(converted, folder);
  const versionFile = join(folder, "PG_VERSION");
  if (!existsSync(versionFile) || readFileSync(versionFile, "utf8").trim() !== oldVersion) return;

  // The first release left it readable for everybody, and it keeps its sessions and hashes of passwords.
  chmodSync(folder, 0o700);
  let contents: Contents;
  try {
    contents = await readOldStore(folder);
  } catch (error) {
    if (!(error instanceof UnreadableStore)) throw error;
    // It stays in place, where it is treated like any store that does not open.
    log(`The console's store of PostgreSQL ${oldVersion} cannot be converted: ${error.message}`);
    return;
  }
  const unfinished = `${folder}-converting`;
  await makeStore(unfinished);
  const store = await openFolder(unfinished, log);
  try {
    await write(store, contents, migrationsFolder);
  } finally {
    await store.close();
  }
  rmSync(converted, { recursive: true, force: true });
  rename(unfinished, converted);
  const kept = nameAside(folder, `postgresql-${oldVersion}`);
  rename(folder, kept);
  rename(converted, folder);
  log(`The console's store was converted. The one that earlier releases open is kept as ${kept}`);
}

function rename(from: string, to: string): void {
  renameSync(from, to);
  syncFile(join(to, ".."));
}

/** It reads a copy, because PostgreSQL writes to every store that it opens. */
async function readOldStore(folder: string): Promise<Contents> {
  const { PGlite: OldPGlite } = await import("pglite-18");
  const copy = `${folder}-copy`;
  let reason: string | undefined;
  rmSync(copy, { recursive: true, force: true });
  try {
    cpSync(folder, copy, { recursive: true });
    const store = await OldPGlite.create({
      dataDir: copy,
      onStderr: (text: string) => {
        reason ??= reasonIn(text);
        return true;
      },
      onStdout: () => true,
    });
    try {
      return await read(store);
    } finally {
      await store.close();
    }
  } catch (error) {
    // A damaged page does not end PostgreSQL; it fails the statement that reads it.
    if (error instanceof Error && "severity" in error) reason ??= error.message;
    throw reason === undefined ? error : failureOf(reason);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

async function read(store: Pick<PGlite, "query">): Promise<Contents> {
  const { rows: names } = await store.query<{ name: string }>(
    "SELECT format('%I.%I', schemaname, tablename) AS name FROM pg_tables WHERE schemaname IN ('public', 'drizzle')",
  );
  const tables = await Array.fromAsync(names, async ({ name }) => {
    const { blob } = await store.query(`COPY ${name} TO '/dev/blob'`);
    return { name, rows: blob };
  });
  const { rows: sequences } = await store.query<{ name: string; value: string }>(
    `SELECT format('%I.%I', schemaname, sequencename) AS name, last_value::text AS value
     FROM pg_sequences WHERE last_value IS NOT NULL`,
  );
  if (!names.some(({ name }) => name === migrationsTable)) {
    return { lastMigrationMs: 0, tables, sequences };
  }
  const { rows } = await store.query<{ last: number | null }>(
    `SELECT max(created_at)::float8 AS last FROM ${migrationsTable}`,
  );
  return { lastMigrationMs: rows[0]?.last ?? 0, tables, sequences };
}

/** The new store gets the schema that the old one had, so that later migrations meet the rows as they would have there. */
async function write(store: PGlite, contents: Contents, migrationsFolder: string): Promise<void> {
  const migrations = readMigrationFiles({ migrationsFolder })
    .filter(({ folderMillis }) => folderMillis <= contents.lastMigrationMs)
    .flatMap(({ sql }) => sql);
  await store.transaction(async (transaction) => {
    await transaction.exec(
      [
        "CREATE SCHEMA drizzle",
        `CREATE TABLE ${migrationsTable} (id serial PRIMARY KEY, hash text NOT NULL, created_at bigint)`,
        ...migrations,
        // The old store has checked the foreign keys. Without their triggers the tables can come in any order.
        "SET LOCAL session_replication_role = replica",
        // Migrations insert rows too, which the old store has as well.
        ...contents.tables.map(({ name }) => `DELETE FROM ${name}`),
      ].join(";\n"),
    );
    for (const { name, rows } of contents.tables) {
      if (rows === undefined) continue;
      // The store has one connection, and one file for COPY.
      // oxlint-disable-next-line no-await-in-loop
      await transaction.query(`COPY ${name} FROM '/dev/blob'`, [], { blob: rows });
    }
    await transaction.query(
      "SELECT setval(name, value) FROM json_to_recordset($1) AS sequence (name regclass, value bigint)",
      [contents.sequences],
    );
  });
}
