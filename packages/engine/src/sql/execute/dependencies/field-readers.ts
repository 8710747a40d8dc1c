import { isSqlError, notSupported } from "#base/errors.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { bindStoredExpressions } from "#sql/bind/bind-statement.ts";
import { bindStoredCheck } from "#sql/bind/domain-check.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { QueryNotes, type FieldRead } from "#sql/bind/views/query-notes.ts";
import { bindStoredQuery } from "#sql/bind/views/view-item.ts";
import { withoutText } from "#sql/bind/without-text.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { queryOf, queryOwners } from "#sql/execute/views/query-owners.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { rowTypeOid } from "#sql/types/user-type.ts";
import type { DropOptions } from "./drop-options.ts";
import { columnsOf, relationObject, shownObject, type SchemaObject } from "./schema-object.ts";

/*
 * A column is also a field of its relation's rows. Stored texts read it by name, as in `(old_row).total`, or by place, as in
 * `FROM unnest(old_rows) r(id, total)`. Neither says whose field it is: only binding the text tells.
 */

/** The views and checks that read the column as a field. A new name does no harm to those that go by place. */
export function fieldReaders(
  snapshot: CatalogSnapshot,
  context: EvalContext,
  { ownerId, id }: SchemaObject,
  { onlyByName = false } = {},
): readonly SchemaObject[] {
  const wanted = columnsOf(snapshot, ownerId).find((one) => one.id === id)?.name;
  const isWanted = ({ typeOid, name }: FieldRead): boolean =>
    typeOid === rowTypeOid(ownerId) && (name === undefined ? !onlyByName : name === wanted);
  const catalog = { ...bindCatalogOf(statementContext(context)), snapshot };
  const found: SchemaObject[] = [];
  for (const owner of queryOwners(snapshot)) {
    const query = queryOf(owner);
    const reads = remembered(query, query.sql, () => {
      const notes = new QueryNotes();
      bindStoredQuery(withoutText(catalog), 0, query, { notes });
      return notes.fields;
    });
    if (reads.some(isWanted)) found.push(relationObject(owner.view.id));
  }
  for (const owner of [...snapshot.tablesBy(hasFieldsInChecks, true), ...snapshot.types]) {
    if (!("checks" in owner)) continue;
    for (const [at, check] of owner.checks.entries()) {
      const reads = remembered(check, check.conditionSql, () =>
        fieldsIn(
          "base" in owner
            ? bindStoredCheck(owner, check.conditionSql, snapshot)
            : bindStoredExpressions(catalog, owner).checks[at]?.condition,
        ),
      );
      if (reads.some(isWanted))
        found.push({ kind: "constraint", ownerId: owner.id, id: check.oid });
    }
  }
  return found;
}

/** 0A000 if another name for the column would break a view or check. */
export function requireRenamable(
  { run: { catalog, context } }: DropOptions,
  column: SchemaObject,
): void {
  const [reader] = fieldReaders(catalog.snapshot, context, column, { onlyByName: true });
  if (reader === undefined) return;
  const shown = (object: SchemaObject) => shownObject(object, catalog.snapshot, context.catalog);
  throw notSupported(
    `renaming ${shown(column)} while ${shown(reader)} reads it as a field of a row`,
  );
}

/** What a text reads cannot change while it is there. */
const known = new WeakMap<object, readonly FieldRead[]>();

/** A field behind a parenthesis, or a list of columns behind a call. Most texts have neither, and need no binding. */
const mayReadFields = /[)\]]\.|\) (?:WITH ORDINALITY )?(?:\w+\(|")/;

function hasFieldsInChecks(relation: StoredRelation): readonly true[] {
  const checks = relation.kind === "table" ? relation.table.checks : [];
  return checks.some(({ conditionSql }) => mayReadFields.test(conditionSql)) ? [true] : [];
}

function remembered(
  holder: object,
  sql: string,
  find: () => readonly FieldRead[],
): readonly FieldRead[] {
  try {
    const reads = known.get(holder) ?? (mayReadFields.test(sql) ? find() : []);
    known.set(holder, reads);
    return reads;
  } catch (error) {
    // What an earlier release has left unreadable must not keep other columns from being changed.
    if (isSqlError(error)) return [];
    throw error;
  }
}

function fieldsIn(condition: Expression | undefined): readonly FieldRead[] {
  const reads: FieldRead[] = [];
  if (condition === undefined) return reads;
  someExpression(condition, (one) => {
    if (one.kind === "field") reads.push({ typeOid: one.arg.result.type.oid, name: one.name });
    return false;
  });
  return reads;
}
