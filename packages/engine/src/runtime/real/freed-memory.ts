import { getHeapStatistics } from "node:v8";
import type { Cancel, Clock } from "#runtime/ports.ts";
import { ownBytes } from "./own-memory.ts";

/** The C library's allocator, from which all buffers come. */
export interface Allocator {
  /** Memory of the process that V8 does not account for. Only its changes mean something. */
  slackBytes(): number;
  /** Gives the pages of freed memory back to the system. It takes up to 20 ms for 100 MB. */
  trim(): void;
}

const periodMs = 10_000;
/** Share of one core. A process that uses more would soon need the memory again, and has clients who would feel the pause. */
const idleCpuFraction = 0.1;
const tightPeriodMs = 500;
const tightFraction = 0.5;
const gainBytesMin = 24 * 2 ** 20;

/**
 * glibc returns freed memory only from the top of its heap, and one small buffer that lives on keeps all below it. After a load of
 * a million rows that was 430 MB. So the allocator is trimmed whenever the process is idle and there is enough to gain.
 */
export function trimWhenIdle(clock: Clock, allocator: Allocator, cpuMs: () => number): Cancel {
  const trim = trimForGain(allocator);
  let cpuMsBefore = cpuMs();
  return clock.every(periodMs, () => {
    const usedMs = cpuMs() - cpuMsBefore;
    cpuMsBefore += usedMs;
    if (usedMs <= idleCpuFraction * periodMs) trim();
  });
}

/** A busy process is trimmed too once it has half of its machine's or container's memory. Its heap cannot use what the allocator keeps. */
export function trimWhenTight(clock: Clock, allocator: Allocator, fraction: () => number): Cancel {
  const trim = trimForGain(allocator);
  return clock.every(tightPeriodMs, () => {
    if (fraction() > tightFraction) trim();
  });
}

function trimForGain(allocator: Allocator): () => void {
  let slackBytesLeast = allocator.slackBytes();
  return () => {
    const slackBytes = allocator.slackBytes();
    slackBytesLeast = Math.min(slackBytesLeast, slackBytes);
    if (slackBytes - slackBytesLeast < gainBytesMin) return;
    allocator.trim();
    slackBytesLeast = allocator.slackBytes();
  };
}

/** Undefined with another C library, and where Node.js may not call native code. */
export function glibcAllocator(): Allocator | undefined {
  if (process.platform !== "linux") return undefined;
  try {
    const { functions } = loadFfi().dlopen(null, {
      malloc_trim: { arguments: ["u64"], return: "i32" },
    });
    if (ownBytes() === undefined) return undefined;
    return { slackBytes, trim: () => void functions.malloc_trim(0n) };
  } catch {
    return undefined;
  }
}

/** Node.js would warn that the module is experimental, in plain text among the JSON lines of the log. */
function loadFfi() {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule("node:ffi");
  } finally {
    process.emitWarning = emitWarning;
  }
}

function slackBytes(): number {
  const { total_physical_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  return (ownBytes() ?? 0) - heapBytes - bufferBytes;
}
