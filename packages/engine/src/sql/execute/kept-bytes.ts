import type { MemoryAccount } from "./memory-account.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";

/** To ask how full the process is takes longer than to keep a row, so it is asked once for so many bytes. */
const askedEveryBytes = 8 * 1024;

/** One operator's part of its statement's memory. */
export class KeptBytes {
  readonly #memory: MemoryAccount;
  readonly #spill: SpillSpace | undefined;
  readonly #share: number | undefined;
  #bytes = 0;
  #askAtBytes = askedEveryBytes;

  /** `share`: as for `MemoryAccount.shouldSpill`. */
  constructor(
    { memory, spill }: { readonly memory: MemoryAccount; readonly spill: SpillSpace | undefined },
    share?: number,
  ) {
    this.#memory = memory;
    this.#spill = spill;
    this.#share = share;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** 53200 beyond the limit. */
  grow(bytes: number): void {
    this.#bytes += bytes;
    this.#memory.grow(bytes);
  }

  shrink(bytes: number): void {
    this.#bytes -= bytes;
    this.#askAtBytes = this.#bytes + askedEveryBytes;
    this.#memory.shrink(bytes);
  }

  release(): void {
    this.shrink(this.#bytes);
  }

  /** Where to go on, once the operator should keep no more; undefined while there is room, or no such place. */
  spillSpace(): SpillSpace | undefined {
    if (this.#bytes < this.#askAtBytes || this.#spill?.isOpen !== true) return undefined;
    if (this.#memory.shouldSpill(this.#bytes, this.#share)) return this.#spill;
    this.#askAtBytes = this.#bytes + askedEveryBytes;
    return undefined;
  }
}
