import { isSqlError } from "#base/errors.ts";
import { Staging, type StagedIds } from "#catalog/staging.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { SqlEngine } from "./engine.ts";

interface Owner {
  readonly kv: KvTransaction;
  readonly catalog: TransactionCatalog;
}

/** All that one transaction has staged. Savepoints need no care here: its catalog says which of them still count. */
export class StagedIndexes {
  readonly #engine: SqlEngine;
  readonly #owner: Owner;
  readonly #stagings: Staging[] = [];

  constructor(engine: SqlEngine, owner: Owner) {
    this.#engine = engine;
    this.#owner = owner;
  }

  async begin(tableId: number, count: number, signal: () => AbortSignal): Promise<Staging> {
    const { runtime, kv } = this.#engine;
    const staging = await Staging.begin(tableId, count, { runtime, kv, signal });
    this.#stagings.push(staging);
    return staging;
  }

  async takeOver(ids: StagedIds, signal: () => AbortSignal): Promise<Staging | undefined> {
    const { runtime, kv } = this.#engine;
    const staging = await Staging.takeOver(ids, { runtime, kv, signal });
    if (staging !== undefined) this.#stagings.push(staging);
    return staging;
  }

  /** For each new snapshot, which might otherwise show an index that is being collected. */
  async requireKept(): Promise<void> {
    for (const staging of this.#named) await staging.requireKept(this.#owner.kv);
  }

  /** The same for those that the catalog names no longer, too: later ones may have been made of them. */
  async requireAllKept(): Promise<void> {
    for (const staging of this.#stagings) await staging.requireKept(this.#owner.kv);
  }

  /** Call it last before the commit. */
  async publish(): Promise<void> {
    const { clusterVersion } = this.#engine.knobs;
    for (const staging of this.#named) await staging.publish(this.#owner.kv, clusterVersion);
  }

  /** A commit without `publish` might give the table indexes that are collected as garbage. */
  get mayCommit(): boolean {
    return this.#named.every((one) => one.isPublishedBy(this.#owner.kv));
  }

  /** The transaction is over. What cannot be cleared up now is left to the garbage collector's next round. */
  async end(): Promise<void> {
    for (const staging of this.#stagings) {
      await staging.end().catch((error: unknown) => {
        const level = isSqlError(error) ? "debug" : "warn";
        this.#engine.runtime.log[level]("staged indexes stay for now", { error });
      });
    }
    this.#engine.garbageLeft();
  }

  /** In place of `end`: the collector will see whether a job still needs them. */
  leave(): void {
    for (const staging of this.#stagings) staging.leave();
  }

  get #named(): readonly Staging[] {
    return this.#stagings.filter((one) => one.isNamedBy(this.#owner.catalog.snapshot));
  }
}
