/**
 * The keyspaces of a store: newest versions by themselves and in packs, older versions, intents by themselves and in runs, ranges' own records, the node's
 * records, what a snapshot that is on its way has brought, and older versions in packs.
 */
export type TableName =
  | "newest"
  | "pack"
  | "history"
  | "lock"
  | "run"
  | "range"
  | "node"
  | "staging"
  | "replaced";

export const tableNames: readonly TableName[] = [
  "newest",
  "pack",
  "history",
  "lock",
  "run",
  "range",
  "node",
  "staging",
  "replaced",
];

export interface OrderedRange {
  readonly start: Uint8Array;
  /** Exclusive; undefined is the end of the table. */
  readonly end: Uint8Array | undefined;
  readonly reverse?: boolean;
}

export interface OrderedReader {
  /** The value, valid until the next call on this object: copy what is kept. */
  get(table: TableName, key: Uint8Array): Buffer | undefined;
  /**
   * Calls visit for each entry in order until it returns false. Key and value are as for `get`;
   * visit may read other tables, after it has used them.
   */
  scan(table: TableName, range: OrderedRange, visit: (key: Buffer, value: Buffer) => boolean): void;
}

/**
 * A durable ordered map with a few tables, on which Store is built. LmdbStore implements it in a node,
 * MemoryStore in simulation and tests.
 *
 * - Reads are synchronous and see every write that has resolved.
 * - A write is atomic, even across tables, and durable when its promise resolves. Writes are applied in the
 *   order of the calls.
 */
export interface OrderedStore extends OrderedReader {
  /**
   * Runs `fill`, which puts and removes; all of it commits together. Rejects with `disk_full`, and has changed
   * nothing, when there is no room. May run `fill` again.
   */
  write(fill: (batch: OrderedBatch) => void): Promise<void>;
  /** Does what `put` would have to do with a value, for a write that is too large for that. The result is put in its place. */
  prepare?(table: TableName, key: Uint8Array, value: Uint8Array): Uint8Array;
  /** A view that does not change while it is open. Keep it for seconds, not minutes: it pins old pages. */
  openView(): OrderedReader & { close(): void };
  space(): Promise<StoreSpace>;
  /** Reserves about so much disk space, for writes that must succeed on a full disk. */
  hold(bytes: number): Promise<void>;
  close(): Promise<void>;
}

export interface StoreSpace {
  readonly fileBytes: number;
  /** The part of the file that later writes can use. */
  readonly freeBytes: number;
}

export interface OrderedBatch {
  /** Key and value must not change until the write resolves. */
  put(table: TableName, key: Uint8Array, value: Uint8Array): void;
  remove(table: TableName, key: Uint8Array): void;
}
