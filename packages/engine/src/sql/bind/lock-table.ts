import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { LockStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { lookupRelation, withoutPosition } from "./lookup-relation.ts";
import type { IdleStatement, LockTableStatement } from "./statement.ts";

/** The numbers of the modes in LockStmt. */
const lockModes = {
  rowExclusive: 3,
  shareUpdateExclusive: 4,
  share: 5,
  accessExclusive: 8,
} as const;

/**
 * - Up to ROW EXCLUSIVE, modes only keep a table from being changed or dropped. There is nothing to do for them: a
 *   transaction sees tables and rows as of its snapshot, whatever happens to them.
 * - SHARE UPDATE EXCLUSIVE keeps out others who lock the table, and nobody else: tools take it so that only one of them
 *   changes the schema.
 * - SHARE keeps out all writers and all who lock rows. Several transactions can have it.
 * - The modes above are one lock, which keeps out these and each other.
 * - Nothing keeps readers out, as ACCESS EXCLUSIVE does in PostgreSQL. They see the table as it was before.
 */
export function bindLock(
  environment: Environment,
  { relations = [], mode = lockModes.accessExclusive, nowait }: LockStmt,
): IdleStatement | LockTableStatement {
  const tables = relations.flatMap((node) => {
    if (!("RangeVar" in node)) return [];
    const relation = lookupRelation(environment, withoutPosition(node.RangeVar));
    if (relation.kind === "index" || relation.kind === "sequence") {
      throw new SqlError(
        "wrong_object_type",
        `cannot lock relation "${node.RangeVar.relname ?? ""}"`,
        {
          detail: `This operation is not supported for ${relation.kind === "index" ? "indexes" : "sequences"}.`,
        },
      );
    }
    if (relation.kind === "view") return tablesUnder(environment.catalog.snapshot, relation.view);
    return relation.kind === "table" ? [relation.table] : [];
  });
  if (mode <= lockModes.rowExclusive) {
    return { kind: "idle", command: "LOCK TABLE", outsideBlocks: "error" };
  }
  return {
    kind: "lockTable",
    tables,
    mayWait: nowait !== true,
    mode:
      mode === lockModes.shareUpdateExclusive
        ? "shareUpdateExclusive"
        : mode === lockModes.share
          ? "share"
          : "exclusive",
  };
}

/** The lock of a view is that of the tables that it reads, also through other views. Materialized views stay free, as in PostgreSQL. */
function tablesUnder(snapshot: CatalogSnapshot, view: ViewDescriptor): readonly TableDescriptor[] {
  const ids = new Set([view.id]);
  for (const id of ids) {
    for (const { relationId } of snapshot.findViewById(id)?.query.reads ?? []) ids.add(relationId);
  }
  return [...ids]
    .flatMap((id) => snapshot.findTableById(id) ?? [])
    .filter(({ materialized }) => materialized === undefined);
}
