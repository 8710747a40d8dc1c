import { createdExtensions } from "#catalog/extension.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { formatText } from "#sql/types/text-format.ts";
import { findType } from "#sql/types/type.ts";
import { catalogOids, defaultOid, defaultOidsEach, firstRuleOid } from "./catalog-oids.ts";
import { findConstraint } from "./definition-text.ts";

/** An object as pg_depend names it. */
export interface ObjectAddress {
  readonly classOid: number;
  readonly oid: number;
  /** The number of a column; 0: the object itself. */
  readonly part: number;
}

/** pg_describe_object: `column a of table t`. Undefined: there is none, or it is of a kind that has no description here. */
export function describeObject(
  { classOid, oid, part }: ObjectAddress,
  context: EvalContext,
): string | undefined {
  const { snapshot } = statementContext(context);
  const { catalog } = context;
  const named = (kind: string, name: string | undefined) => name && `${kind} ${name}`;
  const relation = (id: number, column = 0) =>
    describeObject({ classOid: catalogOids.pgClass, oid: id, part: column }, context);
  switch (classOid) {
    case catalogOids.pgClass: {
      const found = snapshot.findRelationById(oid);
      const table = snapshot.findTableById(oid);
      if (part !== 0) {
        const columns =
          found?.kind === "composite"
            ? found.type.attributes
            : (table ?? snapshot.findViewById(oid))?.columns;
        const name = columns?.find(({ id }) => id === part)?.name;
        return name && `column ${name} of ${relation(oid)}`;
      }
      if (found?.kind === "virtual") {
        return named(found.table.isView ? "view" : "table", catalog.relationName(oid));
      }
      if (found?.kind === "composite") return named("composite type", catalog.relationName(oid));
      const kind = table?.materialized === undefined ? found?.kind : "materialized view";
      return kind && named(kind, catalog.relationName(oid));
    }
    case catalogOids.pgType:
      return named("type", catalog.typeName(oid) ?? findType(oid)?.displayName);
    case catalogOids.pgProc:
      return (
        catalog.functionByOid(oid) && `function ${formatText(oids.regprocedure, oid, context)}`
      );
    case catalogOids.pgNamespace:
      return named("schema", catalog.namespaceName(oid));
    case catalogOids.pgConstraint: {
      const found = findConstraint(snapshot, oid);
      if (found !== undefined) return `constraint ${found.name} on ${relation(found.table.id)}`;
      const checks = snapshot.types.flatMap((type) => (type.kind === "domain" ? type.checks : []));
      return named("constraint", checks.find((check) => check.oid === oid)?.name);
    }
    case catalogOids.pgAttrdef:
      for (const owner of [...snapshot.tables, ...snapshot.views]) {
        const id = (oid - defaultOid(owner, { id: 0 })) >>> 0;
        if (id > 0 && id < defaultOidsEach)
          return named("default value for", relation(owner.id, id));
      }
      return undefined;
    case catalogOids.pgRewrite:
      return named("rule _RETURN on", relation(oid - firstRuleOid));
    case catalogOids.pgExtension: {
      const found = createdExtensions(snapshot).find(({ extension }) => extension.oid === oid);
      return named("extension", found?.extension.name);
    }
    default:
      return undefined;
  }
}
