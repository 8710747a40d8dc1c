import { addChecksums } from "#storage/checksum-pass.ts";
import { packedTablesAt, storageFormatAt } from "#base/cluster-version.ts";
import { Mending, type MendingOptions } from "./mending.ts";
import { ReplicaComparison, type ReplicaComparisonOptions } from "./replica-comparison.ts";

/** Protects this node's stored data: checksums, comparison of replicas, and replacement of damaged ones. */
export class DataCare {
  readonly mending: Mending;
  readonly comparison: ReplicaComparison;
  readonly #options: MendingOptions;
  readonly #abort = new AbortController();
  #isAddingChecksums = false;

  constructor(options: MendingOptions & Omit<ReplicaComparisonOptions, "mending">) {
    this.#options = options;
    this.mending = new Mending(options);
    this.comparison = new ReplicaComparison({ ...options, mending: this.mending });
  }

  /** New rows are stored as this version of the cluster has it. Existing ones get their checksums in the background. */
  writeAs(clusterVersion: number): void {
    const { store, runtime } = this.#options;
    const { signal } = this.#abort;
    const format = storageFormatAt(clusterVersion);
    store.integrity.format = format;
    store.packIn(packedTablesAt(clusterVersion));
    if (format < 2 || this.#isAddingChecksums) return;
    this.#isAddingChecksums = true;
    addChecksums(store, runtime.clock, signal).then(
      ({ versions }) => {
        if (versions > 0) runtime.log.info("all stored versions have checksums", { versions });
      },
      (error: unknown) => {
        if (signal.aborted) return;
        // The conversion continues when the node starts again.
        runtime.log.warn("some stored versions have no checksum yet", { error });
      },
    );
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
    this.comparison.close();
    this.mending.close();
  }
}
