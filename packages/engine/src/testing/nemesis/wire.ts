import { PassThrough, Transform, type Readable } from "node:stream";

/** Of each direction between two nodes. */
export interface LinkShape {
  /** How long each byte is on its way. */
  readonly delayMs?: number;
  /** Absent: no limit. */
  readonly megabitsPerSecond?: number | undefined;
}

/** One direction between two nodes. Its connections take turns, a read at a time. */
export class Wire {
  readonly #shape: LinkShape;
  #freeAtMs = 0;

  constructor(shape: LinkShape) {
    this.#shape = shape;
  }

  /** What the source sends, once it has had its time on the way. */
  carry(source: Readable): Readable {
    const { delayMs = 0, megabitsPerSecond } = this.#shape;
    const sent =
      megabitsPerSecond === undefined ? source : this.#limited(source, megabitsPerSecond);
    if (delayMs === 0) return sent;
    // The windows of HTTP/2 bound what waits here.
    const line = new PassThrough();
    sent.on("data", (bytes) => setTimeout(() => line.write(bytes), delayMs));
    sent.resume();
    return line;
  }

  #limited(source: Readable, megabitsPerSecond: number): Readable {
    const transform = (bytes: Buffer, _: unknown, done: (error: null, bytes: Buffer) => void) => {
      const nowMs = performance.now();
      this.#freeAtMs =
        Math.max(this.#freeAtMs, nowMs) + (8 * bytes.length) / (1_000 * megabitsPerSecond);
      // A timer takes a millisecond at least.
      if (this.#freeAtMs - nowMs < 1) done(null, bytes);
      else setTimeout(done, this.#freeAtMs - nowMs, null, bytes);
    };
    return source.pipe(new Transform({ transform }));
  }
}
