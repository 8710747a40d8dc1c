import { SqlError } from "#base/errors.ts";
import { SqlRecord, type Datum, type Row } from "./datum.ts";
import { bool, record, setReturning, type ArgType } from "./define.ts";
import type { EvalContext, ResultColumn, SetReturningFunction } from "./function.ts";
import { binaryForm, textualForm, type JsonForm } from "./json-form.ts";
import { populateRow } from "./json-population.ts";
import { eachSourceItem } from "./json-source.ts";
import { isJsonArray, isJsonObject } from "./json-text.ts";
import { longInputMin } from "./long-input.ts";
import { hasFields } from "./type.ts";

type Rows<T extends Datum> = (
  document: T | null,
  base: readonly Datum[],
  columns: readonly ResultColumn[],
  context: EvalContext,
) => Iterable<Row>;

/** A function that gives records whose columns each call defines. `argTypes` may begin with a row to start from. */
function recordFunction<T extends Datum>(
  name: string,
  argTypes: readonly ArgType<Datum>[],
  rows: Rows<T>,
): SetReturningFunction {
  const options = { strict: false, volatility: "stable" } as const;
  const hasBase = argTypes[0] === record;
  const forColumns = (columns: readonly ResultColumn[]): SetReturningFunction => ({
    ...setReturning(name, argTypes, record, () => [], { ...options, columns }),
    checksDomains: columns.some(
      ({ typeOid, domain }) => domain !== undefined || hasFields(typeOid),
    ),
    rows: (args, context) => {
      const [base, document = null] = hasBase ? args : [null, ...args];
      return rows(
        document as T | null,
        base instanceof SqlRecord ? base.fields : [],
        columns,
        context,
      );
    },
  });
  return { ...forColumns([]), forColumns };
}

function recordFunctions<T extends Datum>(form: JsonForm<T>): readonly SetReturningFunction[] {
  const { prefix, type } = form;
  const oneRow: Rows<T> = (document, base, columns, context) => [
    document === null
      ? columns.map((_, index) => base[index] ?? null)
      : populateRow(form, document, columns, base, context),
  ];
  // Each row is made when it is asked for: three characters of a document may become a thousand columns.
  const manyRows = (name: string): Rows<T> =>
    function* (document, base, columns, context) {
      if (document === null) return;
      for (const item of itemsOf(form, document, name)) {
        yield populateRow(form, item, columns, base, context);
      }
    };
  const populateSet = `${prefix}_populate_recordset`;
  const toSet = `${prefix}_to_recordset`;
  return [
    recordFunction(`${prefix}_to_record`, [type], oneRow),
    recordFunction(toSet, [type], manyRows(toSet)),
    recordFunction(`${prefix}_populate_record`, [record, type], oneRow),
    recordFunction(populateSet, [record, type], manyRows(populateSet)),
  ];
}

function itemsOf<T extends Datum>(form: JsonForm<T>, document: T, name: string): Iterable<T> {
  // To read all of a long text first would take longer than its rows do, and in one go.
  if (typeof document === "string" && document.length >= longInputMin && /^\s*\[/.test(document)) {
    return objectsOf(document, name) as Iterable<T>;
  }
  const value = form.read(document);
  if (!isJsonArray(value)) {
    const kind = isJsonObject(value) ? "an object" : "a scalar";
    const what = form.prefix === "jsonb" ? "a non-array" : kind;
    throw new SqlError("invalid_parameter_value", `cannot call ${name} on ${what}`);
  }
  if (value.every(isJsonObject)) return form.items(document);
  throw notObjects(name);
}

function* objectsOf(array: string, name: string): Iterable<string> {
  for (const item of eachSourceItem(array)) {
    if (!item.startsWith("{")) throw notObjects(name);
    yield item;
  }
}

function notObjects(name: string): SqlError {
  return new SqlError("invalid_parameter_value", `argument of ${name} must be an array of objects`);
}

export const jsonRecordFunctions: readonly SetReturningFunction[] = [
  ...recordFunctions(binaryForm),
  ...recordFunctions(textualForm),
  // Their last argument has meant nothing since PostgreSQL 9.4.
  ...recordFunctions(textualForm)
    .filter(({ name }) => name.startsWith("json_populate"))
    .map((fn) => withFlag(fn)),
];

function withFlag(fn: SetReturningFunction): SetReturningFunction {
  const { forColumns } = fn;
  return {
    ...fn,
    argTypes: [...fn.argTypes, bool.oid],
    ...(forColumns && { forColumns: (columns) => withFlag(forColumns(columns)) }),
  };
}
