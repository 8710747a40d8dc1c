import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { AttemptStart, BeginOptions, GiveWay, Isolation, StatementTrace } from "#kv/api.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { describeKey } from "#sql/execute/key-description.ts";
import { writesShare } from "#sql/execute/statement-writes.ts";
import type { SqlTransaction, TransactionOptions } from "./sql-transaction.ts";

/**
 * What a SQL transaction tells the kv transaction under it.
 *
 * This is a class because of its `signal`: an object literal with a getter gets a hidden class of its own each time
 * it is evaluated. That keeps the transaction, and all that it has read, in memory until the next full collection.
 */
export class KvOptions implements BeginOptions {
  readonly isolation: Isolation;
  readonly untracked = schemaRecordsSpan;
  readonly processId: number;
  readonly label: () => string;
  readonly trace: StatementTrace;
  readonly firstAttempt: AttemptStart | undefined;
  readonly asOf: Timestamp | undefined;
  readonly #transaction: SqlTransaction;
  readonly #options: TransactionOptions;

  constructor(transaction: SqlTransaction, options: TransactionOptions, isolation: Isolation) {
    this.isolation = isolation;
    this.processId = options.processId;
    this.label = options.label;
    this.trace = options.trace;
    this.firstAttempt = options.firstAttempt;
    this.asOf = options.asOf;
    this.#transaction = transaction;
    this.#options = options;
  }

  get signal(): AbortSignal {
    return this.#options.signal();
  }

  get spill(): SpillSpace | undefined {
    return this.#options.spill;
  }

  get writeMemoryBytesMax(): number {
    return this.#options.knobs.queryMemoryBytesMax * writesShare;
  }

  giveWay(): GiveWay {
    const way = this.#transaction.giveWay();
    // The commits of other schema changes wait for that of this one.
    return way === "rests" && this.#transaction.catalog.isChanged ? "smallSteps" : way;
  }

  waitAside(rest: Promise<void>): Promise<void> {
    return this.#options.slot.releaseWhile("time", rest);
  }

  outdatedAt(timestamp: Timestamp): Promise<readonly Span[] | undefined> {
    return this.#transaction.catalog.outdatedAt(timestamp, this.signal);
  }

  describeKey(key: Uint8Array): string {
    return describeKey(key, this.#transaction.catalog.snapshot, this.#options.inputContext);
  }
}
