import { compareBytes } from "#base/bytes.ts";
import type { EncodedWrites, FilledEntry } from "#kv/api.ts";
import { FillBuilder } from "#kv/fill-builder.ts";

/**
 * Makes requests of the copies of a piece's rows for as long as their keys ascend, as they do where the key stays, or where the rows were
 * loaded in its order. The replicas then store some while the next are read, and nothing is sorted.
 */
export class AscendingCopies {
  readonly #builder = new FillBuilder();
  readonly #full: EncodedWrites[] = [];
  #lastKey: Uint8Array | undefined;
  #hasEnded = false;
  /** Of those that it has taken. */
  bytes = 0;

  /** False: the copy has to be sorted, as all after it have. */
  take(entry: FilledEntry): boolean {
    const { key, value } = entry;
    this.#hasEnded ||= this.#lastKey !== undefined && compareBytes(this.#lastKey, key) >= 0;
    if (this.#hasEnded) return false;
    this.#lastKey = key;
    this.bytes += key.length + value.length;
    const full = this.#builder.addEntry(entry);
    if (full !== undefined) this.#full.push(full);
    return true;
  }

  fullRequests(): readonly EncodedWrites[] {
    return this.#full.splice(0);
  }

  lastRequests(): readonly EncodedWrites[] {
    const last = this.#builder.take();
    return last === undefined ? this.fullRequests() : [...this.fullRequests(), last];
  }
}
