import { createHash } from "node:crypto";
import { assert } from "#base/assert.ts";
import { hex, keyAfter } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { StagedIds, Staging } from "#catalog/staging.ts";
import type { KvClient } from "#kv/api.ts";
import type { Stage } from "#sql/execute/schema-change.ts";
import type { OwnNumber } from "#sql/execute/sequences/session-sequences.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { hasCompositeColumns } from "#sql/execute/user-types/composite-values.ts";
import { RowChanges } from "./row-changes.ts";
import { PastReader } from "./row-reader.ts";

/** What a statement does that lasts: it takes ids for indexes, or goes through the rows of a table. */
interface Step {
  /** Of all that the step's result depends on, besides rows. */
  readonly digest: string;
  readonly staged?: StagedIds;
  readonly rowCount?: number;
  /** Of a pass that is not over: the last row that is done. */
  readonly lastKeyHex?: string;
}

/** At `stagedAt` the staged indexes had just what these steps make of the rows at `asOf`. The last step is a pass. */
export interface Checkpoint {
  readonly asOf: Timestamp;
  readonly stagedAt: Timestamp;
  readonly steps: readonly Step[];
  readonly numbers: readonly OwnNumber[];
}

/** What is left of a pass, and how it tells of its progress. */
export interface PassMarks {
  readonly rest: Span | undefined;
  readonly rowsDone: number;
  /** All that follows from so many rows is staged, and nothing of later ones. Without a key, the pass is over. */
  reached(rowCount: number, lastKey?: Uint8Array): void;
}

export interface CheckpointsOptions {
  readonly kv: KvClient;
  readonly signal: () => AbortSignal;
  /** Undefined: the earlier one is of no use. */
  readonly save: (checkpoint: Checkpoint | undefined) => void;
}

/**
 * Lets a statement that is all of its transaction go on from where another run of it was
 * ([how](../../../../../../docs/decisions/0024-transactions-attend-their-jobs.md)). It runs from its beginning, and leaves out the work of the
 * steps that the checkpoint has.
 *
 *   repeats steps ── records steps ── has locked a table: records no more
 *
 * - While it repeats steps, it reads rows as they were at the checkpoint, and catches up with no writer.
 * - If it does not take the same steps, it gets 40001, and the checkpoint is given up.
 */
export class Checkpoints {
  readonly #options: CheckpointsOptions;
  /** Undefined once all its steps are repeated. */
  #earlier: Checkpoint | undefined;
  readonly #steps: Step[] = [];
  #isClosed = false;

  constructor(earlier: Checkpoint | undefined, options: CheckpointsOptions) {
    this.#earlier = earlier;
    this.#options = options;
  }

  /** The time of the rows, while steps are repeated. */
  get repeatsAt(): Timestamp | undefined {
    return this.#earlier?.asOf;
  }

  /** As `Stage.begin`. */
  async stage(table: TableDescriptor, count: number, stage: Stage, run: StatementRun) {
    const digest = digestOf([count, layoutOf(table, run.catalog.snapshot)]);
    const earlier = this.#repeated(digest)?.staged;
    const staging = await (earlier ? stage.takeOver(earlier) : stage.begin(table.id, count));
    if (staging === undefined) throw this.#giveUp();
    if (this.#earlier !== undefined) await this.#takeBack(staging, this.#earlier.stagedAt, run);
    this.#steps.push({ digest, staged: { tableId: table.id, indexIds: staging.indexIds } });
    return staging;
  }

  /** `unlocked`: as others see them, the tables whose rows are those of `asOf`. */
  async beginPass(
    table: TableDescriptor,
    rows: { readonly asOf: Timestamp; readonly unlocked: readonly TableDescriptor[] },
    run: StatementRun,
  ): Promise<PassMarks> {
    const versions = [table, ...rows.unlocked].map(({ id, version }) => [id, version]);
    const digest = digestOf([versions, layoutOf(table, run.catalog.snapshot)]);
    const repeated = this.#repeated(digest);
    const at = this.#steps.push(repeated ?? { digest }) - 1;
    if (this.#earlier?.steps.length === this.#steps.length) {
      if (!(await run.sequences.restoreOwn(this.#earlier.numbers, run))) throw this.#giveUp();
      this.#earlier = undefined;
    }
    const whole = indexSpan(table.id, table.primaryIndex.id);
    const rest = repeated === undefined ? whole : behind(repeated.lastKeyHex, whole);
    return {
      rest,
      rowsDone: repeated?.rowCount ?? 0,
      reached: (rowCount, lastKey) => {
        if (this.#isClosed || rest === undefined) return;
        this.#steps[at] = { digest, rowCount, ...(lastKey && { lastKeyHex: hex(lastKey) }) };
        this.#options.save({
          asOf: rows.asOf,
          stagedAt: this.#options.kv.now(),
          steps: [...this.#steps],
          numbers: run.sequences.ownNumbers(run.transaction),
        });
      },
    };
  }

  /** Call it before the transaction locks a table. What it does under a lock holds only as long as the lock does. */
  close(): void {
    if (this.#earlier !== undefined) throw this.#giveUp();
    this.#isClosed = true;
  }

  /** The checkpoint's next step, which has to be this one. */
  #repeated(digest: string): Step | undefined {
    const step = this.#earlier?.steps[this.#steps.length];
    if (step !== undefined && step.digest !== digest) throw this.#giveUp();
    return step;
  }

  #giveUp(): SqlError {
    this.#options.save(undefined);
    return new SqlError("serialization_failure", "the job's checkpoint no longer fits its table");
  }

  /** Earlier runs have gone on after the checkpoint: with values by chance, perhaps, or half-way through a round. */
  async #takeBack(staging: Staging, stagedAt: Timestamp, { pacer }: StatementRun): Promise<void> {
    const { kv, signal } = this.#options;
    const from = new PastReader(kv, stagedAt, signal);
    // Their writes lie below the one that has taken the indexes over.
    const to = new PastReader(kv, kv.now(), signal);
    for (const id of staging.indexIds) {
      const span = indexSpan(staging.tableId, id);
      const written = new RowChanges(span, { kv, from, to, pacer, signal: signal() });
      for await (const changes of written.batches()) {
        await staging.overwrite(changes.map(({ key, before }) => ({ key, value: before })));
      }
    }
  }
}

function behind(lastKeyHex: string | undefined, { end }: Span): Span | undefined {
  if (lastKeyHex === undefined) return undefined;
  assert(end !== undefined, "an index has no end");
  return { start: keyAfter(Buffer.from(lastKeyHex, "hex")), end };
}

/** What the stored values of the table's rows mean. It names no oid that the statement has made: each run has its own. */
function layoutOf(table: TableDescriptor, snapshot: CatalogSnapshot): unknown {
  const columns = table.columns.map(({ id, type, missingValue }) => [id, type, missingValue]);
  const rowTypes = hasCompositeColumns(table) && [
    byId(snapshot.tables).map(({ id, version }) => [id, version]),
    byId(snapshot.views),
  ];
  return [columns, byId(snapshot.types), rowTypes];
}

/** A node has them in the order in which it has learned of them. */
function byId<Item extends { readonly id: number }>(items: readonly Item[]): readonly Item[] {
  return items.toSorted((one, other) => one.id - other.id);
}

function digestOf(content: unknown): string {
  return createHash("sha256").update(JSON.stringify(content)).digest("base64url").slice(0, 22);
}
