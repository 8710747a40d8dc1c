import { hex } from "#base/bytes.ts";
import type { KvTransaction } from "#kv/api.ts";
import { decodeRecord, encodeRecord, journalKey, journalSpan } from "./record.ts";

/*
 * The journal says which records each of the last versions has changed, so that a node with an earlier catalog reads only those.
 * A commit writes its entry together with its version, into a ring of places: nothing has to be removed.
 *
 * An entry is complete or absent. None is written before cluster version 12, or for a change of very many records.
 */

/** A node that is further behind reads all records. */
export const journalPlaces = 256;
/** So does one that has missed changes of more records. */
export const changedKeysMax = 256;

interface JournalEntry {
  /** The place may still hold the entry of an earlier version. */
  readonly version: number;
  /** In hexadecimal. */
  readonly keys: readonly string[];
}

export function writeJournal(
  transaction: KvTransaction,
  version: number,
  keys: readonly Uint8Array[],
): void {
  if (keys.length > changedKeysMax) return;
  // The ring may have gone round since the transaction's snapshot. The check of the version decides who comes first.
  transaction.overrule(journalSpan);
  const entry: JournalEntry = { version, keys: keys.map((key) => hex(key)) };
  transaction.put(journalKey(version % journalPlaces), encodeRecord(entry));
}

/** The changed keys of those versions that have an entry. The transaction must have read the catalog's version. */
export async function readJournal(
  transaction: KvTransaction,
  versions: readonly number[],
): Promise<ReadonlyMap<number, readonly Uint8Array[]>> {
  const values = await transaction.getMany(
    versions.map((version) => journalKey(version % journalPlaces)),
    // What an entry says of its version stays true, whatever takes its place.
    { isCertain: true, isTentative: true },
  );
  const entries = values.flatMap((value) => (value ? [decodeRecord(value) as JournalEntry] : []));
  return new Map(
    entries
      .filter(({ version }) => versions.includes(version))
      .map(({ version, keys }) => [version, keys.map((key) => Buffer.from(key, "hex"))]),
  );
}
