import { hex } from "#base/bytes.ts";
import { allSteps } from "#base/steps.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { KeyValue } from "#kv/api.ts";
import { IndexEntries, type IndexEntry } from "#sql/execute/index-entries.ts";
import { unpaced } from "#sql/execute/index-values.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";

/** What the table's indexes have for these rows. */
export function entriesOf(table: TableDescriptor, rows: readonly KeyValue[]): IndexEntry[] {
  const codec = tableCodec(table);
  const indexes = new IndexEntries(codec);
  return rows.flatMap(({ key, value }) => {
    const row = codec.rowDecoder.decode(key, value);
    const entries = [...indexes.of(row, key, unpaced)];
    allSteps(indexes.termsOf(row, key, unpaced)((entry) => entries.push(entry)));
    return entries;
  });
}

export function showEntry({ key, value }: KeyValue): string {
  return `${hex(key)} ${hex(value)}`;
}
