import { createRequire } from "node:module";
import { Worker } from "node:worker_threads";
import { ThreadPool } from "./thread-pool.ts";

/** It is a text, so that a bundle needs no second file for it. */
const program = `
  const { parentPort, workerData } = require("node:worker_threads");
  const { hashSync } = require(workerData);
  parentPort.on("message", ([password, salt]) => parentPort.postMessage(hashSync(password, salt)));`;

/** Makes hashes of passwords one after the other. They have a thread to themselves, so that no login waits for a long call. */
export class BcryptThread {
  readonly #pool = new ThreadPool({
    start() {
      const workerData = createRequire(import.meta.url).resolve("bcryptjs");
      return new Worker(program, { eval: true, workerData, execArgv: [] });
    },
    threadsMax: 1,
    // A thread takes some megabytes, and about as long to start as a hash does.
    idleMsMax: 30_000,
  });

  async hash(password: string, salt: string, signal: AbortSignal): Promise<string> {
    return String(await this.#pool.ask([[password, salt]], signal));
  }
}
