import { SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import { requireDomainOfPart } from "#sql/types/domain-parts.ts";
import type { ResultColumn, SetReturningFunction } from "#sql/types/function.ts";
import { formatType } from "#sql/types/type.ts";
import { isComposite } from "#sql/types/user-type.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { fieldsOf } from "./record-field.ts";
import { attributesOf } from "./row-attributes.ts";
import { bindTypeName } from "./type-name.ts";

/* Functions that give records of any columns, as json_to_record does, and where a call says which columns they are. */

/** f(…) AS (a int, b text) */
export function definedColumns(
  environment: Environment,
  definitions: readonly Node[] = [],
): readonly ResultColumn[] | undefined {
  if (definitions.length === 0) return undefined;
  const names = new Set<string>();
  return definitions.flatMap((definition) => {
    if (!("ColumnDef" in definition)) return [];
    const { colname: name = "", typeName } = definition.ColumnDef;
    if (typeName === undefined) return [];
    if (names.has(name)) {
      throw new SqlError("duplicate_column", `column name "${name}" specified more than once`);
    }
    names.add(name);
    const { type, typmod, domain } = bindTypeName(environment, typeName);
    return [{ name, typeOid: type.oid, typmod, domain }];
  });
}

export function definitionsNotAllowed(): SqlError {
  return new SqlError(
    "syntax_error",
    'a column definition list is only allowed for functions returning "record"',
  );
}

function redundant(what: string): SqlError {
  return new SqlError(
    "syntax_error",
    `a column definition list is redundant for a function ${what}`,
  );
}

/** In FROM: the function with its own columns, those of the row that it is given, or those that are defined. */
export function withColumns(
  environment: Environment,
  fn: SetReturningFunction,
  row: Expression | undefined,
  definitions: readonly ResultColumn[] | undefined,
): SetReturningFunction {
  if (fn.forColumns === undefined) {
    if (definitions === undefined) return fn;
    throw fn.columns.length > 1 ? redundant("with OUT parameters") : definitionsNotAllowed();
  }
  const unnamed = columnsOfRow(row);
  const fields = row && unnamed === undefined ? fieldsOf(environment, row) : undefined;
  if (fields !== undefined && definitions !== undefined) {
    throw redundant("returning a named composite type");
  }
  if (fields !== undefined) {
    environment.notes?.fields.push({ typeOid: row?.result.type.oid ?? 0 });
    return withRules(fn.forColumns(fields), row);
  }
  if (definitions === undefined) {
    throw new SqlError(
      "syntax_error",
      'a column definition list is required for functions returning "record"',
    );
  }
  if (unnamed === undefined) return fn.forColumns(definitions);
  checkSameTypes(unnamed, definitions);
  return { ...fn.forColumns(unnamed), columns: definitions };
}

/** In FROM, rows of a composite type are as many columns as that has. */
export function expandRows(
  environment: Environment,
  fn: SetReturningFunction,
  typeOid: number,
): SetReturningFunction {
  const attributes = attributesOf(environment.catalog.snapshot, typeOid);
  if (attributes === undefined || fn.columns.length !== 1) return fn;
  environment.readsLabels = true;
  environment.notes?.fields.push({ typeOid });
  return {
    ...fn,
    rowTypeOid: typeOid,
    columns: attributes,
    *rows(args, context) {
      for (const [row] of fn.rows(args, context)) {
        yield attributes.map((_, at) =>
          row instanceof SqlRecord ? (row.fields[at] ?? null) : null,
        );
      }
    },
  };
}

/** In an expression, where nothing but the row can say it. */
export function withColumnsOfRow(
  environment: Environment,
  fn: SetReturningFunction,
  row: Expression | undefined,
): SetReturningFunction {
  if (fn.forColumns === undefined) return fn;
  const columns = row && fieldsOf(environment, row);
  if (columns !== undefined) {
    const { oid = 0 } = row?.result.type ?? {};
    const known = withRules(fn.forColumns(columns), row);
    return { ...known, ...(isComposite(oid) && { rowTypeOid: oid }) };
  }
  throw new SqlError(
    "feature_not_supported",
    `could not determine row type for result of ${fn.name}`,
    {
      hint: "Provide a non-null record argument, or call the function in the FROM clause using a column definition list.",
    },
  );
}

/** The rows that the function gives are values of the domain that the row has which it is given. */
function withRules(fn: SetReturningFunction, row: Expression | undefined): SetReturningFunction {
  const { domain, type } = row?.result ?? {};
  if (domain === undefined) return fn;
  const typeOids = fn.columns.map(({ typeOid }) => typeOid);
  const names = fn.columns.map(({ name }) => name);
  return {
    ...fn,
    checksDomains: true,
    *rows(args, context) {
      for (const fields of fn.rows(args, context)) {
        requireDomainOfPart(domain, new SqlRecord(fields, typeOids, names, type?.oid), context);
        yield fields;
      }
    },
  };
}

/** ROW(…) has the fields f1, f2 … */
function columnsOfRow(row: Expression | undefined): readonly ResultColumn[] | undefined {
  const isUnnamed = row?.kind === "row" && row.names === undefined;
  return isUnnamed ? row.result.type.fields : undefined;
}

function checkSameTypes(given: readonly ResultColumn[], wanted: readonly ResultColumn[]): void {
  const mismatch = (detail: string): SqlError =>
    new SqlError(
      "datatype_mismatch",
      "function return row and query-specified return row do not match",
      { detail },
    );
  if (given.length !== wanted.length) {
    const attributes = `${given.length} attribute${given.length === 1 ? "" : "s"}`;
    throw mismatch(`Returned row contains ${attributes}, but query expects ${wanted.length}.`);
  }
  for (const [index, { typeOid }] of given.entries()) {
    const expected = wanted[index]?.typeOid ?? 0;
    if (typeOid === expected) continue;
    const types = `Returned type ${formatType(typeOid)} at ordinal position ${index + 1}`;
    throw mismatch(`${types}, but query expects ${formatType(expected)}.`);
  }
}
