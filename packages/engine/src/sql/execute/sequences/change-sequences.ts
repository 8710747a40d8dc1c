import { assert } from "#base/assert.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import type { SchemaDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { SequenceDescriptor, SequenceOwner } from "#catalog/sequence.ts";
import { requireWithin, type SequenceRules } from "#sql/bind/sequence-options.ts";
import type { AlterSequenceStatement, CreateSequenceStatement } from "#sql/bind/statement.ts";
import type { ColumnDefinition } from "#sql/bind/table-elements.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { encodeState, stateKey } from "./sequence-state.ts";

export async function createSequence(
  statement: CreateSequenceStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  const { schema, name, rules, ownedBy } = statement;
  if (statement.alreadyExists) {
    options.notice(`relation "${name}" already exists, skipping`, "duplicate_table");
    return;
  }
  const { catalog } = options.run;
  const found = catalog.snapshot.findSchema(schema);
  assert(found !== undefined, `schema ${schema} was not checked by the binder`);
  const id = await options.run.reserveOids(1);
  catalog.putSequence(newSequence(id, found, name, rules, ownedBy));
  if (statement.restart !== undefined) putNext(options.run, id, statement.restart);
}

function newSequence(
  id: number,
  schema: SchemaDescriptor,
  name: string,
  rules: SequenceRules,
  ownedBy: SequenceOwner | undefined,
): SequenceDescriptor {
  return {
    id,
    schemaId: schema.id,
    schemaName: schema.name,
    name,
    owner: roleName,
    comment: undefined,
    ...rules,
    ownedBy,
    restarts: 0,
  };
}

/** A change of the rules throws away what nodes have taken by the old ones, as far as this node knows without a gap. */
export async function alterSequence(
  statement: AlterSequenceStatement,
  options: Pick<SchemaChangeOptions, "notice"> & {
    readonly run: Pick<StatementRun, "catalog" | "transaction" | "sequences">;
  },
): Promise<void> {
  for (const message of statement.notices) options.notice(message);
  const { sequence, change, restart } = statement;
  if (sequence === undefined) return;
  const { run } = options;
  const changesNumbers = restart !== undefined || changesRules(sequence, change);
  if (changesNumbers && restart === undefined) {
    const { last } = await run.sequences.settle(sequence, run);
    requireWithin("RESTART", last, { ...sequence, ...change });
  }
  if (restart !== undefined) await run.sequences.takeOver(sequence, run);
  const restarts = sequence.restarts + (changesNumbers ? 1 : 0);
  run.catalog.putSequence({ ...sequence, ...change, restarts });
  if (restart !== undefined) putNext(run, sequence.id, restart);
}

/** Whether the next numbers may be others than nodes have taken. */
function changesRules(sequence: SequenceDescriptor, change: Partial<SequenceRules>): boolean {
  const rules = ["increment", "min", "max", "cycle"] as const;
  return rules.some((rule) => change[rule] !== undefined && change[rule] !== sequence[rule]);
}

/** With the transaction, the sequence begins with its START value again. */
export function restartSequence(run: StatementRun, sequence: SequenceDescriptor): void {
  run.catalog.putSequence({ ...sequence, restarts: sequence.restarts + 1 });
  putNext(run, sequence.id, BigInt(sequence.start));
}

function putNext(run: Pick<StatementRun, "transaction">, sequenceId: number, next: bigint): void {
  const state = { last: next, isCalled: false, nodes: [] };
  run.transaction.put(stateKey(sequenceId), encodeState(state));
}

/** Stored expressions name a relation by its id, so that a new name changes none of them. */
function nextvalDefault(sequenceId: number): string {
  return `nextval('${sequenceId}'::regclass)`;
}

/** The table with the defaults of its serial and identity columns, whose sequences now exist. */
export async function numberColumns(
  table: TableDescriptor,
  definitions: readonly Pick<ColumnDefinition, "name" | "numbering">[],
  run: StatementRun,
): Promise<TableDescriptor> {
  const planned = await planNumbering(table, definitions, run);
  for (const sequence of planned.sequences) {
    await run.pacer.pace();
    run.catalog.putSequence(sequence);
  }
  return planned.table;
}

/** The same, but the sequences only have their ids yet. */
export async function planNumbering(
  table: TableDescriptor,
  definitions: readonly Pick<ColumnDefinition, "name" | "numbering">[],
  run: StatementRun,
): Promise<{ readonly table: TableDescriptor; readonly sequences: readonly SequenceDescriptor[] }> {
  const sequences: SequenceDescriptor[] = [];
  const numbered = definitions.flatMap(({ name, numbering }) =>
    numbering === undefined ? [] : [{ name, ...numbering }],
  );
  if (numbered.length === 0) return { table, sequences };
  const { catalog } = run;
  const schema = catalog.snapshot.findSchemaById(table.schemaId);
  assert(schema !== undefined, `table ${table.name} has a schema`);
  let id = await run.reserveOids(numbered.length);
  let changed = table;
  for (const { name, sequenceName, rules, identity } of numbered) {
    await run.pacer.pace();
    const column = table.columns.find((one) => one.name === name);
    assert(column !== undefined, `column ${name} was just made`);
    const owner = { tableId: table.id, columnId: column.id, isIdentity: identity !== undefined };
    sequences.push(newSequence(id, schema, sequenceName, rules, owner));
    changed = changeColumn(changed, column.id, { defaultSql: nextvalDefault(id), identity });
    id++;
  }
  return { table: changed, sequences };
}
