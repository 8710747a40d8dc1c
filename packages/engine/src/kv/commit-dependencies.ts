import type { Span } from "#base/ids.ts";
import { unlessAborted } from "#base/quick-signal.ts";
import { containsKey } from "#base/spans.ts";
import type { PendingCommit } from "#range/pending-commit.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { BeginOptions } from "./api.ts";
import { lostDependency } from "./commit-errors.ts";
import type { Router } from "./router.ts";

/** How far this node's replica may be behind a new leaseholder before a commit whose outcome it lacks counts as lost. */
const lagMsMax = 5_000;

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
  readonly #router: Pick<Router, "execute">;
  readonly #clock: Pick<Clock, "after">;
  readonly #options: Pick<BeginOptions, "signal" | "trace">;
  #dependencies: readonly Dependency[] = [];

  constructor(
    router: Pick<Router, "execute">,
    clock: Pick<Clock, "after">,
    options: Pick<BeginOptions, "signal" | "trace">,
  ) {
    this.#router = router;
    this.#clock = clock;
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
      // Where the lease has moved, its new holder may answer before the replica here has applied the commit.
      if (commit.isPending) await this.#waitForReplica(commit);
      if (!commit.isApplied) throw lostDependency();
    }
  }

  async #waitForReplica(commit: PendingCommit): Promise<void> {
    let stopTimer: Cancel | undefined;
    const timedOut = new Promise<void>((resolve) => {
      stopTimer = this.#clock.after(lagMsMax, resolve);
    });
    try {
      await unlessAborted(Promise.race([commit.ended(), timedOut]), this.#options.signal);
    } finally {
      stopTimer?.();
    }
  }

  #open(): readonly Dependency[] {
    if (this.#dependencies.some(({ commit }) => commit.isApplied)) {
      this.#dependencies = this.#dependencies.filter(({ commit }) => !commit.isApplied);
    }
    return this.#dependencies;
  }
}
