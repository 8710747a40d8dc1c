import { isSqlError } from "#base/errors.ts";
import type { Clock, Disk, Runtime } from "#runtime/ports.ts";
import type { OrderedStore } from "./ordered-store.ts";

/** How long until a disk that was full is tried again. */
export const retryMs = 1_000;
/** A long task that did not fit rests so many times as long as it worked. */
export const restFactor = 4;

export function isDiskFull(error: unknown): boolean {
  return isSqlError(error) && error.condition === "disk_full";
}

/** False if the write found the disk full. */
export async function fits(write: Promise<void>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    return false;
  }
}

/**
 * Retries the task until the disk has space. For work that the node cannot continue without, and that can
 * wait without loss. `onFull` is called after each failed attempt, and may throw to give up.
 */
export async function whenThereIsRoom<Result>(
  clock: Clock,
  action: () => Promise<Result>,
  onFull: (error: unknown) => void = () => {},
): Promise<Result> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      onFull(error);
    }
    await clock.sleep(retryMs);
  }
}

/**
 * For a long task that begins anew after each failure: it rests several times as long as it worked, so that others get their
 * turn, or until somebody makes room. The log says once what waits.
 */
export function repeatUntilItFits<Result>(
  { clock, log }: Pick<Runtime, "clock" | "log">,
  disk: Pick<Disk, "space">,
  what: string,
  task: () => Promise<Result>,
): Promise<Result> {
  let hasFailed = false;
  return whenThereIsRoom(clock, async () => {
    const startedAtMs = clock.monotonicMs();
    try {
      return await task();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      if (!hasFailed) log.error(`${what} waits for room on the disk`, { error });
      hasFailed = true;
      await rest(clock, disk, restFactor * (clock.monotonicMs() - startedAtMs));
      throw error;
    }
  });
}

/** Less than this comes and goes on a full disk without anybody's doing. */
const madeRoomBytesMin = 1024 * 1024;

async function rest(clock: Clock, disk: Pick<Disk, "space">, restMs: number): Promise<void> {
  if (restMs <= retryMs) return clock.sleep(restMs);
  const endMs = clock.monotonicMs() + restMs;
  const { freeBytes } = await disk.space();
  while (clock.monotonicMs() < endMs) {
    await clock.sleep(retryMs);
    if ((await disk.space()).freeBytes > 2 * freeBytes + madeRoomBytesMin) return;
  }
}

/** The store for a node's own few records: their writes wait while the disk is full. */
export function withPatience(store: OrderedStore, clock: Clock): OrderedStore {
  return {
    get: (table, key) => store.get(table, key),
    scan: (table, range, visit) => {
      store.scan(table, range, visit);
    },
    openView: () => store.openView(),
    write: (fill) => whenThereIsRoom(clock, () => store.write(fill)),
    space: () => store.space(),
    hold: (bytes) => store.hold(bytes),
    close: () => store.close(),
  };
}
