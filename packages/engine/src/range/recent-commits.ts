import type { TransactionTag } from "#storage/write-batch.ts";
import type { RangeResponse } from "./range-responses.ts";
import { ExpiringMap } from "./expiring-map.ts";
import { tagName } from "./transaction-id.ts";

/**
 * About 150 bytes each. At ten thousand commits a second, an entry lives for at least three seconds. A commit
 * repeated later recognises its own versions instead, as after a change of lease.
 */
const commitsMax = 32_768;

interface RecentCommit {
  readonly response: RangeResponse;
  readonly label: string;
}

/**
 * The latest commits with their answers. So a repeated request gets the same answer and is not carried out
 * twice, and transactions that meet a commit's versions can learn its label.
 */
export class RecentCommits {
  readonly #commits = new ExpiringMap<RecentCommit>(commitsMax);

  get count(): number {
    return this.#commits.count;
  }

  find(tag: TransactionTag): RangeResponse | undefined {
    return this.#commits.get(tagName(tag))?.response;
  }

  /** "" if not known. */
  labelOf(tag: TransactionTag): string {
    return this.#commits.get(tagName(tag))?.label ?? "";
  }

  remember(tag: TransactionTag, response: RangeResponse, label: string): void {
    this.#commits.set(tagName(tag), { response, label });
  }

  /** Call it periodically, at an interval above the longest deadline of a commit. */
  turn(): void {
    this.#commits.turn();
  }
}
