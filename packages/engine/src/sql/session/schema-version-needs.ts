import { isComputed } from "#sql/bind/bound-indexes.ts";
import type { IndexDefinition, Statement } from "#sql/bind/statement.ts";
import type { ColumnDefinition, KeyDefinition } from "#sql/bind/table-elements.ts";
import { findType, type SqlType } from "#sql/types/type.ts";
import { requireClusterVersion } from "./cluster-version-need.ts";
import type { SessionKnobs } from "./engine.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { citextSchema } from "#sql/types/extension-references.ts";

/** Throws 55000 if the statement would put into the catalog what releases that may still serve the cluster do not know. */
export function requireVersionFor(statement: Statement, knobs: SessionKnobs): void {
  if (newColumns(statement).some(({ generated }) => generated !== undefined)) {
    requireClusterVersion(knobs, 3, "generated columns");
  }
  if (addsForeignKeys(statement)) requireClusterVersion(knobs, 3, "foreign keys");
  if (makesSequence(statement)) requireClusterVersion(knobs, 3, "sequences");
  if (statement.kind === "createIndex") requireIndexVersion(statement.definition, knobs);
  for (const { included, nullsNotDistinct, deferrable } of newKeys(statement)) {
    if (deferrable !== undefined) requireClusterVersion(knobs, 3, "deferrable constraints");
    requireOptionVersion({ hasIncluded: included !== undefined, nullsNotDistinct }, knobs);
  }
  for (const { sinceClusterVersion, name, kind } of newColumnTypes(statement)) {
    if (sinceClusterVersion === undefined) continue;
    const columns = kind === "composite" ? "columns of composite types" : `columns of type ${name}`;
    requireClusterVersion(knobs, sinceClusterVersion, columns);
  }
  const isMaterialized = "materialized" in statement && statement.materialized !== undefined;
  if (statement.kind === "createView" || isMaterialized) requireClusterVersion(knobs, 3, "views");
  if (statement.kind === "createDomain") requireClusterVersion(knobs, 3, "domains");
  if (statement.kind === "createDatabase" || statement.kind === "alterDatabase") {
    requireClusterVersion(knobs, 3, "several databases");
  }
  if (statement.kind === "createComposite") requireClusterVersion(knobs, 3, "composite types");
  if (statement.kind === "createType") requireClusterVersion(knobs, 3, "enum types");
  if (statement.kind === "createExtension" && statement.created !== undefined) {
    requireClusterVersion(knobs, 3, "extensions");
    if (statement.name === "pg_trgm") requireClusterVersion(knobs, 8, "trigrams");
    if (statement.name === "hstore") requireClusterVersion(knobs, 9, "values of type hstore");
  }
  if (statement.kind === "setInDatabase") requireClusterVersion(knobs, 8, "settings of databases");
}

/** The same for texts of expressions, which many statements store. Call it before a changed catalog is committed. */
export function requireVersionForTexts(snapshot: CatalogSnapshot, knobs: SessionKnobs): void {
  if (knobs.clusterVersion >= 4) return;
  const { tables, views, types } = snapshot;
  if (!JSON.stringify([tables, views, types]).includes(`${citextSchema}.`)) return;
  requireClusterVersion(knobs, 4, "checks, indexes and views that compare values of citext");
}

/** Of the columns that the statement adds or changes; of arrays, those of their elements. */
function newColumnTypes(statement: Statement): readonly SqlType[] {
  const typeOf = ({ type: { type } }: Pick<ColumnDefinition, "type">): SqlType =>
    findType(type.elementOid) ?? type;
  switch (statement.kind) {
    case "createTable":
    case "createTableAs":
      return statement.columns.map(typeOf);
    case "alterTable":
      return statement.actions.flatMap((action) => {
        if (action.kind === "addColumn") return [typeOf(action.column)];
        return action.kind === "alterType" ? [typeOf(action)] : [];
      });
    default:
      return [];
  }
}

/** Releases of before would leave entries out of such indexes, or put in too many. */
function requireIndexVersion(definition: IndexDefinition, knobs: SessionKnobs): void {
  if (isComputed(definition)) {
    requireClusterVersion(knobs, 3, "partial indexes and indexes on expressions");
  }
  const { includedColumnIds, nullsNotDistinct, method } = definition;
  if (method === "gin") requireClusterVersion(knobs, 3, "GIN indexes");
  requireOptionVersion({ hasIncluded: includedColumnIds !== undefined, nullsNotDistinct }, knobs);
}

function requireOptionVersion(
  option: { readonly hasIncluded: boolean; readonly nullsNotDistinct?: boolean | undefined },
  knobs: SessionKnobs,
): void {
  if (option.hasIncluded) requireClusterVersion(knobs, 3, "indexes that include columns");
  if (option.nullsNotDistinct === true) {
    requireClusterVersion(knobs, 3, "indexes with NULLS NOT DISTINCT");
  }
}

/** The UNIQUE constraints that the statement adds. */
function newKeys(statement: Statement): readonly KeyDefinition[] {
  if (statement.kind === "createTable") return statement.uniques;
  if (statement.kind !== "alterTable") return [];
  return statement.actions.flatMap((action) => {
    if (action.kind === "addUnique") return [action.key];
    return action.kind === "addColumn" ? (action.unique ?? []) : [];
  });
}

function newColumns(statement: Statement): readonly ColumnDefinition[] {
  if (statement.kind === "createTable") return statement.columns;
  if (statement.kind !== "alterTable") return [];
  return statement.actions.flatMap((action) =>
    action.kind === "addColumn" ? [action.column] : [],
  );
}

function makesSequence(statement: Statement): boolean {
  switch (statement.kind) {
    case "createSequence":
      return true;
    case "createTable":
      return statement.columns.some(({ numbering }) => numbering !== undefined);
    case "alterTable":
      return statement.actions.some(
        (action) =>
          action.kind === "addIdentity" ||
          (action.kind === "addColumn" && action.column.numbering !== undefined),
      );
    default:
      return false;
  }
}

function addsForeignKeys(statement: Statement): boolean {
  if (statement.kind === "createTable") return statement.foreignKeys.length > 0;
  if (statement.kind !== "alterTable") return false;
  return statement.actions.some(
    (action) =>
      action.kind === "addForeignKey" ||
      (action.kind === "addColumn" && action.foreignKeys.length > 0),
  );
}
