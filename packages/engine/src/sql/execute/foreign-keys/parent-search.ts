import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import type { Reference } from "./reference.ts";

/** Keys that are asked for in one go. More than that are only locked in a transaction that locks what it writes. */
const keysMax = 1_000;

/**
 * Of keys of the parent, those that it does not have; the others it keeps until this transaction has ended.
 *
 * With locks, this transaction and others that would remove them wait for each other. They cost no more than a read. A
 * bulk insert must not wait, so it reads. Either way, the commit checks that they are still there.
 */
export async function findMissing(
  run: StatementRun,
  { parent }: Reference,
  keys: readonly NamedKey[],
): Promise<ReadonlySet<string>> {
  const missing = new Set<string>();
  const { transaction } = run;
  const wanted = keys.filter(({ key, name }) => {
    const isWritten = transaction.ownWrite(key);
    if (isWritten === false) missing.add(name);
    return isWritten === undefined;
  });
  const mayLock = run.locksWrites || wanted.length <= keysMax;
  const locks = mayLock && run.bulk?.isStreaming !== true;
  const request = { strength: "keyShare", onlyExistence: true, table: parent } as const;
  const bytesOf = (some: readonly NamedKey[]) => some.map(({ key }) => key);
  for (let from = 0; from < wanted.length; from += keysMax) {
    let open = wanted.slice(from, from + keysMax);
    if (locks) {
      const { values, skipped } = await run.lock(bytesOf(open), { conflict: "skip", ...request });
      for (const [at, { name }] of open.entries()) {
        if (!skipped.has(at) && values[at] === undefined) missing.add(name);
      }
      open = open.filter((_, at) => skipped.has(at));
      if (open.length === 0) continue;
    }
    const values = await run.getMany(bytesOf(open), { isUnchecked: true });
    const found = open.filter((_, at) => values[at] !== undefined);
    for (const [at, { name }] of open.entries()) if (values[at] === undefined) missing.add(name);
    if (found.length === 0) continue;
    if (!locks) {
      transaction.keep(bytesOf(found));
      continue;
    }
    // Another transaction is about to remove them. What it has only just inserted is not waited for.
    const left = await run.lock(bytesOf(found), { conflict: "wait", ...request });
    for (const [at, { name }] of found.entries()) {
      if (left.values[at] === undefined) missing.add(name);
    }
  }
  return missing;
}
