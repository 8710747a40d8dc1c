import { crc32 } from "node:zlib";
import { equalBytes, hex, setUint32At, uint32At } from "#base/bytes.ts";
import { wholeSpan } from "#base/keys.ts";
import { seedOf } from "#base/xxh32.ts";
import type { Runtime } from "#runtime/ports.ts";
import { DamagedRecord } from "./data-folder-error.ts";
import { keysOfAllReleases } from "./node-state.ts";
import type {
  OrderedBatch,
  OrderedRange,
  OrderedReader,
  OrderedStore,
  StoreSpace,
  TableName,
} from "./ordered-store.ts";
import { isDiskFull } from "./room.ts";

/** No unsealed value begins so: the first two bytes are neither a varint, a format number nor the start of a timestamp. */
const mark = 0xff00_4846;
const sealBytes = 8;
const sinceClusterVersion = 15;

type Visit = (key: Buffer, value: Buffer) => boolean;

/**
 * An OrderedStore that puts a seal before each intent, and before the records of ranges and of the node. Readers get the value alone.
 *
 *   mark (4) ‖ CRC-32 of the value, seeded by the key (4) ‖ value
 *
 * Versions have checksums of their own, and a replica with a damaged one is mended. But what a log entry does depends on intents and records,
 * so a node cannot go on applying its log without them. A broken seal therefore ends the node, as a damaged log does.
 */
export class SealedStore implements OrderedStore {
  readonly #tables: OrderedStore;
  #folder: { readonly clusterVersion: number } = { clusterVersion: 1 };
  #runtime: Pick<Runtime, "fatal"> | undefined;

  constructor(tables: OrderedStore) {
    this.#tables = tables;
  }

  /** Seals what is written once the folder's version allows it, and the records that have no seal yet. Nobody else may write meanwhile. */
  async follow(folder: { readonly clusterVersion: number }): Promise<void> {
    this.#folder = folder;
    const rows: Parameters<OrderedBatch["put"]>[] = [];
    // Intents are left as they are, since they go within minutes.
    for (const table of ["node", "range"] as const) {
      this.#tables.scan(table, wholeSpan, (key, row) => {
        this.#unseal(table, key, row);
        const sealed = this.prepare(table, key, row);
        if (sealed !== row) rows.push([table, Buffer.from(key), sealed]);
        return true;
      });
    }
    if (rows.length === 0) return;
    try {
      await this.#tables.write((batch) => {
        for (const row of rows) batch.put(...row);
      });
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }

  /** Until this call, a broken seal throws DamagedRecord, which ends the start. */
  stopOnDamage(runtime: Pick<Runtime, "fatal">): void {
    this.#runtime = runtime;
  }

  get(table: TableName, key: Uint8Array): Buffer | undefined {
    return this.#get(this.#tables, table, key);
  }

  scan(table: TableName, range: OrderedRange, visit: Visit): void {
    this.#tables.scan(table, range, this.#unsealing(table, visit));
  }

  openView(): OrderedReader & { close(): void } {
    const view = this.#tables.openView();
    return {
      get: (table, key) => this.#get(view, table, key),
      scan: (table, range, visit) => view.scan(table, range, this.#unsealing(table, visit)),
      close: () => view.close(),
    };
  }

  prepare(table: TableName, key: Uint8Array, value: Uint8Array): Uint8Array {
    if (!hasSeals(table) || this.#folder.clusterVersion < sinceClusterVersion) return value;
    if (uint32At(value, 0) === mark) return value;
    if (table === "node" && keysOfAllReleases.some((each) => equalBytes(each, key))) return value;
    const row = Buffer.allocUnsafe(sealBytes + value.length);
    row.set(value, sealBytes);
    setUint32At(row, 0, mark);
    setUint32At(row, 4, checksumOf(key, value));
    return row;
  }

  write(fill: (batch: OrderedBatch) => void): Promise<void> {
    return this.#tables.write((batch) =>
      fill({
        put: (table, key, value) => batch.put(table, key, this.prepare(table, key, value)),
        remove: (table, key) => batch.remove(table, key),
      }),
    );
  }

  space(): Promise<StoreSpace> {
    return this.#tables.space();
  }

  hold(bytes: number): Promise<void> {
    return this.#tables.hold(bytes);
  }

  close(): Promise<void> {
    return this.#tables.close();
  }

  #get(reader: OrderedReader, table: TableName, key: Uint8Array): Buffer | undefined {
    const row = reader.get(table, key);
    return row === undefined || !hasSeals(table) ? row : this.#unseal(table, key, row);
  }

  #unsealing(table: TableName, visit: Visit): Visit {
    return hasSeals(table) ? (key, row) => visit(key, this.#unseal(table, key, row)) : visit;
  }

  #unseal(table: TableName, key: Uint8Array, row: Buffer): Buffer {
    const difference = uint32At(row, 0) ^ mark;
    // Half a mark and a checksum that matches are a seal whose mark is damaged.
    if (difference >>> 16 !== 0 && (difference & 0xffff) !== 0) return row;
    const value = row.subarray(sealBytes);
    const matches = uint32At(row, 4) === checksumOf(key, value);
    if (difference === 0 && matches) return value;
    if (difference !== 0 && !matches) return row;
    const error = new DamagedRecord(
      `the store is damaged: the record ${hex(key)} of its table "${table}" does not match its checksum`,
    );
    this.#runtime?.fatal(error.message);
    throw error;
  }
}

function hasSeals(table: TableName): boolean {
  return table === "lock" || table === "run" || table === "range" || table === "node";
}

function checksumOf(key: Uint8Array, value: Uint8Array): number {
  const seed = seedOf(key, 0) >>> 0;
  // zlib answers 0, and not the seed, for an empty array that has no memory.
  return value.length === 0 ? seed : crc32(value, seed);
}
