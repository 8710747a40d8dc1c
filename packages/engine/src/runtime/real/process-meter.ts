import { monitorEventLoopDelay, type Histogram } from "node:perf_hooks";
import { glibcAllocator } from "./freed-memory.ts";
import { OwnMemory } from "./own-memory.ts";
import { V8Heap } from "./v8-heap.ts";

/** What the operating system and the event loop report about this process. */
export interface ProcessReading {
  readonly residentBytes: number;
  readonly cpuSeconds: number;
  /** Share of one core, since the previous reading. */
  readonly cpuFraction: number;
  /** Over the last one to two windows. Milliseconds beyond what was asked for. */
  readonly eventLoopDelayP99Ms: number;
}

const windowMs = 10_000;
const resolutionMs = 20;
const turnsPerWindow = windowMs / resolutionMs;
/** Share of one core. A process that uses less is not late, and measuring would be most of its work. */
const idleCpuFraction = 0.05;

/** Lives as long as the process. Reads are cheap enough for every heartbeat: the kernel is asked at most once in 250 ms. */
export class ProcessMeter {
  readonly startedAtMs = Date.now() - process.uptime() * 1_000;
  readonly heap = new V8Heap();
  readonly allocator = glibcAllocator();
  readonly ownMemory = new OwnMemory(() => this.allocator?.trim());
  readonly #histogram = monitorEventLoopDelay({ resolution: resolutionMs });
  #previousP99Ms = 0;
  #windowStartedAtMs = performance.now();
  #reading: ProcessReading;
  #readAtMs = performance.now();
  #cpuMicros: number;

  constructor() {
    this.#histogram.enable();
    this.#cpuMicros = cpuMicros();
    this.#reading = {
      residentBytes: process.memoryUsage.rss(),
      cpuSeconds: this.#cpuMicros / 1e6,
      cpuFraction: 0,
      eventLoopDelayP99Ms: 0,
    };
  }

  read(): ProcessReading {
    const nowMs = performance.now();
    const elapsedMs = nowMs - this.#readAtMs;
    if (elapsedMs < 250) return this.#reading;
    const micros = cpuMicros();
    const delayMs = this.#delayP99Ms();
    this.#reading = {
      residentBytes: process.memoryUsage.rss(),
      cpuSeconds: micros / 1e6,
      cpuFraction: (micros - this.#cpuMicros) / 1_000 / elapsedMs,
      eventLoopDelayP99Ms: Math.max(delayMs, this.#previousP99Ms),
    };
    this.#cpuMicros = micros;
    this.#readAtMs = nowMs;
    if (this.#reading.cpuFraction < idleCpuFraction) this.#histogram.disable();
    else this.#histogram.enable();
    if (nowMs - this.#windowStartedAtMs > windowMs) {
      this.#previousP99Ms = delayMs;
      this.#windowStartedAtMs = nowMs;
      this.#histogram.reset();
    }
    return this.#reading;
  }

  #delayP99Ms(): number {
    return Math.max(0, lateBeyond(this.#histogram, turnsPerWindow) / 1e6 - resolutionMs);
  }
}

/**
 * The delay that one turn in a hundred exceeds. Turns that were not sampled count as not late. So a single
 * stall is one late turn, even if the process was idle before.
 */
export function lateBeyond(seen: Pick<Histogram, "count" | "percentile">, turns: number): number {
  const lateTurns = Math.max(turns, seen.count) / 100;
  return lateTurns >= seen.count ? 0 : seen.percentile(100 * (1 - lateTurns / seen.count));
}

export function cpuMicros(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}
