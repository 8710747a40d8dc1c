import { andThen, type Eventual } from "#base/and-then.ts";
import type { ReadOptions } from "#kv/api.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EntryDecoder } from "./entry-decoder.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne, type Compiled } from "./operator.ts";
import type { IndexCodec, TableCodec } from "./row-codec.ts";
import type { LockRequest, StatementRun } from "./statement-run.ts";

const tentatively: ReadOptions = { isTentative: true };

/** For a scan by whole primary key, whose one row is locked by the request that reads it. */
export interface ScanLock extends LockRequest {
  /** Only where statements lock what they write, or another transaction has locked the row. */
  readonly isImplicit: boolean;
}

/** One for each of the first keys, of which there is one at least; undefined where a key has no row. */
export type FetchedRows = readonly (Datum[] | undefined)[];

type Values = readonly (Uint8Array | undefined)[];

/** As the scan has them. */
interface RowFetcherParts {
  readonly codec: TableCodec;
  readonly decoder: EntryDecoder;
  readonly index: IndexCodec;
  readonly entries: EntryDecoder | undefined;
  readonly filter: Compiled | undefined;
  readonly lock: ScanLock | undefined;
  readonly reading: ReadOptions;
}

/** Reads the rows of a scan by their keys. A thousand keys may stand for gigabytes, so an answer may be for the first ones only. */
export class RowFetcher {
  readonly #parts: RowFetcherParts;
  #shortening: ReadOptions | undefined;
  /** Learnt from earlier answers, of any run. Ranges are asked side by side, and what they read behind the first gap is lost. */
  #keysMax = Infinity;

  constructor(parts: RowFetcherParts) {
    this.#parts = parts;
  }

  /** By keys of the scan's index. */
  fetch(keys: readonly Uint8Array[], frame: Frame): Eventual<FetchedRows> {
    if (keys.length === 0) return [];
    const { run } = frame;
    const { lock, filter } = this.#parts;
    const locks =
      lock !== undefined && (run.locksWrites || !lock.isImplicit || isContended(keys, run));
    if (locks && filter !== undefined) return this.#lockIfKept(keys, lock, filter, frame);
    const reading = locks
      ? andThen(run.lock(keys, lock), ({ values }) => values)
      : this.read(keys, run);
    return andThen(reading, (values) => this.#rowsOfKeys(keys, values, frame));
  }

  fetchPrimary(primaryKeys: readonly Uint8Array[], { run }: Frame): Eventual<FetchedRows> {
    if (primaryKeys.length === 0) return [];
    const { decoder } = this.#parts;
    return andThen(this.read(primaryKeys, run), (values) =>
      decodeFound(decoder, primaryKeys, values),
    );
  }

  /** The values of the first keys. */
  read(keys: readonly Uint8Array[], run: StatementRun): Eventual<Values> {
    const { reading } = this.#parts;
    if (keys.length === 1) return run.getMany(keys, reading);
    this.#shortening ??= { mayShorten: true, ...reading };
    const asked = keys.length > this.#keysMax ? keys.slice(0, this.#keysMax) : keys;
    return andThen(run.getMany(asked, this.#shortening), (values) => {
      if (values.length < asked.length) this.#keysMax = values.length;
      else if (asked !== keys) this.#keysMax = 2 * asked.length;
      return values;
    });
  }

  /**
   * As in PostgreSQL, a row that fails the filter is neither locked nor waited for, and one that passes is looked at again as it is
   * under the lock. A change in between is no conflict then.
   */
  async #lockIfKept(
    keys: readonly Uint8Array[],
    lock: ScanLock,
    filter: Compiled,
    frame: Frame,
  ): Promise<FetchedRows> {
    const { run } = frame;
    const rowsOf = async (reading: Eventual<Values>) =>
      this.#rowsOfKeys(keys, await reading, frame);
    const isKept = async ([row]: FetchedRows) =>
      row !== undefined && (await evaluateOne(filter, row, frame)) === true;
    if (!(await isKept(await rowsOf(run.getMany(keys, tentatively))))) {
      const seen = await rowsOf(run.getMany(keys));
      if (!(await isKept(seen))) return seen;
    }
    const rows = await rowsOf((await run.lock(keys, lock)).values);
    // That it fails now would tell of a commit that may still be pending.
    if (lock.takesPending === true && !(await isKept(rows))) await run.transaction.settle();
    return rows;
  }

  #rowsOfKeys(keys: readonly Uint8Array[], values: Values, frame: Frame): Eventual<FetchedRows> {
    const { entries, codec, index } = this.#parts;
    if (entries !== undefined) return decodeFound(entries, keys, values);
    const primaryKeys: Uint8Array[] = [];
    const owners: number[] = [];
    for (const [at, value] of values.entries()) {
      if (value === undefined) continue;
      owners.push(at);
      primaryKeys.push(codec.primaryKeyOfEntry(index, value));
    }
    return andThen(this.fetchPrimary(primaryKeys, frame), (found) => {
      const rows: (Datum[] | undefined)[] = values.map(() => undefined);
      for (const [at, owner] of owners.entries()) {
        if (at === found.length) return rows.slice(0, owner);
        rows[owner] = found[at];
      }
      return rows;
    });
  }
}

export function decodeFound(
  decoder: EntryDecoder,
  keys: readonly Uint8Array[],
  values: Values,
): FetchedRows {
  return values.map((value, at) => {
    const key = keys[at];
    return key && value && decoder.decode(key, value);
  });
}

/** A write without a lock would lose against the holder of one, and have to be run again. */
function isContended(keys: readonly Uint8Array[], { transaction }: StatementRun): boolean {
  return keys.some((key) => transaction.isContended(key));
}
