import { fork } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { MutantReport, MutantWork } from "./mutant-worker.ts";

/** Statements end after two seconds; who says nothing for this long does not look at the clock. */
const silenceMsMax = 20_000;
const heapMb = 3_000;

export interface MutantFinding {
  readonly kind: "internal error" | "hang" | "crash";
  readonly file: string;
  readonly sql: string;
  readonly why: string;
}

export interface MutantOptions {
  readonly seed: number;
  readonly files: readonly string[];
  readonly mutantsPerStatement: number;
  readonly untilMs: number;
  readonly onFinding: (finding: MutantFinding) => void;
}

export interface MutantSummary {
  readonly statements: number;
  readonly filesDone: number;
  readonly codes: ReadonlyMap<string, number>;
}

/** Runs mutated statements in a process of their own; one that hangs or dies is replaced, at the next file. */
export async function runMutants(options: MutantOptions): Promise<MutantSummary> {
  const folder = mkdtempSync(join(tmpdir(), "holo-mutants-"));
  const currentFile = join(folder, "current.sql");
  const codes = new Map<string, number>();
  let statements = 0;
  let next = 0;
  while (next < options.files.length && performance.now() < options.untilMs) {
    writeFileSync(currentFile, "");
    const { seed, mutantsPerStatement, untilMs } = options;
    const files = options.files.slice(next);
    const work: MutantWork = { seed, files, mutantsPerStatement, currentFile };
    let file = files[0] ?? "";
    const end = await runWorker(work, untilMs, (report) => {
      statements++;
      file = report.file;
      const code = report.kind === "ran" ? report.code : "XX000";
      codes.set(code, (codes.get(code) ?? 0) + 1);
      if (report.kind === "internal error") options.onFinding(report);
    });
    if (end.kind === "done") next = options.files.length;
    else next = options.files.indexOf(file) + (end.kind === "out of time" ? 0 : 1);
    if (end.kind === "hang" || end.kind === "crash") {
      const sql = readFileSync(currentFile, "utf8");
      options.onFinding({ kind: end.kind, file, sql, why: end.why });
    }
  }
  rmSync(folder, { recursive: true });
  return { statements, filesDone: next, codes };
}

interface WorkerEnd {
  readonly kind: "done" | "out of time" | "hang" | "crash";
  readonly why: string;
}

function runWorker(
  work: MutantWork,
  untilMs: number,
  onReport: (report: Exclude<MutantReport, { readonly kind: "done" }>) => void,
): Promise<WorkerEnd> {
  const program = fileURLToPath(new URL("mutant-worker.ts", import.meta.url));
  const worker = fork(program, { execArgv: [`--max-old-space-size=${heapMb}`] });
  return new Promise((resolve) => {
    let kind: WorkerEnd["kind"] = "done";
    let heardAtMs = performance.now();
    const watch = setInterval(() => {
      const nowMs = performance.now();
      if (nowMs - heardAtMs > silenceMsMax) kind = "hang";
      else if (nowMs > untilMs) kind = "out of time";
      else return;
      worker.kill("SIGKILL");
    }, 500);
    let isDone = false;
    worker.on("message", (message) => {
      heardAtMs = performance.now();
      const report = message as MutantReport;
      if (report.kind !== "done") onReport(report);
      else {
        isDone = true;
        // Its timers would keep it alive.
        worker.kill("SIGKILL");
      }
    });
    worker.on("exit", (code, signal) => {
      clearInterval(watch);
      const why = `exit code ${code}, signal ${signal}`;
      resolve({ kind: kind === "done" && !isDone ? "crash" : kind, why });
    });
    worker.send(work);
  });
}
