import type { Row } from "#sql/types/datum.ts";
import { KeptBytes } from "./kept-bytes.ts";
import type { Batch } from "./operator.ts";
import { RowTable, type RowKey } from "./row-table.ts";
import { Partitions } from "./spill/partitions.ts";
import type { StatementRun } from "./statement-run.ts";
import { ticksOfRow } from "./ticks.ts";

/**
 * Lets the first row with each key through. Once memory is short, rows whose key is not known yet wait on disk, in parts
 * that are looked through in the same way at the end.
 */
export class DistinctRows {
  readonly #key: RowKey;
  readonly #run: StatementRun;
  /** How many times the rows have been divided. */
  readonly #depth: number;
  readonly #memory: KeptBytes;
  #seen: RowTable;
  #waiting: Partitions | undefined;

  constructor(key: RowKey, run: StatementRun, depth = 0) {
    this.#key = key;
    this.#run = run;
    this.#depth = depth;
    this.#memory = new KeptBytes(run);
    this.#seen = new RowTable(key);
  }

  /** Those of the rows that are known to be the first with their key. */
  async take(rows: Batch): Promise<readonly Row[]> {
    const seen = this.#seen;
    const fresh: Row[] = [];
    const hashes = seen.lookAhead(rows);
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at] ?? [];
      const turn = this.#run.pacer.paceAfter(ticksOfRow(row));
      if (turn !== undefined) await turn;
      const hash = hashes?.[at] ?? this.#key.hashOf(row);
      if (seen.find(row, hash) >= 0) continue;
      if (this.#waiting !== undefined) {
        const written = this.#waiting.add(hash, noKeys, row);
        if (written !== undefined) await written;
        continue;
      }
      seen.add(row, hash);
      this.#memory.grow(seen.bytesOf(row));
      fresh.push(row);
      const space = this.#memory.spillSpace();
      if (space !== undefined) this.#waiting = await Partitions.open(space, this.#depth);
    }
    return fresh;
  }

  /** The others. Call it once, after the last row. */
  async *rest(): AsyncGenerator<Batch> {
    this.#seen = new RowTable(this.#key);
    this.#memory.release();
    for (const part of (await this.#waiting?.finish()) ?? []) {
      yield* distinctRows(part.rows(), this.#key, this.#run, this.#depth + 1);
    }
  }

  async close(): Promise<void> {
    this.#memory.release();
    await this.#waiting?.close();
  }
}

const noKeys: Row = [];

/** In the order of their first appearance, as far as memory holds them. */
export async function* distinctRows(
  input: AsyncIterable<Batch>,
  key: RowKey,
  run: StatementRun,
  depth = 0,
): AsyncGenerator<Batch> {
  const distinct = new DistinctRows(key, run, depth);
  try {
    for await (const batch of input) {
      const fresh = await distinct.take(batch);
      if (fresh.length > 0) yield fresh;
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    yield* distinct.rest();
  } finally {
    await distinct.close();
  }
}
