import { isSqlError, SqlError } from "#base/errors.ts";
import { firstDatabase, type DatabaseDescriptor } from "#catalog/database.ts";
import { versionKey } from "#catalog/record.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { BeginOptions } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { SqlEngine } from "./engine.ts";

/** How long a new session of the first database waits for the catalog. A node that has never read it outwaits a failover. */
const patienceMs = { withCopy: 500, withoutCopy: 5_000 };

/** The database that a client connects to. Throws 3D000 when there is none, 55000 or 53300 when nobody may connect to it now. */
export async function enterDatabase(
  engine: SqlEngine,
  name: string,
  countSessions: () => number,
): Promise<DatabaseDescriptor> {
  if (name === firstDatabase.name) return enterFirst(engine);
  const { databases } = await readCatalog(engine);
  const database = databases.find((one) => one.name === name);
  // Releases of before, which may still serve the cluster, know one database.
  if (database === undefined || engine.knobs.clusterVersion < 3) {
    // Some tools connect there to make their own database.
    const hint = name === "template1" ? 'Connect to "postgres" instead.' : undefined;
    throw new SqlError("invalid_catalog_name", `database "${name}" does not exist`, { hint });
  }
  if (database.isOpen === false) {
    throw new SqlError(
      "object_not_in_prerequisite_state",
      `database "${name}" is not currently accepting connections`,
    );
  }
  if (countSessions() < (database.connectionsMax ?? Infinity)) return database;
  throw new SqlError("too_many_connections", `too many connections for database "${name}"`);
}

/** Operators need it most when the catalog's range has no majority. Its settings are then those that this node has last seen. */
async function enterFirst(engine: SqlEngine): Promise<DatabaseDescriptor> {
  const { runtime, kv, catalogStore, knobs } = engine;
  if (knobs.clusterVersion < 8) return firstDatabase;
  const asOf = kv.newestWithoutMajority(versionKey);
  const patience = new AbortController();
  const waitMs = catalogStore.latest.version === 0 ? patienceMs.withoutCopy : patienceMs.withCopy;
  const cancel = runtime.clock.after(waitMs, () => {
    patience.abort(new SqlError("cannot_connect_now", "the catalog does not answer"));
  });
  let catalog: CatalogSnapshot;
  try {
    catalog = await readCatalog(engine, { signal: patience.signal, asOf });
    // The node may have seen a later one than its replica is sure of.
    if (asOf !== undefined) catalog = catalogStore.latest;
  } catch (error) {
    if (!isSqlError(error)) throw error;
    catalog = catalogStore.latest;
  } finally {
    cancel();
  }
  return catalog.databases.find(({ id }) => id === firstDatabase.id) ?? firstDatabase;
}

async function readCatalog(
  { runtime, kv, catalogStore }: SqlEngine,
  options: Pick<BeginOptions, "signal" | "asOf"> = {},
): Promise<CatalogSnapshot> {
  const { result } = await retryTransaction(
    runtime,
    kv,
    (transaction) => catalogStore.at(transaction),
    { isolation: "readCommitted", label: "connect", ...options },
  );
  return result;
}
