import { isSqlError, SqlError } from "#base/errors.ts";
import { isBefore, showTimestamp, type Timestamp } from "#base/hlc.ts";

/** Errors for transactions that did not commit. */

/** Each replica needs a commit's size in memory several times over. */
export const commitBytesMax = 48 * 1024 * 1024;

const hint = "The transaction might succeed if retried.";

export function conflictError(conflict: {
  /** Describes the key, at the beginning of a sentence. */
  readonly what: string;
  /** When the other transaction wrote the key; undefined while that is undecided. */
  readonly timestamp: Timestamp | undefined;
  /** The other transaction's label; "" if unknown. */
  readonly other: string;
  readonly snapshot: Timestamp;
}): SqlError {
  const { what, timestamp, other, snapshot } = conflict;
  const who = other === "" ? "another transaction" : `another transaction (${other})`;
  const detail =
    timestamp === undefined
      ? `${what} is being written by ${who} that began earlier.`
      : `${what} was written by ${who} at ${showTimestamp(timestamp)}, ${
          isBefore(snapshot, timestamp)
            ? `after the snapshot at ${showTimestamp(snapshot)}`
            : // A lock was lost, or an earlier statement relied on it: later statements have newer snapshots.
              "after this transaction had locked or used it"
        }.`;
  return new SqlError(
    "serialization_failure",
    "could not serialize access due to concurrent update",
    { detail, hint },
  );
}

export function lostLock(): SqlError {
  return new SqlError("serialization_failure", "could not serialize access due to a lost lock", {
    detail:
      "The node that kept a lock of this transaction has failed or could not reach it, so another transaction may have had it meanwhile.",
    hint,
  });
}

export function lostDependency(): SqlError {
  return new SqlError(
    "serialization_failure",
    "could not serialize access due to concurrent update",
    {
      detail:
        "A row was changed on top of another transaction's commit, which was under way when the row's range lost its leaseholder.",
      hint,
    },
  );
}

export function tookTooLong(): SqlError {
  return new SqlError(
    "serialization_failure",
    "could not commit the transaction before it was taken for abandoned",
    { hint },
  );
}

export function tooLarge(bytes: number): SqlError {
  return new SqlError("program_limit_exceeded", "the transaction writes too much to be committed", {
    detail: `It writes ${Math.ceil(bytes / 2 ** 20)} MiB; at most ${commitBytesMax / 2 ** 20} MiB can be committed at once.`,
    hint: "Split it into several transactions.",
  });
}

export function isConflict(error: unknown): boolean {
  return isSqlError(error) && error.condition === "serialization_failure";
}
