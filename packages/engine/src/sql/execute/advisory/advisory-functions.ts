import type { AdvisoryLockId } from "#base/keys.ts";
import type { Row } from "#sql/types/datum.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { WaitingFunction } from "#sql/execute/waiting-functions.ts";
import type { AdvisoryMode, AdvisoryScope } from "./advisory-locks.ts";

/** A number is one key of 64 bits, or two of 32. */
function idOf([first, second]: Row): AdvisoryLockId {
  if (second !== undefined) {
    return { classId: Number(first) >>> 0, objectId: Number(second) >>> 0, isPair: true };
  }
  const key = BigInt.asUintN(64, BigInt(String(first)));
  return { classId: Number(key >> 32n), objectId: Number(key & 0xffff_ffffn), isPair: false };
}

function taking(
  mode: AdvisoryMode,
  scope: AdvisoryScope,
  tries: boolean,
): (args: Row, run: StatementRun) => Promise<boolean | string> {
  return async (args, run) => {
    const waitMsMax = tries ? undefined : run.lockTimeoutMs;
    const taken = run.advisoryLocks.take({ id: idOf(args), mode, scope, waitMsMax });
    const isTaken = await (tries ? taken : run.pacer.place.releaseWhile("lock", taken));
    return tries ? isTaken : "";
  };
}

function releasing(mode: AdvisoryMode): WaitingFunction {
  return (args, run) => {
    if (run.advisoryLocks.release(idOf(args), mode)) return true;
    const type = mode === "shared" ? "ShareLock" : "ExclusiveLock";
    statementContext(run.context).warn(`you don't own a lock of type ${type}`);
    return false;
  };
}

/** By name; each takes a bigint or two integers. */
export const advisoryFunctions: readonly (readonly [string, WaitingFunction])[] = [
  ["pg_advisory_lock", taking("exclusive", "session", false)],
  ["pg_advisory_lock_shared", taking("shared", "session", false)],
  ["pg_advisory_xact_lock", taking("exclusive", "transaction", false)],
  ["pg_advisory_xact_lock_shared", taking("shared", "transaction", false)],
  ["pg_try_advisory_lock", taking("exclusive", "session", true)],
  ["pg_try_advisory_lock_shared", taking("shared", "session", true)],
  ["pg_try_advisory_xact_lock", taking("exclusive", "transaction", true)],
  ["pg_try_advisory_xact_lock_shared", taking("shared", "transaction", true)],
  ["pg_advisory_unlock", releasing("exclusive")],
  ["pg_advisory_unlock_shared", releasing("shared")],
  [
    "pg_advisory_unlock_all",
    async (_args, run) => {
      await run.advisoryLocks.releaseAll();
      return "";
    },
  ],
];
