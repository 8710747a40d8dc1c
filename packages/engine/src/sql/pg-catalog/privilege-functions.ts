import { SqlError } from "#base/errors.ts";
import { builtinOids } from "#catalog/builtin-objects.ts";
import { namesOf } from "#catalog/relations.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bool, int2, name, oid, scalar, text, typeOf } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { columns, objectKinds, oidOf, type ObjectKind } from "./privileged-objects.ts";
import { attributesOf } from "./relation-rows.ts";

/*
 * has_…_privilege and pg_has_role. There is one role, and it may do everything. Nothing can be granted, so anybody else may
 * do what PostgreSQL leaves to PUBLIC. A name that means nothing is an error, and such an oid gives null.
 */

/** `user` is the name or the oid of a role. */
type Question = (user: Datum, args: readonly Datum[], context: EvalContext) => boolean | null;

const stable = { volatility: "stable" } as const;

/** The function for the session's role, and those that are given a role first. */
function overloads(
  functionName: string,
  argTypes: readonly ArgType<Datum>[],
  question: Question,
): SqlFunction[] {
  return [[], [name], [oid]].map((role: readonly ArgType<Datum>[]) =>
    scalar(
      functionName,
      [...role, ...argTypes],
      bool,
      (...all) => {
        const context = all.at(-1) as EvalContext;
        const args = all.slice(0, -1) as Datum[];
        const user = role.length === 0 ? builtinOids.role : (args[0] ?? null);
        return question(user, args.slice(role.length), context);
      },
      stable,
    ),
  );
}

function roleOid(role: Datum, { catalog }: EvalContext): number {
  if (typeof role !== "string") return Number(role);
  const found = catalog.findRole(role);
  if (found === undefined) throw new SqlError("undefined_object", `role "${role}" does not exist`);
  return found;
}

/** The items of a list such as `select, UPDATE with grant option`, in capitals. */
function privilegesIn(
  list: Datum,
  known: readonly string[],
  options: readonly string[] = ["GRANT"],
): readonly string[] {
  const allowed = known.flatMap((word) => [
    word,
    ...options.map((option) => `${word} WITH ${option} OPTION`),
  ]);
  return (list as string).split(",").map((item) => {
    const privilege = item.trim().toUpperCase();
    if (allowed.includes(privilege)) return privilege;
    throw new SqlError("invalid_parameter_value", `unrecognized privilege type: "${item.trim()}"`);
  });
}

function objectQuestion(kind: ObjectKind): Question {
  return (user, [object = null, list = null], context) => {
    const isOwner = user !== "public" && roleOid(user, context) === builtinOids.role;
    const id = oidOf(kind, object, context);
    const asked = privilegesIn(list, kind.privileges);
    if (id === undefined) return false;
    if (!kind.exists(id, context)) return null;
    return isOwner || kind.ofPublic(id, context).some((privilege) => asked.includes(privilege));
  };
}

const columnQuestion: Question = (user, [table = null, column, list = null], context) => {
  const answer = objectQuestion(columns)(user, [table, list], context);
  const relation = statementContext(context).snapshot.findRelationById(
    oidOf(columns, table, context) ?? 0,
  );
  if (relation === undefined) return null;
  if (attributesOf(relation).some((one) => one.name === column || one.id === column)) return answer;
  if (typeof column !== "string") return null;
  throw new SqlError(
    "undefined_column",
    `column "${column}" of relation "${namesOf(relation).name}" does not exist`,
  );
};

const roleQuestion: Question = (user, [role = null, list = null], context) => {
  const isOwner = roleOid(user, context) === builtinOids.role;
  roleOid(role, context);
  privilegesIn(list, ["USAGE", "MEMBER"], ["GRANT", "ADMIN"]);
  return isOwner;
};

const nameOrOid: readonly ArgType<Datum>[] = [text, oid];

export const privilegeFunctions: readonly SqlFunction[] = [
  ...Object.entries(objectKinds).flatMap(([word, kind]) =>
    nameOrOid.flatMap((object) =>
      overloads(`has_${word}_privilege`, [object, text], objectQuestion(kind)),
    ),
  ),
  ...nameOrOid.flatMap((table) =>
    [text, int2].flatMap((column: ArgType<Datum>) =>
      overloads("has_column_privilege", [table, column, text], columnQuestion),
    ),
  ),
  ...[name, oid].flatMap((role: ArgType<Datum>) =>
    overloads("pg_has_role", [role, text], roleQuestion).map((fn) =>
      // Earlier releases take the user only by name, and could not read a view that gives an oid.
      fn.argTypes.length === 3 && fn.argTypes[0] === oids.oid
        ? { ...fn, sinceClusterVersion: 14 }
        : fn,
    ),
  ),
  scalar("row_security_active", [oid], bool, () => false, stable),
  scalar("row_security_active", [typeOf(oids.regclass)], bool, () => false, stable),
];
