import { SqlError } from "#base/errors.ts";
import { readsColumn, indexesOf } from "#catalog/descriptor.ts";
import type {
  ColumnDescriptor,
  IndexDescriptor,
  TableDescriptor,
  TableSuccessor,
} from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { checksToTest, openColumnIds } from "#catalog/successor.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { refuseRowHolders } from "#sql/execute/user-types/change-composites.ts";
import { domainsBelow } from "#sql/execute/user-types/domain-rules.ts";
import { lostColumn, queryOf, queryOwners } from "#sql/execute/views/lost-views.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { userTypeOf } from "#sql/types/user-type.ts";

/** What a statement says of a successor. The rest follows from it. */
export type PlannedSuccessor = Omit<
  TableSuccessor,
  "originColumnId" | "settings" | "seed" | "typeIds" | "parents"
>;

/**
 * What a job can copy the rows of a table to while others change them. Undefined: something about the change has to be seen
 * at one time, so the statement does it all.
 */
export function planSuccessor(
  before: TableDescriptor,
  planned: PlannedSuccessor,
  { catalog: { snapshot }, context }: Pick<StatementRun, "catalog" | "context">,
): TableSuccessor | undefined {
  const { table, conversions, ...rest } = planned;
  if (before.secondaryIndexes.some(({ isBuilding }) => isBuilding === true)) return undefined;
  if (!keepsReferences(snapshot, before, planned)) return undefined;
  const open = openColumnIds(planned);
  // Entries do not tell whether a constraint that may be broken for a while holds.
  const isOpen = (index: IndexDescriptor): boolean =>
    index.deferrable !== undefined && open.some((id) => readsColumn(index, id));
  if (table.secondaryIndexes.some(isOpen)) return undefined;
  const { format, transactionTimestamp } = context;
  const typeIds = newTypeIds(snapshot, before, planned);
  const parents = lateParents(snapshot, before, planned);
  const isRandom = conversions.some((conversion) => conversion.isRandom === true);
  const successor: TableSuccessor = {
    table,
    conversions,
    ...(conversions.length > 0 && {
      settings: { format, transactionTimestamp: String(transactionTimestamp) },
    }),
    ...rest,
    ...(isRandom && { seed: Buffer.from(context.randomBytes(32)).toString("base64") }),
    ...(typeIds.length > 0 && { typeIds }),
    ...(parents.length > 0 && { parents }),
  };
  if (!planned.newKeyOids.includes(table.primaryIndex.oid)) return successor;
  const origin: ColumnDescriptor = {
    id: table.nextColumnId,
    name: "origin",
    type: { oid: oids.bytea, typmod: -1 },
    notNull: false,
    defaultSql: undefined,
    missingValue: undefined,
    hidden: true,
    comment: undefined,
  };
  const columns = [...table.columns, origin];
  return {
    ...successor,
    table: { ...table, columns, nextColumnId: table.nextColumnId + 1 },
    originColumnId: origin.id,
  };
}

/** Whether a node of a release before cluster version 5 would write other copies, or fail to. */
export function needsVersion5(before: TableDescriptor, successor: TableSuccessor): boolean {
  const { seed, typeIds } = successor;
  return (seed ?? typeIds) !== undefined || checksToTest(before, successor).length > 0;
}

/** The users' types that the copies are computed with, or have columns of anew. */
function newTypeIds(
  snapshot: CatalogSnapshot,
  before: TableDescriptor,
  { table, conversions }: PlannedSuccessor,
): readonly number[] {
  const isNew = ({ id }: ColumnDescriptor): boolean =>
    id >= before.nextColumnId || conversions.some(({ columnId }) => columnId === id);
  const typeOids = [
    ...table.columns.filter(isNew).flatMap(({ type, domain = 0 }) => [type.oid, domain]),
    ...conversions.flatMap((conversion) => conversion.typeOids ?? []),
  ];
  const ids = typeOids.flatMap((oid) => {
    const type = snapshot.findTypeById(userTypeOf(oid)?.id ?? 0);
    if (type === undefined) return [];
    return (type.kind === "domain" ? domainsBelow(snapshot, type) : [type]).map(({ id }) => id);
  });
  return [...new Set(ids)];
}

/** Of foreign keys that come only with their new columns. */
function lateParents(
  snapshot: CatalogSnapshot,
  before: TableDescriptor,
  { table }: PlannedSuccessor,
): NonNullable<TableSuccessor["parents"]> {
  return (table.foreignKeys ?? []).flatMap(({ columnIds, parentId, parentIndexOid }) => {
    const parent = snapshot.findTableById(parentId);
    const index = parent && indexesOf(parent).find(({ oid }) => oid === parentIndexOid);
    const isLate = parentId !== table.id && columnIds.some((id) => id >= before.nextColumnId);
    return isLate && index !== undefined ? [{ tableId: parentId, indexId: index.id }] : [];
  });
}

/** Whether foreign keys from and to the table hold for the copies because they hold for the rows. */
function keepsReferences(
  snapshot: CatalogSnapshot,
  before: TableDescriptor,
  successor: PlannedSuccessor,
): boolean {
  const { table } = successor;
  const open = openColumnIds(successor);
  const areKept = (columnIds: readonly number[]): boolean =>
    !columnIds.some((columnId) => open.includes(columnId));
  const has = (one: TableDescriptor, indexOid: number): boolean =>
    indexesOf(one).some(({ oid }) => oid === indexOid);
  const own = (table.foreignKeys ?? []).filter(({ columnIds }) =>
    columnIds.every((id) => id < before.nextColumnId),
  );
  const toTable = [
    ...own.filter(({ parentId }) => parentId === table.id),
    ...snapshot
      .referrersOf(table.id)
      .flatMap(({ child, key }) => (child.id === table.id ? [] : key)),
  ];
  return (
    own.every(({ columnIds }) => areKept(columnIds)) &&
    toTable.every(
      ({ parentColumnIds, parentIndexOid }) =>
        areKept(parentColumnIds) && has(before, parentIndexOid) && has(table, parentIndexOid),
    )
  );
}

/** Throws when something has been made, changed or dropped since that the successor does not suit. */
export function requireSuitable(
  snapshot: CatalogSnapshot,
  table: TableDescriptor,
  successor: TableSuccessor,
): void {
  const { conversions, parents = [] } = successor;
  const isViewed = (columnId: number): boolean =>
    queryOwners(snapshot).some((owner) =>
      lostColumn(table.id, columnId, "").isNeededBy(queryOf(owner)),
    );
  const after = (id: number) => successor.table.columns.find((column) => column.id === id);
  const isRetyped = ({ id, type }: ColumnDescriptor): boolean =>
    conversions.some(({ columnId }) => columnId === id) ||
    (after(id) ?? { type }).type.oid !== type.oid;
  if (table.columns.some((column) => isRetyped(column) && isViewed(column.id))) {
    throw new SqlError(
      "feature_not_supported",
      "cannot alter type of a column used by a view or rule",
    );
  }
  const dropped = table.columns.filter(({ id, hidden }) => !hidden && after(id) === undefined);
  if (dropped.length + conversions.length > 0) refuseRowHolders(snapshot, table);
  const meanwhile = (what: string): SqlError =>
    new SqlError(
      "dependent_objects_still_exist",
      `${what} while the table's rows were written anew`,
    );
  const viewed = dropped.find(({ id }) => isViewed(id));
  if (viewed !== undefined) throw meanwhile(`a view of column "${viewed.name}" was made`);
  if (!keepsReferences(snapshot, table, successor)) {
    throw meanwhile(`a foreign key to table "${table.name}" was added`);
  }
  for (const { tableId, indexId } of parents) {
    const parent = snapshot.findTableById(tableId);
    if (parent !== undefined && indexesOf(parent).some(({ id }) => id === indexId)) continue;
    throw meanwhile(`a table that "${table.name}" is to refer to was changed or dropped`);
  }
  const ownNames = indexesOf(table).map(({ name }) => name);
  for (const { name } of indexesOf(successor.table)) {
    if (ownNames.includes(name) || !snapshot.findRelation(table.schemaName, name)) continue;
    throw new SqlError("duplicate_table", `relation "${name}" already exists`);
  }
}
