import type { Cancel, Clock } from "./ports.ts";

/** Decides whether something that is overdue is still waited for. */
export interface Patience {
  /** How much longer to wait before it is asked again; 0 or less ends the wait. */
  furtherMs(waitedMs: number): number;
}

/** Runs `expire` after the timeout, or later, for as long as the patience lasts. */
export function afterTimeout(
  clock: Pick<Clock, "after">,
  { timeoutMs, patience }: { readonly timeoutMs: number; readonly patience?: Patience | undefined },
  expire: () => void,
): Cancel {
  if (patience === undefined) return clock.after(timeoutMs, expire);
  let waitedMs = timeoutMs;
  const look = (): void => {
    const furtherMs = Math.ceil(patience.furtherMs(waitedMs));
    if (furtherMs <= 0) return expire();
    waitedMs += furtherMs;
    cancel = clock.after(furtherMs, look);
  };
  let cancel = clock.after(timeoutMs, look);
  return () => cancel();
}
