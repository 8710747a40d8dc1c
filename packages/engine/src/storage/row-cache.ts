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
/** In the length of a row. */
const stagedFlag = 0x8000;

/**
 * Stored rows that were read by key, in a hash table outside V8's heap. They keep their checksums, which readers verify as ever.
 *
 *   entry   key length (2) ‖ row length (2; 0 once it is forgotten) ‖ key ‖ row
 *
 * - A staged row is one that is being stored. Nobody finds it before `settle`.
 * - Entries are appended, unless a staged row fits into the old one. A full cache begins anew, larger until it has reached its limit.
 * - A key has at most one slot. A slot that is in use stays so, even when its row is forgotten.
 */
export class RowCache {
  readonly #bytesMax: number;
  #bytes = Buffer.alloc(0);
  /** Where the key of an entry starts; 0 in a free slot. Collisions take the next free one. */
  #slots = new Int32Array(0);
  #end = 0;
  #count = 0;
  /** Entries, as in the slots. */
  #staged: number[] = [];

  /** The limit is a power of two. */
  constructor(bytesMax = 16 * 2 ** 20) {
    this.#bytesMax = bytesMax;
  }

  /** Lent until the next row is kept or staged. */
  find(key: Uint8Array): Buffer | undefined {
    const at = this.#entryOf(key);
    if (at === 0) return undefined;
    const start = at + key.length;
    const length = uint16At(this.#bytes, at - 2);
    if (length === 0 || length >= stagedFlag) return undefined;
    return this.#bytes.subarray(start, start + length);
  }

  keep(key: Uint8Array, row: Uint8Array): void {
    const at = this.#append(key, row.length);
    if (at === 0) return;
    this.#bytes.set(row, at + key.length);
    setUint16At(this.#bytes, at - 2, row.length);
  }

  /** Forgets the key's row. If it had one, this one takes its place at `settle`: a row that was read and changed is often read again. */
  stage(key: Uint8Array, row: Uint8Array): void {
    const old = this.#entryOf(key);
    if (old === 0) return;
    const room = uint16At(this.#bytes, old - 2) & ~stagedFlag;
    setUint16At(this.#bytes, old - 2, 0);
    const at = row.length <= room ? old : this.#append(key, row.length);
    if (at === 0) return;
    this.#bytes.set(row, at + key.length);
    setUint16At(this.#bytes, at - 2, row.length | stagedFlag);
    if (this.#staged.push(at) > this.#slots.length) this.clear();
  }

  /** All staged rows are stored. */
  settle(): void {
    const bytes = this.#bytes;
    for (const at of this.#staged)
      setUint16At(bytes, at - 2, uint16At(bytes, at - 2) & ~stagedFlag);
    this.#staged = [];
  }

  forget(key: Uint8Array): void {
    const at = this.#entryOf(key);
    if (at !== 0) setUint16At(this.#bytes, at - 2, 0);
  }

  clear(): void {
    if (this.#count > 0) this.#slots.fill(0);
    this.#end = 0;
    this.#count = 0;
    this.#staged = [];
  }

  /** Gives the key a new entry, whose row is still to be written. Returns where the key stands in it; 0 if it gets none. */
  #append(key: Uint8Array, rowBytes: number): number {
    if (rowBytes > rowBytesMax) return 0;
    const entryBytes = headBytes + key.length + rowBytes;
    if (this.#end + entryBytes > this.#bytes.length || 2 * this.#count >= this.#slots.length) {
      this.#beginAnew();
    }
    const slot = this.#slotOf(key);
    if (slot === -1) return 0;
    const at = this.#end + headBytes;
    setUint16At(this.#bytes, at - headBytes, key.length);
    copyStart(key, key.length, this.#bytes, at);
    if (this.#slots[slot] === 0) this.#count++;
    this.#slots[slot] = at;
    this.#end += entryBytes;
    return at;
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

function setUint16At(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
}

function uint16At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8);
}
