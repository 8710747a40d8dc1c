import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";

/** Another process uses the folder. */
export class FolderInUse extends Error {
  override readonly name = "FolderInUse";
}

/** Native code: undefined where the package has none for the machine. */
const kernel = await import("fs-native-extensions").catch(() => undefined);

const fileName = "process.lock";
/** Said by a process that also has the kernel's lock: once that is free, what the file says is history. */
const lockedWord = "locked";

/** What the file says about the process that wrote it. */
interface Holder {
  readonly pid: number;
  readonly startTicks: string;
  readonly isLocked: boolean;
  /** Process numbers mean something within one of these only. */
  readonly pidNamespace: string;
  readonly hostName: string;
}

/**
 * Keeps other processes out of a folder. Returns a function that releases it.
 *
 * - The kernel holds the lock on an open file. It ends with the process, and also works between containers.
 * - The file also names the process and its start time, for people, and for releases that know no other lock.
 *   If the kernel offers no lock, this is the only protection, and `warn` is called.
 */
export function lockFolder(folder: string, warn: (problem: string) => void = () => {}): () => void {
  const file = path.join(folder, fileName);
  for (let attempt = 0; attempt < 3; attempt++) {
    const descriptor = fs.openSync(file, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o600);
    try {
      const isLocked = lockFile(descriptor, file, folder, warn);
      // A process of an older release removes the file that it finds: then the lock is on nothing.
      if (!isSameFile(descriptor, file)) {
        fs.closeSync(descriptor);
        continue;
      }
      const earlier = readHolder(file);
      if (earlier !== undefined && !(isLocked && earlier.isLocked)) refuseLiving(earlier, folder);
      return hold(descriptor, isLocked);
    } catch (error) {
      fs.closeSync(descriptor);
      throw error;
    }
  }
  throw new FolderInUse(`the data folder ${folder} is in use by a process that is just starting`);
}

/** Records this process in the file. When the process ends, the file stays but is blanked: it keeps its block for a start on a full disk. */
function hold(descriptor: number, isLocked: boolean): () => void {
  const words = [
    process.pid,
    startTicks(process.pid) ?? "?",
    ...(isLocked ? [lockedWord, pidNamespace(), os.hostname()] : []),
  ];
  if (!overwrite(descriptor, `${words.join(" ")}\n`) && !isLocked) {
    throw new Error(`the disk has no room for ${fileName}, and the kernel no lock`);
  }
  return () => {
    overwrite(descriptor, "\n");
    fs.closeSync(descriptor);
  };
}

/** False if the disk is full; the file is empty then. */
function overwrite(descriptor: number, text: string): boolean {
  let length = 0;
  try {
    length = fs.writeSync(descriptor, text, 0);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOSPC" && code !== "EDQUOT") throw error;
  }
  fs.ftruncateSync(descriptor, length);
  return length > 0;
}

/** Returns false if the kernel or the file system has no such lock. Throws FolderInUse. */
function lockFile(
  descriptor: number,
  file: string,
  folder: string,
  warn: (problem: string) => void,
): boolean {
  const tryLock = (): boolean => kernel?.tryLock(descriptor) === true;
  try {
    if (kernel === undefined) throw new Error("no native code for this platform");
    if (tryLock()) return true;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    warn(`the data folder cannot be locked, so keep other containers out of it: ${reason}`);
    return false;
  }
  const holder = readHolder(file);
  if (holder !== undefined && isNear(holder) && isEnding(holder.pid) && waitUntil(tryLock)) {
    return true;
  }
  throw new FolderInUse(`the data folder ${folder} is in use by ${describe(holder)}`);
}

function describe(holder: Holder | undefined): string {
  if (holder === undefined) return "a process that is just starting";
  if (isNear(holder)) return `process ${holder.pid}`;
  return `process ${holder.pid} of another container or machine, whose host name is ${holder.hostName}`;
}

/** Throws FolderInUse while the process that the file names lives. One that was killed is waited for. */
function refuseLiving(holder: Holder, folder: string): void {
  const { pid } = holder;
  const isThere = (): boolean =>
    isAlive(pid) && (startTicks(pid) ?? "?") === holder.startTicks && pid !== process.pid;
  if (isThere() && !(isEnding(pid) && waitUntil(() => !isThere() || isOver(pid)))) {
    throw new FolderInUse(`the data folder ${folder} is in use by process ${pid}`);
  }
}

function readHolder(file: string): Holder | undefined {
  const words = fs.readFileSync(file, "utf8").trim().split(" ");
  const [pid = "", ticks = "", locked = "", namespace = "", hostName = ""] = words;
  if (pid === "") return undefined;
  return {
    pid: Number(pid),
    startTicks: ticks,
    isLocked: locked === lockedWord,
    pidNamespace: namespace,
    hostName,
  };
}

/** Its number means the same to it and to us. */
function isNear({ isLocked, pidNamespace: namespace, hostName }: Holder): boolean {
  return !isLocked || (namespace === pidNamespace() && hostName === os.hostname());
}

function isSameFile(descriptor: number, file: string): boolean {
  const found = fs.statSync(file, { throwIfNoEntry: false });
  return found !== undefined && found.ino === fs.fstatSync(descriptor).ino;
}

function pidNamespace(): string {
  try {
    return fs.readlinkSync("/proc/self/ns/pid");
  } catch {
    return "?";
  }
}

function isAlive(pid: number): boolean {
  if (!Number.isInteger(pid) || pid <= 0) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && "code" in error && error.code === "EPERM";
  }
}

/** Killed processes are waited for this long: they end by themselves, but not at once. */
const endingMsMax = 5_000;
const pollMs = 10;

/** Nothing else can run in this process yet, so it may as well sleep. */
function waitUntil(condition: () => boolean): boolean {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  for (let waitedMs = 0; waitedMs <= endingMsMax; waitedMs += pollMs) {
    if (condition()) return true;
    Atomics.wait(cell, 0, 0, pollMs);
  }
  return false;
}

/**
 * A process that was killed gives up its memory first. Until its last thread is gone one of its
 * writes may still be on the way to the disk.
 */
function isEnding(pid: number): boolean {
  try {
    return fs.readFileSync(`/proc/${pid}/cmdline`, "utf8") === "";
  } catch {
    return false;
  }
}

/** All its threads have ended, and only its parent has not asked how. */
function isOver(pid: number): boolean {
  try {
    return isEnding(pid) && fs.readdirSync(`/proc/${pid}/task`).length <= 1;
  } catch {
    return true;
  }
}

/** Start time in clock ticks since boot; undefined where /proc is not to be had. */
function startTicks(pid: number): string | undefined {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
    // Field 22; the second field is a name in parentheses that may hold spaces.
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
  } catch {
    return undefined;
  }
}
