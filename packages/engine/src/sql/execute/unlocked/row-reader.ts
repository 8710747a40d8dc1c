import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { KvClient, KvTransaction, ReadOptions, ScanChunk } from "#kv/api.ts";

type Values = readonly (Uint8Array | undefined)[];

/** What a pass over rows reads with. */
export interface RowReader {
  /** Keys of one index. */
  getMany(keys: readonly Uint8Array[], options?: ReadOptions): Promise<Values>;
  scan(span: Span, options: { readonly rowsMax: number }): Promise<ScanChunk>;
}

/** Reads at one time, beside the session's transaction: its commit checks nothing of this, and others do not wait for it. */
export class PastReader implements RowReader {
  readonly asOf: Timestamp;
  readonly #transaction: KvTransaction;
  #hasScanned = false;

  /** `signal`: that of the present statement. */
  constructor(kv: KvClient, asOf: Timestamp, signal: () => AbortSignal) {
    this.asOf = asOf;
    // A transaction in the past holds nothing, and so needs no end.
    this.#transaction = kv.begin({
      asOf,
      readOnly: true,
      get signal() {
        return signal();
      },
    });
  }

  getMany(keys: readonly Uint8Array[], options?: ReadOptions): Promise<Values> {
    return this.#transaction.getMany(keys, options);
  }

  scan(span: Span, { rowsMax }: { readonly rowsMax: number }): Promise<ScanChunk> {
    const isLong = this.#hasScanned;
    this.#hasScanned = true;
    return this.#transaction.scan(span, { rowsMax, isLong });
  }
}
