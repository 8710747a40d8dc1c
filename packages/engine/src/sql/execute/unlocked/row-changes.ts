import { equalBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { KvClient } from "#kv/api.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { TableRow } from "#sql/execute/table-rows.ts";
import type { PastReader } from "./row-reader.ts";

/** Rows that are read at a time, at both times. */
const batchRows = 256;
/** Changes of more bytes are read again for each who goes through them. */
const keptBytesMax = 16 * 2 ** 20;
const changeOverheadBytes = 300;

/** The two values differ. Undefined: there is no such row. */
interface Change {
  readonly key: Uint8Array;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

export interface RowChangesOptions {
  readonly kv: KvClient;
  readonly from: PastReader;
  readonly to: PastReader;
  readonly pacer: Pacer;
  readonly signal: AbortSignal;
}

/** How the keys of an index differ between two times. */
export class RowChanges {
  /** How many rows differ, once somebody has gone through them. */
  count = 0;
  readonly #span: Span;
  readonly #options: RowChangesOptions;
  #kept: readonly (readonly Change[])[] | undefined;

  constructor(span: Span, options: RowChangesOptions) {
    this.#span = span;
    this.#options = options;
  }

  /** Changed and deleted rows as they were, or changed and new rows as they are, in batches. */
  async *rows(
    side: "before" | "after",
    table: TableDescriptor,
  ): AsyncGenerator<readonly TableRow[]> {
    const decoder = tableCodec(table).rowDecoder;
    for await (const changes of this.batches()) {
      const rows = changes.flatMap(({ key, [side]: value }) =>
        value === undefined ? [] : { key, row: decoder.decode(key, value) },
      );
      if (rows.length > 0) yield rows;
    }
  }

  /** In key order. */
  async *batches(): AsyncGenerator<readonly Change[]> {
    for await (const changes of this.#kept ?? this.#read()) {
      yield changes;
      await this.#options.pacer.pace();
    }
  }

  async *#read(): AsyncGenerator<readonly Change[]> {
    const { kv, from, to, signal } = this.#options;
    const kept: (readonly Change[])[] = [];
    let [count, bytes] = [0, 0];
    for (let rest: Span | undefined = this.#span; rest !== undefined;) {
      const part = await kv.writtenKeys(rest, { from: from.asOf, to: to.asOf, signal });
      for (let at = 0; at < part.keys.length;) {
        const { changes, keyCount } = await this.#changesAt(part.keys.slice(at, at + batchRows));
        at += keyCount;
        count += changes.length;
        for (const change of changes) bytes += bytesOf(change);
        if (bytes <= keptBytesMax) kept.push(changes);
        yield changes;
      }
      ({ rest } = part);
      await this.#options.pacer.pace();
    }
    this.count = count;
    if (bytes <= keptBytesMax) this.#kept = kept;
  }

  /** Of the first `keyCount` keys, which are few if rows are long. Some may have been written only later, or back to what they had. */
  async #changesAt(
    keys: readonly Uint8Array[],
  ): Promise<{ readonly changes: readonly Change[]; readonly keyCount: number }> {
    const { from, to } = this.#options;
    const [befores, afters] = await Promise.all([
      from.getMany(keys, { mayShorten: true }),
      to.getMany(keys, { mayShorten: true }),
    ]);
    const keyCount = Math.min(befores.length, afters.length);
    const changes = keys.slice(0, keyCount).flatMap((key, at) => {
      const [before, after] = [befores[at], afters[at]];
      const isSame = before && after ? equalBytes(before, after) : before === after;
      return isSame ? [] : { key, before, after };
    });
    return { changes, keyCount };
  }
}

function bytesOf({ key, before, after }: Change): number {
  return key.length + (before?.length ?? 0) + (after?.length ?? 0) + changeOverheadBytes;
}
