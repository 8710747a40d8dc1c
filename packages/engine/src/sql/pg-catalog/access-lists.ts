import { SqlError } from "#base/errors.ts";
import { builtinOids, roleName } from "#catalog/builtin-objects.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray, type Datum } from "#sql/types/datum.ts";
import { charType, oid, record, scalar, setReturning, typeOf } from "#sql/types/define.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { arrayValue } from "./virtual-relation.ts";

/* No object has an access list of its own. Tools then ask for the default one, and take that apart. */

/** In the order in which an item lists them. */
const privileges: ReadonlyMap<string, string> = new Map([
  ["a", "INSERT"],
  ["r", "SELECT"],
  ["w", "UPDATE"],
  ["d", "DELETE"],
  ["D", "TRUNCATE"],
  ["x", "REFERENCES"],
  ["t", "TRIGGER"],
  ["X", "EXECUTE"],
  ["U", "USAGE"],
  ["C", "CREATE"],
  ["T", "TEMPORARY"],
  ["c", "CONNECT"],
  ["s", "SET"],
  ["A", "ALTER SYSTEM"],
]);

/** By the kind of object: what everybody may do, and what its owner may. */
const defaults: ReadonlyMap<string, readonly [everybody: string, owner: string]> = new Map([
  ["c", ["", ""]],
  ["r", ["", "arwdDxt"]],
  ["s", ["", "rwU"]],
  ["d", ["Tc", "CTc"]],
  ["f", ["X", "X"]],
  ["l", ["U", "U"]],
  ["L", ["", "rw"]],
  ["n", ["", "UC"]],
  ["p", ["", "sA"]],
  ["t", ["", "C"]],
  ["F", ["", "U"]],
  ["S", ["", "U"]],
  ["T", ["U", "U"]],
]);

function defaultList(kind: string, ownerOid: number): SqlArray {
  const known = defaults.get(kind);
  if (known === undefined) {
    throw new SqlError("invalid_parameter_value", `unrecognized object type abbreviation: ${kind}`);
  }
  const owner = ownerOid === builtinOids.role ? roleName : String(ownerOid);
  const items = known.flatMap((letters, at) =>
    letters === "" ? [] : [`${at === 0 ? "" : owner}=${letters}/${owner}`],
  );
  return arrayValue(oids.aclitem, items);
}

function* explode(list: Datum): Generator<readonly Datum[]> {
  const oidOf = (role: string): number => (role === roleName ? builtinOids.role : Number(role));
  for (const item of list instanceof SqlArray ? list.items : []) {
    if (typeof item !== "string") continue;
    const [grantee = "", letters = "", grantor = ""] = item.split(/[=/]/);
    for (const [letter, privilege] of privileges) {
      if (letters.includes(letter)) yield [oidOf(grantor), oidOf(grantee), privilege, false];
    }
  }
}

export const accessListFunctions: readonly SqlFunction[] = [
  scalar("acldefault", [charType, oid], typeOf(oids.aclitemArray), defaultList),
  setReturning("aclexplode", [typeOf(oids.aclitemArray)], record, explode, {
    volatility: "stable",
    columns: [
      { name: "grantor", typeOid: oids.oid },
      { name: "grantee", typeOid: oids.oid },
      { name: "privilege_type", typeOid: oids.text },
      { name: "is_grantable", typeOid: oids.bool },
    ],
  }),
];
