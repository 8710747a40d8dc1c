import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue } from "#kv/api.ts";
import type { Datum } from "#sql/types/datum.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { ParentEvent } from "./key-changes.ts";
import type { Reference } from "./reference.ts";

/** A row that refers to a key which its parent has lost. */
export interface ReferringRow {
  readonly row: Datum[];
  readonly event: ParentEvent;
}

/** Keys whose rows are searched for at the same time. */
const searchesAtOnce = 16;

/** Where rows may be that refer to one of the events' keys, or to any if there is no event. */
interface Place {
  readonly span: Span;
  readonly event: ParentEvent | undefined;
}

/**
 * The rows that refer to lost keys. With `onlyOne`, the search may end at the first event that has any.
 *
 * An index on the constraint's columns leads to them; without one, all rows of the child are read, and others that want
 * to change any of them wait. The commit fails at every isolation level if the spans that were searched have changed by
 * then: another transaction may have added a row that refers to the key.
 */
export async function findReferring(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
  onlyOne: boolean,
): Promise<readonly ReferringRow[]> {
  const { child, childIndex } = reference;
  const byKey = new Map<string, ParentEvent>();
  for (const event of events) {
    if (!byKey.has(event.parentKey.name)) byKey.set(event.parentKey.name, event);
  }
  // The commit finds rows that came after the snapshot, so a change of anything else that was read is no reason to fail.
  if (childIndex === undefined && run.locksWrites) await run.lockTable(child, { mayStay: true });
  const isExact = childIndex?.places.length === reference.childSlots.length;
  const search = { run, reference, byKey, rowsMax: onlyOne && isExact ? 1 : 1_024 };
  const places = placesOf(run, reference, [...byKey.values()]);
  const found: ReferringRow[] = [];
  for (let from = 0; from < places.length; from += searchesAtOnce) {
    const some = places.slice(from, from + searchesAtOnce);
    for (const rows of await Promise.all(some.map((place) => searchPlace(search, place)))) {
      for (const row of rows) found.push(row);
    }
    // Places are in the order of their events.
    if (onlyOne && found.length > 0) break;
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return found;
}

/** Of these names of the parent's keys, those that some row of the child refers to. It reads all rows, and relies on none. */
export async function findStillReferred(
  run: StatementRun,
  reference: Reference,
  names: ReadonlySet<string>,
): Promise<ReadonlySet<string>> {
  const { child } = reference;
  const { rowDecoder } = tableCodec(child);
  const referred = new Set<string>();
  for (
    let left: Span | undefined = indexSpan(child.id, child.primaryIndex.id);
    left !== undefined;
  ) {
    const chunk = await run.scan(left, { rowsMax: run.pacer.batchRows, isUnchecked: true });
    for (const { key, value } of chunk.rows) {
      const name = parentNameOf(rowDecoder.decode(key, value), reference, run);
      if (name !== undefined && names.has(name)) referred.add(name);
    }
    left = chunk.rest;
    await run.pacer.pace();
  }
  return referred;
}

/** Undefined: the row refers to nothing that a parent could have. */
function parentNameOf(
  row: readonly Datum[],
  reference: Reference,
  { context }: StatementRun,
): string | undefined {
  const values = reference.childSlots.map((slot) => row[slot] ?? null);
  return values.includes(null) ? undefined : reference.parentKey(values, context)?.name;
}

interface Search {
  readonly run: StatementRun;
  readonly reference: Reference;
  /** The events by the name of the key that was lost. */
  readonly byKey: ReadonlyMap<string, ParentEvent>;
  readonly rowsMax: number;
}

async function searchPlace(
  { run, reference, byKey, rowsMax }: Search,
  { span, event }: Place,
): Promise<readonly ReferringRow[]> {
  const found: ReferringRow[] = [];
  for (let left: Span | undefined = span; left !== undefined;) {
    const chunk = await run.scan(left, { rowsMax });
    for (const row of await readRows(run, reference, chunk.rows)) {
      const named = byKey.get(parentNameOf(row, reference, run) ?? "");
      if (named === undefined || (event !== undefined && event !== named)) continue;
      run.memory.grow(rowBytes(row));
      found.push({ row, event: named });
    }
    // One row was asked for, and it refers to the key.
    if (rowsMax === 1 && found.length > 0) return found;
    left = chunk.rest;
  }
  run.transaction.watch(span);
  return found;
}

function placesOf(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
): readonly Place[] {
  const { child, childIndex } = reference;
  if (childIndex === undefined) {
    return [{ span: indexSpan(child.id, child.primaryIndex.id), event: undefined }];
  }
  return events.flatMap((event) => {
    const values = reference.childValues(event.values, run.context);
    return values === undefined ? [] : [{ span: reference.childSpan(childIndex, values), event }];
  });
}

/** The rows behind what an index, or the table itself, has returned. */
async function readRows(
  run: StatementRun,
  { child, childIndex }: Reference,
  rows: readonly KeyValue[],
): Promise<readonly Datum[][]> {
  const codec = tableCodec(child);
  const { rowDecoder } = codec;
  if (childIndex === undefined || childIndex.codec.index.isPrimary || rows.length === 0) {
    return rows.map(({ key, value }) => rowDecoder.decode(key, value));
  }
  const keys = rows.map(({ value }) => codec.primaryKeyOfEntry(childIndex.codec, value));
  const values = await run.getMany(keys);
  return keys.flatMap((key, at) => {
    const value = values[at];
    return value === undefined ? [] : [rowDecoder.decode(key, value)];
  });
}
