import { equalBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KvClient, ScanChunk, WriteSpool } from "#kv/api.ts";
import type { Clock } from "#runtime/ports.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { garbageKey, garbageSpan, readGarbageKey, spanOfGarbage } from "./record.ts";
import type { GarbageRecord } from "./record.ts";
import { collectStagings, type StagedIds } from "./staging.ts";

/**
 * Keys that one transaction removes. Replicas keep thousands of them as a run, which replaces whole packs. The packs at both of its ends
 * are stored anew row by row, at ten times the cost, so steps are long where no client has to wait behind them.
 */
const stepKeys = { besideClients: 2_048, alone: 16_000 };
/** A step ends early where rows are longer than this on average, since it reads them. */
const rowBytesMax = 512;
/** Rows that are read in one go. */
const chunkRows = 2_048;

/** Every replica takes part in the work, and this node does not see their clients. So it leaves them most of the time. */
const restsMin = 2;
const restMsMax = 1_000;

/** Nobody waits for the removal, so it gives way. */
export interface GarbagePace {
  readonly clock: Clock;
  /** How long this node's clients want it to rest after so much work. */
  restMs(workedMs: number): number;
}

export interface GarbageWork {
  readonly kv: KvClient;
  readonly signal: AbortSignal;
  readonly rest: DroppedRest;
  readonly pace: GarbagePace;
  /** Lets a transaction keep its removals as bytes. They are too few to go to a file. */
  readonly spill?: SpillSpace | undefined;
}

/** What is kept about objects outside the catalog, such as zones and jobs. */
export interface DroppedRest {
  /** The table was dropped. It may be told of one again. */
  forgetTable(tableId: number): Promise<void>;
  /** Called when the span has no rows, and never will have any. */
  emptied(span: Span): void;
  /** Those that jobs will go on with. */
  readonly awaitedStagings?: () => Promise<readonly StagedIds[]>;
}

/**
 * Removes the rows of dropped tables and indexes. DROP only writes a garbage record in its own
 * transaction, however many rows there are; ids are never used again, so the rows left behind are
 * unreachable and may go at leisure, in transactions of bounded size. Any node may do it, and
 * two at once only meet as conflicts. Resolves to the number of keys removed.
 */
export async function collectGarbage(work: GarbageWork): Promise<number> {
  const { kv, signal, rest, pace } = work;
  await collectStagings(kv, signal, rest.awaitedStagings);
  let removed = 0;
  for (;;) {
    const record = await firstRecord(kv, signal);
    if (record === undefined) return removed;
    if (record.indexId === undefined) await rest.forgetTable(record.tableId);
    let left: Span | undefined = spanOfGarbage(record);
    let keysMax = stepKeys.besideClients;
    while (left !== undefined) {
      const startMs = pace.clock.monotonicMs();
      const step = await removeSome(work, record, left, keysMax);
      removed += step.keyCount;
      left = step.left;
      if (step.keyCount === 0) continue;
      const workedMs = pace.clock.monotonicMs() - startMs;
      const wantedMs = pace.restMs(workedMs);
      keysMax = wantedMs > 0 ? stepKeys.besideClients : Math.min(stepKeys.alone, 2 * keysMax);
      await pace.clock.sleep(Math.min(Math.max(wantedMs, workedMs * restsMin), restMsMax), signal);
    }
    rest.emptied(spanOfGarbage(record));
  }
}

async function firstRecord(kv: KvClient, signal: AbortSignal): Promise<GarbageRecord | undefined> {
  const transaction = kv.begin({ label: "garbage", readOnly: true, signal });
  const chunk = await transaction.scan(garbageSpan, { rowsMax: 1 });
  transaction.rollback();
  const first = chunk.rows[0];
  return first === undefined ? undefined : readGarbageKey(first.key);
}

/**
 * Goes on behind the keys that it has removed, or every step would pass their tombstones again. Only a look at all of the
 * span shows that nothing is left; the record goes then, together with the last keys.
 */
async function removeSome(
  { kv, signal, pace, spill }: GarbageWork,
  record: GarbageRecord,
  span: Span,
  keysMax: number,
): Promise<{ readonly keyCount: number; readonly left: Span | undefined }> {
  const { tableId, indexId } = record;
  const whole = spanOfGarbage(record);
  const transaction = kv.begin({ label: "garbage", signal, spill });
  let spool: WriteSpool | undefined;
  let rest: Span | undefined = span;
  let keyCount = 0;
  for (let bytes = 0; rest !== undefined && keyCount < keysMax && bytes < keysMax * rowBytesMax;) {
    const rowsMax = Math.min(chunkRows, keysMax - keyCount);
    const chunk: ScanChunk = await transaction.scan(rest, { rowsMax });
    if (chunk.rows.length === chunkRows) spool ??= transaction.openSpool();
    for (const { key, value } of chunk.rows) {
      (spool ?? transaction).remove(key);
      bytes += value.length;
    }
    keyCount += chunk.rows.length;
    ({ rest } = chunk);
    if (rest !== undefined) await pace.clock.yield();
  }
  await spool?.publish(() => pace.clock.yield());
  const isWhole = rest === undefined && equalBytes(span.start, whole.start);
  if (isWhole) transaction.remove(garbageKey(tableId, indexId ?? 0));
  await transaction.commit();
  return { keyCount, left: isWhole ? undefined : (rest ?? whole) };
}
