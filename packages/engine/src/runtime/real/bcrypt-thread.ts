import { createRequire } from "node:module";
import { Worker } from "node:worker_threads";

/** It is a text, so that a bundle needs no second file for it. */
const program = `
  const { parentPort, workerData } = require("node:worker_threads");
  const { hashSync } = require(workerData);
  parentPort.on("message", ([password, salt]) => parentPort.postMessage(hashSync(password, salt)));`;

/** A thread takes some megabytes, and about as long to start as a hash does. */
const idleMsMax = 30_000;

interface Request {
  readonly message: readonly [password: string, salt: string];
  resolve(hash: string): void;
  reject(reason: unknown): void;
}

/**
 * Makes hashes of passwords one after the other, on a thread that exists while there are any to make. Node.js's own pool is
 * left to the disk: a few logins would keep commits waiting there.
 */
export class BcryptThread {
  /** The worker is busy with the first. Each belongs to a running statement, which bounds their number. */
  readonly #requests: Request[] = [];
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;

  hash(password: string, salt: string, signal: AbortSignal): Promise<string> {
    const over = new AbortController();
    return new Promise<string>((resolve, reject) => {
      signal.throwIfAborted();
      const request: Request = { message: [password, salt], resolve, reject };
      signal.addEventListener("abort", () => this.#fail(request, signal.reason), {
        signal: over.signal,
      });
      if (this.#requests.push(request) === 1) this.#next();
    }).finally(() => over.abort());
  }

  #next(): void {
    clearTimeout(this.#idle);
    const [request] = this.#requests;
    if (request === undefined) {
      this.#worker?.unref();
      this.#idle = setTimeout(() => this.#stop(), idleMsMax).unref();
      return;
    }
    try {
      this.#worker ??= this.#start();
      this.#worker.ref();
      this.#worker.postMessage(request.message, []);
    } catch (error) {
      this.#fail(request, error);
    }
  }

  #fail(request: Request, reason: unknown): void {
    const at = this.#requests.indexOf(request);
    if (at === -1) return;
    this.#requests.splice(at, 1);
    request.reject(reason);
    if (at > 0) return;
    this.#stop();
    this.#next();
  }

  #start(): Worker {
    const workerData = createRequire(import.meta.url).resolve("bcryptjs");
    const worker = new Worker(program, { eval: true, workerData, execArgv: [] });
    // One that was stopped may still have an answer on its way, which is not for the next request.
    worker.on("message", (hash: string) => {
      if (worker !== this.#worker) return;
      this.#requests.shift()?.resolve(hash);
      this.#next();
    });
    worker.on("error", (error) => {
      if (worker !== this.#worker) return;
      const [request] = this.#requests;
      if (request === undefined) this.#stop();
      else this.#fail(request, error);
    });
    return worker;
  }

  #stop(): void {
    void this.#worker?.terminate();
    this.#worker = undefined;
  }
}
