import type { Eventual } from "#base/and-then.ts";
import { tableSpan } from "#base/keys.ts";
import { StaleRows } from "#sql/execute/stale-rows.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import type { KeyEvent } from "./key-changes.ts";
import type { Reference } from "./reference.ts";
import { watchTables } from "./watch-tables.ts";

/** Keys that are asked for in one go. More than that are only locked in a transaction that locks what it writes. */
const keysMax = 1_000;
/** Each takes memory until the commit. Beyond them, any change of the parent fails it. */
const keptKeysMax = 1_000_000;
/** More keys are cheaper to ask for together. */
const keysNowMax = 8;
const kept = { strength: "keyShare", onlyExistence: true } as const;
const keptNow = { conflict: "skip", ...kept } as const;
const tentative = { isTentative: true } as const;

/**
 * The short way for a statement that has only made a few rows refer to others: true if all their parents could be locked without
 * waiting for others, as `findMissing` would. False: the events are still to be handled, and some of the parents may be locked.
 */
export function keepFewParents(run: StatementRun, events: readonly KeyEvent[]): Eventual<boolean> {
  const { transaction, catalog, writes } = run;
  if (events.length > keysNowMax || run.bulk?.isStreaming === true) return false;
  if (!catalog.isVerified) return false;
  for (const event of events) {
    if (event.kind !== "child" || event.parentKey === undefined) return false;
    if (run.deferredKeys.isDeferred(event)) return false;
    const { parentKey } = event;
    if (writes.has(parentKey) || transaction.ownWrite(parentKey.key) !== undefined) return false;
  }
  let elsewhere: Map<string, Uint8Array> | undefined;
  for (const event of events) {
    if (event.kind !== "child" || event.parentKey === undefined) return false;
    const { key, name } = event.parentKey;
    if (event.reference.isToEntries && !lockRowNow(run, event.reference, key)) return false;
    const locked = transaction.lockNow(key, keptNow);
    if (locked === undefined) (elsewhere ??= new Map()).set(name, key);
    else if (locked.values[0] === undefined) return false;
  }
  if (elsewhere === undefined) return watchKept(run, events);
  if (run.hasManyLocks) return false;
  // Parents in one range share a round trip, whatever their tables.
  const timeoutMs = run.lockTimeoutMs;
  const locking = transaction.lock([...elsewhere.values()], { ...keptNow, timeoutMs });
  return run.pacer.place.releaseWhile("lock", locking).then(({ values, isStale }) => {
    if (isStale) throw new StaleRows();
    return !values.includes(undefined) && watchKept(run, events);
  });
}

/** As `lockRows`, if that needs no waiting. */
function lockRowNow(run: StatementRun, reference: Reference, key: Uint8Array): boolean {
  const entry = run.getNow(key, tentative)?.[0];
  if (entry === undefined) return false;
  return run.transaction.lockNow(reference.rowKeyOfEntry(entry), keptNow) !== undefined;
}

/**
 * Locks the rows behind entries of a unique index, so that FOR UPDATE and children keep each other out. That comes before the locks of
 * the entries: whoever holds a row may go on to remove its entry, and must not have to wait for those who wait for the row.
 */
async function lockRows(
  run: StatementRun,
  reference: Reference,
  keys: readonly Uint8Array[],
): Promise<void> {
  const entries = await run.getMany(keys, tentative);
  const rows = entries.flatMap((entry) => (entry ? [reference.rowKeyOfEntry(entry)] : []));
  if (rows.length === 0) return;
  await run.lock(rows, { conflict: "wait", table: reference.parent, ...kept });
}

/** After the locks: a statement that has waited for a change of a parent's table starts again, and goes by the new version. */
function watchKept(run: StatementRun, events: readonly KeyEvent[]): true {
  watchTables(run, events);
  return true;
}

/**
 * Of keys of the parent, those that it does not have; the others it keeps until this transaction has ended.
 *
 * With locks, this transaction and others that would remove them wait for each other. They cost no more than a read. A
 * bulk insert must not wait, so it reads. Either way, the commit checks that they are still there.
 */
export async function findMissing(
  run: StatementRun,
  reference: Reference,
  keys: readonly NamedKey[],
): Promise<ReadonlySet<string>> {
  const missing = new Set<string>();
  const { transaction } = run;
  const { parent } = reference;
  const wanted: NamedKey[] = [];
  for (const key of keys) {
    const isWritten = transaction.ownWrite(key.key);
    if (isWritten === undefined) wanted.push(key);
    else if (!isWritten) missing.add(key.name);
    // The transaction's writes may be on disk.
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause !== undefined) await pause;
  }
  const mayLock = (run.locksWrites || wanted.length <= keysMax) && !run.hasManyLocks;
  const locks = mayLock && run.bulk?.isStreaming !== true;
  const request = { table: parent, ...kept };
  const bytesOf = (some: readonly NamedKey[]) => some.map(({ key }) => key);
  for (let from = 0; from < wanted.length; from += keysMax) {
    if (from > 0) await run.pacer.pace();
    let open = wanted.slice(from, from + keysMax);
    if (locks) {
      if (reference.isToEntries) await lockRows(run, reference, bytesOf(open));
      const { values, skipped } = await run.lock(bytesOf(open), { conflict: "skip", ...request });
      for (const [at, { name }] of open.entries()) {
        if (!skipped.has(at) && values[at] === undefined) missing.add(name);
      }
      open = open.filter((_, at) => skipped.has(at));
      if (open.length === 0) continue;
    }
    const values = await run.getMany(bytesOf(open), { isUnchecked: true, onlyExistence: true });
    const found = open.filter((_, at) => values[at] !== undefined);
    for (const [at, { name }] of open.entries()) if (values[at] === undefined) missing.add(name);
    if (found.length === 0) continue;
    if (!locks) {
      if (transaction.lockCount < keptKeysMax) transaction.keep(bytesOf(found));
      else transaction.watch(tableSpan(parent.id));
      continue;
    }
    // Another transaction is about to remove them. What it has only just inserted is not waited for.
    const left = await run.lock(bytesOf(found), { conflict: "wait", ...request });
    for (const [at, { name }] of found.entries()) {
      if (left.values[at] === undefined) missing.add(name);
    }
  }
  return missing;
}
