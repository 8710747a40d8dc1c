import { SqlError, notSupported } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Node, ReindexStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { lookupRelation, shownName, withoutPosition } from "./lookup-relation.ts";

export interface ReindexStatement {
  readonly kind: "reindex";
  readonly tables: readonly TableDescriptor[];
  /** Absent: all indexes of the tables. */
  readonly indexOid?: number;
  /** Present if it names no single relation. It is refused in a block then. */
  readonly scope?: "SCHEMA" | "DATABASE" | "SYSTEM";
  readonly isConcurrent: boolean;
  readonly isVerbose: boolean;
}

export function bindReindex(environment: Environment, node: ReindexStmt): ReindexStatement {
  return {
    kind: "reindex",
    ...bindTarget(environment, node),
    isConcurrent: hasParameter(node.params, "concurrently"),
    isVerbose: hasParameter(node.params, "verbose"),
  };
}

function bindTarget(
  environment: Environment,
  { kind, relation = {}, name }: ReindexStmt,
): Pick<ReindexStatement, "tables" | "indexOid" | "scope"> {
  const { snapshot } = environment.catalog;
  const lasting = (): readonly TableDescriptor[] =>
    snapshot.tables.filter(
      (one) => snapshot.findSchemaById(one.schemaId)?.temporaryOn === undefined,
    );
  switch (kind) {
    case "REINDEX_OBJECT_TABLE": {
      const found = lookupRelation(environment, withoutPosition(relation));
      if (found.kind === "table") return { tables: [found.table] };
      if (found.kind === "virtual") return { tables: [] };
      throw new SqlError(
        "wrong_object_type",
        `"${shownName(relation)}" is not a table or materialized view`,
      );
    }
    case "REINDEX_OBJECT_INDEX": {
      const found = lookupRelation(environment, withoutPosition(relation));
      if (found.kind === "index") return { tables: [found.table], indexOid: found.index.oid };
      throw new SqlError("wrong_object_type", `"${shownName(relation)}" is not an index`);
    }
    case "REINDEX_OBJECT_SCHEMA": {
      const schema = snapshot.findSchema(name ?? "");
      if (schema === undefined) {
        throw new SqlError("invalid_schema_name", `schema "${name ?? ""}" does not exist`);
      }
      return {
        tables: lasting().filter(({ schemaId }) => schemaId === schema.id),
        scope: "SCHEMA",
      };
    }
    case "REINDEX_OBJECT_DATABASE":
    case "REINDEX_OBJECT_SYSTEM":
      if (name !== undefined && name !== snapshot.database.name) {
        throw new SqlError("feature_not_supported", "can only reindex the currently open database");
      }
      return kind === "REINDEX_OBJECT_SYSTEM"
        ? { tables: [], scope: "SYSTEM" }
        : { tables: lasting(), scope: "DATABASE" };
    default:
      throw notSupported("REINDEX of this kind");
  }
}

function hasParameter(params: readonly Node[] | undefined, name: string): boolean {
  return (params ?? []).some((param) => "DefElem" in param && param.DefElem.defname === name);
}
