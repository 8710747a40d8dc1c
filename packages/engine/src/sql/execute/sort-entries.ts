import { assert } from "#base/assert.ts";
import type { KeyValue } from "#kv/api.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Row } from "#sql/types/datum.ts";
import type { MergeOptions } from "./merge-searches.ts";
import { slotOrder } from "./row-order.ts";
import { RowSorter } from "./row-sorter.ts";
import type { StatementRun } from "./statement-run.ts";

/** Gives what `mergeSearches` would, where the searches are too many to keep a place in each. It reads all entries first. */
export async function* sortEntries(
  source: AsyncIterable<readonly KeyValue[]>,
  { comparedFrom, reverse }: Pick<MergeOptions, "comparedFrom" | "reverse">,
  run: StatementRun,
): AsyncGenerator<readonly KeyValue[]> {
  const byBytes = { slot: 0, typeOid: oids.bytea, descending: reverse, nullsFirst: false };
  const sorter = new RowSorter(slotOrder([byBytes]), run);
  try {
    for await (const entries of source) {
      await sorter.add(
        entries.map(({ key, value }) => [key.subarray(comparedFrom(key)), key, value]),
      );
      await run.pacer.pace();
    }
    for await (const rows of sorter.sorted()) yield rows.map(entryOf);
  } finally {
    await sorter.close();
  }
}

function entryOf([, key, value]: Row): KeyValue {
  assert(key instanceof Uint8Array && value instanceof Uint8Array, "an entry is sorted as bytes");
  return { key, value };
}
