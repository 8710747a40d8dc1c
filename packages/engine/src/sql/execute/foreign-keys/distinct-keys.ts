import { keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import type { KeyValue } from "#kv/api.ts";
import { uniqueViolation } from "#sql/execute/constraint-errors.ts";
import { eachPaced } from "#sql/execute/each-paced.ts";
import { indexPlace } from "#sql/execute/index-place.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { CloseSpans } from "./close-spans.ts";
import type { UniqueEvent } from "./key-changes.ts";

/*
 * UNIQUE … DEFERRABLE lets rows have the same key until the statement, or the transaction, is done. So its index has entries
 * like one that is not unique, and afterwards those are counted that begin with the key.
 *
 * Of two transactions that add the same key, the later one waits for the lock on it, and then finds the entry. A lock may be
 * lost, so the commit also fails when anything has changed where the key is.
 */

/** Keys that are locked, or searched for, in one go. */
const keysAtOnce = 64;

/** Throws 23505 when two rows have the key of an event. */
export async function requireDistinct(
  run: StatementRun,
  events: readonly UniqueEvent[],
): Promise<void> {
  const byName = new Map<string, { readonly event: UniqueEvent; readonly key: Uint8Array }>();
  await eachPaced(events, run.pacer, (event) => {
    const { table, index, values } = event;
    const key = indexPlace(table, index, values);
    if (key !== undefined) byName.set(`${index.oid} ${keyString(key)}`, { event, key });
  });
  const wanted = [...byName.values()];
  const closeSpans = new CloseSpans(run, wanted.length);
  for (let from = 0; from < wanted.length; from += keysAtOnce) {
    if (from > 0) await run.pacer.pace();
    const some = wanted.slice(from, from + keysAtOnce);
    const [first] = some;
    if (run.locksWrites && first !== undefined) {
      const keys = some.map(({ key }) => key);
      await run.lock(keys, {
        strength: "update",
        conflict: "wait",
        table: first.event.table,
        isImplicit: true,
      });
      // What others have committed while they had the locks.
      run.transaction.beginStatement();
    }
    const spans = some.map(({ key }) => prefixSpan(key));
    const isOneIndex = some.every(({ event }) => event.index === first?.event.index);
    const entries =
      (isOneIndex ? await closeSpans.read(spans) : undefined) ??
      (await Promise.all(spans.map((span) => firstEntries(run, span))));
    const second = some.find((_, at) => (entries[at]?.length ?? 0) > 1);
    if (second === undefined) continue;
    const { table, index, row } = second.event;
    throw uniqueViolation(table, index, row, run);
  }
}

async function firstEntries(run: StatementRun, span: Span): Promise<readonly KeyValue[]> {
  const { rows } = await run.scan(span, { rowsMax: 2 });
  run.transaction.watch(span, { isUndoable: true });
  return rows;
}
