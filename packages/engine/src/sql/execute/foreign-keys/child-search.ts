import { assert } from "#base/assert.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk } from "#kv/api.ts";
import { batchBytesMax } from "#sql/execute/batch-bytes.ts";
import { decodeFound, type FetchedRows } from "#sql/execute/row-fetcher.ts";
import type { Datum } from "#sql/types/datum.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { KeptBatches } from "#sql/execute/spill/kept-batches.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import { ChildSieve } from "./child-sieve.ts";
import { CloseSpans } from "./close-spans.ts";
import type { ParentEvent } from "./key-changes.ts";
import type { Reference } from "./reference.ts";

/** A row that refers to a key which its parent has lost. */
export interface ReferringRow {
  readonly row: Datum[];
  readonly event: ParentEvent;
}

/** Keys whose rows are searched for at the same time. */
const searchesAtOnce = 16;
/** Rows that an action changes at a time. */
const pieceRows = 1_000;
/** A statement that has waited for one of the rows is undone and run again, and must not then fail for what it has waited for. */
const undoable = { isUndoable: true };

/** Where rows may be that refer to one of the events' keys, or to any if there is no event. */
interface Place {
  readonly span: Span;
  readonly event: ParentEvent | undefined;
}

interface SearchOptions {
  /** The search may end at the first event that has any row. */
  readonly onlyOne?: boolean;
}

/**
 * The rows that refer to lost keys, in the order of their events. No piece is empty. The caller may change the rows of one piece before it asks for the next.
 *
 * An index on the constraint's columns leads to them; without one, all rows of the child are read, and others that want
 * to change any of them wait. The commit fails at every isolation level if the spans that were searched have changed by
 * then: another transaction may have added a row that refers to the key.
 */
export async function* referringRows(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
  { onlyOne = false }: SearchOptions = {},
): AsyncGenerator<readonly ReferringRow[]> {
  const { child, childIndex } = reference;
  const byKey = new Map<string, ParentEvent>();
  const sieve = ChildSieve.of(reference);
  for (const event of events) {
    if (!byKey.has(event.parentKey.name)) byKey.set(event.parentKey.name, event);
    sieve?.want(event.values, run.context);
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause !== undefined) await pause;
  }
  const isWhole = childIndex === undefined || !run.mayWatch(byKey.size);
  // The commit finds rows that came after the snapshot, so a change of anything else that was read is no reason to fail.
  if (isWhole && run.locksWrites) await run.lockForWrites(child);
  const isExact =
    childIndex?.places.length === reference.childSlots.length && !childIndex.endsPadded;
  const search = { run, reference, byKey, sieve, rowsMax: onlyOne && isExact ? 1 : 1_024 };
  const memory = new KeptBytes(run);
  let found: ReferringRow[] = [];
  let hasYielded = false;
  const closeSpans = new CloseSpans(run, byKey.size);
  for (const places of placesOf(run, reference, [...byKey.values()])) {
    const entries = isWhole ? undefined : await closeSpans.read(places.map(({ span }) => span));
    const searches = places.flatMap((place, at) => {
      const rows = entries?.[at];
      if (rows === undefined) return searchChunk(search, place);
      return rows.length === 0 ? [] : readChunk(search, place, { rows, rest: undefined });
    });
    for (let chunk of await Promise.all(searches)) {
      const { span } = chunk.place;
      for (;;) {
        for (const one of chunk.rows) {
          memory.grow(rowBytes(one.row));
          found.push(one);
        }
        if (found.length >= pieceRows || memory.bytes >= batchBytesMax) {
          yield found;
          hasYielded = true;
          found = [];
          memory.release();
        }
        const { rest, place, rows } = chunk;
        if (rest === undefined || (onlyOne && place.event !== undefined && rows.length > 0)) break;
        await run.pacer.pace();
        chunk = await searchChunk(search, { span: rest, event: place.event });
      }
      if (!isWhole && entries === undefined) run.transaction.watch(span, undoable);
    }
    if (onlyOne && (hasYielded || found.length > 0)) break;
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  const index = childIndex?.codec.index ?? child.primaryIndex;
  if (isWhole) run.transaction.watch(indexSpan(child.id, index.id), undoable);
  if (found.length > 0) yield found;
  memory.release();
}

/** As `referringRows`, for a caller whose changes could be found again: all rows are found before it gets the first piece. */
export async function* allReferringRows(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
): AsyncGenerator<readonly ReferringRow[]> {
  const kept = new KeptBatches(run);
  const places = new Map(events.map((event, place) => [event, place]));
  try {
    let count = 0;
    for await (const found of referringRows(run, reference, events)) {
      run.rowLimits.checkFound((count += found.length));
      await kept.add(found.map(({ row, event }) => [...row, places.get(event) ?? 0]));
    }
    for (let at = 0; at < kept.count; at++) {
      yield (await kept.at(at)).map((row) => {
        const event = events[Number(row.at(-1))];
        assert(event !== undefined, "a row has lost its event");
        return { row: row.slice(0, -1), event };
      });
    }
  } finally {
    await kept.close();
  }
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
  readonly sieve: ChildSieve | undefined;
  readonly rowsMax: number;
}

interface FoundChunk {
  readonly place: Place;
  readonly rows: readonly ReferringRow[];
  readonly rest: Span | undefined;
}

async function searchChunk(search: Search, place: Place): Promise<FoundChunk> {
  const { rows, rest } = await search.run.scan(place.span, { rowsMax: search.rowsMax });
  return readChunk(search, place, { rows: search.sieve?.sift(rows) ?? rows, rest });
}

async function readChunk(
  { run, reference, byKey }: Search,
  place: Place,
  chunk: ScanChunk,
): Promise<FoundChunk> {
  const { span, event } = place;
  const rows: ReferringRow[] = [];
  const found = await readRows(run, reference, chunk.rows);
  for (const row of found) {
    if (row === undefined) continue;
    const named = byKey.get(parentNameOf(row, reference, run) ?? "");
    if (named !== undefined && (event === undefined || event === named))
      rows.push({ row, event: named });
  }
  const unread = chunk.rows[found.length];
  return {
    place,
    rows,
    rest: unread === undefined ? chunk.rest : { start: unread.key, end: span.end },
  };
}

/** Some at a time, in the order of their events. */
function* placesOf(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
): Generator<readonly Place[]> {
  const { child, childIndex } = reference;
  if (childIndex === undefined) {
    yield [{ span: indexSpan(child.id, child.primaryIndex.id), event: undefined }];
    return;
  }
  for (let from = 0; from < events.length; from += searchesAtOnce) {
    yield events.slice(from, from + searchesAtOnce).flatMap((event) => {
      const values = reference.childValues(event.values, run.context);
      return values === undefined ? [] : [{ span: reference.childSpan(childIndex, values), event }];
    });
  }
}

/** The rows behind what an index, or the table itself, has returned. Of long rows, only the first ones. */
async function readRows(
  run: StatementRun,
  { child, childIndex }: Reference,
  rows: readonly KeyValue[],
): Promise<FetchedRows> {
  const codec = tableCodec(child);
  const { rowDecoder } = codec;
  if (childIndex === undefined || childIndex.codec.index.isPrimary || rows.length === 0) {
    return rows.map(({ key, value }) => rowDecoder.decode(key, value));
  }
  const keys = rows.map(({ value }) => codec.primaryKeyOfEntry(childIndex.codec, value));
  return decodeFound(rowDecoder, keys, await run.getMany(keys, { mayShorten: true }));
}
