import { Chain } from "./chain.ts";

/**
 * An AbortSignal that is its own controller, for work that waits for it in every request: that costs a fifth of a listener.
 * `AbortSignal.any` does not follow this one: use `onAbort`.
 */
export class QuickSignal extends EventTarget implements AbortSignal {
  onabort: AbortSignal["onabort"] = null;
  #reason: Error | undefined;
  readonly #waiters = new Chain<() => void>();

  get aborted(): boolean {
    return this.#reason !== undefined;
  }

  get reason(): Error | undefined {
    return this.#reason;
  }

  throwIfAborted(): void {
    if (this.#reason !== undefined) throw this.#reason;
  }

  /** Only the first reason counts. */
  abort(reason: Error): void {
    if (this.aborted) return;
    this.#reason = reason;
    const event = new Event("abort");
    this.onabort?.(event);
    this.dispatchEvent(event);
    for (let run = this.#waiters.shift(); run !== undefined; run = this.#waiters.shift()) run();
  }

  /** Like a listener for `abort`, without the 200 ns that it takes to add and remove one. */
  whenAborted(run: () => void): () => void {
    if (this.aborted) return () => {};
    const waiter = this.#waiters.add(run);
    return () => {
      waiter.leave();
    };
  }
}

/** Rejects with the signal's reason as soon as that is aborted. The work goes on, for whoever else waits for it. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    const forget = onAbort(signal, giveUp);
    if (signal.aborted) giveUp();
    void work.then(resolve, reject).finally(forget);
  });
}

/** Calls back when the signal is aborted, unless it is already. Returns what ends the wait. */
export function onAbort(signal: AbortSignal, run: () => void): () => void {
  if (signal instanceof QuickSignal) return signal.whenAborted(run);
  signal.addEventListener("abort", run, { once: true });
  return () => {
    signal.removeEventListener("abort", run);
  };
}
