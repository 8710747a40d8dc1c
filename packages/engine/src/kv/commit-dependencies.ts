import type { Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import type { PendingCommit } from "#range/pending-commit.ts";
import type { BeginOptions } from "./api.ts";
import { lostDependency } from "./commit-errors.ts";
import type { Router } from "./router.ts";

interface Dependency {
  readonly key: Uint8Array;
  readonly commit: PendingCommit;
}

/**
 * The pending commits of others whose values a transaction has been given with its locks.
 *
 * - The transaction commits only if all of them have.
 * - Until they are applied, it reads nothing that it has written under these keys: that may be made of a value that never was.
 */
export class CommitDependencies {
  readonly #router: Router;
  readonly #options: Pick<BeginOptions, "signal" | "trace">;
  #dependencies: readonly Dependency[] = [];

  constructor(router: Router, options: Pick<BeginOptions, "signal" | "trace">) {
    this.#router = router;
    this.#options = options;
  }

  add(key: Uint8Array, commit: PendingCommit): void {
    this.#dependencies = [...this.#open(), { key, commit }];
  }

  /** Those that are not applied, and may never be. */
  get commits(): readonly PendingCommit[] {
    return this.#open().map(({ commit }) => commit);
  }

  get isSettled(): boolean {
    return this.#open().length === 0;
  }

  isSettledIn(span: Span): boolean {
    return !this.#open().some(({ key }) => containsKey(span, key));
  }

  /** Resolves when all are applied; 40001 if one is not known to be. */
  async settle(): Promise<void> {
    const { signal, trace } = this.#options;
    for (const { key, commit } of this.#open()) {
      // A read at its time waits for it, and ends as any request does when the range has no majority.
      const { timestamp } = commit.batch;
      const read = { kind: "get", keys: [key], timestamp, uncertaintyLimit: timestamp } as const;
      if (commit.isPending) await this.#router.execute(key, read, { signal, trace });
      if (!commit.isApplied) throw lostDependency();
    }
  }

  #open(): readonly Dependency[] {
    if (this.#dependencies.some(({ commit }) => commit.isApplied)) {
      this.#dependencies = this.#dependencies.filter(({ commit }) => !commit.isApplied);
    }
    return this.#dependencies;
  }
}
