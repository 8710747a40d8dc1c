import { builtinOids } from "#catalog/builtin-objects.ts";
import { functionsUnder } from "#sql/bind/extension.ts";
import { functionOid, functionsWithOids } from "#sql/execute/function-oids.ts";
import { argumentNames } from "#sql/types/argument-names.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { rangeTypes } from "#sql/types/builtin/range.ts";
import { castRows as builtinCasts } from "#sql/types/cast.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { ScalarFunction, SqlFunction } from "#sql/types/function.ts";
import { shownFunctions } from "#sql/types/io-functions.ts";
import { postgresCasts } from "#sql/types/postgres-casts.ts";
import { supportFunctionOid } from "#sql/types/support-functions.ts";
import { postgresOperator } from "#sql/types/postgres-operators.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { createdExtensions } from "#catalog/extension.ts";
import { findType, itemTypeOf } from "#sql/types/type.ts";
import { plpgsqlLanguage, schemasOfFunctions } from "./extension-rows.ts";
import { operatorClassOid } from "./operator-class-rows.ts";
import { typeRow } from "./type-row.ts";
import { rowTypeRows, userTypeRows } from "./user-type-rows.ts";
import { vector } from "./virtual-relation.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

const internalLanguage = 12;
const cLanguage = 13;
const sqlLanguage = 14;

export const languageOids: ReadonlyMap<string, number> = new Map([
  ["internal", internalLanguage],
  ["c", cLanguage],
  ["sql", sqlLanguage],
  ["plpgsql", plpgsqlLanguage],
]);

/** The functions that PostgreSQL has written in SQL, by oid. */
const writtenInSql: ReadonlySet<number> = new Set([
  879, 880, 1176, 1215, 1216, 1285, 1290, 1296, 1298, 1305, 1306, 1307, 1309, 1310, 1311, 1348,
  1384, 1386, 1426, 1481, 1544, 1708, 1710, 1741, 1810, 1811, 1812, 1848, 1993, 2003, 2004, 2042,
  2043, 2044, 2059, 2074, 2325, 2546, 2547, 2548, 2549, 2550, 2631, 2932, 3050, 3935, 3936, 5023,
  6183, 6184,
]);
const firstOperatorOid = 20_000_000;
/** Of the casts of extensions. Below 16384, where pg_dump looks for what users have made. */
const firstCastOid = 14_000;

function* shownFunctionRows(): Generator<NamedRow> {
  for (const { oid, name, argTypes, returnType } of shownFunctions) {
    yield {
      oid,
      proname: name,
      pronamespace: builtinOids.pgCatalog,
      proowner: builtinOids.role,
      prolang: internalLanguage,
      procost: 1,
      prokind: "f",
      proisstrict: true,
      provolatile: "i",
      proparallel: "s",
      pronargs: argTypes.length,
      prorettype: returnType,
      proargtypes: vector(oids.oid, argTypes),
      prosrc: name,
    };
  }
}

function* typeRows(source: RowSource): Generator<NamedRow> {
  for (const type of source.builtinTypes) {
    if (type.extension === undefined) yield typeRow(type);
  }
  for (const { schema, extension } of createdExtensions(source.snapshot)) {
    for (const type of source.builtinTypes) {
      if (type.extension === extension.name) yield { ...typeRow(type), typnamespace: schema.id };
    }
  }
  yield* userTypeRows(source);
  for (const { id, name, schemaId } of [...source.tables, ...source.views]) {
    yield* rowTypeRows(id, name, schemaId);
  }
  for (const table of source.virtualTables) {
    const schema = source.snapshot.findSchema(table.schemaName);
    yield* rowTypeRows(table.id, table.name, schema?.id ?? 0);
  }
}

const kindLetters = { scalar: "f", aggregate: "a", set: "f", window: "w" } as const;
const volatilityLetters = { immutable: "i", stable: "s", volatile: "v" } as const;

export function functionResultOid(fn: SqlFunction): number {
  if (fn.kind !== "set") return fn.returnType;
  const [only] = fn.columns;
  return fn.columns.length === 1 && only !== undefined ? only.typeOid : oids.record;
}

function builtInSchemaOf({ name }: SqlFunction): number {
  return name.startsWith("_pg_") ? builtinOids.informationSchema : builtinOids.pgCatalog;
}

function* procRows(source: RowSource): Generator<NamedRow> {
  const { snapshot, context } = source;
  const builtIn = context.server.functions;
  const schemas = schemasOfFunctions(snapshot, builtIn);
  for (const [oid, fn] of functionsWithOids(functionsUnder(snapshot, builtIn))) {
    const volatility = "volatility" in fn ? fn.volatility : "immutable";
    const last = fn.argTypes.at(-1);
    const names = argumentNames(fn.name).slice(0, fn.argTypes.length);
    yield {
      oid,
      proname: fn.name,
      pronamespace: schemas.get(fn) ?? builtInSchemaOf(fn),
      proowner: builtinOids.role,
      prolang: writtenInSql.has(oid) ? sqlLanguage : internalLanguage,
      procost: 1,
      prorows: fn.kind === "set" ? 1_000 : 0,
      provariadic: fn.variadic && last !== undefined ? (itemTypeOf(last) ?? last) : 0,
      prokind: kindLetters[fn.kind],
      proleakproof: false,
      proisstrict: "strict" in fn && fn.strict,
      proretset: fn.kind === "set",
      provolatile: volatilityLetters[volatility],
      proparallel: "s",
      pronargs: fn.argTypes.length,
      pronargdefaults: fn.defaults.length,
      prorettype: functionResultOid(fn),
      proargtypes: vector(oids.oid, fn.argTypes),
      proargmodes: fn.variadic
        ? arrayOf(oids.char, [...fn.argTypes.slice(1).map(() => "i"), "v"])
        : null,
      proargnames: names.length === 0 ? null : arrayOf(oids.text, names),
      prosrc: fn.name,
    };
  }
  yield* shownFunctionRows();
}

/** Aggregates that are the first value in the order of an operator, which an index may have at hand. */
const sortOperators: Readonly<Record<string, string>> = {
  min: "<",
  bool_and: "<",
  every: "<",
  max: ">",
  bool_or: ">",
};

function sortOperatorOid({ name, argTypes: [type = 0] }: SqlFunction): number {
  const symbol = sortOperators[name];
  if (symbol === undefined) return 0;
  return postgresOperator({ name: symbol, argTypes: [type, type] })?.oid ?? 0;
}

function* aggregateRows(source: RowSource): Generator<NamedRow> {
  for (const [oid, fn] of functionsWithOids(source.context.server.functions)) {
    if (fn.kind !== "aggregate") continue;
    const direct = fn.orderedSet?.directCount;
    yield {
      aggfnoid: oid,
      aggkind: direct === undefined ? "n" : direct === "half" ? "h" : "o",
      aggnumdirectargs: direct === "half" ? 1 : (direct ?? 0),
      aggsortop: sortOperatorOid(fn),
    };
  }
}

/** By name and types, because that is what tells functions apart. */
function oidOfFunction(
  registry: FunctionRegistry,
  name: string,
  argTypes: readonly number[],
): number {
  const found = registry.functions(name).find((fn) => fn.argTypes.join() === argTypes.join());
  return found === undefined ? 0 : functionOid(registry, found);
}

/** The extension that an operator comes with, by itself or as the type that it is for does. */
function extensionOf(operator: ScalarFunction): string | undefined {
  const own = extensions.find(({ operators }) => operators?.includes(operator));
  if (own !== undefined) return own.name;
  return operator.argTypes
    .map((oid) => findType(oid)?.extension)
    .find((name) => name !== undefined);
}

function* operatorRows(source: RowSource): Generator<NamedRow> {
  const { functions } = source.context.server;
  let ownOid = firstOperatorOid;
  const created = createdExtensions(source.snapshot);
  for (const operator of functionsUnder(source.snapshot, functions).allOperators()) {
    const known = postgresOperator(operator);
    const owner = extensionOf(operator);
    const schema = created.find(({ extension }) => extension.name === owner)?.schema;
    if (owner !== undefined && schema === undefined) continue;
    yield {
      ...operatorRow(operator),
      oprnamespace: schema?.id ?? builtinOids.pgCatalog,
      oid: known?.oid ?? ownOid++,
      oprcom: known?.commutator ?? 0,
      oprnegate: known?.negator ?? 0,
      oprcode:
        known === undefined ? 0 : oidOfFunction(functions, known.functionName, operator.argTypes),
    };
  }
}

function operatorRow(operator: ScalarFunction): NamedRow {
  const [first = 0, second] = operator.argTypes;
  return {
    oprname: operator.name,
    oprowner: builtinOids.role,
    oprkind: second === undefined ? "l" : "b",
    oprcanmerge: operator.name === "=",
    oprcanhash: operator.name === "=",
    oprleft: second === undefined ? 0 : first,
    oprright: second ?? first,
    oprresult: operator.returnType,
  };
}

const castContexts = { implicit: "i", assignment: "a", explicit: "e" } as const;

function* castRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const cast of postgresCasts) {
    yield {
      oid: cast.oid,
      castsource: cast.sourceOid,
      casttarget: cast.targetOid,
      castfunc: cast.functionOid,
      castcontext: cast.context,
      castmethod: cast.method,
    };
  }
  const created = createdExtensions(snapshot).map(({ extension }) => extension.name);
  for (const [at, { sourceOid, targetOid, context, convert }] of builtinCasts.entries()) {
    const owner = findType(sourceOid)?.extension ?? findType(targetOid)?.extension;
    if (owner === undefined || !created.includes(owner)) continue;
    yield {
      oid: firstCastOid + at,
      castsource: sourceOid,
      casttarget: targetOid,
      castcontext: castContexts[context],
      castmethod: convert === undefined ? "b" : "f",
    };
  }
}

function* languageRows(): Generator<NamedRow> {
  const builtIn = (oid: number, lanname: string): NamedRow => {
    const lanvalidator = supportFunctionOid(`fmgr_${lanname}_validator`);
    return { oid, lanname, lanowner: builtinOids.role, lanvalidator };
  };
  yield builtIn(internalLanguage, "internal");
  yield builtIn(cLanguage, "c");
  yield { ...builtIn(sqlLanguage, "sql"), lanpltrusted: true };
  yield {
    oid: plpgsqlLanguage,
    lanname: "plpgsql",
    lanowner: builtinOids.role,
    lanispl: true,
    lanpltrusted: true,
    lanplcallfoid: supportFunctionOid("plpgsql_call_handler"),
    laninline: supportFunctionOid("plpgsql_inline_handler"),
    lanvalidator: supportFunctionOid("plpgsql_validator"),
  };
}

function* accessMethodRows(): Generator<NamedRow> {
  const row = (oid: number, amname: string, amtype: string, handler: string): NamedRow => {
    return { oid, amname, amtype, amhandler: supportFunctionOid(handler) };
  };
  yield row(builtinOids.accessMethodHeap, "heap", "t", "heap_tableam_handler");
  yield row(builtinOids.accessMethodBtree, "btree", "i", "bthandler");
  yield row(builtinOids.accessMethodGin, "gin", "i", "ginhandler");
  yield row(builtinOids.accessMethodHash, "hash", "i", "hashhandler");
  yield row(builtinOids.accessMethodBrin, "brin", "i", "brinhandler");
}

function* collationRows(): Generator<NamedRow> {
  const common = {
    collnamespace: builtinOids.pgCatalog,
    collowner: builtinOids.role,
    collisdeterministic: true,
    collencoding: -1,
  };
  const c = { collprovider: "c", collcollate: "C", collctype: "C" };
  yield { ...common, oid: builtinOids.collationDefault, collname: "default", collprovider: "d" };
  yield { ...common, ...c, oid: builtinOids.collationC, collname: "C" };
  yield {
    ...common,
    ...c,
    oid: builtinOids.collationPosix,
    collname: "POSIX",
    collcollate: "POSIX",
    collctype: "POSIX",
  };
}

function* rangeRows(): Generator<NamedRow> {
  for (const { type, element } of rangeTypes.values()) {
    yield { rngtypid: type.oid, rngsubtype: element.oid, rngsubopc: operatorClassOid(element.oid) };
  }
}

export const typeRelationRows: RelationRows = {
  pg_type: typeRows,
  pg_range: rangeRows,
  pg_proc: procRows,
  pg_aggregate: aggregateRows,
  pg_operator: operatorRows,
  pg_cast: castRows,
  pg_language: languageRows,
  pg_am: accessMethodRows,
  pg_collation: collationRows,
};
