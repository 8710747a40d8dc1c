// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and each read of a key comes through here
import { copyStart } from "#base/bytes.ts";
import { seedOf } from "#base/xxh32.ts";

const bytesMin = 16 * 1024;
/** Each step loses all rows, and pages that no row has reached take no memory. */
const growth = 32;
/** Longer rows take more time to copy and verify than to find. */
const rowBytesMax = 1024;
const bytesPerSlot = 32;
const headBytes = 4;
/** A key has its entry in one of so many neighbouring slots, so no choice of keys makes a search long. */
const probesMax = 8;

/**
 * Stored rows that were read by key, in a hash table outside V8's heap. They keep their checksums, which readers verify as ever.
 *
 *   entry   key length (2) ‖ row length (2; 0 once it is forgotten) ‖ key ‖ row
 *
 * - Entries are only appended. A full cache begins anew, larger until it has reached its limit.
 * - A key has at most one slot. A slot that is in use stays so, even when its row is forgotten.
 */
export class RowCache {
  readonly #bytesMax: number;
  #bytes = Buffer.alloc(0);
  /** Where the key of an entry starts; 0 in a free slot. Collisions take the next free one. */
  #slots = new Int32Array(0);
  #end = 0;
  #count = 0;

  /** The limit is a power of two. */
  constructor(bytesMax = 16 * 2 ** 20) {
    this.#bytesMax = bytesMax;
  }

  /** Lent until the next row is kept. */
  find(key: Uint8Array): Buffer | undefined {
    const at = this.#entryOf(key);
    if (at === 0) return undefined;
    const start = at + key.length;
    const length = uint16At(this.#bytes, at - 2);
    return length === 0 ? undefined : this.#bytes.subarray(start, start + length);
  }

  keep(key: Uint8Array, row: Uint8Array): void {
    if (row.length > rowBytesMax) return;
    const entryBytes = headBytes + key.length + row.length;
    if (this.#end + entryBytes > this.#bytes.length || 2 * this.#count >= this.#slots.length) {
      this.#beginAnew();
    }
    const slot = this.#slotOf(key);
    if (slot === -1) return;
    const bytes = this.#bytes;
    const at = this.#end + headBytes;
    bytes.writeUInt16LE(key.length, at - headBytes);
    bytes.writeUInt16LE(row.length, at - 2);
    copyStart(key, key.length, bytes, at);
    bytes.set(row, at + key.length);
    this.#slots[slot] = at;
    this.#end += entryBytes;
    this.#count++;
  }

  forget(key: Uint8Array): void {
    const at = this.#entryOf(key);
    if (at !== 0) this.#bytes.writeUInt16LE(0, at - 2);
  }

  clear(): void {
    if (this.#count > 0) this.#slots.fill(0);
    this.#end = 0;
    this.#count = 0;
  }

  #beginAnew(): void {
    this.clear();
    if (this.#bytes.length >= this.#bytesMax) return;
    const grown = Math.min(this.#bytesMax, growth * this.#bytes.length);
    this.#bytes = Buffer.allocUnsafeSlow(Math.max(bytesMin, grown));
    this.#slots = new Int32Array(this.#bytes.length / bytesPerSlot);
  }

  /** Where the key stands in its entry; 0 if it has none. */
  #entryOf(key: Uint8Array): number {
    const slot = this.#count === 0 ? -1 : this.#slotOf(key);
    return slot === -1 ? 0 : this.#slots[slot]!;
  }

  /** The slot of the key's entry, or the free one where it belongs; -1 if others have all of its slots. */
  #slotOf(key: Uint8Array): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    // The upper bits of the hash depend on all of the key.
    const first = seedOf(key, 0) >>> Math.clz32(mask);
    for (let probe = 0; probe < probesMax; probe++) {
      const slot = (first + probe) & mask;
      if (slots[slot] === 0 || this.#hasKeyAt(slots[slot]!, key)) return slot;
    }
    return -1;
  }

  #hasKeyAt(start: number, key: Uint8Array): boolean {
    const bytes = this.#bytes;
    if (uint16At(bytes, start - headBytes) !== key.length) return false;
    for (let at = key.length - 1; at >= 0; at--) if (bytes[start + at] !== key[at]) return false;
    return true;
  }
}

function uint16At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8);
}
