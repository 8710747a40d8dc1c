import { isSqlError } from "#base/errors.ts";
import type { KvClient, KvTransaction } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import {
  decodeTable,
  encodeRecord,
  metadataKey,
  recordBeforeKey,
  recordsBeforeSpan,
} from "#catalog/record.ts";
import type { CatalogStore } from "#catalog/store.ts";
import { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import {
  decodeMetadataState,
  encodeMetadataState,
  nextCheckpoint,
  unmigrated,
  type MetadataCheckpoint,
  type MetadataState,
} from "./metadata-state.ts";
import type { Migration, MigrationStep } from "./migration.ts";

export interface MetadataMigratorOptions {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  readonly store: CatalogStore;
  /** In the order of their versions, from 2 on. */
  readonly migrations: readonly Migration[];
  /** Which version the metadata is to have, and which one the cluster has. */
  readonly wanted: () => { readonly version: number; readonly clusterVersion: number };
  /** Tables in one transaction; default 16. */
  readonly tablesMax?: number;
}

/** A step that is still to be done. */
export interface PendingStep {
  readonly version: number;
  readonly name: string;
}

const lookMs = 1_000;
/** Tables that are created in the old form meanwhile take one more round each time. */
const roundsMax = 10;

/**
 * Brings the cluster's metadata to the wanted version, forward or back, on whichever nodes are up.
 *
 * - One transaction changes a few tables and moves the checkpoint past them. So each table is migrated once, whatever nodes die
 *   over it or work at the same time.
 * - A migration has ended when a round through all tables found nothing left to change.
 */
export class MetadataMigrator {
  readonly #options: MetadataMigratorOptions;
  readonly #abort = new AbortController();
  #stop: Cancel = () => {};
  #isWorking = false;
  #state: MetadataState | undefined;

  constructor(options: MetadataMigratorOptions) {
    this.#options = options;
  }

  /** As this node last read it; undefined when it never did. */
  get state(): MetadataState | undefined {
    return this.#state;
  }

  /** What is left to do, in its order. */
  get pending(): readonly PendingStep[] {
    const { wanted, migrations } = this.#options;
    const pending: PendingStep[] = [];
    let state = this.#state ?? unmigrated;
    for (;;) {
      const checkpoint = nextCheckpoint(state, wanted(), migrations);
      if (checkpoint === undefined) return pending;
      const { migration: version, isReverse, step } = checkpoint;
      const steps = migrations.find(({ to }) => to === version)?.steps ?? [];
      const left = isReverse ? steps.slice(0, step + 1).toReversed() : steps.slice(step);
      for (const { name } of left) pending.push({ version, name });
      state = this.#ended(checkpoint);
    }
  }

  start(): void {
    const look = () => {
      const isDone = this.#state !== undefined && this.pending.length === 0;
      if (!isDone && !this.#isWorking) void this.#work();
    };
    this.#stop = this.#options.runtime.clock.every(lookMs, look);
    look();
  }

  close(): void {
    this.#stop();
    this.#abort.abort(new Error("the node stops"));
  }

  /** Migrates until nothing is left to do. */
  async migrate(): Promise<void> {
    const { runtime, wanted, migrations } = this.#options;
    let state = await this.#advance();
    while (
      state.checkpoint !== undefined ||
      nextCheckpoint(state, wanted(), migrations) !== undefined
    ) {
      await runtime.clock.yield();
      const next = await this.#advance();
      const { version } = next;
      if (version !== state.version)
        runtime.log.info("the metadata has a new version", { version });
      state = next;
    }
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    try {
      await this.migrate();
    } catch (error) {
      // The checkpoint stays, and the next look goes on from there, here or on another node.
      if (!this.#abort.signal.aborted) this.#warn(error);
    } finally {
      this.#isWorking = false;
    }
  }

  /** Nothing is wrong yet while the cluster is only out of reach. */
  #warn(error: unknown): void {
    const { log } = this.#options.runtime;
    if (isSqlError(error)) log.debug("the metadata is not migrated yet", { error });
    else log.warn("the metadata cannot be migrated", { error });
  }

  /** One transaction. Changes nothing when there is nothing to do. */
  async #advance(): Promise<MetadataState> {
    const { runtime, kv, wanted, migrations } = this.#options;
    const { result } = await retryTransaction(
      runtime,
      kv,
      async (transaction) => {
        const state = decodeMetadataState(await transaction.get(metadataKey));
        const checkpoint = nextCheckpoint(state, wanted(), migrations);
        const steps = migrations.find(({ to }) => to === checkpoint?.migration)?.steps;
        if (checkpoint === undefined || steps === undefined) return state;
        const next = await this.#step(transaction, checkpoint, steps);
        const moved = next === undefined ? this.#ended(checkpoint) : { ...state, checkpoint: next };
        transaction.put(metadataKey, encodeMetadataState(moved));
        return moved;
      },
      { label: "metadata migration", signal: this.#abort.signal },
    );
    this.#state = result;
    return result;
  }

  #ended({ migration, isReverse }: MetadataCheckpoint): MetadataState {
    const { clusterVersion } = this.#options.wanted();
    return { version: isReverse ? migration - 1 : migration, clusterVersion };
  }

  /** Gives the next checkpoint; undefined when the migration has ended. */
  async #step(
    transaction: KvTransaction,
    checkpoint: MetadataCheckpoint,
    steps: readonly MigrationStep[],
  ): Promise<MetadataCheckpoint | undefined> {
    const step = steps[checkpoint.step];
    if (step === undefined) return undefined;
    const { store, kv } = this.#options;
    const catalog = new TransactionCatalog(store, transaction, kv);
    await catalog.reload();
    const next = checkpoint.isReverse
      ? await this.#reverse(transaction, catalog, checkpoint, step)
      : this.#forward(transaction, catalog, checkpoint, {
          step,
          isLast: checkpoint.step === steps.length - 1,
        });
    catalog.publishAlone();
    return next;
  }

  #forward(
    transaction: KvTransaction,
    catalog: TransactionCatalog,
    checkpoint: MetadataCheckpoint,
    { step, isLast }: { readonly step: MigrationStep; readonly isLast: boolean },
  ): MetadataCheckpoint | undefined {
    const { snapshot } = catalog;
    const left = snapshot.tables.filter(({ id }) => id > checkpoint.tableId);
    const tables = left.slice(0, this.#tablesMax);
    let { hasChanged } = checkpoint;
    for (const table of tables) {
      const changed = step.forward(table, snapshot);
      if (changed === table) continue;
      hasChanged = true;
      catalog.putTable(changed);
      transaction.put(
        recordBeforeKey(checkpoint.migration, checkpoint.step, table.id),
        encodeRecord(table),
      );
    }
    const last = tables.at(-1);
    if (last !== undefined && tables.length < left.length) {
      return { ...checkpoint, tableId: last.id, hasChanged };
    }
    if (!isLast) return { ...checkpoint, step: checkpoint.step + 1, tableId: 0, hasChanged };
    if (!hasChanged) return undefined;
    if (checkpoint.round === roundsMax) {
      throw new Error(`tables do not keep the form of metadata version ${checkpoint.migration}`);
    }
    return { ...checkpoint, step: 0, tableId: 0, round: checkpoint.round + 1, hasChanged: false };
  }

  async #reverse(
    transaction: KvTransaction,
    catalog: TransactionCatalog,
    checkpoint: MetadataCheckpoint,
    step: MigrationStep,
  ): Promise<MetadataCheckpoint | undefined> {
    const { snapshot } = catalog;
    const span = recordsBeforeSpan(checkpoint.migration, checkpoint.step);
    const { rows, rest } = await transaction.scan(span, { rowsMax: this.#tablesMax });
    for (const { key, value } of rows) {
      const before = decodeTable(value);
      const table = snapshot.findTableById(before.id);
      const reversed = table === undefined ? undefined : step.reverse(table, before, snapshot);
      if (reversed !== undefined && reversed !== table) catalog.putTable(reversed);
      transaction.remove(key);
    }
    const tableId = rows.length === 0 ? 0 : decodeTable(rows.at(-1)?.value ?? new Uint8Array(0)).id;
    if (rest !== undefined) return { ...checkpoint, tableId };
    return checkpoint.step === 0
      ? undefined
      : { ...checkpoint, step: checkpoint.step - 1, tableId: 0 };
  }

  get #tablesMax(): number {
    return this.#options.tablesMax ?? 16;
  }
}
