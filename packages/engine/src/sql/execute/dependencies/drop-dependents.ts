import { allSteps } from "#base/steps.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import { refuseWrittenRows } from "#sql/execute/user-types/change-composites.ts";
import { DependencyGraph } from "./dependency-graph.ts";
import type { DropCatalog, DropOptions } from "./drop-options.ts";
import { DropPlan } from "./drop-plan.ts";
import { relationObject, type SchemaObject } from "./schema-object.ts";

/* Drops that touch no rows, so that jobs can make them, too. */

export function keyObject(table: TableDescriptor, key: IndexDescriptor): SchemaObject {
  return { kind: "constraint", ownerId: table.id, id: key.constraintOid };
}

/**
 * Drops what needs a column or key of the table, or throws 2BP01 without CASCADE. The part itself, and columns that are generated
 * from it, are left to the caller. Returns false, and has done nothing, if CASCADE would reach types or columns of other tables.
 */
export function dropDependents(
  { run: { catalog, context }, notice }: DropOptions,
  table: TableDescriptor,
  part: SchemaObject,
  cascade: boolean,
): boolean {
  const changes = new Map([[table.id, { kind: "table", table } as const]]);
  const snapshot = catalog.snapshot.with(undefined, changes);
  const plan = allSteps(DropPlan.of(snapshot, context, [part]));
  const isGenerated = ({ kind, ownerId, id }: SchemaObject): boolean =>
    kind === "column" &&
    ownerId === table.id &&
    table.columns.some((one) => one.id === id && one.generated !== undefined);
  const isPlain = ({ kind, ownerId }: SchemaObject): boolean =>
    kind !== "column" && kind !== "index" && snapshot.findTypeById(ownerId) === undefined;
  const others = plan.dependents.filter((object) => !isGenerated(object));
  if (cascade && !others.every(isPlain)) return false;
  plan.announce(cascade, notice);
  for (const object of others) removePlain(catalog, object);
  if (part.kind === "column") refuseWrittenRows(catalog.snapshot, table);
  return true;
}

/** DROP IDENTITY: 2BP01 if anything else needs the column's sequence. */
export function dropIdentitySequence(
  { run: { catalog, context }, notice }: DropOptions,
  sequence: SequenceDescriptor,
): void {
  const plan = allSteps(DropPlan.of(catalog.snapshot, context, [relationObject(sequence.id)]));
  plan.announce(false, notice);
  catalog.removeSequence(sequence);
}

/** For the end of a job, which may not fail any more. Columns that took their default from them have none. */
export function removeSequences(
  catalog: DropCatalog,
  sequences: readonly SequenceDescriptor[],
): void {
  for (const sequence of sequences) {
    const graph = new DependencyGraph(catalog.snapshot);
    for (const { dependent } of graph.on(relationObject(sequence.id))) {
      if (dependent.kind === "default") removePlain(catalog, dependent);
    }
    catalog.removeSequence(sequence);
  }
}

/** Removes a relation, a default, or a check or foreign key of a table, whatever needs it. */
export function removePlain(catalog: DropCatalog, { kind, ownerId, id }: SchemaObject): void {
  const owner = catalog.snapshot.findRelationById(ownerId);
  if (owner?.kind === "sequence") catalog.removeSequence(owner.sequence);
  else if (owner?.kind === "view") {
    const { view } = owner;
    const columns = view.columns.map((one) =>
      one.id === id ? { ...one, defaultSql: undefined } : one,
    );
    if (kind === "relation") catalog.removeView(view);
    else catalog.putView({ ...view, columns });
  } else if (owner?.kind === "table") {
    const { table } = owner;
    if (kind === "relation") catalog.removeTable(table);
    else if (kind === "default") {
      catalog.putTable(changeColumn(table, id, { defaultSql: undefined }));
    } else {
      catalog.putTable({
        ...table,
        checks: table.checks.filter(({ oid }) => oid !== id),
        foreignKeys: table.foreignKeys?.filter(({ oid }) => oid !== id),
      });
    }
  }
}
