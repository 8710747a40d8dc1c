import { keyAfter } from "#base/bytes.ts";
import type { Clock } from "#runtime/ports.ts";
import type { OrderedRange, OrderedStore } from "./ordered-store.ts";
import { withChecksum } from "./snapshot-chunk.ts";
import type { Store } from "./store.ts";

const tables = ["newest", "history"] as const;
/**
 * One write of moderate size, followed by a pause for other users of the disk: at most 10,000 rows a second.
 */
const rowsPerSlice = 1_000;
const pauseMs = 100;

const doneKey = Buffer.from("checksums complete");

/**
 * Gives every version its checksum that was written before the store was of format 2. Once it has come to the end it
 * never looks again: nothing without one comes in after it.
 */
export async function addChecksums(
  store: Store,
  clock: Clock,
  signal: AbortSignal,
): Promise<{ readonly versions: number }> {
  let versions = 0;
  if (store.stored.get("node", doneKey) !== undefined) return { versions };
  for (const table of tables) {
    let rest: OrderedRange | undefined = { start: new Uint8Array(0), end: undefined };
    while (rest !== undefined) {
      const from: OrderedRange = rest;
      let count = 0;
      await store.queue.run(async (backend) => {
        ({ rest, count } = await addToSlice(backend, table, from));
      });
      versions += count;
      if (count === 0) await clock.yield();
      else await clock.sleep(pauseMs, signal);
      signal.throwIfAborted();
    }
  }
  await store.queue.run((backend) =>
    backend.write((batch) => {
      batch.put("node", doneKey, Uint8Array.of(1));
    }),
  );
  return { versions };
}

async function addToSlice(
  backend: OrderedStore,
  table: (typeof tables)[number],
  range: OrderedRange,
): Promise<{ readonly rest: OrderedRange | undefined; readonly count: number }> {
  const changed: { readonly key: Uint8Array; readonly row: Uint8Array }[] = [];
  let last: Buffer | undefined;
  let looked = 0;
  backend.scan(table, range, (key, value) => {
    const row = withChecksum(table, key, value);
    if (row !== value) changed.push({ key: Buffer.from(key), row });
    if (++looked < rowsPerSlice) return true;
    last = Buffer.from(key);
    return false;
  });
  if (changed.length > 0) {
    await backend.write((batch) => {
      for (const { key, row } of changed) batch.put(table, key, row);
    });
  }
  const rest = last === undefined ? undefined : { start: keyAfter(last), end: range.end };
  return { rest, count: changed.length };
}
