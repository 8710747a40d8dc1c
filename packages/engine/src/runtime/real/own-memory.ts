import { openSync, readSync } from "node:fs";
import { CollectedMemory, systemBytes } from "./v8-heap.ts";

/** To ask the system takes tens of microseconds, and a process gains no more than some 20 MB in this time. */
const readEveryMs = 10;

/** It stays open: a node that has run out of files must not end for this. */
let status: number | undefined;

/** Resident memory that the system cannot take back, unlike the mapped pages of the store. Undefined where the system does not tell. */
export function ownBytes(): number | undefined {
  try {
    status ??= openSync("/proc/self/status", "r");
  } catch {
    return undefined;
  }
  const bytes = Buffer.allocUnsafe(4_096);
  const text = bytes.toString("latin1", 0, readSync(status, bytes, { position: 0 }));
  const ownKb = /^RssAnon:\s+(\d+) kB/m.exec(text)?.[1];
  return ownKb === undefined ? undefined : Number(ownKb) * 1024;
}

/**
 * All memory of the process, beside what its machine or container has. The system kills a process that takes more. The heap and the buffers may
 * each be within their limits then: threads, and what the C library keeps of freed buffers, come on top.
 */
export class OwnMemory extends CollectedMemory {
  readonly #trim: (() => void) | undefined;
  readonly #bytesMax: number;
  #bytes = 0;
  #readAtMs = -Infinity;

  /** `trim` gives freed memory back to the system. */
  constructor(trim: (() => void) | undefined, bytesMax = systemBytes()) {
    super();
    this.#trim = trim;
    this.#bytesMax = bytesMax;
  }

  get fraction(): number {
    const nowMs = performance.now();
    if (nowMs - this.#readAtMs >= readEveryMs) {
      this.#bytes = ownBytes() ?? 0;
      this.#readAtMs = nowMs;
    }
    return this.#bytes / this.#bytesMax;
  }

  protected override free(): void {
    super.free();
    this.#trim?.();
    this.#readAtMs = -Infinity;
  }
}
