import { expect, test, vi } from "vitest";
import { OwnMemory, ownBytes } from "./own-memory.ts";

test.runIf(ownBytes() !== undefined)(
  "memory counts once it is written to, and a collection gives it back",
  () => {
    const trim = vi.fn<() => void>();
    const memory = new OwnMemory(trim, 2 ** 31);
    memory.collect();
    const before = memory.survivedFraction;
    // Buffers of this size are mapped by themselves.
    const kept = Array.from({ length: 4 }, () => new Uint8Array(2 ** 26));
    memory.collect();
    expect(memory.survivedFraction - before).toBeLessThan(0.05);
    for (const buffer of kept) buffer.fill(1);
    memory.collect();
    const filled = memory.survivedFraction;
    expect(filled - before).toBeGreaterThan(0.06);
    kept.length = 0;
    memory.collect();
    expect(filled - memory.survivedFraction).toBeGreaterThan(0.06);
    expect(trim).toHaveBeenCalledTimes(4);
  },
);
