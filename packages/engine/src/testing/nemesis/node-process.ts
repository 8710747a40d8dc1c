import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../../../", import.meta.url));
/** The node as this checkout has built it. */
export const ownProgram = fileURLToPath(
  new URL("../../../../../apps/node/bin/holo-fusion.mjs", import.meta.url),
);
const strap = new URL("./strapped-process.mjs", import.meta.url).href;

export interface NodeProcessOptions {
  /** From 1. Address, ports and folder are the machine's, whichever node it is. */
  readonly machine: number;
  readonly dataFolder: string;
  readonly logFile: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly program: string;
}

export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/**
 * One life after another of the node on one machine, as a process of the operating system.
 *
 * Nothing but this object signals the process, and only while it has not been seen to end.
 */
export class NodeProcess {
  readonly machine: number;
  /** What runs from the next start on. */
  program: string;
  /** Told of every end that nobody asked for here. */
  onUnexpectedEnd: (ending: Ending) => void = () => {};
  readonly #options: NodeProcessOptions;
  #child: ChildProcess | undefined;
  #ended: Promise<Ending> = Promise.resolve({ code: 0, signal: null });
  #isEndExpected = false;
  #isPaused = false;
  #clockOffsetMs = 0;
  #nodeId: number;
  #joinAddresses: string | undefined;

  constructor(options: NodeProcessOptions) {
    this.machine = options.machine;
    this.program = options.program;
    this.#nodeId = options.machine;
    this.#options = options;
  }

  /** The member of the cluster that the machine is now. */
  get nodeId(): number {
    return this.#nodeId;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** How long this life of the node has waited until a processor was free for it. */
  get waitedMs(): number {
    if (this.pid === undefined) return 0;
    const [, waitedNs = "0"] = readFileSync(`/proc/${this.pid}/schedstat`, "utf8").split(" ");
    return Number(waitedNs) / 1e6;
  }

  get dataFolder(): string {
    return this.#options.dataFolder;
  }

  get logFile(): string {
    return this.#options.logFile;
  }

  get lastLogLine(): string {
    return readFileSync(this.logFile, "utf8").trimEnd().split("\n").at(-1) ?? "";
  }

  start(): void {
    if (this.#child !== undefined) return;
    mkdirSync(this.#options.dataFolder, { recursive: true });
    const output = openSync(this.#options.logFile, "a");
    const child = spawn(process.execPath, ["--import", strap, this.program], {
      cwd: root,
      stdio: ["ignore", output, output, "ipc"],
      env: {
        ...process.env,
        ...this.#options.environment,
        ...(this.#joinAddresses === undefined
          ? {}
          : { HOLO_FUSION_BOOTSTRAP: "false", HOLO_FUSION_JOIN_ADDR: this.#joinAddresses }),
        HOLO_FUSION_NODE_ID: String(this.nodeId),
        HOLO_FUSION_HOLOSTORE_DATA_DIR: this.#options.dataFolder,
      },
    });
    closeSync(output);
    this.#child = child;
    this.#isEndExpected = false;
    this.#isPaused = false;
    this.#ended = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        this.#child = undefined;
        this.#isPaused = false;
        resolve({ code, signal });
        if (!this.#isEndExpected) this.onUnexpectedEnd({ code, signal });
      });
    });
    child.on("error", () => {});
    this.#sendOffset();
  }

  /** Ends the process at once, as a power failure would for it. */
  async kill(): Promise<void> {
    this.#isEndExpected = true;
    this.#child?.kill("SIGKILL");
    await this.#ended;
  }

  /** Asks the node to stop, and waits at most this long before it is killed. */
  async stop(withinMs: number): Promise<Ending> {
    this.#isEndExpected = true;
    this.unpause();
    const child = this.#child;
    child?.kill("SIGTERM");
    const timer = setTimeout(() => child?.kill("SIGKILL"), withinMs);
    const ending = await this.#ended;
    clearTimeout(timer);
    return ending;
  }

  /** For a node that has to stop itself: undefined when it still runs after this long. */
  async endOfItself(withinMs: number): Promise<Ending | undefined> {
    this.#isEndExpected = true;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => {
        resolve(undefined);
      }, withinMs);
    });
    const ending = await Promise.race([this.#ended, late]);
    clearTimeout(timer);
    return ending;
  }

  /** From the next start on, which has to find an empty folder: a new member, let in by one at these addresses. */
  becomeNode(nodeId: number, joinAddresses: readonly string[]): void {
    this.#nodeId = nodeId;
    this.#joinAddresses = joinAddresses.join(",");
  }

  pause(): void {
    if (this.#child?.kill("SIGSTOP") === true) this.#isPaused = true;
  }

  unpause(): void {
    this.#child?.kill("SIGCONT");
    this.#isPaused = false;
  }

  /** What the node takes for the time of day differs by this much from now on, also after a restart. */
  setClockOffset(offsetMs: number): void {
    this.#clockOffsetMs = offsetMs;
    this.#sendOffset();
  }

  #sendOffset(): void {
    if (this.#child?.connected === true) {
      this.#child.send({ clockOffsetMs: this.#clockOffsetMs }, () => {});
    }
  }
}
