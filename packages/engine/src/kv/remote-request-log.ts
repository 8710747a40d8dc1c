import type { KnobValues } from "#base/knobs.ts";
import type { RangeId } from "#base/ids.ts";
import { RingBuffer } from "#base/ring-buffer.ts";
import type { RangeRequest } from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import type { Runtime } from "#runtime/ports.ts";

/** One request to one range that this node executed for another node's statement. */
export interface ServedPart {
  readonly execution: string;
  readonly rangeId: RangeId;
  readonly request: RangeRequest["kind"];
  readonly answer: RangeResponse["kind"];
  /** Unix milliseconds. */
  readonly startedAtMs: number;
  readonly tookMs: number;
}

const partsMax = 4_096;

/**
 * The latest requests that this node executed for statements of other nodes, so that a statement can be
 * traced here.
 */
export class RemoteRequestLog {
  readonly #runtime: Pick<Runtime, "clock" | "log">;
  readonly #knobs: Pick<KnobValues, "logMinDurationStatementMs">;
  readonly #parts = new RingBuffer<ServedPart>(partsMax);

  constructor(
    runtime: Pick<Runtime, "clock" | "log">,
    knobs: Pick<KnobValues, "logMinDurationStatementMs">,
  ) {
    this.#runtime = runtime;
    this.#knobs = knobs;
  }

  /** `startMs` by the monotonic clock. */
  add(
    execution: string,
    what: Pick<ServedPart, "rangeId" | "request" | "answer">,
    startMs: number,
  ): void {
    const { clock, log } = this.#runtime;
    const tookMs = clock.monotonicMs() - startMs;
    const { rangeId, request, answer } = what;
    const startedAtMs = clock.wallMs() - tookMs;
    this.#parts.add({ execution, rangeId, request, answer, startedAtMs, tookMs });
    const { logMinDurationStatementMs: slowMs } = this.#knobs;
    if (slowMs < 0 || tookMs < slowMs) return;
    log.info("part of a slow statement", { execution, rangeId, request, answer, tookMs });
  }

  /** In the order in which they began. */
  of(execution: string): readonly ServedPart[] {
    return [...this.#parts]
      .filter((part) => part.execution === execution)
      .sort((a, b) => a.startedAtMs - b.startedAtMs);
  }
}
