import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { duplicatedKey } from "#sql/execute/build-index.ts";
import { keyText } from "#sql/execute/constraint-errors.ts";
import { placeOfDeferrable } from "#sql/execute/index-place.ts";
import type { IndexCodec, StoredEntry } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { Row } from "#sql/types/datum.ts";
import type { NewEntries } from "./new-entries.ts";

/** Entries as writes of the transaction, which wait for its commit. 54000 beyond `rowsMax`. */
export class KeptEntries implements NewEntries {
  readonly #table: TableDescriptor;
  readonly #run: StatementRun;
  readonly #rowsMax: number;
  /** Keys that no other row may have. */
  readonly #claimed = new Set<string>();
  #rows = 0;
  /** Of the entries that the transaction has in memory. New rows may be much longer than the old ones. */
  #bytes = 0;

  constructor(table: TableDescriptor, run: StatementRun, rowsMax: number) {
    this.#table = table;
    this.#run = run;
    this.#rowsMax = rowsMax;
  }

  add({ index }: IndexCodec, { key, value, isUnique }: StoredEntry, row: Row): void {
    const table = this.#table;
    const run = this.#run;
    const claim = isUnique ? key : placeOfDeferrable(table, index, row);
    if (claim !== undefined) {
      const name = keyString(claim);
      if (this.#claimed.has(name)) {
        throw duplicatedKey(table, index, keyText(table, index, row, run));
      }
      this.#claimed.add(name);
      run.memory.grow(64 + claim.length);
    }
    run.transaction.put(key, value);
    this.#bytes += key.length + value.length;
    run.memory.grow(key.length + value.length);
  }

  endRow(): Promise<void> | undefined {
    if (++this.#rows <= this.#rowsMax) return this.#makeRoom();
    throw new SqlError(
      "program_limit_exceeded",
      `table "${this.#table.name}" has more than ${this.#rowsMax} rows, the most that one schema change may rewrite`,
      { hint: "Finalise the cluster's upgrade, or raise HOLO_FUSION_SCHEMA_CHANGE_ROWS_MAX." },
    );
  }

  finish(): Promise<void> {
    return Promise.resolve();
  }

  #makeRoom(): Promise<void> | undefined {
    return this.#run.transaction.makeRoom()?.then((hasSpilled) => {
      if (!hasSpilled) return;
      this.#run.memory.shrink(this.#bytes);
      this.#bytes = 0;
    });
  }
}
