import { functionReference, operatorReference } from "#sql/types/extension-references.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { builtinTypes, findType, formatType } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { extensionObject, relationObject, type SchemaObject } from "./schema-object.ts";

export interface Need {
  readonly needed: SchemaObject;
  /** Which part of an extension it is, as `function digest(text,text)`. */
  readonly member?: string | undefined;
}

/** Nothing for a type that is always there. */
export function needsOfType(oid: number): readonly Need[] {
  const ownerId = userTypeOf(oid)?.id;
  if (ownerId !== undefined) return [{ needed: { kind: "type", ownerId, id: oid } }];
  const extension = findType(oid)?.extension;
  if (extension === undefined) return [];
  return [{ needed: extensionObject(extension), member: `type ${formatType(oid)}` }];
}

/** Constants and quoted names match as a whole, so that nothing in them is taken for a reference. */
const tokens =
  /'([^']*)'(?:::reg(class|type)\b)?|pg_type\."(\d+)"|"[^"]*"|OPERATOR\([^)]+\)|::(?!pg_type\.)\w+(?:\[\])?|\b(?:pg_citext\.)?\w+\(/g;

/** What the text of a stored expression or query refers to, apart from columns and the relations in FROM. */
export function needsOfSql(sql = ""): readonly Need[] {
  const found = new Map<string, readonly Need[]>();
  for (const [token, constant = "", registry, type] of sql.matchAll(tokens)) {
    const oid = Number(type ?? (registry && constant));
    if (!Number.isInteger(oid)) found.set(token, extensionMembers().get(token) ?? []);
    else if (registry === "class") found.set(token, [{ needed: relationObject(oid) }]);
    else found.set(token, needsOfType(oid));
  }
  return [...found.values()].flat();
}

let members: Map<string, readonly Need[]> | undefined;

/** By their tokens. The text does not say which function of a name it calls, so messages name the first. */
function extensionMembers(): ReadonlyMap<string, readonly Need[]> {
  if (members !== undefined) return members;
  members = new Map();
  for (const { oid, extension } of builtinTypes) {
    if (extension !== undefined) members.set(`::${formatType(oid)}`, needsOfType(oid));
  }
  for (const { name, functions, operators = [] } of extensions) {
    const needs = (kind: string, fn: SqlFunction): readonly Need[] => {
      const types = fn.argTypes.map((oid) => formatType(oid)).join(",");
      return [{ needed: extensionObject(name), member: `${kind} ${fn.name}(${types})` }];
    };
    for (const fn of functions.toReversed()) {
      // This one is built in as well.
      if (fn.name === "gen_random_uuid") continue;
      members.set(`${functionReference(fn)}(`, needs("function", fn));
    }
    for (const fn of operators.toReversed()) {
      members.set(operatorReference(fn.name, fn.argTypes[0]), needs("operator", fn));
    }
  }
  return members;
}
