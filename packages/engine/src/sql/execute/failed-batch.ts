import { isSqlError, type SqlError } from "#base/errors.ts";
import type { Batch } from "./operator.ts";

/** The rows before one whose values cannot be computed. A cursor that is not read so far does not fail, and other clients get them first. */
export class FailedBatch {
  readonly rows: Batch;
  readonly error: SqlError;

  private constructor(rows: Batch, error: SqlError) {
    this.rows = rows;
    this.error = error;
  }

  /** After other errors than those of the data, the statement may run again, which it cannot once rows have been sent. */
  static orThrow(rows: Batch, error: unknown): FailedBatch {
    if (isSqlError(error) && error.code.startsWith("22")) return new FailedBatch(rows, error);
    throw error;
  }

  async *batches(): AsyncGenerator<Batch> {
    yield this.rows;
    throw this.error;
  }
}
