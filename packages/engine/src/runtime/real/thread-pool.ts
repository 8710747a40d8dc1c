import { setImmediate as endOfTurn } from "node:timers/promises";
import type { Worker } from "node:worker_threads";

export interface ThreadPoolOptions {
  /** Its program answers the last message of each request with one. */
  readonly start: () => Worker;
  readonly threadsMax: number;
  /** A thread that has had nothing to do for so long ends, and gives its memory back. */
  readonly idleMsMax: number;
}

interface Request {
  readonly messages: readonly unknown[];
  resolve(answer: unknown): void;
  reject(reason: unknown): void;
}

interface Thread {
  readonly worker: Worker;
  request: Request | undefined;
  idle: NodeJS.Timeout | undefined;
}

/**
 * Threads that exist while there is work for them. Each answers one request at a time, and is ended if that is cancelled.
 * Node.js's own pool is left to the disk: a few long requests would keep commits waiting there.
 */
export class ThreadPool {
  readonly #options: ThreadPoolOptions;
  /** The oldest is asked first, so that the others become idle. */
  readonly #threads = new Set<Thread>();
  /** In the order in which they came. Each belongs to a running statement, which bounds their number. */
  readonly #waiting = new Set<Request>();

  constructor(options: ThreadPoolOptions) {
    this.#options = options;
  }

  /** Each message is copied in a turn of its own. Rejects with the signal's reason, or with what has ended the thread. */
  ask(messages: readonly unknown[], signal: AbortSignal): Promise<unknown> {
    const over = new AbortController();
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const request: Request = { messages, resolve, reject };
      signal.addEventListener("abort", () => this.#fail(request, signal.reason), {
        signal: over.signal,
      });
      this.#waiting.add(request);
      this.#handOut();
    }).finally(() => over.abort());
  }

  #handOut(): void {
    for (const request of this.#waiting) {
      const free = [...this.#threads].find((thread) => thread.request === undefined);
      if (free === undefined && this.#threads.size >= this.#options.threadsMax) return;
      this.#waiting.delete(request);
      try {
        const thread = free ?? this.#start();
        thread.request = request;
        clearTimeout(thread.idle);
        thread.worker.ref();
        this.#send(thread, request).catch((error: unknown) => this.#fail(request, error));
      } catch (error) {
        this.#fail(request, error);
      }
    }
  }

  async #send(thread: Thread, { messages }: Request): Promise<void> {
    for (const [at, message] of messages.entries()) {
      if (at > 0) await endOfTurn();
      if (!this.#threads.has(thread)) return;
      thread.worker.postMessage(message, []);
    }
  }

  #fail(request: Request, reason: unknown): void {
    request.reject(reason);
    this.#waiting.delete(request);
    for (const thread of this.#threads) if (thread.request === request) this.#stop(thread);
  }

  #start(): Thread {
    const worker = this.#options.start();
    const thread: Thread = { worker, request: undefined, idle: undefined };
    this.#threads.add(thread);
    worker.on("message", (answer) => {
      // One that was stopped may still have had an answer on its way.
      if (!this.#threads.has(thread)) return;
      thread.request?.resolve(answer);
      thread.request = undefined;
      worker.unref();
      thread.idle = setTimeout(() => this.#stop(thread), this.#options.idleMsMax).unref();
      this.#handOut();
    });
    const end = (reason: unknown): void => {
      thread.request?.reject(reason);
      this.#stop(thread);
    };
    worker.on("error", end);
    worker.on("messageerror", end);
    worker.on("exit", (code) => end(new Error(`a thread has ended with code ${code}`)));
    return thread;
  }

  #stop(thread: Thread): void {
    if (!this.#threads.delete(thread)) return;
    clearTimeout(thread.idle);
    void thread.worker.terminate();
    this.#handOut();
  }
}
