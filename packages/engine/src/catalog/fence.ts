import { assert } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { ColumnDescriptor, TableDescriptor } from "./descriptor.ts";
import type { ObjectChange } from "./object-change.ts";
import { fenceKey, tableKey } from "./record.ts";

/*
 * A transaction that has written rows by one version of a table may commit under a later one, unless a fence says otherwise
 * (decision 18). The fence of a version is the removal of a key that never has a value. It fails all who have written by that
 * version or an earlier one.
 *
 * Such a writer has only changed rows that nobody has written since a snapshot with its version. So it overwrites no value of a
 * new column, and leaves no entry of a new index behind.
 *
 * A new foreign key concerns only those writers of its parent who take keys away. They have a fence of their own, behind those of
 * all versions. Earlier releases watch it with the others.
 */

/**
 * Whose rows may be wrong under a changed table: those of `all` writers, of those by an `earlier` version than the one before, of
 * the `removers` of keys, or of `none`.
 */
type OutdatedWriters = "all" | "earlier" | "removers" | "none";

/** Above any version that a table gets. */
const removersVersion = 2 ** 48;

/**
 * One of a transaction's own changes. A table's has its verdict from the time when it is made: a commit cannot pause, and may follow
 * thousands of them. Without one, all writers are outdated.
 */
export type OwnChange = ObjectChange & { readonly outdates?: OutdatedWriters | undefined };

/** Kept, because each block that writes asks for those of its tables. */
const spans = new WeakMap<TableDescriptor, Span>();

/** What has to stay unchanged for who has written by this version. */
export function fencesOf(table: TableDescriptor): Span {
  let span = spans.get(table);
  if (span === undefined) {
    span = { start: fenceKey(table.id, table.version), end: fenceKey(table.id, removersVersion) };
    spans.set(table, span);
  }
  return span;
}

/** What has to stay unchanged besides, for who may have deleted a row or changed a unique key. */
export function removersFenceOf(table: TableDescriptor): Span {
  const start = fencesOf(table).end;
  assert(start !== undefined, "the fences of a table have an end");
  return { start, end: keyAfter(start) };
}

/** The keys that a transaction with these changes, in their order, has to remove. */
export function fencesFor(
  changes: readonly OwnChange[],
  backfilled: ReadonlySet<number> | undefined,
): readonly Uint8Array[] {
  /** Undefined for a new table. */
  const committed = new Map<number, number | undefined>();
  const fenced = new Map<number, number>();
  const referred = new Set<number>();
  for (const change of changes) {
    if (change.kind !== "table") continue;
    const { id, before } = change;
    if (!committed.has(id)) committed.set(id, before?.version);
    const version = committed.get(id);
    if (version === undefined || fenced.get(id) === version) continue;
    const writers = outdatedBy(change, backfilled);
    if (writers === "removers") referred.add(id);
    else if (writers !== "none") fenced.set(id, writers === "all" ? version : version - 1);
  }
  return [
    ...[...fenced].map(([id, version]) => fenceKey(id, version)),
    ...[...referred].map((id) => fenceKey(id, removersVersion)),
  ];
}

/** By table, whom these changes fail among the blocks that go by its present version. */
export function failedWriters(
  changes: readonly OwnChange[],
  backfilled: ReadonlySet<number> | undefined,
): ReadonlyMap<number, "all" | "removers"> {
  const failed = new Map<number, "all" | "removers">();
  for (const change of changes) {
    if (change.kind !== "table" || failed.get(change.id) === "all") continue;
    const writers = outdatedBy(change, backfilled);
    if (writers === "all" || writers === "removers") failed.set(change.id, writers);
  }
  return failed;
}

/** Rows of others would miss a backfill. */
function outdatedBy(
  { id, outdates = "all" }: OwnChange,
  backfilled: ReadonlySet<number> | undefined,
): NonNullable<OwnChange["outdates"]> {
  return backfilled?.has(id) === true ? "all" : outdates;
}

/** A transaction may change a wide table once for each of its columns. Only what differs is worth comparing then. */
function withoutSharedParts(
  before: TableDescriptor,
  after: TableDescriptor,
): readonly [TableDescriptor, TableDescriptor] {
  const own = (table: TableDescriptor, other: TableDescriptor): TableDescriptor => ({
    ...table,
    columns: withoutSharedEnds(table.columns, other.columns),
    secondaryIndexes: withoutSharedEnds(table.secondaryIndexes, other.secondaryIndexes),
    checks: withoutSharedEnds(table.checks, other.checks),
  });
  return [own(before, after), own(after, before)];
}

function withoutSharedEnds<Item>(items: readonly Item[], others: readonly Item[]): readonly Item[] {
  const sharedMax = Math.min(items.length, others.length);
  let [head, tail] = [0, 0];
  while (head < sharedMax && items[head] === others[head]) head++;
  while (head + tail < sharedMax && items.at(-1 - tail) === others.at(-1 - tail)) tail++;
  return items.slice(head, items.length - tail);
}

/** Whatever is not known to be harmless concerns all, and so does a new version without a difference, which has no other purpose. */
export function outdatedWriters(from: TableDescriptor, to: TableDescriptor): OutdatedWriters {
  const [before, after] = withoutSharedParts(from, to);
  const changed = { ...after, version: before.version };
  if (before.successor !== undefined || isSame(before, changed)) return "all";
  if (isSame(before, withoutHarmless(changed, before))) return "none";
  // The writers of `before` heed what a job has finished, and earlier ones might not.
  return isSame(withoutMarks(before), withoutMarks(changed)) ? "earlier" : "all";
}

/**
 * Takes back new comments, dropped defaults and NOT NULL, and new columns that rows without them have right. So it does with indexes and
 * constraints that a job will see to, since that sets a fence before it reads.
 *
 * A new name or default is not harmless: the next step of a migration counts on all uncommitted rows to have gone by it.
 */
function withoutHarmless(after: TableDescriptor, before: TableDescriptor): TableDescriptor {
  const { comment, partComments, nextColumnId, nextIndexId } = before;
  const oids = new Set([...before.secondaryIndexes, ...before.checks].map(({ oid }) => oid));
  const oldColumns = new Map(before.columns.map((column) => [column.id, column]));
  const columns = after.columns.flatMap((column) => {
    const old = oldColumns.get(column.id);
    if (old === undefined) return needsNoValue(column) ? [] : [column];
    const allowsNulls = !column.notNull || column.isCheckingNulls === true;
    const { notNull, isCheckingNulls } = allowsNulls ? old : column;
    const defaultSql = column.defaultSql ?? old.defaultSql;
    return [{ ...column, notNull, isCheckingNulls, defaultSql, comment: old.comment }];
  });
  return {
    ...after,
    comment,
    partComments,
    nextColumnId,
    nextIndexId,
    columns,
    secondaryIndexes: after.secondaryIndexes.filter((one) => oids.has(one.oid) || !one.isBuilding),
    checks: after.checks.filter((one) => oids.has(one.oid) || !one.isChecking),
  };
}

function needsNoValue(column: ColumnDescriptor): boolean {
  if (column.hidden || column.generated !== undefined || column.domain !== undefined) return false;
  return column.missingValue !== undefined || (!column.notNull && column.defaultSql === undefined);
}

/** As if all rows were known to fit its indexes and constraints. */
function withoutMarks(table: TableDescriptor): TableDescriptor {
  const { columns, secondaryIndexes, checks, foreignKeys } = table;
  return {
    ...table,
    columns: columns.map((one) => ({ ...one, isCheckingNulls: undefined })),
    secondaryIndexes: secondaryIndexes.map((one) => ({ ...one, isBuilding: undefined })),
    checks: checks.map((one) => ({ ...one, isChecking: undefined, validated: undefined })),
    foreignKeys: foreignKeys?.map((one) => ({ ...one, isChecking: undefined, validated: true })),
  };
}

function isSame(one: TableDescriptor, other: TableDescriptor): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Kept, because each transaction that writes asks for those of its tables, and of the tables that they refer to. */
const recordSpans = new WeakMap<TableDescriptor, Span>();

export function recordSpanOf(table: TableDescriptor): Span {
  let span = recordSpans.get(table);
  if (span === undefined) {
    const key = tableKey(table.id);
    span = { start: key, end: keyAfter(key) };
    recordSpans.set(table, span);
  }
  return span;
}
