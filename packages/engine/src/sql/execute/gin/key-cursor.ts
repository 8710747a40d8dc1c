import { keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import type { ScanChunk } from "#kv/api.ts";

/** Reads entries of an index, at most so many. */
export type ScanEntries = (span: Span, rowsMax: number) => Promise<ScanChunk>;

/**
 * Walks over rows in the order of their primary keys. These are text, one character per byte, without the prefix of the
 * table.
 */
export interface KeyCursor {
  /** The first row at or behind this key; undefined: there is none. Keys never go back from call to call. */
  seek(from: string): Promise<string | undefined>;
}

/** One that reads entries of an index. */
export interface EntryCursor extends KeyCursor {
  /** Reads ahead until it holds so many rows, or all. */
  fill(rows: number): Promise<void>;
  /** Nothing more needs to be read. */
  readonly isWhole: boolean;
}

const rowsFirst = 32;
const rowsMost = 1_024;

/** The rows that have one term. */
export class TermCursor implements EntryCursor {
  readonly #scan: ScanEntries;
  readonly #prefix: Uint8Array;
  /** What was read. Those before `#at` are passed. */
  #keys: string[] = [];
  #at = 0;
  #rest: Span | undefined;
  /** Whether any of what was read last was asked for. */
  #wasUseful = true;
  #rowsNext = rowsFirst;

  constructor(prefix: Uint8Array, scan: ScanEntries) {
    this.#scan = scan;
    this.#prefix = prefix;
    this.#rest = prefixSpan(prefix);
  }

  get isWhole(): boolean {
    return this.#rest === undefined;
  }

  async seek(from: string): Promise<string | undefined> {
    for (;;) {
      for (; this.#at < this.#keys.length; this.#at++) {
        const key = this.#keys[this.#at];
        if (key === undefined || key < from) continue;
        this.#wasUseful = true;
        return key;
      }
      if (this.#rest === undefined) return undefined;
      this.#skipTo(from);
      await this.#read(this.#rowsNext);
    }
  }

  async fill(rows: number): Promise<void> {
    while (this.#rest !== undefined && this.#keys.length - this.#at < rows) {
      await this.#read(rows - this.#keys.length + this.#at);
    }
  }

  /** Passes over what lies before this key without reading it. */
  #skipTo(from: string): void {
    const start = Buffer.concat([this.#prefix, Buffer.from(from, "latin1")]);
    if (this.#rest === undefined || Buffer.compare(start, this.#rest.start) <= 0) return;
    this.#rest = { ...this.#rest, start };
    if (!this.#wasUseful) this.#rowsNext = rowsFirst;
  }

  async #read(rowsMax: number): Promise<void> {
    if (this.#rest === undefined) return;
    const { rows, rest } = await this.#scan(this.#rest, Math.min(rowsMax, rowsMost));
    this.#keys = this.#keys.slice(this.#at);
    this.#at = 0;
    for (const { value } of rows) this.#keys.push(keyString(value));
    this.#rest = rest;
    this.#wasUseful = false;
    this.#rowsNext = Math.min(this.#rowsNext * 4, rowsMost);
  }
}

/** The rows that at least so many of the cursors have. */
export class UnionCursor implements EntryCursor {
  readonly #cursors: readonly EntryCursor[];
  readonly #countMin: number;
  /** Where each of them is. */
  #heads: (string | undefined)[] | undefined;

  constructor(cursors: readonly EntryCursor[], countMin: number) {
    this.#cursors = cursors;
    this.#countMin = countMin;
  }

  get isWhole(): boolean {
    return this.#cursors.every((cursor) => cursor.isWhole);
  }

  async seek(from: string): Promise<string | undefined> {
    let first = await this.#moveTo(from);
    while (first !== undefined && this.#countMin > 1) {
      // Too few of them have any row before this one.
      const reached = this.#heads?.filter((head) => head !== undefined).sort()[this.#countMin - 1];
      if (reached === undefined || reached === first) return reached;
      first = await this.#moveTo(reached);
    }
    return first;
  }

  /** Returns the first row that any of them has from there on. */
  async #moveTo(from: string): Promise<string | undefined> {
    this.#heads ??= this.#cursors.map(() => "");
    let first: string | undefined;
    for (const [at, cursor] of this.#cursors.entries()) {
      let head = this.#heads[at];
      if (head === undefined) continue;
      if (head === "" || head < from) {
        head = await cursor.seek(from);
        this.#heads[at] = head;
      }
      if (head !== undefined && (first === undefined || head < first)) first = head;
    }
    return first;
  }

  async fill(rows: number): Promise<void> {
    for (const cursor of this.#cursors) await cursor.fill(Math.ceil(rows / this.#cursors.length));
  }
}

/** How far the cursors of an intersection are read in search of one that ends soon. */
const searchRows = [64, 1_024, 4_096] as const;

/**
 * Few rows, among which are all those that each of the cursors has. The rows of a rare term are read one by one sooner
 * than the entries of a frequent one, so terms that go on for long are not asked where another one ends soon.
 */
export async function intersect(cursors: readonly EntryCursor[]): Promise<KeyCursor> {
  const [only] = cursors;
  if (only !== undefined && cursors.length === 1) return only;
  for (const rows of searchRows) {
    for (const cursor of cursors) await cursor.fill(rows);
    const whole = cursors.filter(({ isWhole }) => isWhole);
    if (whole.length > 0) return new IntersectionCursor(whole);
  }
  return new IntersectionCursor(cursors);
}

class IntersectionCursor implements KeyCursor {
  readonly #cursors: readonly KeyCursor[];

  constructor(cursors: readonly KeyCursor[]) {
    this.#cursors = cursors;
  }

  async seek(from: string): Promise<string | undefined> {
    let key = from;
    for (let agreeing = 0; agreeing < this.#cursors.length;) {
      agreeing = 0;
      for (const cursor of this.#cursors) {
        const found = await cursor.seek(key);
        if (found === undefined) return undefined;
        if (found !== key) agreeing = 0;
        key = found;
        agreeing++;
      }
    }
    return key;
  }
}
