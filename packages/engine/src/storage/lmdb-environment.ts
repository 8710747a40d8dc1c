import { open, type Database, type RootDatabase, type RootDatabaseOptionsWithPath } from "lmdb";
import { assert } from "#base/assert.ts";
import {
  tableNames,
  type OrderedBatch,
  type OrderedRange,
  type OrderedReader,
  type TableName,
} from "./ordered-store.ts";

/** Of one tree, in pages. */
interface TreeStatistics {
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

interface Statistics extends TreeStatistics {
  readonly root: TreeStatistics & { readonly pageSize: number };
  readonly free: TreeStatistics;
  readonly lastPageNumber: number;
}

/** Members that are missing in lmdb's types. */
interface Untyped {
  getBinaryFast(key: Uint8Array, options?: { readonly transaction: object }): Buffer | undefined;
  getStats(): Statistics;
}

interface NativeEnvironment {
  startWriting(address: number, done: (status: number) => unknown): void;
}

type Table = Omit<Database<Buffer, Uint8Array>, "getStats"> & Untyped;
type Root = Omit<RootDatabase<Buffer, Uint8Array>, "getStats"> &
  Untyped & { readonly env: NativeEnvironment };

/**
 * Views of the few buffers that lmdb reads into. Neighbours in a table mostly have the same length, and a scan that
 * makes no view for each of them takes a third less time.
 */
class ReadView {
  #source: Buffer | undefined;
  #start = 0;
  #view: Buffer = Buffer.alloc(0);

  of(source: Buffer, start: number, end: number): Buffer {
    if (source !== this.#source || start !== this.#start || end - start !== this.#view.length) {
      this.#source = source;
      this.#start = start;
      this.#view = source.subarray(start, end);
    }
    return this.#view;
  }
}

const keyView = new ReadView();
const valueView = new ReadView();
const shortKeyBytes = 32;

/** lmdb hands out one buffer for every value and only sets its length. */
function viewOfValue(bytes: Buffer | undefined): Buffer | undefined {
  return bytes === undefined ? undefined : valueView.of(bytes, 0, bytes.length);
}

/** Keys are byte strings as they are, and views of lmdb's key buffer when read. */
const keyEncoder = {
  writeKey(key: Uint8Array, target: Buffer, start: number): number {
    const { length } = key;
    // A loop beats the call out of JavaScript for most keys.
    if (length > shortKeyBytes) target.set(key, start);
    else for (let at = 0; at < length; at++) target[start + at] = key[at] ?? 0;
    return start + length;
  },
  readKey(source: Buffer, start: number, end: number): Uint8Array {
    return keyView.of(source, start, end);
  },
};

/** Values are byte strings; a value read is a view that the next read overwrites. */
const valueEncoder = {
  encode: (value: Uint8Array): Uint8Array => value,
  decode: (bytes: Buffer, length: number): Buffer => valueView.of(bytes, 0, length),
};

const firstMapBytes = 64 * 2 ** 30;

/**
 * When the file outgrows its map, lmdb makes one of twice the size and keeps the old one. Each page is then faulted in again, and counts
 * once more as resident. So the first map is large, which takes only addresses.
 */
function openMapped(options: RootDatabaseOptionsWithPath): RootDatabase<Buffer, Uint8Array> {
  try {
    return open({ ...options, mapSize: firstMapBytes });
  } catch {
    // The process may have fewer addresses (`ulimit -v`). Any other failure comes again.
    return open(options);
  }
}

/** Sizes of an LMDB file. */
export interface LmdbPages {
  /** Of the pages that hold something. */
  readonly usedBytes: number;
  /** Up to the last page that was ever in use; the file may be longer. */
  readonly endBytes: number;
}

/**
 * An open LMDB file. Reports reliably how its commits end.
 *
 * When a commit fails, lmdb rejects two promises: one with the reason, and one of its own that nobody can
 * catch. When a transaction cannot even begin, as after an I/O error on the header, it settles no promise and
 * keeps its lock. Only the callback of its native part is always called, so `commit` uses that.
 */
export class LmdbEnvironment implements OrderedReader {
  readonly #root: Root;
  readonly #tables: Readonly<Record<TableName, Table>>;
  /** Views that are open, and the one place that waits for their end. */
  #viewCount = 0;
  #onLastView: (() => void) | undefined;
  #isClosed = false;
  #status = 0;
  #onFailure: (status: number) => void = () => {};

  constructor(path: string) {
    const format = { keyEncoder, encoder: valueEncoder } as const;
    this.#root = openMapped({
      ...format,
      path,
      noSubdir: true,
      // Commits are durable; with it they would be visible first.
      overlappingSync: false,
      // Otherwise lmdb creates a promise for each turn that nobody can catch, and rejects it when a commit
      // fails.
      eventTurnBatching: false,
      maxDbs: tableNames.length + 1,
    }) as unknown as Root;
    this.#tables = Object.fromEntries(
      tableNames.map((name) => [name, this.#root.openDB<Buffer, Uint8Array>({ ...format, name })]),
    ) as unknown as Record<TableName, Table>;
    this.#listen();
  }

  get(table: TableName, key: Uint8Array): Buffer | undefined {
    this.#mustBeOpen();
    return viewOfValue(this.#tables[table].getBinaryFast(cutKey(key)));
  }

  scan(
    table: TableName,
    range: OrderedRange,
    visit: (key: Buffer, value: Buffer) => boolean,
  ): void {
    this.#mustBeOpen();
    scanTable(this.#tables[table], rangeOptions(range), visit);
  }

  openView(): OrderedReader & { close(): void } {
    this.#mustBeOpen();
    const transaction = this.#root.useReadTransaction();
    let isOpen = true;
    this.#viewCount++;
    return {
      get: (table, key) => {
        assert(isOpen, "read from a closed view");
        this.#mustBeOpen();
        return viewOfValue(this.#tables[table].getBinaryFast(cutKey(key), { transaction }));
      },
      scan: (table, range, visit) => {
        assert(isOpen, "read from a closed view");
        this.#mustBeOpen();
        scanTable(this.#tables[table], { ...rangeOptions(range), transaction }, visit);
      },
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        transaction.done();
        if (--this.#viewCount === 0) this.#onLastView?.();
      },
    };
  }

  /**
   * Resolves to 0 when all of it is durable, else to what went wrong, and then nothing has changed: an errno or
   * one of LMDB's own codes, which are negative. One at a time.
   */
  async commit(fill: (batch: OrderedBatch) => void): Promise<number> {
    const tables = this.#tables;
    const failed = new Promise<number>((resolve) => {
      this.#onFailure = resolve;
    });
    const written = this.#root.batch(() => {
      fill({
        put(table, key, value) {
          void tables[table].put(key, value as Buffer);
        },
        remove(table, key) {
          void tables[table].remove(key);
        },
      });
    });
    return Promise.race([
      written.then(
        () => 0,
        () => this.#status,
      ),
      failed,
    ]);
  }

  pages(): LmdbPages {
    const { root, free, lastPageNumber } = this.#root.getStats();
    const trees = [root, free, ...tableNames.map((name) => this.#tables[name].getStats())];
    let used = headerPages;
    for (const { treeBranchPageCount, treeLeafPageCount, overflowPages } of trees) {
      used += treeBranchPageCount + treeLeafPageCount + overflowPages;
    }
    return {
      usedBytes: used * root.pageSize,
      endBytes: (lastPageNumber + 1) * root.pageSize,
    };
  }

  /** Refuses reads at once, and closes when what is still written is through. */
  async close(written: Promise<void>): Promise<void> {
    this.#isClosed = true;
    await written;
    await this.#root.close();
  }

  /** For an environment that was replaced: lets its open views finish. */
  async closeAfterViews(): Promise<void> {
    if (this.#viewCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onLastView = resolve;
      });
    }
    await this.close(Promise.resolve());
  }

  #listen(): void {
    const { env } = this.#root;
    const start = env.startWriting.bind(env);
    const startWriting: NativeEnvironment["startWriting"] = (address, done) => {
      start(address, (status) => {
        // 2 asks for callbacks within the transaction, of which there are none.
        if (status === 0 || status === 2) return done(status);
        this.#status = status;
        // If lmdb got the reason, it would print it, and reject the promise that nobody can catch.
        const answer = done(quietStatus);
        this.#onFailure(status);
        return answer;
      });
    };
    Object.defineProperty(env, "startWriting", { value: startWriting });
  }

  /**
   * A read while lmdb closes would end the process, because it throws in a timer where nobody can catch it.
   */
  #mustBeOpen(): void {
    if (this.#isClosed) throw new Error("read from a closed store");
  }
}

const headerPages = 2;
/** With this status, lmdb settles what is finished and does nothing more. */
const quietStatus = 1;

/** More than any stored key has, even in the history, and less than lmdb takes. */
const askedBytesMax = 1_950;

/** Queries ask for keys of any length. Cut, they still lie on the same side of every stored key. */
function cutKey(key: Uint8Array): Uint8Array {
  return key.length > askedBytesMax ? key.subarray(0, askedBytesMax) : key;
}

/** When lmdb reads backwards from `start` to `end`, it includes the first key and not the second. */
function rangeOptions(range: OrderedRange) {
  const start = cutKey(range.start);
  const end = range.end && cutKey(range.end);
  if (range.reverse !== true) return { start, end };
  return { start: end, exclusiveStart: true, end: start, inclusiveEnd: true, reverse: true };
}

function scanTable(
  table: Table,
  options: Record<string, unknown>,
  visit: (key: Buffer, value: Buffer) => boolean,
): void {
  for (const { key, value } of table.getRange(options)) {
    if (!visit(key as Buffer, value)) return;
  }
}
