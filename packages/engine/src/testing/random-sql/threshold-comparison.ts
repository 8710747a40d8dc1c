import { fork, type ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Script } from "./answer-worker.ts";

/*
 * Runs statements on the engine as it is, and on one whose thresholds are so small that short values and texts take the paths of
 * large ones (scripts/lib/small-thresholds.mjs). Rows, tags, notices, errors and the bytes for the client must be the same.
 */

export interface ThresholdDifference {
  readonly sql: string;
  readonly expected: string;
  readonly actual: string;
}

/** It has to be enough for the start of the process on a busy machine, too. */
const silenceMsMax = 50_000;
const heapMb = 3_000;
const stopped = "the process has hung or ended";

/** A process that answers scripts. It is replaced when it hangs or dies. */
class Answerer {
  readonly #groups: string;
  #child: ChildProcess | undefined;

  constructor(groups: string) {
    this.#groups = groups;
  }

  /** One for each statement, or fewer, of which the last is `stopped`. */
  answers(script: Script): Promise<readonly string[]> {
    const child = (this.#child ??= this.#start());
    const answers: string[] = [];
    return new Promise((resolve) => {
      const watch = setTimeout(() => child.kill("SIGKILL"), silenceMsMax);
      const finish = (): void => {
        clearTimeout(watch);
        child.off("message", take).off("exit", giveUp);
        resolve(answers);
      };
      const take = (answer: string): void => {
        watch.refresh();
        if (answers.push(answer) === script.statements.length) finish();
      };
      const giveUp = (): void => {
        this.#child = undefined;
        answers.push(stopped);
        finish();
      };
      child.on("message", take).on("exit", giveUp).send(script);
    });
  }

  close(): void {
    this.#child?.kill("SIGKILL");
  }

  #start(): ChildProcess {
    const loader = new URL("../../../../../scripts/lib/load-engine.mjs", import.meta.url);
    return fork(fileURLToPath(new URL("answer-worker.ts", import.meta.url)), {
      execArgv: ["--import", loader.href, `--max-old-space-size=${heapMb}`],
      env: { ...process.env, HOLO_TEST_SMALL_THRESHOLDS: this.#groups },
    });
  }
}

export class ThresholdComparison {
  readonly #ordinary = new Answerer("");
  readonly #small: Answerer;

  /** `groups` are those of small-thresholds.mjs, with commas between them, or `all`. */
  constructor(groups: string) {
    this.#small = new Answerer(groups);
  }

  /** The statements run one after the other, on an empty database. Only the small thresholds get a cluster. Later differences may follow from the first. */
  async differences(script: Script): Promise<readonly ThresholdDifference[]> {
    const { statements } = script;
    if (statements.length === 0) return [];
    const [ordinary, small] = await Promise.all([
      this.#ordinary.answers({ ...script, clusterSeed: undefined }),
      this.#small.answers(script),
    ]);
    return statements.flatMap((sql, at) => {
      const [expected, actual] = [ordinary[at], small[at]];
      if (expected === undefined || actual === undefined) return [];
      const isFault = actual === stopped || actual.startsWith("internal error");
      return expected === actual && !isFault ? [] : { sql, expected, actual };
    });
  }

  close(): void {
    this.#ordinary.close();
    this.#small.close();
  }
}
