import { SqlError } from "#base/errors.ts";
import type { ClusterStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { lookupTable, withoutPosition } from "./lookup-relation.ts";
import type { IdleStatement } from "./statement.ts";

/** Rows always lie in the order of their primary key, so CLUSTER has nothing to do. It warns whoever may expect another. */
export function bindCluster(
  environment: Environment,
  { relation, indexname }: ClusterStmt,
): IdleStatement {
  if (relation === undefined || !hasOrderOf(environment, relation, indexname)) {
    environment.warnings ??= new Set();
    environment.warnings.add("CLUSTER is ignored: rows stay in the order of their primary key");
  }
  return { kind: "idle", command: "CLUSTER", outsideBlocks: "nothing" };
}

function hasOrderOf(
  environment: Environment,
  relation: NonNullable<ClusterStmt["relation"]>,
  indexName: string | undefined,
): boolean {
  const table = lookupTable(environment, withoutPosition(relation));
  if (indexName === undefined) return false;
  const found = environment.catalog.snapshot.findRelation(table.schemaName, indexName);
  if (found === undefined) {
    const message = `index "${indexName}" for table "${table.name}" does not exist`;
    throw new SqlError("undefined_object", message);
  }
  if (found.kind !== "index")
    throw new SqlError("wrong_object_type", `"${indexName}" is not an index`);
  if (found.table.id !== table.id) {
    const message = `"${indexName}" is not an index for table "${table.name}"`;
    throw new SqlError("wrong_object_type", message);
  }
  return found.index.id === table.primaryIndex.id && found.index.hashBuckets === undefined;
}
