import type { Row } from "#sql/types/datum.ts";
import { batchRowsMax, type Batch, type KeyedBatch } from "#sql/execute/operator.ts";
import { mix } from "#sql/execute/row-table.ts";
import type { SpillFile, SpillSpace } from "#runtime/spill-space.ts";
import { readSpilledRow } from "#sql/types/spilled-datum.ts";
import { SpilledRows } from "./spilled-rows.ts";

const partitionCount = 32;

/** Some of the rows, in their order. They can be read any number of times. */
export class Partition {
  readonly spilled = new SpilledRows();
  rowCount = 0;

  async *batches(): AsyncGenerator<KeyedBatch> {
    for (let at = 0; ; at++) {
      const reader = await this.spilled.readBlock(at);
      if (reader === undefined) return;
      while (!reader.isAtEnd) {
        const keys: Row[] = [];
        const rows: Row[] = [];
        while (!reader.isAtEnd && rows.length < batchRowsMax) {
          keys.push(readSpilledRow(reader));
          rows.push(readSpilledRow(reader));
        }
        yield { rows, keys };
      }
    }
  }

  /** Where rows are their own keys. */
  async *rows(): AsyncGenerator<Batch> {
    for await (const { rows } of this.batches()) yield rows;
  }
}

/**
 * Rows for which memory has no room, divided so that all with the same key are in one part. Each part can then be worked
 * on by itself. Two of the same depth divide alike.
 */
export class Partitions {
  readonly parts: readonly Partition[];
  readonly #file: SpillFile;
  /** How often the rows have been divided before: then their hashes have something in common. */
  readonly #depth: number;

  private constructor(file: SpillFile, depth: number) {
    this.#file = file;
    this.#depth = depth;
    this.parts = Array.from({ length: partitionCount }, () => new Partition());
  }

  static async open(space: SpillSpace, depth: number): Promise<Partitions> {
    return new Partitions(await space.createFile(), depth);
  }

  /** What to wait for before the next row is added, where there is something. `hash` is from `RowKey.hashOf`. */
  add(hash: number, keys: Row, row: Row): Promise<void> | undefined {
    const part = this.parts[(mix(hash + this.#depth + 1) >>> 0) % partitionCount];
    if (part === undefined) return undefined;
    part.rowCount++;
    part.spilled.add(keys);
    if (!part.spilled.add(row)) return undefined;
    part.spilled.endBlock();
    return part.spilled.moveTo(this.#file);
  }

  /** Call it before the parts are read. Resolves to those that have rows. */
  async finish(): Promise<readonly Partition[]> {
    for (const { spilled } of this.parts) {
      spilled.endBlock(true);
      await spilled.moveTo(this.#file);
    }
    return this.parts.filter(({ rowCount }) => rowCount > 0);
  }

  async close(): Promise<void> {
    await this.#file.close();
  }
}
