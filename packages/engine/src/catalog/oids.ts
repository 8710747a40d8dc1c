import { isSqlError, SqlError } from "#base/errors.ts";
import type { KvClient, KvTransaction } from "#kv/api.ts";
import { mayRetryTransaction } from "#kv/retry-transaction.ts";
import { objectIdMax } from "#sql/types/user-type.ts";
import { firstUserOid } from "./builtin-objects.ts";
import { decodeNumber, encodeRecord, nextIdKey, nextOidKey } from "./record.ts";

/** The lock keeps other takers away, so an attempt only fails when a node does. */
const attemptsMax = 5;

/**
 * Returns the first of `count` oids that nobody else gets, and that are above all earlier ones. They are taken in a transaction
 * of their own: two that make tables at the same time would otherwise write their rows under the same id.
 */
export async function reserveOids(
  kv: Pick<KvClient, "begin">,
  count: number,
  { clusterVersion, signal }: { readonly clusterVersion: number; readonly signal: AbortSignal },
): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const transaction = kv.begin({ label: "new oids", signal });
    try {
      const first = await advance(transaction, count, clusterVersion);
      await transaction.commit();
      return first;
    } catch (error) {
      // If it has taken place after all, there is a gap.
      const isUnknown = isSqlError(error) && error.condition === "statement_completion_unknown";
      if (attempt === attemptsMax || !(isUnknown || mayRetryTransaction(error))) throw error;
    } finally {
      transaction.rollback();
    }
  }
}

/**
 * Earlier releases count at `nextIdKey`, where each write waits for the promises on the catalog. The counter moves when the first
 * node knows of cluster version 10.
 */
async function advance(
  transaction: KvTransaction,
  count: number,
  clusterVersion: number,
): Promise<number> {
  const options = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
  const { values } = await transaction.lock([nextIdKey, nextOidKey], options);
  const [earlier, moved] = values;
  const first = decodeNumber(moved ?? earlier, firstUserOid);
  if (first + count - 1 > objectIdMax) {
    throw new SqlError("program_limit_exceeded", "the cluster has used up its oids", {
      hint: "Dump its databases, and restore them into a new cluster.",
    });
  }
  const key = moved !== undefined || clusterVersion >= 10 ? nextOidKey : nextIdKey;
  transaction.put(key, encodeRecord(first + count));
  return first;
}
