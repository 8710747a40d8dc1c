import { readsColumn, indexesOf } from "#catalog/descriptor.ts";
import type {
  ColumnDescriptor,
  IndexDescriptor,
  TableDescriptor,
  TableSuccessor,
} from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import {
  carrierOf,
  checksToTest,
  originColumnId,
  unequalColumnIds,
  withCarriers,
  withoutSuccessor,
  withSuccessor,
} from "#catalog/successor.ts";
import type { TypeDescriptor } from "#catalog/user-type.ts";
import { withNewIndexIds } from "#sql/execute/table-descriptors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { userTypeOf } from "#sql/types/user-type.ts";

/** What a statement says of a successor. The rest follows from it. */
export interface PlannedSuccessor extends Omit<
  TableSuccessor,
  "originColumnId" | "settings" | "seed" | "typeIds" | "parents" | "next" | "carriedColumnIds"
> {
  /** New columns that need carriers, by their ids, each with the default that fills it. */
  readonly carried?: readonly ColumnDescriptor[];
}

export interface PlanOptions {
  /** Without what the statement drops. */
  readonly snapshot: CatalogSnapshot;
  readonly context: EvalContext;
  readonly clusterVersion: number;
}

/**
 * What a job can copy the rows of a table to while others change them. Undefined: something about the change has to be seen
 * at one time, or some node of the cluster could not do it, so the statement does it all.
 */
export function planSuccessor(
  before: TableDescriptor,
  { carried = [], ...asked }: PlannedSuccessor,
  options: PlanOptions,
): TableSuccessor | undefined {
  const { snapshot, clusterVersion } = options;
  const planned = clusterVersion < 6 ? withoutEquality(asked) : asked;
  if (!keepsReferences(snapshot, before, planned)) return undefined;
  const unequal = unequalColumnIds(planned);
  // Writers count the entries of deferrable keys in the present table only.
  const isOpen = (index: IndexDescriptor): boolean =>
    index.deferrable !== undefined && unequal.some((id) => readsColumn(index, id));
  if (planned.table.secondaryIndexes.some(isOpen)) return undefined;
  const { types, hasRowsOfTables } = typesBelow(
    snapshot,
    planned.conversions.flatMap(({ typeOids = [] }) => typeOids),
  );
  // Nobody holds off the changes of those tables.
  if (hasRowsOfTables) return undefined;
  const last = completed(before, planned, options);
  const successor = carried.length === 0 ? last : afterCarriers(before, last, carried);
  return clusterVersion < versionNeeded(before, successor, types) ? undefined : successor;
}

function withoutEquality(planned: PlannedSuccessor): PlannedSuccessor {
  return { ...planned, conversions: planned.conversions.map(({ staysEqual: _, ...rest }) => rest) };
}

function completed(
  before: TableDescriptor,
  planned: PlannedSuccessor,
  { snapshot, context }: PlanOptions,
): TableSuccessor {
  const { table, conversions, ...rest } = planned;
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
    id: originColumnId,
    name: "origin",
    type: { oid: oids.bytea, typmod: -1 },
    notNull: false,
    defaultSql: undefined,
    missingValue: undefined,
    hidden: true,
    comment: undefined,
  };
  return { ...successor, table: { ...table, columns: [...table.columns, origin] }, originColumnId };
}

/**
 * A successor that only fills the carriers of these columns, with the one that is wanted behind it. New foreign keys are there,
 * and types are held, from the beginning, so that the second finds them as they were planned.
 */
function afterCarriers(
  before: TableDescriptor,
  last: TableSuccessor,
  carried: readonly ColumnDescriptor[],
): TableSuccessor {
  const { typeIds, newReferenceOids } = last;
  const { foreignKeys, nextIndexId } = withSuccessor(before, last);
  const carriers = carried.map(carrierOf);
  const table = withCarriers({ ...withoutSuccessor(before), foreignKeys, nextIndexId }, carriers);
  return {
    table: withNewIndexIds(table),
    conversions: [],
    newKeyOids: [],
    defaultedColumnIds: carriers.map(({ id }) => id),
    typeIds,
    newReferenceOids,
    next: { ...last, carriedColumnIds: carried.map(({ id }) => id) },
  };
}

/** Below it, a node of an earlier release would write other copies, or fail to, or end the job otherwise. */
function versionNeeded(
  before: TableDescriptor,
  successor: TableSuccessor,
  convertedTypes: readonly TypeDescriptor[],
): number {
  const { next, cascadingColumnIds, cascadingIndexOids, sequenceChanges, seed, typeIds } =
    successor;
  if ((next ?? cascadingColumnIds ?? cascadingIndexOids ?? sequenceChanges) !== undefined) return 6;
  if (convertedTypes.some(({ kind }) => kind === "composite")) return 6;
  return (seed ?? typeIds) !== undefined || checksToTest(before, successor).length > 0 ? 5 : 3;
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
  return typesBelow(snapshot, typeOids).types.map(({ id }) => id);
}

/** The users' types among these, and all that they are made of. */
function typesBelow(
  snapshot: CatalogSnapshot,
  typeOids: readonly number[],
): { readonly types: readonly TypeDescriptor[]; readonly hasRowsOfTables: boolean } {
  const types = new Set<TypeDescriptor>();
  let hasRowsOfTables = false;
  const follow = (oid: number): void => {
    const user = userTypeOf(oid);
    if (user === undefined) return;
    const type = snapshot.findTypeById(user.id);
    hasRowsOfTables ||= type === undefined;
    if (type === undefined || types.has(type)) return;
    if (type.kind === "domain") follow(type.over.oid);
    for (const { type: part, domain = 0 } of type.kind === "composite" ? type.attributes : []) {
      follow(part.oid);
      follow(domain);
    }
    types.add(type);
  };
  for (const oid of typeOids) follow(oid);
  return { types: [...types], hasRowsOfTables };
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
export function keepsReferences(
  snapshot: CatalogSnapshot,
  before: TableDescriptor,
  successor: PlannedSuccessor,
): boolean {
  const { table } = successor;
  const open = unequalColumnIds(successor);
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
