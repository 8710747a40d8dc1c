import { equalBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KvClient } from "#kv/api.ts";
import type { Clock } from "#runtime/ports.ts";
import { garbageKey, garbageSpan, readGarbageKey, spanOfGarbage } from "./record.ts";
import type { GarbageRecord } from "./record.ts";
import { collectStagings, type StagedIds } from "./staging.ts";

/** Keys removed by one transaction. */
const keysPerTransaction = 1_000;

/** Every replica takes part in the work, and this node does not see their clients. So it leaves them most of the time. */
const restsMin = 2;
const restMsMax = 1_000;

/** Nobody waits for the removal, so it gives way. */
export interface GarbagePace {
  readonly clock: Clock;
  /** How long this node's clients want it to rest after so much work. */
  restMs(workedMs: number): number;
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
export async function collectGarbage(
  kv: KvClient,
  signal: AbortSignal,
  rest: DroppedRest,
  pace: GarbagePace,
): Promise<number> {
  await collectStagings(kv, signal, rest.awaitedStagings);
  let removed = 0;
  for (;;) {
    const record = await firstRecord(kv, signal);
    if (record === undefined) return removed;
    if (record.indexId === undefined) await rest.forgetTable(record.tableId);
    let left: Span | undefined = spanOfGarbage(record);
    while (left !== undefined) {
      const startMs = pace.clock.monotonicMs();
      const step = await removeSome(kv, record, left, signal);
      removed += step.keyCount;
      left = step.left;
      if (step.keyCount === 0) continue;
      const workedMs = pace.clock.monotonicMs() - startMs;
      const restMs = Math.max(pace.restMs(workedMs), workedMs * restsMin);
      await pace.clock.sleep(Math.min(restMs, restMsMax), signal);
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
  kv: KvClient,
  record: GarbageRecord,
  span: Span,
  signal: AbortSignal,
): Promise<{ readonly keyCount: number; readonly left: Span | undefined }> {
  const { tableId, indexId } = record;
  const whole = spanOfGarbage(record);
  const transaction = kv.begin({ label: "garbage", signal });
  const { rows, rest } = await transaction.scan(span, { rowsMax: keysPerTransaction });
  for (const { key } of rows) transaction.remove(key);
  const isWhole = rest === undefined && equalBytes(span.start, whole.start);
  if (isWhole) transaction.remove(garbageKey(tableId, indexId ?? 0));
  await transaction.commit();
  return { keyCount: rows.length, left: isWhole ? undefined : (rest ?? whole) };
}
