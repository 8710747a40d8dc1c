import { assert } from "#base/assert.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan } from "#base/keys.ts";
import { indexesOf, type TableDescriptor } from "#catalog/descriptor.ts";
import { checkRows, type RowCheck } from "#sql/execute/existing-rows.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { rowsByKey } from "#sql/execute/rows-by-key.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { rowsBy, tableRows, type TableRow } from "#sql/execute/table-rows.ts";
import type { RowChanges } from "#sql/execute/unlocked/row-changes.ts";
import type { RowReader } from "#sql/execute/unlocked/row-reader.ts";
import type { UnlockedTables } from "#sql/execute/unlocked/unlocked-tables.ts";
import type { Row } from "#sql/types/datum.ts";
import { referenceCheck } from "./define-key.ts";
import { Reference } from "./reference.ts";

/**
 * Checks that every row of the table refers to one that is there. The commit fails if either table has changed by then, so
 * those who want to change one wait, unless the transaction can catch up with them. Where the rows `areAlike` in its columns, the first
 * ones may stand for all.
 */
export async function validateForeignKey(
  run: StatementRun,
  table: TableDescriptor,
  name: string,
  { areAlike = false }: { readonly areAlike?: boolean } = {},
): Promise<void> {
  const key = table.foreignKeys?.find((one) => one.name === name);
  const parent = run.catalog.snapshot.findTableById(key?.parentId ?? 0);
  assert(key !== undefined && parent !== undefined, `there is no foreign key ${name}`);
  const reference = new Reference(key, table, parent);
  const { unlocked } = run;
  // If one of the two is locked, its writers wait for all that is still to be done for the other.
  const atAnySize =
    (await unlocked?.admit(table, run, { atAnySize: unlocked.has(parent) })) === true;
  if ((await unlocked?.admit(parent, run, { atAnySize })) !== true && parent.id !== table.id) {
    await run.lockTable(parent);
  }
  if (unlocked?.has(parent) === true) return validateBesideParent(reference, unlocked, run);
  const check = referenceCheck(reference, {
    context: run.context,
    getMany: (keys, options) => run.transaction.getMany(keys, options),
  });
  const index = indexesOf(parent).find(({ oid }) => oid === key.parentIndexOid);
  const watch = (): void => run.transaction.watch(indexSpan(parent.id, index?.id ?? 0));
  if (unlocked?.has(table) === true) {
    watch();
    return checkRows(table, check, run);
  }
  let isWatched = false;
  for await (const rows of tableRows(table, run)) {
    await check(rows);
    if (isWatched) continue;
    isWatched = true;
    watch();
    if (areAlike) return;
  }
}

/** Others go on writing to the parent, so the rows that they delete or give another key must have no children later. */
async function validateBesideParent(
  reference: Reference,
  unlocked: UnlockedTables,
  run: StatementRun,
): Promise<void> {
  const { child, parent } = reference;
  const { context } = run;
  const check = referenceCheck(reference, {
    context,
    getMany: (keys, options) => unlocked.getMany(keys, options),
  });
  if (!unlocked.has(child)) {
    await run.lockTable(child);
    await unlocked.catchUp(run);
  }
  await checkRows(child, check, run);
  const children = unlocked.has(child) ? unlocked : run.transaction;
  unlocked.follow(parent, async (changes) => {
    for await (const values of goneKeys(reference, changes, unlocked)) {
      const hasIndex = reference.childIndex !== undefined;
      const suspects = hasIndex
        ? childrenOf(reference, values, children, run)
        : rowsBy(children, child, run.pacer);
      await checkAll(suspects, check);
      if (!hasIndex) return;
    }
  });
}

async function checkAll(rows: AsyncIterable<readonly TableRow[]>, check: RowCheck): Promise<void> {
  for await (const batch of rows) await check(batch);
}

/** The values of the keys that the parent had before the changes, and has no longer. */
async function* goneKeys(
  reference: Reference,
  changes: RowChanges,
  parents: RowReader,
): AsyncGenerator<Row> {
  for await (const rows of changes.rows("before", reference.parent)) {
    const keys = rows
      .map(({ row }) => reference.parentSlots.map((slot) => row[slot] ?? null))
      .filter((values) => !values.includes(null));
    const wanted = keys.map((values) => reference.keyOfParent(values).key);
    const found = await parents.getMany(wanted, { onlyExistence: true });
    yield* keys.filter((_, at) => found[at] === undefined);
  }
}

/** The rows that the child's index has for a key of the parent. It may lead with only some of the key's columns. */
async function* childrenOf(
  reference: Reference,
  parentValues: Row,
  reader: RowReader,
  { context }: StatementRun,
): AsyncGenerator<readonly TableRow[]> {
  const { childIndex } = reference;
  const values = reference.childValues(parentValues, context);
  if (childIndex === undefined || values === undefined) return;
  const codec = tableCodec(reference.child);
  const isPrimary = childIndex.codec === codec.primary;
  for (let span: Span | undefined = reference.childSpan(childIndex, values); span !== undefined;) {
    const { rows: entries, rest }: Awaited<ReturnType<RowReader["scan"]>> = await reader.scan(
      span,
      { rowsMax: 256 },
    );
    const keys = entries.map(({ key, value }) =>
      isPrimary ? key : codec.primaryKeyOfEntry(childIndex.codec, value),
    );
    for await (const stored of rowsByKey(reader, keys)) {
      yield stored.map(({ key, value }) => {
        assert(value !== undefined, "an entry names a row that is there");
        return { key, row: codec.rowDecoder.decode(key, value) };
      });
    }
    span = rest;
  }
}
