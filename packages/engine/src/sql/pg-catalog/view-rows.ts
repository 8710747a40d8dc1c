import { builtinOids } from "#catalog/builtin-objects.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { needsOfSql } from "#sql/execute/dependencies/needs.ts";
import { rowTypeOid } from "#sql/types/user-type.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import { tablesWithNeededKeys } from "#sql/bind/views/needs-key.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import { queryOf, queryOwners, type QueryOwner } from "#sql/execute/views/query-owners.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { catalogOids, defaultOid, firstRuleOid } from "./catalog-oids.ts";
import { ruleAction } from "./rule-action.ts";
import { viewDefinition } from "./view-definition.ts";
import { arrayValue } from "./virtual-relation.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** Of views in pg_class, without what all relations have in common. */
export function* viewClassRows({ snapshot, views }: RowSource): Generator<NamedRow> {
  for (const view of views) {
    yield {
      oid: view.id,
      relname: view.name,
      relnamespace: view.schemaId,
      reltype: rowTypeOid(view.id),
      relpersistence: persistenceOf(snapshot, view),
      relkind: "v",
      relreplident: "n",
      relnatts: view.columns.length,
      relhasrules: true,
      reloptions: reloptions(view),
    };
  }
}

function reloptions({ checkOption, options = [] }: ViewDescriptor): NamedRow[string] {
  const all = checkOption === undefined ? options : [...options, `check_option=${checkOption}`];
  return all.length === 0 ? null : arrayValue(oids.text, all);
}

/** Of the defaults that columns of views have for INSERT. */
export function* viewDefaultRows({ views }: RowSource): Generator<NamedRow> {
  for (const view of views) {
    for (const column of view.columns) {
      if (column.defaultSql === undefined) continue;
      yield {
        oid: defaultOid(view, column),
        adrelid: view.id,
        adnum: column.id,
        adbin: column.defaultSql,
      };
    }
  }
}

export function* viewDescriptionRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const { id, comment, columns } of snapshot.views) {
    const common = { objoid: id, classoid: catalogOids.pgClass };
    if (comment !== undefined) yield { ...common, description: comment };
    for (const column of columns) {
      if (column.comment === undefined) continue;
      yield { ...common, objsubid: column.id, description: column.comment };
    }
  }
}

function ruleOid({ view }: QueryOwner): number {
  return firstRuleOid + view.id;
}

/** Views need their schemas, their rules the views, and whatever the query reads. */
export function* viewDependRows({ snapshot, context }: RowSource): Generator<NamedRow> {
  for (const owner of queryOwners(snapshot)) {
    if (owner.kind === "view") {
      yield {
        classid: catalogOids.pgClass,
        objid: owner.view.id,
        refclassid: catalogOids.pgNamespace,
        refobjid: owner.view.schemaId,
        deptype: "n",
      };
    }
    const rule = { classid: catalogOids.pgRewrite, objid: ruleOid(owner) };
    const relation = { ...rule, refclassid: catalogOids.pgClass };
    yield { ...relation, refobjid: owner.view.id, deptype: "i" };
    // By this, pg_dump knows to write the query of the view behind the primary key.
    for (const { primaryIndex } of tablesWithNeededKeys(bindCatalogOf(context), queryOf(owner))) {
      yield {
        ...rule,
        refclassid: catalogOids.pgConstraint,
        refobjid: primaryIndex.constraintOid,
        deptype: "n",
      };
    }
    const { sql, reads } = queryOf(owner);
    for (const { relationId, columnIds } of reads) {
      const mentioned = columnIds.length === 0 ? [0] : columnIds;
      for (const refobjsubid of mentioned) {
        yield { ...relation, refobjid: relationId, refobjsubid, deptype: "n" };
      }
    }
    for (const { needed } of needsOfSql(sql)) {
      if (needed.kind === "extension") continue;
      const refclassid = needed.kind === "type" ? catalogOids.pgType : catalogOids.pgClass;
      yield { ...rule, refclassid, refobjid: needed.id, deptype: "n" };
    }
  }
}

async function rewriteRows({ snapshot, context, run }: RowSource): Promise<Iterable<NamedRow>> {
  const rule = (viewId: number, action: string): NamedRow => ({
    oid: firstRuleOid + viewId,
    rulename: "_RETURN",
    ev_class: viewId,
    ev_type: "1",
    ev_enabled: "O",
    is_instead: true,
    ev_qual: "<>",
    ev_action: action,
  });
  const rows: NamedRow[] = [];
  for (const owner of queryOwners(snapshot)) {
    rows.push(rule(owner.view.id, ruleAction(queryOf(owner), context)));
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  // The catalog's views have no query, but pgAdmin finds a view by its rule.
  for (const { id, isView } of snapshot.virtualTables.all) if (isView) rows.push(rule(id, "<>"));
  return rows;
}

function* viewViewRows({ context, views, virtualTables }: RowSource): Generator<NamedRow> {
  for (const view of views) {
    yield {
      schemaname: view.schemaName,
      viewname: view.name,
      viewowner: view.owner,
      definition: viewDefinition(view, false, context),
    };
  }
  for (const table of virtualTables) {
    if (!table.isView) continue;
    yield {
      schemaname: table.schemaName,
      viewname: table.name,
      viewowner: context.session.currentUser,
    };
  }
}

function* materializedRows({ context, tables }: RowSource): Generator<NamedRow> {
  for (const table of tables) {
    if (table.materialized === undefined) continue;
    yield {
      schemaname: table.schemaName,
      matviewname: table.name,
      matviewowner: table.owner,
      hasindexes: table.secondaryIndexes.length > 0,
      ispopulated: table.materialized.isPopulated,
      definition: viewDefinition(table, false, context),
    };
  }
}

/** pg_class.relpersistence. */
export function persistenceOf(
  snapshot: CatalogSnapshot,
  {
    schemaId,
    isUnlogged,
  }: { readonly schemaId: number; readonly isUnlogged?: boolean | undefined },
): string {
  if (snapshot.findSchemaById(schemaId)?.temporaryOn !== undefined) return "t";
  return isUnlogged === true ? "u" : "p";
}

/** What all relations have in common in pg_class. */
export const classCommon = {
  relowner: builtinOids.role,
  relpersistence: "p",
  relispopulated: true,
  relreplident: "d",
  reltuples: -1,
};

export const viewRelationRows: RelationRows = {
  pg_rewrite: rewriteRows,
  pg_views: viewViewRows,
  pg_matviews: materializedRows,
};
