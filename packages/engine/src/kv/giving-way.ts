/** Beside many other statements, a load sends one chunk of so many rows or writes at a time. */
export const chunkLengthBesideOthers = 512;

/** How long it then rests after a chunk that took so long. */
export function restMsAfterChunk(tookMs: number): number {
  return Math.min(100, 2 * tookMs);
}
