import type { Batch } from "#sql/execute/operator.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { Row } from "#sql/types/datum.ts";
import type { SpillFile } from "#runtime/spill-space.ts";
import { readSpilledRow } from "#sql/types/spilled-datum.ts";
import { SpilledRows } from "./spilled-rows.ts";

/** Rows that wait for a client, in their order: in memory, and in a temporary file when that gets tight. */
export class KeptRows {
  readonly #run: StatementRun;
  readonly #rows = new SpilledRows();
  #file: SpillFile | undefined;
  #memoryBytes = 0;

  constructor(run: StatementRun) {
    this.#run = run;
  }

  async add(batch: Batch): Promise<void> {
    const { memory, spill } = this.#run;
    for (const row of batch) {
      if (!this.#rows.add(row)) continue;
      const bytes = this.#rows.endBlock();
      this.#memoryBytes += bytes;
      memory.grow(bytes);
      // A client may keep a cursor for long, so it gets far less than a running statement.
      if (spill?.isOpen !== true || !memory.shouldSpill(this.#memoryBytes, 0)) continue;
      this.#file ??= await spill.createFile();
      await this.#rows.moveTo(this.#file);
      memory.shrink(this.#memoryBytes);
      this.#memoryBytes = 0;
    }
  }

  /** All rows, and then the error that has ended them, if one has. */
  async *read(failure: Error | undefined): AsyncGenerator<Batch> {
    this.#rows.endBlock(true);
    for (let at = 0; ; at++) {
      const reader = await this.#rows.readBlock(at);
      if (reader === undefined) break;
      const batch: Row[] = [];
      while (reader.remaining > 0) batch.push(readSpilledRow(reader));
      yield batch;
      await this.#run.pacer.pace();
    }
    if (failure !== undefined) throw failure;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
