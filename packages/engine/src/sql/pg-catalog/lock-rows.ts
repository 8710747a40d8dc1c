import { crc32c } from "#base/crc32c.ts";
import { readAdvisoryLockKey, tableIdOf, type AdvisoryLockId } from "#base/keys.ts";
import { builtinOids } from "#catalog/builtin-objects.ts";
import type { LockRecord } from "#kv/lock-reader.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** What PostgreSQL calls the locks of tuples and tables. */
const modes: Readonly<Record<LockRecord["strength"], string>> = {
  keyShare: "AccessShareLock",
  share: "RowShareLock",
  noKeyUpdate: "ExclusiveLock",
  update: "AccessExclusiveLock",
  table: "AccessExclusiveLock",
  tableShare: "ShareLock",
};

/** Each transaction holds itself; beside that there are locks of rows and tables, in all nodes. */
async function lockRows({ run, snapshot }: RowSource): Promise<readonly NamedRow[]> {
  const rows: NamedRow[] = [];
  const [{ sessions }, { locks }] = await Promise.all([run.readSessions(), run.readLocks()]);
  for (const session of sessions) {
    if (session.transactionStartedAt === undefined) continue;
    const id = virtualTransaction(session.processId);
    rows.push({
      locktype: "virtualxid",
      virtualxid: id,
      virtualtransaction: id,
      pid: session.processId,
      mode: "ExclusiveLock",
      granted: true,
      fastpath: true,
    });
  }
  const databaseIds = new Map(snapshot.databases.map(({ name, id }) => [name, id]));
  const databaseOf = new Map(sessions.map((one) => [one.processId, databaseIds.get(one.database)]));
  const ofTables = new Map<string, NamedRow>();
  for (const lock of locks) {
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause !== undefined) await pause;
    const id = readAdvisoryLockKey(lock.key);
    if (id !== undefined) {
      rows.push(advisoryLock(lock, id));
      continue;
    }
    const relation = tableIdOf(lock.key) ?? null;
    // A job has no session, so its database is known only if it is this one.
    const isHere = relation !== null && snapshot.findRelationById(relation) !== undefined;
    const database = isHere ? snapshot.database.id : (databaseOf.get(lock.owner.processId) ?? null);
    const row = { database, relation, mode: modes[lock.strength], ...holding(lock) };
    if (lock.strength === "table" || lock.strength === "tableShare") {
      // It is taken in each range of the table.
      const key = [lock.owner.processId, relation, lock.strength, lock.isGranted].join();
      ofTables.set(key, { locktype: "relation", ...row });
    } else rows.push(tupleLock(lock, row));
  }
  return [...rows, ...ofTables.values()];
}

/**
 * A key has no place in a table. Page and tuple are digests of it, so that the usual joins of pg_locks with
 * itself find who waits for whom.
 */
function tupleLock({ key }: LockRecord, row: NamedRow): NamedRow {
  const digest = crc32c(key);
  return {
    locktype: "tuple",
    page: digest | 0,
    tuple: crc32c(key, 0, key.length, digest) & 0x7fff,
    ...row,
  };
}

function advisoryLock(
  lock: LockRecord,
  { classId, objectId, isPair, databaseId = builtinOids.database }: AdvisoryLockId,
): NamedRow {
  return {
    locktype: "advisory",
    classid: classId,
    objid: objectId,
    objsubid: isPair ? 2 : 1,
    mode: lock.strength === "share" ? "ShareLock" : "ExclusiveLock",
    database: databaseId,
    ...holding(lock),
  };
}

/** Who has the lock, or waits for it. */
function holding({ owner, isGranted, sinceMs }: LockRecord): NamedRow {
  return {
    virtualtransaction: virtualTransaction(owner.processId),
    pid: owner.processId === 0 ? null : owner.processId,
    granted: isGranted,
    fastpath: false,
    waitstart: isGranted ? null : BigInt(sinceMs) * 1_000n - postgresEpochMicros,
  };
}

function virtualTransaction(processId: number): string {
  return `${processId}/1`;
}

/** By process: `wait_event` of those that wait for an advisory lock or to lock a table. */
export async function lockWaitEvents({
  run,
}: Pick<RowSource, "run">): Promise<ReadonlyMap<number, string>> {
  const events = new Map<number, string>();
  for (const { waiter, key, strength } of (await run.readLocks()).waits) {
    if (readAdvisoryLockKey(key) !== undefined) events.set(waiter.processId, "advisory");
    else if (strength === "table" || strength === "tableShare")
      events.set(waiter.processId, "relation");
  }
  return events;
}

export const lockRelationRows: RelationRows = { pg_locks: lockRows };
