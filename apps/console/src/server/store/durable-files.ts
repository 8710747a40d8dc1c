import "server-only";
import {
  chmodSync,
  closeSync,
  existsSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { NodeFS } from "@electric-sql/pglite/nodefs";

type Module = Parameters<NodeFS["init"]>[1];

/** The part of Emscripten's file system on folders of Node that a sync is missing from. */
interface NodeFiles {
  readonly stream_ops: { fsync?: (stream: { readonly nfd?: number }) => number };
  /** Turns an error of Node's into one that PostgreSQL understands. */
  tryFSOperation(operation: () => void): void;
}

/**
 * PGlite's files in a folder, with a sync that reaches the disk. PGlite asks for one wherever PostgreSQL does, and
 * its own file system answers that all is well without doing anything.
 */
export class DurableFiles extends NodeFS {
  /** Until the store is open. */
  #secured: Secured | undefined;

  constructor(folder: string, secured: Secured) {
    super(folder);
    this.#secured = secured;
  }

  /** From now on PostgreSQL waits for the disk each time that it asks to. */
  opened(): void {
    this.#secured = undefined;
  }

  override async init(...given: Parameters<NodeFS["init"]>): ReturnType<NodeFS["init"]> {
    const { emscriptenOpts } = await super.init(...given);
    const addSync = (module: Module) => {
      const files = Reflect.get(module, "NODEFS") as NodeFiles;
      files.stream_ops.fsync = ({ nfd }) => {
        // PostgreSQL ends when this fails, rather than trust a disk that may have lost something.
        // After a crash it asks for each of its thousand files twice, although hardly one has changed.
        if (nfd !== undefined && this.#secured?.has(fstatSync(nfd).ctimeMs) !== true) {
          files.tryFSOperation(() => fsyncSync(nfd));
        }
        return 0;
      };
    };
    return {
      emscriptenOpts: {
        ...emscriptenOpts,
        preRun: [...[emscriptenOpts.preRun ?? []].flat(), addSync],
      },
    };
  }
}

/** What was written longer ago has reached the disk: systems wait half a minute. */
const settledMs = 10 * 60_000;
/** In a secured folder: until when changes were brought to the disk. */
const markName = "secured-until";
/** Systems stamp files with a clock that ticks every few milliseconds. */
const tickMs = 100;

/** Which changes have reached the disk. A copy of a file is a change, so a restored store has none that did. */
class Secured {
  readonly #untilMs: number;
  readonly #clockMs = clockAheadMs();

  constructor(untilMs: number) {
    this.#untilMs = untilMs;
  }

  has(changedAtMs: number): boolean {
    // After a clock was set back, what is new looks old.
    return changedAtMs < this.#untilMs && clockAheadMs() > this.#clockMs - tickMs / 2;
  }
}

/** The wall clock, seen from one that nobody sets. */
const clockAheadMs = () => Date.now() - performance.now();

/** Everything in a folder belongs to its owner alone and is on the disk. */
export function secureFolder(path: string): Secured {
  const mark = join(path, markName);
  const markedMs = existsSync(mark) ? Number(readFileSync(mark, "utf8")) : 0;
  restrict(path);
  const nowMs = Date.now();
  sync(path, new Secured(Math.max(nowMs - settledMs, markedMs <= nowMs ? markedMs : 0)));
  const untilMs = nowMs - tickMs;
  writeFileSync(mark, String(untilMs), { mode: 0o600 });
  return new Secured(untilMs);
}

function restrict(path: string): void {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    const own = join(path, entry.name);
    if (entry.isDirectory()) restrict(own);
    else if (entry.isFile()) setMode(own, 0o600);
  }
  setMode(path, 0o700);
}

function setMode(path: string, mode: number): void {
  if ((lstatSync(path).mode & 0o777) !== mode) chmodSync(path, mode);
}

/** Each sync is a flush of the disk, and a store has a thousand files: only for those that need it. */
function sync(path: string, secured: Secured): void {
  const found = lstatSync(path);
  if (found.isDirectory()) for (const name of readdirSync(path)) sync(join(path, name), secured);
  const isOther = !found.isDirectory() && !found.isFile();
  if (!isOther && !secured.has(found.ctimeMs)) syncFile(path);
}

/** Brings a file to the disk, or the names in a folder. */
export function syncFile(path: string): void {
  const file = openSync(path, "r");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
