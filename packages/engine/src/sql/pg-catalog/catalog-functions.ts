import { SqlError, isSqlError } from "#base/errors.ts";
import { builtinOids, roleName } from "#catalog/builtin-objects.ts";
import { namesOf } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { indexPartText } from "#sql/bind/index-text.ts";
import { findFunctionByOid } from "#sql/execute/function-oids.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import {
  anyarray,
  bool,
  int2,
  int4,
  name,
  nullableScalar,
  oid,
  record,
  regclass,
  scalar,
  setReturning,
  text,
  typeOf,
} from "#sql/types/define.ts";
import type { EvalContext, SetReturningFunction, SqlFunction } from "#sql/types/function.ts";
import { shownFunctionByOid } from "#sql/types/io-functions.ts";
import {
  findType,
  findTypeOid,
  formatType,
  formatUnambiguousType,
  getType,
  itemTypeOf,
} from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { accessListFunctions } from "./access-lists.ts";
import {
  constraintDefinition,
  findConstraint,
  columnNames,
  indexDefinition,
  prettyExpression,
  withNames,
} from "./definition-text.ts";
import { domainCheckDefinition } from "./domain-rows.ts";
import { extensionComments } from "./extension-rows.ts";
import { indexPropertyFunctions } from "./index-properties.ts";
import { keywordRows } from "./keywords.ts";
import { privilegeFunctions } from "./privilege-functions.ts";
import { schemaFunctions, sessionFunctions } from "./session-functions.ts";
import { functionResultOid } from "./type-rows.ts";
import { sequenceFunctions } from "./sequence-functions.ts";
import { sizeFunctions } from "./size-functions.ts";
import { splitName } from "./split-name.ts";
import { toolFunctions } from "./tool-functions.ts";
import { isColumnUpdatable, relationChanges } from "./view-information.ts";
import { viewFunctions } from "./view-functions.ts";
import { encodingNames, encodingNumber } from "./conversion-rows.ts";

const stable = { volatility: "stable" } as const;
const pgNodeTree = typeOf(oids.pgNodeTree);
const regtype = typeOf(oids.regtype);
const regnamespace = typeOf(oids.regnamespace);
const regrole = typeOf(oids.regrole);
const regproc = typeOf(oids.regproc);

/** Of a type that has no form for it. */
function withModifier(name: string | undefined, typmod: number | null): string | undefined {
  return typmod === null || typmod < 0 ? name : name?.replace(/(?:\[\])?$/, `(${typmod})$&`);
}

/** Definitions of objects as text. */
const definitionFunctions: readonly SqlFunction[] = [
  nullableScalar(
    "format_type",
    [oid, int4],
    text,
    (type, typmod, context) => {
      if (type === null) return null;
      const known = findType(type);
      const isBuiltIn =
        known !== undefined && known.extension === undefined && userTypeOf(type) === undefined;
      return isBuiltIn
        ? typmod === null
          ? formatType(type)
          : formatUnambiguousType(type, typmod)
        : (withModifier(context.catalog.typeName(type), typmod) ?? (type === 0 ? "-" : "???"));
    },
    stable,
  ),
  scalar(
    "pg_get_expr",
    [pgNodeTree, oid],
    text,
    (expression, _relation, context) => withNames(String(expression), context),
    stable,
  ),
  scalar(
    "pg_get_expr",
    [pgNodeTree, oid, bool],
    text,
    (expression, relation, isPretty, context) =>
      withNames(
        isPretty ? prettyExpression(String(expression), relation, context) : String(expression),
        context,
      ),
    stable,
  ),
  scalar(
    "pg_get_constraintdef",
    [oid],
    text,
    (id, context) => constraintText(id, false, context),
    stable,
  ),
  scalar(
    "pg_get_constraintdef",
    [oid, bool],
    text,
    (id, isPretty, context) => constraintText(id, isPretty, context),
    stable,
  ),
  scalar("pg_get_indexdef", [oid], text, (id, context) => indexText(id, 0, false, context), stable),
  scalar(
    "pg_get_indexdef",
    [oid, int4, bool],
    text,
    (id, column, isPretty, context) => indexText(id, column, isPretty, context),
    stable,
  ),
  scalar("pg_get_triggerdef", [oid], text, () => null, stable),
  scalar("pg_get_triggerdef", [oid, bool], text, () => null, stable),
  scalar("pg_get_statisticsobjdef_columns", [oid], text, () => null, stable),
  scalar("pg_get_statisticsobjdef", [oid], text, () => null, stable),
  scalar("pg_get_partkeydef", [oid], text, () => null, stable),
  scalar("pg_get_partition_constraintdef", [oid], text, () => null, stable),
  scalar(
    "pg_get_function_result",
    [oid],
    text,
    (id, context) => functionResult(id, context),
    stable,
  ),
  scalar(
    "pg_get_function_arguments",
    [oid],
    text,
    (id, context) => functionArguments(id, context),
    stable,
  ),
  scalar(
    "pg_get_function_identity_arguments",
    [oid],
    text,
    (id, context) => functionArguments(id, context),
    stable,
  ),
  scalar("pg_get_functiondef", [oid], text, () => null, stable),
  scalar("pg_get_function_sqlbody", [oid], text, () => null, stable),
  scalar(
    "pg_get_userbyid",
    [oid],
    name,
    (id) => (id === builtinOids.role ? roleName : `unknown (OID=${id})`),
    stable,
  ),
  setReturning("pg_get_keywords", [], record, keywordRows, {
    ...stable,
    columns: [
      { name: "word", typeOid: oids.text },
      { name: "catcode", typeOid: oids.char },
      { name: "barelabel", typeOid: oids.bool },
      { name: "catdesc", typeOid: oids.text },
      { name: "baredesc", typeOid: oids.text },
    ],
  }),
  scalar("pg_encoding_to_char", [int4], name, (encoding) => encodingNames[encoding] ?? "", stable),
  scalar("pg_char_to_encoding", [name], int4, (encoding) => encodingNumber(encoding), stable),
  scalar(
    "pg_client_encoding",
    [],
    name,
    (context) => statementContext(context).settings.show("client_encoding") ?? "UTF8",
    stable,
  ),
  scalar("getdatabaseencoding", [], name, () => "UTF8", stable),
];

function constraintText(id: number, isPretty: boolean, context: EvalContext): string | null {
  const statement = statementContext(context);
  const constraint = findConstraint(statement.snapshot, id);
  return constraint === undefined
    ? (domainCheckDefinition(statement.snapshot, id, isPretty, statement) ?? null)
    : constraintDefinition(constraint, isPretty, statement);
}

/** The whole definition, or the name of one column from 1. */
function indexText(
  id: number,
  column: number,
  isPretty: boolean,
  context: EvalContext,
): string | null {
  const relation = statementContext(context).snapshot.findRelationById(id);
  if (relation?.kind !== "index") return null;
  const { table, index } = relation;
  if (column === 0) {
    const shownName = isPretty ? context.catalog.relationName(table.id) : undefined;
    return withNames(indexDefinition(table, index, shownName), context);
  }
  const at = column - 1;
  if (at >= 0 && at < index.columnIds.length) {
    return withNames(indexPartText(table, index, at, isPretty), context);
  }
  const included = index.includedColumnIds?.[at - index.columnIds.length];
  return included === undefined ? "" : (columnNames(table, [included])[0] ?? "");
}

function functionResult(id: number, context: EvalContext): string | null {
  const fn = findFunctionByOid(statementContext(context).server.functions, id);
  if (fn === undefined) {
    const shown = shownFunctionByOid(id);
    return shown === undefined || findType(shown.returnType) === undefined
      ? null
      : formatType(shown.returnType);
  }
  const result = formatType(functionResultOid(fn));
  return fn.kind === "set" ? `SETOF ${result}` : result;
}

function functionArguments(id: number, context: EvalContext): string | null {
  const fn = findFunctionByOid(statementContext(context).server.functions, id);
  if (fn === undefined)
    return (
      shownFunctionByOid(id)
        ?.argTypes.map((type) => formatType(type))
        .join(", ") ?? null
    );
  return fn.argTypes
    .map((type, at) => {
      const isVariadic = fn.variadic && at === fn.argTypes.length - 1;
      return `${isVariadic ? "VARIADIC " : ""}${formatType(type)}`;
    })
    .join(", ");
}

/** Whether an unqualified name reaches the object. Everything built in is always in sight. */
const visibilityFunctions: readonly SqlFunction[] = [
  scalar("pg_table_is_visible", [oid], bool, (id, context) => isVisible(id, context), stable),
  scalar("pg_type_is_visible", [oid], bool, (id, context) => isVisibleType(id, context), stable),
  scalar(
    "pg_function_is_visible",
    [oid],
    bool,
    (id, context) => (context.catalog.functionByOid(id) === undefined ? null : true),
    stable,
  ),
  ...[
    "pg_operator_is_visible",
    "pg_opclass_is_visible",
    "pg_opfamily_is_visible",
    "pg_collation_is_visible",
    "pg_conversion_is_visible",
    "pg_statistics_obj_is_visible",
    "pg_ts_config_is_visible",
    "pg_ts_dict_is_visible",
    "pg_ts_parser_is_visible",
    "pg_ts_template_is_visible",
  ].map((functionName) => scalar(functionName, [oid], bool, () => true, stable)),
  scalar(
    "pg_relation_is_publishable",
    [regclass],
    bool,
    (id, context) => statementContext(context).snapshot.findTableById(id) !== undefined,
    stable,
  ),
  scalar(
    "pg_relation_is_updatable",
    [regclass, bool],
    int4,
    (id, _triggers, context) => relationChanges(id, statementContext(context)),
    stable,
  ),
  scalar(
    "pg_column_is_updatable",
    [regclass, int2, bool],
    bool,
    (id, column, _triggers, context) => isColumnUpdatable(id, column, statementContext(context)),
    stable,
  ),
];

function isVisible(id: number, context: EvalContext): boolean | null {
  const relation = statementContext(context).snapshot.findRelationById(id);
  if (relation === undefined) return null;
  return context.catalog.findRelation([namesOf(relation).name]) === id;
}

function isVisibleType(id: number, context: EvalContext): boolean | null {
  const user = userTypeOf(id);
  const isBuiltIn = user === undefined && findType(id) !== undefined;
  if (!isBuiltIn && context.catalog.typeName(id) === undefined) return null;
  const name = user && statementContext(context).snapshot.findTypeById(user.id)?.name;
  return name === undefined || context.catalog.findType([name], user?.isArray === true) === id;
}

/** Comments. */
const descriptionFunctions: readonly SqlFunction[] = [
  scalar(
    "obj_description",
    [oid],
    text,
    (id, context) => objectComment(id, undefined, context),
    stable,
  ),
  scalar(
    "obj_description",
    [oid, name],
    text,
    (id, catalog, context) => objectComment(id, catalog, context),
    stable,
  ),
  scalar(
    "col_description",
    [oid, int4],
    text,
    (id, column, context) => {
      const { snapshot } = statementContext(context);
      const type = snapshot.findTypeById(id);
      const columns =
        type?.kind === "composite"
          ? type.attributes
          : (snapshot.findTableById(id) ?? snapshot.findViewById(id))?.columns;
      return columns?.find((one) => one.id === column)?.comment ?? null;
    },
    stable,
  ),
  scalar(
    "shobj_description",
    [oid, name],
    text,
    (id, catalog, context) => {
      const { databases } = statementContext(context).snapshot;
      if (catalog !== "pg_database") return null;
      return databases.find((database) => database.id === id)?.comment ?? null;
    },
    stable,
  ),
];

function objectComment(
  id: number,
  catalog: string | undefined,
  context: EvalContext,
): string | null {
  const { snapshot } = statementContext(context);
  const table =
    catalog === "pg_namespace"
      ? undefined
      : (snapshot.findTableById(id) ?? snapshot.findViewById(id));
  const sequence = catalog === "pg_namespace" ? undefined : snapshot.findSequenceById(id);
  const schema = catalog === "pg_class" ? undefined : snapshot.findSchemaById(id);
  const type = snapshot.findTypeById(userTypeOf(id)?.id ?? 0);
  const comment =
    table?.comment ??
    sequence?.comment ??
    schema?.comment ??
    type?.comment ??
    commentOnPart(id, catalog, snapshot);
  return comment ?? extensionComments(snapshot).get(id) ?? null;
}

/** Of an index or a constraint. */
function commentOnPart(
  id: number,
  catalog: string | undefined,
  snapshot: CatalogSnapshot,
): string | undefined {
  const relation = catalog === "pg_constraint" ? undefined : snapshot.findRelationById(id);
  const table =
    relation?.kind === "index"
      ? relation.table
      : catalog === "pg_class"
        ? undefined
        : findConstraint(snapshot, id)?.table;
  const isOfDomain = table === undefined && (catalog ?? "pg_constraint") === "pg_constraint";
  if (!isOfDomain) return table?.partComments?.[id];
  const checks = snapshot.types.flatMap((type) => (type.kind === "domain" ? type.checks : []));
  return checks.find(({ oid }) => oid === id)?.comment;
}

/** A name that has no schema before it. */
function singleName(source: string): string {
  const [name = "", ...others] = splitName(source);
  if (others.length > 0) throw new SqlError("invalid_name", "invalid name syntax");
  return name;
}

/** Names to oids, null when there is no such thing. */
const lookupFunctions: readonly SqlFunction[] = [
  scalar(
    "to_regclass",
    [text],
    regclass,
    (text_, context) => orNull(() => context.catalog.findRelation(splitName(text_))),
    stable,
  ),
  scalar(
    "to_regtype",
    [text],
    regtype,
    (text_, context) => findTypeOid(text_, context.catalog) ?? null,
    stable,
  ),
  scalar(
    "to_regnamespace",
    [text],
    regnamespace,
    (text_, context) => context.catalog.findNamespace(singleName(text_)) ?? null,
    stable,
  ),
  scalar(
    "to_regrole",
    [text],
    regrole,
    (text_, context) => context.catalog.findRole(singleName(text_)) ?? null,
    stable,
  ),
  scalar(
    "to_regproc",
    [text],
    regproc,
    (text_, context) => {
      const name = splitName(text_);
      const found = name.length === 1 || name[0] === "pg_catalog" ? name.at(-1) : undefined;
      const [only, ...others] = context.catalog.findFunctions(found ?? "");
      return only === undefined || others.length > 0 ? null : only.oid;
    },
    stable,
  ),
  scalar(
    "to_regprocedure",
    [text],
    typeOf(oids.regprocedure),
    (signature, context) => {
      try {
        return getType(oids.regprocedure).text.parse(signature, context, -1);
      } catch (error) {
        if (isSqlError(error) && error.condition === "undefined_function") return null;
        throw error;
      }
    },
    stable,
  ),
];

function orNull(find: () => number | undefined): number | null {
  return find() ?? null;
}

/** Items with their places from 1: how JDBC reads the columns of an index. */
function expandArrayOf(itemOid: number): SetReturningFunction {
  return setReturning(
    "_pg_expandarray",
    [anyarray],
    record,
    ({ items }) => items.map((item, at) => [item, at + 1]),
    {
      columns: [
        { name: "x", typeOid: itemOid },
        { name: "n", typeOid: oids.int4 },
      ],
    },
  );
}

const expandArray: SetReturningFunction = {
  ...expandArrayOf(oids.anyelement),
  specialise: ({ argTypes }) => ({
    ...expandArrayOf(itemTypeOf(argTypes[0] ?? 0) ?? oids.anyelement),
    argTypes,
  }),
};

/** Each `name=value` as a row. A name alone has no value. */
function optionRows(options: Datum): Iterable<readonly Datum[]> {
  const items = options instanceof SqlArray ? options.items : [];
  return items
    .filter((item) => typeof item === "string")
    .map((item) => {
      const at = item.indexOf("=");
      return at === -1 ? [item, null] : [item.slice(0, at), item.slice(at + 1)];
    });
}

/** Functions whose answer is about the type of their argument's catalog entry. */
const miscellaneousFunctions: readonly SqlFunction[] = [
  ...indexPropertyFunctions,
  scalar(
    "pg_my_temp_schema",
    [],
    oid,
    ({ catalog }) => catalog.findNamespace("pg_temp") ?? 0,
    stable,
  ),
  scalar(
    "pg_is_other_temp_schema",
    [oid],
    bool,
    (id, context) =>
      statementContext(context).snapshot.findSchemaById(id)?.temporaryOn !== undefined &&
      id !== context.catalog.findNamespace("pg_temp"),
    stable,
  ),
  expandArray,
  // No table is a partition of another.
  setReturning("pg_partition_ancestors", [typeOf(oids.regclass)], typeOf(oids.regclass), () => []),
  setReturning("pg_options_to_table", [typeOf(oids.textArray)], record, optionRows, {
    ...stable,
    columns: [
      { name: "option_name", typeOid: oids.text },
      { name: "option_value", typeOid: oids.text },
    ],
  }),
];

/** What SQL can ask of the catalog, the session and the server. */
export const catalogFunctions: readonly SqlFunction[] = [
  ...sessionFunctions,
  ...[
    ...schemaFunctions,
    ...definitionFunctions,
    ...visibilityFunctions,
    ...descriptionFunctions,
    ...lookupFunctions,
    ...sizeFunctions,
    ...sequenceFunctions,
    ...viewFunctions,
    ...privilegeFunctions,
    ...accessListFunctions,
    ...toolFunctions,
    ...miscellaneousFunctions,
  ].map((fn) => ({ ...fn, readsCatalog: true })),
];
