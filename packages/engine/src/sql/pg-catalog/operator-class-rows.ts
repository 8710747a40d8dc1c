import { builtinOids } from "#catalog/builtin-objects.ts";
import { createdExtensions } from "#catalog/extension.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { hstore } from "#sql/types/builtin/hstore.ts";
import { rangeTypes } from "#sql/types/builtin/range.ts";
import { trigramClassName } from "#sql/types/trigram-terms.ts";
import { findType } from "#sql/types/type.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

interface OperatorClass {
  readonly oid: number;
  readonly name: string;
  readonly typeOid: number;
  readonly family: { readonly oid: number; readonly name: string };
}

/** PostgreSQL's btree operator classes of the types that keys may have: each says how its type is ordered. */
const operatorClasses: readonly OperatorClass[] = `
  10000 array_ops       ${oids.anyarray}    397  array_ops
  10002 bit_ops         1560                423  bit_ops
  10003 bool_ops        ${oids.bool}        424  bool_ops
  10004 bpchar_ops      ${oids.bpchar}      426  bpchar_ops
  10006 bytea_ops       ${oids.bytea}       428  bytea_ops
  10007 char_ops        ${oids.char}        429  char_ops
  3122  date_ops        ${oids.date}        434  datetime_ops
  3128  timestamp_ops   ${oids.timestamp}   434  datetime_ops
  3127  timestamptz_ops ${oids.timestamptz} 434  datetime_ops
  10069 enum_ops        ${oids.anyenum}     3522 enum_ops
  10012 float4_ops      ${oids.float4}      1970 float_ops
  3123  float8_ops      ${oids.float8}      1970 float_ops
  1979  int2_ops        ${oids.int2}        1976 integer_ops
  1978  int4_ops        ${oids.int4}        1976 integer_ops
  3124  int8_ops        ${oids.int8}        1976 integer_ops
  10015 inet_ops        869                 1974 network_ops
  10022 interval_ops    ${oids.interval}    1982 interval_ops
  10088 jsonb_ops       ${oids.jsonb}       4033 jsonb_ops
  10024 macaddr_ops     829                 1984 macaddr_ops
  10026 macaddr8_ops    774                 3371 macaddr8_ops
  10047 money_ops       790                 2099 money_ops
  3125  numeric_ops     ${oids.numeric}     1988 numeric_ops
  1981  oid_ops         ${oids.oid}         1989 oid_ops
  10067 pg_lsn_ops      ${oids.pgLsn}       3253 pg_lsn_ops
  10028 name_ops        ${oids.name}        1994 text_ops
  3126  text_ops        ${oids.text}        1994 text_ops
  10038 time_ops        ${oids.time}        1996 time_ops
  10034 record_ops      ${oids.record}      2994 record_ops
  10076 range_ops       ${oids.anyrange}    3901 range_ops
  10065 uuid_ops        ${oids.uuid}        2968 uuid_ops
  10043 varbit_ops      1562                2002 varbit_ops
  10053 xid8_ops        ${oids.xid8}        5067 xid8_ops
  10009 cidr_ops        869                 1974 network_ops
  10032 oidvector_ops   30                  1991 oidvector_ops
  10041 timetz_ops      1266                2000 timetz_ops
  10044 varchar_ops     25                  1994 text_ops
  10050 tid_ops         27                  2789 tid_ops
  10071 tsvector_ops    3614                3626 tsvector_ops
  10074 tsquery_ops     3615                3683 tsquery_ops
  4217  text_pattern_ops    ${oids.text}    2095 text_pattern_ops
  4218  varchar_pattern_ops ${oids.text}    2095 text_pattern_ops
  4219  bpchar_pattern_ops  ${oids.bpchar}  2097 bpchar_pattern_ops
`
  .trim()
  .split("\n")
  .map((line) => {
    const [oid, name = "", typeOid, familyOid, family = ""] = line.trim().split(/ +/);
    return {
      oid: Number(oid),
      name,
      typeOid: Number(typeOid),
      family: { oid: Number(familyOid), name: family },
    };
  });

/** The others are used only where an index names them. */
function isDefault({ name }: OperatorClass): boolean {
  return !name.endsWith("_pattern_ops") && name !== "varchar_ops" && name !== "cidr_ops";
}

const byType = new Map(operatorClasses.filter(isDefault).map((one) => [one.typeOid, one.oid]));
const byName = new Map(operatorClasses.map((one) => [one.name, one.oid]));

/** Types that have the values of another: varchar those of text, and cidr those of inet. */
const orderedAs: ReadonlyMap<number, number> = new Map([
  [oids.varchar, oids.text],
  [650, 869],
  ...Array.from(rangeTypes.keys(), (oid) => [oid, oids.anyrange] as const),
]);

/** The class that orders a key column of this type, unless its index names another. */
export function operatorClassOid(typeOid: number, named?: string): number {
  if (named !== undefined) return byName.get(named) ?? 0;
  const type = findType(typeOid);
  const ordersAs =
    type?.category === "A"
      ? oids.anyarray
      : type?.kind === "enum"
        ? oids.anyenum
        : type?.kind === "composite"
          ? oids.record
          : type?.name.startsWith("reg") === true
            ? oids.oid
            : (orderedAs.get(typeOid) ?? typeOid);
  return byType.get(ordersAs) ?? 0;
}

/** The GIN classes that extensions bring. */
export const extensionClasses = [
  {
    extension: "pg_trgm",
    name: trigramClassName,
    oid: 13_900,
    familyOid: 13_901,
    typeOid: oids.text,
    keyTypeOid: oids.int4,
  },
  {
    extension: "hstore",
    name: "gin_hstore_ops",
    oid: 13_902,
    familyOid: 13_903,
    typeOid: hstore.oid,
    keyTypeOid: oids.text,
  },
] as const;

const ginClasses: readonly (OperatorClass & { readonly keyTypeOid: number })[] = [
  {
    oid: 10064,
    name: "array_ops",
    typeOid: oids.anyarray,
    familyOid: 2745,
    keyTypeOid: oids.anyelement,
  },
  { oid: 10090, name: "jsonb_ops", typeOid: oids.jsonb, familyOid: 4036, keyTypeOid: oids.text },
  {
    oid: 10091,
    name: "jsonb_path_ops",
    typeOid: oids.jsonb,
    familyOid: 4037,
    keyTypeOid: oids.int4,
  },
  {
    oid: 10073,
    name: "tsvector_ops",
    typeOid: oids.tsvector,
    familyOid: 3659,
    keyTypeOid: oids.text,
  },
  ...extensionClasses,
].map(({ familyOid, ...one }) => ({ ...one, family: { oid: familyOid, name: one.name } }));

/** The class that a GIN index takes the values of a column apart with. */
export function ginClassOid(typeOid: number, named?: string): number {
  const name = named ?? ginClasses.find((one) => one.typeOid === typeOid)?.name ?? "array_ops";
  return ginClasses.find((one) => one.name === name)?.oid ?? 0;
}

/** The type of what such an index has in its keys. */
export function ginKeyType(typeOid: number, named?: string): number {
  const { keyTypeOid = 0 } =
    ginClasses.find(({ oid }) => oid === ginClassOid(typeOid, named)) ?? {};
  return keyTypeOid === oids.anyelement ? (findType(typeOid)?.elementOid ?? 0) : keyTypeOid;
}

/** The oid of the schema that a class or family is in; undefined if its extension was not created. */
function namespaceOf(name: string, { snapshot }: RowSource): number | undefined {
  const owner = extensionClasses.find((one) => one.name === name)?.extension;
  if (owner === undefined) return builtinOids.pgCatalog;
  return createdExtensions(snapshot).find(({ extension }) => extension.name === owner)?.schema.id;
}

function* operatorClassRows(source: RowSource): Generator<NamedRow> {
  for (const one of operatorClasses) {
    const { oid, name, typeOid, family } = one;
    yield {
      oid,
      opcmethod: builtinOids.accessMethodBtree,
      opcname: name,
      opcnamespace: builtinOids.pgCatalog,
      opcowner: builtinOids.role,
      opcfamily: family.oid,
      opcintype: typeOid,
      opcdefault: isDefault(one),
      opckeytype: typeOid === oids.name ? oids.cstring : 0,
    };
  }
  for (const { oid, name, typeOid, family, keyTypeOid } of ginClasses) {
    const opcnamespace = namespaceOf(name, source);
    if (opcnamespace === undefined) continue;
    yield {
      oid,
      opcmethod: builtinOids.accessMethodGin,
      opcname: name,
      opcnamespace,
      opcowner: builtinOids.role,
      opcfamily: family.oid,
      opcintype: typeOid,
      opcdefault: name !== "jsonb_path_ops" && name !== trigramClassName,
      opckeytype: keyTypeOid,
    };
  }
}

function* operatorFamilyRows(source: RowSource): Generator<NamedRow> {
  const methods = [
    { opfmethod: builtinOids.accessMethodBtree, classes: operatorClasses },
    { opfmethod: builtinOids.accessMethodGin, classes: ginClasses },
  ];
  for (const { opfmethod, classes } of methods) {
    for (const [oid, name] of new Map(classes.map(({ family }) => [family.oid, family.name]))) {
      const opfnamespace = namespaceOf(name, source);
      if (opfnamespace === undefined) continue;
      yield {
        oid,
        opfmethod,
        opfname: name,
        opfnamespace,
        opfowner: builtinOids.role,
      };
    }
  }
}

export const operatorClassRelationRows: RelationRows = {
  pg_opclass: operatorClassRows,
  pg_opfamily: operatorFamilyRows,
};
