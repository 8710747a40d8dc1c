import { SqlError, notSupported } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { firstUserOid } from "#catalog/builtin-objects.ts";
import { namesOf } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { RelationUse, StoredQuery, ViewColumn, ViewDescriptor } from "#catalog/view.ts";
import type { Node, RangeVar, SelectStmt, ViewStmt } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { formatType } from "#sql/types/type.ts";
import { intoOf } from "#sql/bind/create-table-as.ts";
import { nameParts } from "#sql/bind/environment.ts";
import type { Environment } from "#sql/bind/environment.ts";
import { storedRelationName } from "#sql/bind/lookup-relation.ts";
import { isTemporary, placeNewTable, schemaFor } from "#sql/bind/new-relation.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import { typeReference } from "#sql/types/user-type.ts";
import { QueryNotes } from "./query-notes.ts";
import { QueryText } from "./query-text.ts";
import { RelationNames } from "./relation-names.ts";
import { bindStoredQuery, parseAhead } from "./view-item.ts";
import { bindUpdatableView, NotUpdatable, requireColumns } from "./view-target.ts";
import { viewOptions } from "./view-options.ts";
import type { CreateViewStatement } from "./view-statement.ts";

interface Definition {
  readonly columns: readonly ViewColumn[];
  readonly query: StoredQuery;
}

/** CREATE [OR REPLACE] VIEW. */
export function bindCreateView(environment: Environment, node: ViewStmt): CreateViewStatement {
  const { view, query, aliases, replace, options, withCheckOption } = node;
  if (view === undefined || query === undefined) throw notSupported("CREATE VIEW");
  const select = viewQuery(query);
  const names = nameParts(aliases);
  const bound = bindDefinition(environment, select, names, "CREATE VIEW");
  // It cannot outlive what it reads.
  const becomesTemporary = readsTemporary(environment, bound.query) && view.relpersistence !== "t";
  const relation: RangeVar = becomesTemporary ? { ...view, relpersistence: "t" } : view;
  const { checkOption, texts } = viewOptions(options ?? [], withCheckOption);
  if (checkOption !== undefined)
    requireUpdatable(environment, { name: relation.relname ?? "", ...bound });
  const schemaName = schemaFor(environment, relation);
  const name = relation.relname ?? "";
  const existing =
    replace === true ? environment.catalog.snapshot.findRelation(schemaName, name) : undefined;
  if (existing !== undefined && existing.kind !== "view") {
    throw new SqlError("wrong_object_type", `"${name}" is not a view`);
  }
  const { schema } =
    existing === undefined ? placeNewTable(environment, relation, false) : { schema: schemaName };
  if (existing !== undefined) requireSameColumns(existing.view, bound.columns);
  return {
    kind: "createView",
    schema,
    name,
    replaced: existing?.view,
    becomesTemporary,
    ...bound,
    checkOption,
    options: texts,
  };
}

/** Whether the query needs something that is dropped when this session ends. 0A000 for what goes with another one. */
export function readsTemporary(environment: Environment, { reads }: StoredQuery): boolean {
  const { snapshot, temporarySchema } = environment.catalog;
  const schemas = reads.flatMap(({ relationId }) => {
    const relation = snapshot.findRelationById(relationId);
    return relation === undefined ? [] : [namesOf(relation).schema];
  });
  const temporary = schemas.filter((schema) => isTemporary(environment, schema));
  if (temporary.every((schema) => schema === temporarySchema)) return temporary.length > 0;
  throw new SqlError("feature_not_supported", "cannot access temporary tables of other sessions");
}

/** WITH CHECK OPTION is about rows that are written through the view. */
export function requireUpdatable(
  environment: Environment,
  view: Pick<ViewDescriptor, "name" | "columns" | "query">,
): void {
  try {
    requireColumns(
      view,
      bindUpdatableView(environment, { id: 0, checkOption: undefined, ...view }),
    );
  } catch (error) {
    if (!(error instanceof NotUpdatable)) throw error;
    throw new SqlError(
      "feature_not_supported",
      "WITH CHECK OPTION is supported only on automatically updatable views",
      { hint: error.message },
    );
  }
}

/** The query alone: 0A000 for what would write. */
export function viewQuery(query: Node): SelectStmt {
  if (!("SelectStmt" in query)) throw notSupported("a view of a statement other than a query");
  const { SelectStmt: select } = query;
  if (intoOf(select) !== undefined) {
    throw new SqlError("feature_not_supported", "views must not contain SELECT INTO");
  }
  for (const cte of select.withClause?.ctes ?? []) {
    const inner = "CommonTableExpr" in cte ? cte.CommonTableExpr.ctequery : undefined;
    if (inner === undefined || "SelectStmt" in inner) continue;
    throw new SqlError(
      "feature_not_supported",
      "views must not contain data-modifying statements in WITH",
    );
  }
  return select;
}

/** The query of a view as it is to be stored, and the columns that it gives the view. */
export function bindDefinition(
  environment: Environment,
  select: SelectStmt,
  names: readonly string[],
  command: string | undefined,
): Definition {
  // Errors speak of relations by their aliases, which the notes replace.
  environment.bindQuery(select, { parent: undefined });
  return environment.longResult("definition", () => writeDown(environment, select, names, command));
}

/** A step is one pass over the query. */
function* writeDown(
  environment: Environment,
  select: SelectStmt,
  names: readonly string[],
  command: string | undefined,
): Steps<Definition> {
  yield;
  const notes = new QueryNotes();
  const inner = environment.forNotes(notes, { SelectStmt: select });
  const plan = inner.bindQuery(select, { parent: undefined });
  if (names.length > plan.columns.length) {
    const problem =
      command === undefined
        ? "too many column names were specified"
        : `${command} specifies more column names than columns`;
    throw new SqlError("syntax_error", problem);
  }
  const columns = plan.columns.map((column, at) =>
    viewColumn(column, at + 1, names[at] ?? column.name),
  );
  refuseRepeatedNames(columns);
  const { snapshot } = environment.catalog;
  const reads = relationsOf(notes);
  const written = (spellsMerged: boolean): StoredQuery => {
    const text = new QueryText(notes, {
      isPretty: false,
      relationName: (id) => nameInStoredQuery(snapshot, id),
      spellsMerged,
      namesAll: true,
    });
    const sql = text.query(select, {
      indent: 0,
      names: new RelationNames(undefined, ["old", "new"]),
      columnNames: columns.map(({ name }) => name),
      showsNames: true,
    });
    return { sql, reads };
  };
  let detail: string | undefined;
  for (const spellsMerged of [false, true]) {
    yield;
    const query = written(spellsMerged);
    yield;
    yield* parseAhead(query);
    yield;
    const problem = problemWith(environment, query, columns);
    yield;
    if (problem === undefined) return { columns, query: withUsesOfText(environment, query) };
    detail ??= problem;
  }
  throw notSupported("this query in a view", { detail });
}

/** What is built in keeps its name; its number may differ between releases. */
function nameInStoredQuery(snapshot: CatalogSnapshot, id: number): string {
  const relation = id < firstUserOid ? snapshot.findRelationById(id) : undefined;
  if (relation === undefined) return storedRelationName(id);
  const { schema, name } = namesOf(relation);
  return `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`;
}

function viewColumn({ type, typmod, domain }: OutputColumn, id: number, name: string): ViewColumn {
  if (type.kind === "pseudo" && type.oid !== oids.unknown) {
    throw new SqlError(
      "invalid_table_definition",
      `column "${name}" has pseudo-type ${formatType(type.oid)}`,
    );
  }
  const stored = { oid: type.oid === oids.unknown ? oids.text : type.oid, typmod };
  return { id, name, type: stored, ...(domain !== undefined && { domain }) };
}

function refuseRepeatedNames(columns: readonly ViewColumn[]): void {
  const seen = new Set<string>();
  for (const { name } of columns) {
    if (seen.has(name)) {
      throw new SqlError("duplicate_column", `column "${name}" specified more than once`);
    }
    seen.add(name);
  }
}

function relationsOf(notes: QueryNotes): readonly RelationUse[] {
  const uses = new Map<number, RelationUse>();
  for (const { plan, relations } of notes.items.values()) {
    const [relation] = relations;
    const relationId = relation?.relationOid ?? 0;
    if (relation === undefined || relationId < firstUserOid || uses.has(relationId)) continue;
    const shown = plan.columns.filter((_, at) => relation.columns[at]?.hidden === false);
    uses.set(relationId, {
      relationId,
      name: relation.relationName ?? relation.alias,
      columns: shown.map(({ attributeNumber, name }) => ({ id: attributeNumber, name })),
      columnIds: [...(notes.uses.get(relationId) ?? [])].sort((a, b) => a - b),
    });
  }
  return [...uses.values()];
}

/** The text may spell out a whole row, as in a cast, and then needs columns that the query did not mention. */
function withUsesOfText(environment: Environment, query: StoredQuery): StoredQuery {
  const notes = new QueryNotes();
  bindStoredQuery(environment, 0, query, { notes });
  const reads = query.reads.map((use) => {
    const all = new Set([...use.columnIds, ...(notes.uses.get(use.relationId) ?? [])]);
    return { ...use, columnIds: [...all].sort((a, b) => a - b) };
  });
  return { ...query, reads };
}

/** The text must say what the query said; better to refuse it now than to fail at each use. */
function problemWith(
  environment: Environment,
  query: StoredQuery,
  columns: readonly ViewColumn[],
): string | undefined {
  let again: readonly OutputColumn[] = [];
  try {
    again = bindStoredQuery(environment, 0, query).columns;
  } catch (error) {
    if (!(error instanceof SqlError) || error.condition === "statement_too_complex") throw error;
    return error.message;
  }
  const isSame =
    again.length === columns.length &&
    again.every(({ type }, at) => {
      const stored = columns[at]?.type.oid;
      return type.oid === stored || (type.oid === oids.unknown && stored === oids.text);
    });
  return isSame ? undefined : "It has other types when it is read again.";
}

/** OR REPLACE keeps the columns that there are, and may add some. */
function requireSameColumns(view: ViewDescriptor, columns: readonly ViewColumn[]): void {
  if (columns.length < view.columns.length) {
    throw new SqlError("invalid_table_definition", "cannot drop columns from view");
  }
  view.columns.forEach((column, at) => {
    const now = columns[at];
    if (now === undefined) return;
    if (now.name !== column.name) {
      throw new SqlError(
        "invalid_table_definition",
        `cannot change name of view column "${column.name}" to "${now.name}"`,
        {
          hint: "Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.",
        },
      );
    }
    const { oid, typmod } = column.type;
    if (now.type.oid === oid && now.type.typmod === typmod && now.domain === column.domain) return;
    throw new SqlError(
      "invalid_table_definition",
      `cannot change data type of view column "${column.name}" from ${shownType(column)} to ${shownType(now)}`,
    );
  });
}

function shownType({ type, domain }: ViewColumn): string {
  return domain === undefined ? formatType(type.oid, type.typmod) : typeReference(domain);
}
