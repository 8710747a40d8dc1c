import { arrayOf, parseVector } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { SqlArray } from "#sql/types/datum.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType, TypeDirectory } from "#sql/types/sql-type.ts";
import { arrayCodec } from "#sql/types/stored-array.ts";
import { arrayBinary, arrayHash, arrayKey, arrayOrder } from "./array.ts";
import { int2 } from "./int2.ts";
import { integerCodec, integerKey, numberHash, numberOrder } from "./number-forms.ts";
import { oid } from "./oid.ts";

/** Arrays that count from 0 and are written with spaces, as the system catalog has them. */
function vectorType(
  name: string,
  vectorOid: number,
  arrayOid: number,
  element: SqlType,
  types: TypeDirectory,
): SqlType {
  return defineType<SqlArray>({
    oid: vectorOid,
    arrayOid,
    name,
    length: -1,
    byValue: false,
    category: "A",
    elementOid: element.oid,
    alignment: "i",
    storage: "p",
    ioPrefix: name,
    text: {
      parse: (text, context) =>
        parseVector(text, element.oid, (item) => element.text.parse(item, context, -1)),
      formatter: () => (datum) => datum.items.join(" "),
      dependsOn: "nothing",
    },
    binary: arrayBinary(element, types),
    order: arrayOrder(numberOrder),
    hash: arrayHash(numberHash),
    key: arrayKey(integerKey),
    value: arrayCodec(element.oid, integerCodec),
    column: "nested",
  });
}

export function int2vector(types: TypeDirectory): SqlType {
  return vectorType("int2vector", oids.int2vector, oids.int2vectorArray, int2, types);
}

export function oidvector(types: TypeDirectory): SqlType {
  const type = vectorType("oidvector", oids.oidvector, oids.oidvectorArray, oid, types);
  const order = arrayOrder(numberOrder);
  const hash = arrayHash(numberHash);
  // ARRAY[…]::oidvector counts from 1, and is equal all the same. Rails finds by that whether a type has lower().
  const fromZero = ({ items }: SqlArray): SqlArray => arrayOf(oids.oid, items, 0);
  return {
    ...type,
    order: {
      ...order,
      compare: (left: SqlArray, right: SqlArray) => order.compare(fromZero(left), fromZero(right)),
      operators: "compare",
    },
    hash: { key: (datum: SqlArray) => hash.key(fromZero(datum)) },
  };
}
