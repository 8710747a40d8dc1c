import { randomBytes, randomFillSync, randomUUID } from "node:crypto";
import type { Random } from "#runtime/ports.ts";

const poolBytes = 4_096;
const pooledBytesMax = 64;

/** `bytes` and `uuid` are fit for secrets; `float` and `integer` are for jitter and sampling. */
export class RealRandom implements Random {
  /** Drawn ahead: a call into the system for each transaction's 16 bytes would cost more than the rest of it. */
  #pool = new Uint8Array(0);
  #poolAt = poolBytes;

  float(): number {
    return Math.random();
  }

  integer(bound: number): number {
    return Math.floor(Math.random() * bound);
  }

  bytes(length: number): Uint8Array {
    if (length > pooledBytesMax) return randomBytes(length);
    if (this.#poolAt + length > poolBytes) {
      // A new one: what was given out stays a part of the old one.
      this.#pool = randomFillSync(new Uint8Array(poolBytes));
      this.#poolAt = 0;
    }
    this.#poolAt += length;
    return this.#pool.subarray(this.#poolAt - length, this.#poolAt);
  }

  uuid(): string {
    return randomUUID();
  }
}
