import { assert } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { constraintsOf } from "#catalog/table-constraints.ts";
import type { CompositeDescriptor, DomainDescriptor } from "#catalog/user-type.ts";
import type { CommentStmt, RangeVar } from "#sql/parse/ast.ts";
import { findDatabase } from "./database.ts";
import { lookupDomain } from "./domain.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { commentedExtension } from "./extension.ts";
import { findRelation, lookupRelation, lookupTable } from "./lookup-relation.ts";
import { lookupUserType } from "./named-type.ts";
import { findSequence } from "./sequence.ts";
import type { CommentStatement } from "./statement.ts";
import { commentedColumn, commentedView } from "./views/alter-view.ts";
import { requireMaterialized, requireTable } from "./views/materialized-view.ts";
import { objectKindName } from "./statement-name.ts";

/** COMMENT ON TABLE | COLUMN | INDEX | CONSTRAINT | SEQUENCE | TYPE | DOMAIN | SCHEMA | EXTENSION. */
export function bindComment(environment: Environment, node: CommentStmt): CommentStatement {
  const { object, objtype } = node;
  if (object === undefined) throw notSupported("COMMENT without an object");
  const parts = "List" in object ? nameParts(object.List.items) : nameParts([object]);
  const text = node.comment;
  switch (objtype) {
    case "OBJECT_TABLE":
    case "OBJECT_MATVIEW": {
      const table = lookupTable(environment, relationName(parts));
      if (objtype === "OBJECT_TABLE") requireTable(table);
      else requireMaterialized(table);
      return { kind: "comment", target: { kind: "table", table }, text };
    }
    case "OBJECT_VIEW": {
      const { view } = commentedView(environment, relationName(parts));
      return { kind: "comment", target: { kind: "view", view }, text };
    }
    case "OBJECT_COLUMN": {
      const owner = relationName(parts.slice(0, -1));
      if (findRelation(environment, owner)?.kind === "view") {
        const { view } = commentedView(environment, owner);
        const columns = commentedColumn(view, parts.at(-1) ?? "", text);
        return {
          kind: "comment",
          target: { kind: "view", view: { ...view, columns } },
          text: view.comment,
        };
      }
      const name = parts.at(-1) ?? "";
      const composite = findRelation(environment, owner);
      if (composite?.kind === "composite") {
        const type = withCommentOn(composite.type, name, text);
        return { kind: "comment", target: { kind: "type", type }, text: type.comment };
      }
      const table = lookupTable(environment, owner);
      const column = table.columns.find((one) => one.name === name && !one.hidden);
      if (column === undefined) {
        throw new SqlError(
          "undefined_column",
          `column "${name}" of relation "${table.name}" does not exist`,
        );
      }
      return { kind: "comment", target: { kind: "column", table, columnId: column.id }, text };
    }
    case "OBJECT_INDEX": {
      const found = lookupRelation(environment, relationName(parts));
      if (found.kind !== "index") {
        const name = parts.at(-1) ?? "";
        throw new SqlError("wrong_object_type", `"${name}" is not an index`);
      }
      const { table, index } = found;
      return { kind: "comment", target: { kind: "part", table, oid: index.oid }, text };
    }
    case "OBJECT_TABCONSTRAINT": {
      const table = lookupTable(environment, relationName(parts.slice(0, -1)));
      const name = parts.at(-1) ?? "";
      const constraint = constraintsOf(table).find((one) => one.name === name);
      if (constraint === undefined) {
        throw new SqlError(
          "undefined_object",
          `constraint "${name}" for table "${table.name}" does not exist`,
        );
      }
      return { kind: "comment", target: { kind: "part", table, oid: constraint.oid }, text };
    }
    case "OBJECT_DOMCONSTRAINT": {
      const [named, ...rest] = "List" in object ? (object.List.items ?? []) : [];
      const names = named !== undefined && "TypeName" in named ? named.TypeName.names : [];
      const domain = lookupDomain(environment, nameParts(names));
      const type = withCheckComment(domain, nameParts(rest)[0] ?? "", text);
      return { kind: "comment", target: { kind: "type", type }, text: type.comment };
    }
    case "OBJECT_SEQUENCE": {
      const { sequence } = findSequence(environment, relationName(parts), false);
      assert(sequence !== undefined, "a missing sequence was refused");
      return { kind: "comment", target: { kind: "sequence", sequence }, text };
    }
    case "OBJECT_DOMAIN":
    case "OBJECT_TYPE": {
      const names = "TypeName" in object ? nameParts(object.TypeName.names) : parts;
      return {
        kind: "comment",
        target: { kind: "type", type: lookupUserType(environment, names) },
        text,
      };
    }
    case "OBJECT_EXTENSION":
      return { kind: "comment", target: commentedExtension(environment, parts[0] ?? ""), text };
    case "OBJECT_DATABASE": {
      const database = findDatabase(environment, parts[0] ?? "");
      return { kind: "comment", target: { kind: "database", database }, text };
    }
    case "OBJECT_SCHEMA": {
      const name = parts[0] ?? "";
      if (environment.catalog.snapshot.findSchema(name) === undefined) {
        throw new SqlError("invalid_schema_name", `schema "${name}" does not exist`);
      }
      return { kind: "comment", target: { kind: "schema", name }, text };
    }
    default: {
      const word = objectKindName(objtype);
      throw notSupported(`COMMENT ON ${word}`);
    }
  }
}

function withCommentOn(
  type: CompositeDescriptor,
  name: string,
  comment: string | undefined,
): CompositeDescriptor {
  if (!type.attributes.some((attribute) => attribute.name === name)) {
    throw new SqlError(
      "undefined_column",
      `column "${name}" of relation "${type.name}" does not exist`,
    );
  }
  const attributes = type.attributes.map((one) => (one.name === name ? { ...one, comment } : one));
  return { ...type, attributes };
}

function withCheckComment(
  domain: DomainDescriptor,
  name: string,
  comment: string | undefined,
): DomainDescriptor {
  if (!domain.checks.some((check) => check.name === name)) {
    throw new SqlError(
      "undefined_object",
      `constraint "${name}" for domain ${domain.name} does not exist`,
    );
  }
  const checks = domain.checks.map((one) => (one.name === name ? { ...one, comment } : one));
  return { ...domain, checks };
}

function relationName(parts: readonly string[]): RangeVar {
  const schemaname = parts.length > 1 ? parts.at(-2) : undefined;
  return {
    relname: parts.at(-1) ?? "",
    location: -1,
    ...(schemaname === undefined ? {} : { schemaname }),
  };
}
