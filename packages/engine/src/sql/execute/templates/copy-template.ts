import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { DatabaseContent, DatabaseDescriptor } from "#catalog/database.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { NewEntries } from "#sql/execute/rewrite/new-entries.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { decodeState, encodeState, stateKey } from "#sql/execute/sequences/sequence-state.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { putRow } from "#sql/execute/table-rewrite.ts";
import { rowsBy } from "#sql/execute/table-rows.ts";
import { copyDescriptors, type CopiedDescriptors } from "./copy-descriptors.ts";
import { mayHoldOids, renumberedValue } from "./renumbered-values.ts";
import type { Renumbering } from "./renumbering.ts";

const sequencesAtOnce = 32;

export interface TemplateOptions extends SchemaChangeOptions {
  /** Begins a serializable transaction that only reads, and ends its waits when the statement is cancelled. */
  readonly beginReader: () => KvTransaction;
  /** Throws if no such table may be made at present. */
  readonly admitTable: (table: TableDescriptor) => void;
}

/**
 * Writes the rows and sequences of a template under new ids, as writes of the statement, and returns the descriptors that name them.
 *
 * A transaction of its own reads the template. Its snapshot is from after the last session there has left, whatever the isolation of
 * the statement is, and the commit does not mind what sessions do that connect during the copy.
 */
export async function copyTemplate(
  database: DatabaseDescriptor,
  options: TemplateOptions,
): Promise<DatabaseContent> {
  const { run } = options;
  await settleSequences(database, run);
  const reader = options.beginReader();
  try {
    const template = await run.catalog.contentOf(database, reader);
    if (template.databases.every(({ id }) => id !== database.id)) {
      throw new SqlError(
        "invalid_catalog_name",
        `template database "${database.name}" does not exist`,
      );
    }
    const descriptors = await copyDescriptors(template, run);
    const { originals, copies, renumber } = descriptors;
    for (const table of copies.tables) options.admitTable(table);
    await copySequences(descriptors, reader, run);
    for (const [at, table] of copies.tables.entries()) {
      const original = originals.tables[at];
      assert(original !== undefined, "table % is a copy of none", table.name);
      await options.spread(table);
      await copyRows({ original, table, renumber }, reader, run);
    }
    await run.writes.flush(run.transaction, run.pacer);
    return copies;
  } finally {
    reader.rollback();
  }
}

/** This node gives back the numbers that it has left, so that the copy goes on without a gap. */
async function settleSequences(database: DatabaseDescriptor, run: StatementRun): Promise<void> {
  const { sequences } = await run.catalog.contentOf(database);
  for (let at = 0; at < sequences.length; at += sequencesAtOnce) {
    const some = sequences.slice(at, at + sequencesAtOnce);
    await Promise.all(some.map((sequence) => run.sequences.settle(sequence, run)));
    await run.pacer.pace();
  }
}

async function copySequences(
  { originals: { sequences }, renumber }: CopiedDescriptors,
  reader: KvTransaction,
  run: StatementRun,
): Promise<void> {
  for (let first = 0; first < sequences.length; first += sequencesAtOnce) {
    const some = sequences.slice(first, first + sequencesAtOnce);
    const states = await reader.getMany(some.map(({ id }) => stateKey(id)));
    for (const [at, sequence] of some.entries()) {
      if (states[at] === undefined) continue;
      const state = { ...decodeState(states[at], sequence), nodes: [] };
      write(stateKey(renumber(sequence.id)), encodeState(state), run);
    }
    await run.pacer.pace();
  }
}

interface TableCopy {
  readonly original: TableDescriptor;
  readonly table: TableDescriptor;
  readonly renumber: Renumbering;
}

/** Index entries are made anew from the rows, because their keys and values may hold oids, too. */
async function copyRows(
  { original, table, renumber }: TableCopy,
  reader: KvTransaction,
  run: StatementRun,
): Promise<void> {
  const holders = original.columns.flatMap(({ type: { oid } }, slot) =>
    mayHoldOids(oid) ? [{ oid, slot }] : [],
  );
  // Keys that differ in the template differ in the copy, so nothing looks for duplicates.
  const entries: NewEntries = {
    add: (_, { key, value }) => write(key, value, run),
    endRow: () => run.makeRoom() ?? undefined,
    finish: () => Promise.resolve(),
  };
  const place = { table, entries, run };
  for await (const rows of rowsBy(reader, original, run.pacer)) {
    for (const { row } of rows) {
      for (const { oid, slot } of holders) {
        row[slot] = renumberedValue(oid, row[slot] ?? null, renumber);
      }
      const writing = putRow(row, place);
      if (writing !== undefined) await writing;
    }
    // The count has the table analysed in the background.
    run.usage.table(table.id).inserted += rows.length;
  }
}

function write(key: Uint8Array, value: Uint8Array, run: StatementRun): void {
  run.writes.put({ key, name: keyString(key) }, value);
}
