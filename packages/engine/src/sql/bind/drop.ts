import { SqlError } from "#base/errors.ts";
import { virtualSchemas } from "#catalog/builtin-objects.ts";
import type { Relation } from "#catalog/relations.ts";
import type { DropStmt, Node, RangeVar } from "#sql/parse/ast.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { bindDropExtension } from "./extension.ts";
import { findRelation } from "./lookup-relation.ts";
import { bindDropType } from "./drop-type.ts";
import { bindDropAbsent } from "./drop-absent.ts";
import type {
  DropAbsentStatement,
  DropExtensionStatement,
  DropIndexStatement,
  DropSchemaStatement,
  DropSequenceStatement,
  DropTableStatement,
  DropTypeStatement,
} from "./statement.ts";
import type { DropViewStatement } from "./views/view-statement.ts";

type DropStatement =
  | DropSequenceStatement
  | DropTableStatement
  | DropIndexStatement
  | DropSchemaStatement
  | DropTypeStatement
  | DropViewStatement
  | DropExtensionStatement
  | DropAbsentStatement;

/** Kinds of relations that cannot be created, and so cannot be there: what PostgreSQL calls them. */
const absentRelations: Readonly<Record<string, string>> = {
  OBJECT_FOREIGN_TABLE: "foreign table",
};

export function bindDrop(environment: Environment, node: DropStmt): DropStatement {
  switch (node.removeType) {
    case "OBJECT_TABLE":
      return bindDropTable(environment, node);
    case "OBJECT_SEQUENCE":
      return bindDropSequence(environment, node);
    case "OBJECT_INDEX":
      return bindDropIndex(environment, node);
    case "OBJECT_VIEW":
    case "OBJECT_MATVIEW":
      return bindDropView(environment, node);
    case "OBJECT_SCHEMA":
      return bindDropSchema(environment, node);
    case "OBJECT_TYPE":
    case "OBJECT_DOMAIN":
      return bindDropType(environment, node, (name) => missing(environment, "type", name, node));
    case "OBJECT_EXTENSION":
      return bindDropExtension(environment, node);
    default: {
      const absent = absentRelations[node.removeType ?? ""];
      if (absent !== undefined) return bindDropAbsentRelation(environment, node, absent);
      return bindDropAbsent(environment, node);
    }
  }
}

function objectName(object: Node): RangeVar {
  const parts = "List" in object ? nameParts(object.List.items) : nameParts([object]);
  const relname = parts.at(-1) ?? "";
  const schemaname = parts.length > 1 ? parts.at(-2) : undefined;
  const catalogname = parts.length > 2 ? parts.at(-3) : undefined;
  return {
    relname,
    location: -1,
    ...(schemaname === undefined ? {} : { schemaname }),
    ...(catalogname === undefined ? {} : { catalogname }),
  };
}

function isCascade(node: DropStmt): boolean {
  return node.behavior === "DROP_CASCADE";
}

/** What IF EXISTS says of something that is not there; otherwise the error. */
function missing(environment: Environment, word: string, name: RangeVar, node: DropStmt): string {
  const { schemaname, relname = "" } = name;
  if (
    schemaname !== undefined &&
    environment.catalog.snapshot.findSchema(schemaname) === undefined
  ) {
    if (node.missing_ok === true) return `schema "${schemaname}" does not exist, skipping`;
    throw new SqlError("invalid_schema_name", `schema "${schemaname}" does not exist`);
  }
  const shown = word === "type" && schemaname !== undefined ? `${schemaname}.${relname}` : relname;
  if (node.missing_ok === true) return `${word} "${shown}" does not exist, skipping`;
  throw new SqlError(
    ["index", "type", "foreign table"].includes(word) ? "undefined_object" : "undefined_table",
    `${word} "${shown}" does not exist`,
  );
}

function bindDropTable(environment: Environment, node: DropStmt): DropTableStatement {
  const notices: string[] = [];
  const tables = (node.objects ?? []).flatMap((object) => {
    const name = objectName(object);
    const relation = findRelation(environment, name);
    if (relation === undefined) {
      notices.push(missing(environment, "table", name, node));
      return [];
    }
    if (relation.kind === "table" && relation.table.materialized === undefined) {
      return [relation.table];
    }
    if (relation.kind === "virtual" && !relation.table.isView) {
      throw new SqlError(
        "insufficient_privilege",
        `permission denied: "${relation.table.name}" is a system catalog`,
      );
    }
    throw notThis("table", name, relation);
  });
  return { kind: "dropTable", tables: [...new Set(tables)], cascade: isCascade(node), notices };
}

function bindDropView(environment: Environment, node: DropStmt): DropViewStatement {
  const isMaterialized = node.removeType === "OBJECT_MATVIEW";
  const word = isMaterialized ? "materialized view" : "view";
  const notices: string[] = [];
  const views = new Map<number, DropViewStatement["views"][number]>();
  for (const object of node.objects ?? []) {
    const name = objectName(object);
    const relation = findRelation(environment, name);
    if (relation === undefined) {
      notices.push(missing(environment, word, name, node));
    } else if (relation.kind === "view" && !isMaterialized) {
      views.set(relation.view.id, relation);
    } else if (relation.kind === "virtual" && relation.table.isView && !isMaterialized) {
      throw new SqlError(
        "insufficient_privilege",
        `permission denied: "${relation.table.name}" is a system catalog`,
      );
    } else if (wordFor(relation) === "materialized view" && isMaterialized) {
      if (relation.kind === "table") {
        views.set(relation.table.id, { kind: "materialized view", view: relation.table });
      }
    } else throw notThis(word, name, relation);
  }
  const cascade = isCascade(node);
  return { kind: "dropView", views: [...views.values()], isMaterialized, cascade, notices };
}

/** What DROP calls it. */
function wordFor(relation: Relation): string {
  if (relation.kind === "virtual") return relation.table.isView ? "view" : "table";
  if (relation.kind === "composite") return "type";
  const isMaterialized = relation.kind === "table" && relation.table.materialized !== undefined;
  return isMaterialized ? "materialized view" : relation.kind;
}

/** 42809, with the statement that would drop it. */
function notThis(word: string, { relname = "" }: RangeVar, relation: Relation): SqlError {
  const found = wordFor(relation);
  return new SqlError("wrong_object_type", `"${relname}" is not ${withArticle(word)}`, {
    hint: `Use DROP ${found.toUpperCase()} to remove ${withArticle(found)}.`,
  });
}

function withArticle(word: string): string {
  return `${/^[aeiou]/.test(word) ? "an" : "a"} ${word}`;
}

function bindDropSequence(environment: Environment, node: DropStmt): DropSequenceStatement {
  const notices: string[] = [];
  const { snapshot } = environment.catalog;
  const sequences = (node.objects ?? []).flatMap((object) => {
    const name = objectName(object);
    const relation = findRelation(environment, name);
    if (relation === undefined) {
      notices.push(missing(environment, "sequence", name, node));
      return [];
    }
    if (relation.kind !== "sequence") throw notThis("sequence", name, relation);
    const { sequence } = relation;
    const { ownedBy } = sequence;
    if (ownedBy?.isIdentity === true) {
      const table = snapshot.findTableById(ownedBy.tableId);
      const column = table?.columns.find(({ id }) => id === ownedBy.columnId);
      const place = `column ${column?.name ?? ""} of table ${table?.name ?? ""}`;
      throw new SqlError(
        "dependent_objects_still_exist",
        `cannot drop sequence ${sequence.name} because ${place} requires it`,
        { hint: `You can drop ${place} instead.` },
      );
    }
    return [sequence];
  });
  return {
    kind: "dropSequence",
    sequences: [...new Set(sequences)],
    cascade: isCascade(node),
    notices,
  };
}

/** DROP of what is never there: the same complaints and notices as where it might have been. */
function bindDropAbsentRelation(
  environment: Environment,
  node: DropStmt,
  word: string,
): DropAbsentStatement {
  const notices = (node.objects ?? []).map((object) => {
    const name = objectName(object);
    const relation = findRelation(environment, name);
    if (relation === undefined) return missing(environment, word, name, node);
    throw notThis(word, name, relation);
  });
  return { kind: "dropAbsent", command: `DROP ${word.toUpperCase()}`, notices };
}

function bindDropIndex(environment: Environment, node: DropStmt): DropIndexStatement {
  const notices: string[] = [];
  const indexes = (node.objects ?? []).flatMap((object) => {
    const name = objectName(object);
    const relation = findRelation(environment, name);
    if (relation === undefined) {
      notices.push(missing(environment, "index", name, node));
      return [];
    }
    if (relation.kind !== "index") {
      throw notThis("index", name, relation);
    }
    const { table, index } = relation;
    if (index.isConstraint) {
      const constraint = `constraint ${index.name} on table ${quoteIdentifier(table.name)}`;
      throw new SqlError(
        "dependent_objects_still_exist",
        `cannot drop index ${quoteIdentifier(index.name)} because ${constraint} requires it`,
        { hint: `You can drop ${constraint} instead.` },
      );
    }
    return [{ table, index }];
  });
  const isConcurrent = node.concurrent === true;
  return { kind: "dropIndex", isConcurrent, indexes, cascade: isCascade(node), notices };
}

function bindDropSchema(environment: Environment, node: DropStmt): DropSchemaStatement {
  const notices: string[] = [];
  const names = (node.objects ?? []).flatMap((object) => {
    const name = nameParts([object])[0] ?? "";
    if (virtualSchemas.some((schema) => schema.name === name)) {
      throw new SqlError(
        "dependent_objects_still_exist",
        `cannot drop schema ${name} because it is required by the database system`,
      );
    }
    if (environment.catalog.snapshot.findSchema(name) !== undefined) return [name];
    if (node.missing_ok !== true) {
      throw new SqlError("invalid_schema_name", `schema "${name}" does not exist`);
    }
    notices.push(`schema "${name}" does not exist, skipping`);
    return [];
  });
  return { kind: "dropSchema", names, cascade: isCascade(node), notices };
}
