import "server-only";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { PGlite } from "@electric-sql/pglite";
import { drizzle as drizzleNodePostgres } from "drizzle-orm/node-postgres";
import { migrate as migrateNodePostgres } from "drizzle-orm/node-postgres/migrator";
import type { PgDatabase, PgQueryResultHKT } from "drizzle-orm/pg-core";
import { drizzle as drizzlePglite } from "drizzle-orm/pglite";
import { migrate as migratePglite } from "drizzle-orm/pglite/migrator";
import { Client, Pool, type ClientConfig } from "pg";
import { logLine } from "../log.ts";
import { AccountsCopy } from "./accounts-copy.ts";
import { openEmbeddedStore, tidy } from "./embedded-store.ts";
import { lockFolder } from "./folder-lock.ts";
import * as schema from "./schema.ts";
import { convertOldStore } from "./store-conversion.ts";

const connectTimeoutMs = 5_000;
const queryTimeoutMs = 15_000;
const migrationWaitMs = 60_000;
const tidyIntervalMs = 5 * 60_000;
/** The store answers nobody meanwhile, and an upgrade may be waiting for a console that starts again. */
const firstTidyMs = 30_000;
/** "holo" in ASCII: any number that other users of the database do not take. */
const migrationLock = 0x686f6c6f;

export type Database = PgDatabase<PgQueryResultHKT, typeof schema>;

/** The console's own store. It stands outside the cluster, so it works while the cluster does not. */
export interface Store {
  readonly database: Database;
  readonly kind: "embedded" | "postgresql";
  close(): Promise<void>;
}

/**
 * Opens the store and brings it to the present schema: PostgreSQL when a URL is given, else an
 * embedded one in the data folder. Throws one line when another console has the folder open.
 */
export async function openStore(options: {
  readonly dataFolder: string;
  readonly databaseUrl: string | undefined;
  /** Found beside the console when not given. */
  readonly migrationsFolder?: string;
}): Promise<Store> {
  const { dataFolder, databaseUrl } = options;
  const migrationsFolder = options.migrationsFolder ?? findMigrations();
  return databaseUrl === undefined
    ? await openEmbedded(dataFolder, migrationsFolder)
    : await openPostgres(databaseUrl, migrationsFolder);
}

async function openEmbedded(dataFolder: string, migrationsFolder: string): Promise<Store> {
  mkdirSync(dataFolder, { recursive: true, mode: 0o700 });
  const release = lockFolder(dataFolder);
  try {
    await convertOldStore(dataFolder, migrationsFolder, logLine);
    const client = await openEmbeddedStore(dataFolder, logLine);
    const database = drizzlePglite(client, { schema });
    await migratePglite(database, { migrationsFolder });
    const accounts = new AccountsCopy(dataFolder);
    await restoreAccounts(accounts, client);
    const keep = async () => {
      try {
        await accounts.save(client);
        await tidy(client);
      } catch (error) {
        logLine(`console store: not tidied: ${String(error)}`);
      }
    };
    const first = setTimeout(() => void keep(), firstTidyMs);
    const tidying = setInterval(() => void keep(), tidyIntervalMs);
    return {
      database,
      kind: "embedded",
      close: async () => {
        clearTimeout(first);
        clearInterval(tidying);
        await keep();
        await client.close();
        release();
      },
    };
  } catch (error) {
    release();
    throw error;
  }
}

async function restoreAccounts(accounts: AccountsCopy, store: PGlite): Promise<void> {
  try {
    if (await accounts.restore(store)) {
      logLine("The new store has the accounts of the one before; people sign in again as they did");
    }
  } catch (error) {
    logLine(
      `The new store has no accounts, so the next visitor creates the first: ${String(error)}`,
    );
  }
}

async function openPostgres(databaseUrl: string, migrationsFolder: string): Promise<Store> {
  const connection = {
    connectionString: databaseUrl,
    connectionTimeoutMillis: connectTimeoutMs,
    keepAlive: true,
  };
  try {
    await migrateAlone(connection, migrationsFolder);
  } catch (error) {
    throw new Error(`The console cannot start: DATABASE_URL: ${reasonOf(error)}`, { cause: error });
  }
  // Behind a dead network a question would wait as long as the system tries to send it.
  const pool = new Pool({ ...connection, max: 4, query_timeout: queryTimeoutMs });
  // An idle connection that the server ends says so here; the pool opens another when one is asked for.
  pool.on("error", (error) => {
    logLine(`console store: an idle connection ended: ${error.message}`);
  });
  return {
    database: drizzleNodePostgres(pool, { schema }),
    kind: "postgresql",
    close: () => pool.end(),
  };
}

/** Consoles that start together on one database take turns: a migration that both begin fails in one. */
async function migrateAlone(connection: ClientConfig, migrationsFolder: string): Promise<void> {
  const turn = new Client(connection);
  const worker = new Client(connection);
  // A connection that ends between two questions fails the next one.
  for (const client of [turn, worker]) client.on("error", () => undefined);
  try {
    await turn.connect();
    await worker.connect();
    // Ends with the transaction, and that with the connection, also behind a pooler.
    await turn.query(`BEGIN; SET LOCAL lock_timeout = ${migrationWaitMs}`);
    await turn.query("SELECT pg_advisory_xact_lock($1)", [migrationLock]);
    await migrateNodePostgres(drizzleNodePostgres(worker, { schema }), { migrationsFolder });
    await turn.query("COMMIT");
  } finally {
    // Not waited for: a server that does not answer would not answer this either.
    for (const client of [turn, worker]) void client.end();
  }
}

/** Where several addresses refused, the error that holds them all has a code and no words. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.message === "" && "code" in error ? String(error.code) : error.message;
}

/** The console is started in its own folder or in the repository's. */
function findMigrations(): string {
  const candidates = ["drizzle", join("apps", "console", "drizzle")].map((path) =>
    join(/* turbopackIgnore: true */ process.cwd(), path),
  );
  const found = candidates.find((path) => existsSync(join(path, "meta", "_journal.json")));
  if (found === undefined) {
    throw new Error(`The console's migrations are not in ${candidates.join(" or ")}`);
  }
  return found;
}
