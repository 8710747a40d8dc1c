import { fork, type ChildProcess } from "node:child_process";
import type { SimRunOptions, SimRunResult } from "#testing/sim-run.ts";

/** A run makes little that lasts. With fewer collections it takes a fifth less time. */
const execArgv = [
  ...process.execArgv,
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
  "--no-allocation-site-pretenuring",
];

/** What is left of a run that gave no result. */
const noResult = { traceSum: 0, transactions: 0, committed: 0, unknown: 0, recoveryMs: 0 };

/**
 * Runs seeds in a process of its own, one at a time. An endless loop in a node takes no simulated time, so only another
 * process can tell it, and go on with the next seed.
 */
export class SeedProcess {
  readonly #patienceMs: number;
  readonly #program: URL;
  #child: ChildProcess | undefined;

  constructor(patienceMs: number, program = new URL("./run-seeds.ts", import.meta.url)) {
    this.#patienceMs = patienceMs;
    this.#program = program;
  }

  run(options: Omit<SimRunOptions, "onLine">): Promise<SimRunResult> {
    const child = (this.#child ??= fork(this.#program, { execArgv }));
    return new Promise((resolve) => {
      const finish = (result: SimRunResult): void => {
        clearTimeout(timer);
        child.removeAllListeners("message").removeAllListeners("exit");
        resolve(result);
      };
      const fail = (problem: string): void => {
        this.close();
        finish({ ...noResult, problems: [problem] });
      };
      const timer = setTimeout(
        () => fail(`it hangs: no result after ${this.#patienceMs / 1_000} s of real time`),
        this.#patienceMs,
      );
      child.once("message", (result) => finish(result as SimRunResult));
      child.once("exit", (code, signal) => fail(`its process ended with ${signal ?? code}`));
      child.send(options);
    });
  }

  close(): void {
    this.#child?.kill("SIGKILL");
    this.#child = undefined;
  }
}
