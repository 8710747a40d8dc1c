/**
 * Runs the node below a small shell, which outlives the agent: it records the process and how it ended, so that an
 * agent that is started again takes the node over and still learns its exit code.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { copyFile, open, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text as textOf } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { readIfThere } from "@holo-fusion/release/files";
import { writeDurably } from "./files.ts";
import type { EndedProcess, Launcher, NodeProcess } from "./ports.ts";

export interface Program {
  readonly file: string;
  readonly arguments: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/**
 * $0 is the agent's folder. Each file appears with all its content. A full disk may have no room for them, so the shell also tells its
 * own agent, by descriptor 3 and its exit code. That agent may be gone already, hence the trap.
 */
const script = `
trap : PIPE
"$@" 3>&- &
printf '%s %s %s\\n' "$!" "$$" "$HOLO_AGENT_START" >"$0/node.pid.new" && mv "$0/node.pid.new" "$0/node.pid"
echo "$!" >&3
exec 3>&-
wait "$!"
code=$?
printf '%s\\n' "$code" >"$0/node.exit.new" && mv "$0/node.exit.new" "$0/node.exit"
exit "$code"
`;

const pollMs = 100;
/** The system tells this agent when a shell of its own ends. To look ten times a second takes half of what an idle node does. */
const ownShellPollMs = 1_000;
const logBytesMax = 64 * 1024 * 1024;
const logEndBytes = 4_096;
const logCheckMs = 60_000;

export class ShellLauncher implements Launcher {
  readonly #folder: string;
  readonly #program: () => Promise<Program>;
  readonly #pidFile: string | undefined;
  #isWrittenDown = true;

  /** `program` is asked for with each start. `pidFile` is for whoever wants to know the node's process. */
  constructor(folder: string, program: () => Promise<Program>, pidFile?: string) {
    this.#folder = folder;
    this.#program = program;
    this.#pidFile = pidFile;
  }

  async launch(): Promise<NodeProcess> {
    const program = await this.#program();
    await rm(this.#path("exit"), { force: true });
    await rm(this.#path("pid"), { force: true });
    await this.#boundLog().catch(() => {});
    const start = randomUUID();
    const log = await open(this.#path("log"), "a", 0o600);
    try {
      const shell = spawn(
        "/bin/sh",
        ["-c", script, this.#folder, program.file, ...program.arguments],
        {
          detached: true,
          stdio: ["ignore", log.fd, log.fd, "pipe"],
          env: { ...program.environment, HOLO_AGENT_START: start },
        },
      );
      const shellEnd = new AbortController();
      shell.on("exit", (code) => {
        shellEnd.abort(code);
      });
      await once(shell, "spawn");
      shell.unref();
      const {
        pid: shellPid,
        stdio: [, , , report],
      } = shell;
      const pid = report instanceof Readable ? Number(await textOf(report)) : 0;
      if (shellPid === undefined || !(pid > 0)) {
        // The node may run, but nobody would find it.
        if (shellPid !== undefined) killGroup(shellPid);
        throw new Error("the shell ended before it had started the node");
      }
      const record = { pid, shellPid, start };
      await this.#writeDown(record);
      return this.#follow(record, shellEnd.signal);
    } finally {
      await log.close();
    }
  }

  async find(): Promise<NodeProcess | EndedProcess | undefined> {
    const record = await this.#record();
    if (record === undefined) return undefined;
    const end = await this.#end(record);
    return end === undefined ? this.#follow(record) : { pid: record.pid, code: end.code };
  }

  async logEnd(): Promise<string> {
    const file = await open(this.#path("log"), "r").catch(() => undefined);
    if (file === undefined) return "";
    try {
      const { size } = await file.stat();
      const { buffer, bytesRead } = await file.read({
        buffer: Buffer.alloc(logEndBytes),
        position: Math.max(size - logEndBytes, 0),
      });
      const text = buffer.toString("utf8", 0, bytesRead);
      // The first line is whole only if the log begins there.
      return (size > logEndBytes ? text.slice(text.indexOf("\n") + 1) : text).trimEnd();
    } finally {
      await file.close();
    }
  }

  #path(part: "pid" | "exit" | "log" | "log.old"): string {
    return join(this.#folder, `node.${part}`);
  }

  async #record(): Promise<StartRecord | undefined> {
    const text = (await readIfThere(this.#path("pid")))?.toString().trim() ?? "";
    const [pid = "", shellPid = "", start = ""] = text.split(" ");
    return start === "" ? undefined : { pid: Number(pid), shellPid: Number(shellPid), start };
  }

  /** For the next agent, and whoever else wants to know the process. What fails is tried again with each poll. */
  async #writeDown({ pid, shellPid, start }: StartRecord): Promise<void> {
    try {
      if ((await this.#record())?.start !== start)
        await writeDurably(this.#path("pid"), `${pid} ${shellPid} ${start}\n`);
      if (this.#pidFile !== undefined) await writeFile(this.#pidFile, String(pid));
      this.#isWrittenDown = true;
    } catch {
      this.#isWrittenDown = false;
    }
  }

  /** The reason of `shellEnd` is the exit code, or null. Without it, an earlier agent has started the shell. */
  #follow(record: StartRecord, shellEnd?: AbortSignal): NodeProcess {
    return {
      pid: record.pid,
      exit: this.#waitForExit(record, shellEnd),
      signal(name) {
        try {
          process.kill(record.pid, name);
        } catch {
          // It has just ended.
        }
      },
    };
  }

  async #waitForExit(record: StartRecord, shellEnd?: AbortSignal): Promise<number | undefined> {
    for (let logCheckAtMs = performance.now() + logCheckMs; ;) {
      const end = await this.#end(record);
      if (end !== undefined) return end.code ?? (shellEnd && (await exitCodeOf(shellEnd)));
      if (!this.#isWrittenDown) await this.#writeDown(record);
      if (performance.now() >= logCheckAtMs) {
        logCheckAtMs = performance.now() + logCheckMs;
        await this.#boundLog().catch(() => {});
      }
      if (shellEnd === undefined || shellEnd.aborted) await sleep(pollMs);
      else await sleep(ownShellPollMs, undefined, { signal: shellEnd }).catch(() => {});
    }
  }

  /** Undefined while the node runs. Without a code when its shell was killed before it could write one. */
  async #end({
    pid,
    shellPid,
    start,
  }: StartRecord): Promise<{ code: number | undefined } | undefined> {
    const isOver = !(await isAlive(shellPid, start)) && !(await isAlive(pid, start));
    // A read may fail for a moment, as without a free file descriptor. The next poll tries again.
    const code = await readIfThere(this.#path("exit")).catch(() => undefined);
    if (code !== undefined) return { code: Number.parseInt(code.toString(), 10) };
    return isOver ? { code: undefined } : undefined;
  }

  /** The node appends, so it goes on at the beginning of the emptied file. */
  async #boundLog(): Promise<void> {
    const log = this.#path("log");
    const found = await stat(log).catch(() => undefined);
    if (found === undefined || found.size < logBytesMax) return;
    await copyFile(log, this.#path("log.old"));
    await truncate(log);
  }
}

interface StartRecord {
  readonly pid: number;
  readonly shellPid: number;
  /** In the environment of both: a process number may have been given to another one since. */
  readonly start: string;
}

async function exitCodeOf(shellEnd: AbortSignal): Promise<number | undefined> {
  await sleep(ownShellPollMs, undefined, { signal: shellEnd }).catch(() => {});
  const code: unknown = shellEnd.reason;
  return typeof code === "number" ? code : undefined;
}

async function isAlive(pid: number, start: string): Promise<boolean> {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  if (process.platform !== "linux") return true;
  // Empty once the process has ended and only waits for somebody to ask how.
  const environment = await readFile(`/proc/${pid}/environ`, "utf8").catch(() => "");
  return environment.split("\0").includes(`HOLO_AGENT_START=${start}`);
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, "SIGKILL");
  } catch {
    // Nothing of it is left.
  }
}
