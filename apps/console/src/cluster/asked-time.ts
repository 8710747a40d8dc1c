/** Answers over the same step of time are the same answer, whoever asks. */
const stepMs = 10_000;

/**
 * The time that a question is about: two moments, in milliseconds since 1970, or the last so many milliseconds
 * before it is answered.
 *
 * Who follows the present asks the second way, so that the question stays the same as time goes by. Asked by
 * moments it would be another one each few seconds, and an answer, or the news that there is none, that takes
 * longer than that would always be to a question that nobody asks any more.
 */
export type AskedTime =
  | { readonly fromMs: number; readonly toMs: number }
  | { readonly lastMs: number };

/** Pure. */
export function momentsOf(
  time: AskedTime,
  nowMs: number,
): { readonly fromMs: number; readonly toMs: number } {
  if ("fromMs" in time) return time;
  const toMs = Math.floor(nowMs / stepMs) * stepMs;
  return { fromMs: toMs - time.lastMs, toMs };
}
