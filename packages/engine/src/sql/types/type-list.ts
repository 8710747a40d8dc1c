import { aclitem } from "./builtin/aclitem.ts";
import { arrayType } from "./builtin/array.ts";
import { bitType, varbitType } from "./builtin/bit.ts";
import { bool } from "./builtin/bool.ts";
import { bpchar } from "./builtin/bpchar.ts";
import { bytea } from "./builtin/bytea.ts";
import { char } from "./builtin/char.ts";
import { citextType } from "./builtin/citext.ts";
import { date } from "./builtin/date.ts";
import { float4 } from "./builtin/float4.ts";
import { float8 } from "./builtin/float8.ts";
import { hstoreType } from "./builtin/hstore.ts";
import { cidrType, inetType } from "./builtin/inet.ts";
import { int2 } from "./builtin/int2.ts";
import { int4 } from "./builtin/int4.ts";
import { int8 } from "./builtin/int8.ts";
import { interval } from "./builtin/interval.ts";
import { json } from "./builtin/json.ts";
import { jsonb } from "./builtin/jsonb.ts";
import { rangeTypes } from "./builtin/range.ts";
import { tsqueryType, tsvectorType } from "./builtin/text-search.ts";
import { jsonpathType } from "./builtin/jsonpath.ts";
import { macaddr8Type, macaddrType } from "./builtin/macaddr.ts";
import { moneyType } from "./builtin/money.ts";
import { name } from "./builtin/name.ts";
import { numeric } from "./builtin/numeric.ts";
import {
  regclass,
  regnamespace,
  regoper,
  regoperator,
  regproc,
  regprocedure,
  regrole,
  regtype,
} from "./builtin/object-types.ts";
import { oid } from "./builtin/oid.ts";
import { pgLsn } from "./builtin/pg-lsn.ts";
import { pgNodeTree } from "./builtin/pg-node-tree.ts";
import { anyTypes, cstring, recordArray, unknown, voidType } from "./builtin/pseudo-types.ts";
import { pointType } from "./builtin/point.ts";
import { recordType } from "./builtin/record.ts";
import { text } from "./builtin/text.ts";
import { timetzType } from "./builtin/timetz.ts";
import { tid } from "./builtin/tid.ts";
import { time } from "./builtin/time.ts";
import { timestamp } from "./builtin/timestamp.ts";
import { timestamptz } from "./builtin/timestamptz.ts";
import { uuid } from "./builtin/uuid.ts";
import { varchar } from "./builtin/varchar.ts";
import { int2vector, oidvector } from "./builtin/vectors.ts";
import { cid, xid } from "./builtin/xid.ts";
import { xid8 } from "./builtin/xid8.ts";
import type { SqlType, TypeDirectory } from "./sql-type.ts";

/** Every type that is built in, in the order of pg_type's rows; those of arrays follow by themselves. */
export function typeList(types: TypeDirectory): readonly SqlType[] {
  const record = recordType(types);
  const anys = anyTypes(types);
  const list: readonly SqlType[] = [
    bool,
    bytea,
    char,
    name,
    int8,
    int2,
    int2vector(types),
    int4,
    regproc,
    text,
    oid,
    tid,
    xid,
    cid,
    oidvector(types),
    json,
    pgNodeTree,
    float4,
    float8,
    unknown,
    aclitem,
    bpchar,
    varchar,
    date,
    time,
    timestamp,
    timestamptz,
    interval,
    numeric,
    regprocedure(types),
    regoper,
    regoperator(types),
    regclass,
    regtype(types),
    regnamespace,
    regrole,
    record,
    recordArray(record, types),
    cstring,
    anys.any,
    anys.anyarray,
    voidType,
    anys.trigger,
    anys.internal,
    anys.anyelement,
    anys.anynonarray,
    uuid,
    pgLsn,
    jsonb,
    xid8,
    anys.anycompatible,
    anys.anycompatiblearray,
    anys.anycompatiblenonarray,
    moneyType,
    cidrType,
    inetType,
    bitType,
    varbitType,
    macaddrType,
    macaddr8Type,
    jsonpathType,
    tsvectorType,
    tsqueryType,
    pointType,
    citextType,
    timetzType,
    anys.anyenum,
    anys.anyrange,
    ...Array.from(rangeTypes.values(), ({ type }) => type),
    hstoreType,
  ];
  const listed = new Set(list.map((type) => type.oid));
  return list.flatMap((type) =>
    type.arrayOid === 0 || listed.has(type.arrayOid) ? [type] : [type, arrayType(type, types)],
  );
}
