import { isSqlError, notSupported, SqlError } from "#base/errors.ts";
import type { DropStmt, Node, ObjectWithArgs, TypeName } from "#sql/parse/ast.ts";
import { isOfExtension } from "#sql/types/extensions.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { formatType } from "#sql/types/type.ts";
import { nameParts, type Environment } from "./environment.ts";
import { isExtensionFunction } from "./extension.ts";
import { findRelation } from "./lookup-relation.ts";
import { requireSchema } from "./named-type.ts";
import type { DropAbsentStatement } from "./statement.ts";
import { objectKindName } from "./statement-name.ts";
import { bindTypeName } from "./type-name.ts";

/*
 * Nobody can create functions, triggers or policies, so a DROP finds none. Migrations drop them IF EXISTS to be sure, and get
 * what PostgreSQL says where there is no such object.
 */

/** The error of DROP, and what DROP IF EXISTS says if that has other words. */
interface Absence {
  readonly error: SqlError;
  readonly notice?: string;
}

type Search = (environment: Environment, object: Node, word: string) => Absence;

const searches: Readonly<Record<string, readonly [word: string, Search]>> = {
  OBJECT_AGGREGATE: ["aggregate", absentRoutine],
  OBJECT_FUNCTION: ["function", absentRoutine],
  OBJECT_PROCEDURE: ["procedure", absentRoutine],
  OBJECT_ROUTINE: ["routine", absentRoutine],
  OBJECT_POLICY: ["policy", absentOfTable],
  OBJECT_RULE: ["rule", absentOfTable],
  OBJECT_TRIGGER: ["trigger", absentOfTable],
  OBJECT_EVENT_TRIGGER: ["event trigger", absentByName],
  OBJECT_FDW: ["foreign-data wrapper", absentByName],
  OBJECT_FOREIGN_SERVER: ["server", absentByName],
  OBJECT_PUBLICATION: ["publication", absentByName],
  OBJECT_STATISTIC_EXT: ["statistics object", absentByName],
};

export function bindDropAbsent(environment: Environment, node: DropStmt): DropAbsentStatement {
  const command = `DROP ${objectKindName(node.removeType)}`;
  const known = searches[node.removeType ?? ""];
  if (known === undefined) throw notSupported(command);
  const [word, search] = known;
  const notices = (node.objects ?? []).map((object) => {
    const { error, notice } = orAbsentPart(() => search(environment, object, word));
    if (node.missing_ok !== true) throw error.with({ position: undefined });
    return `${notice ?? error.message}, skipping`;
  });
  return { kind: "dropAbsent", command, notices };
}

/** A schema or a type in the object's name may be what is not there. */
function orAbsentPart(search: () => Absence): Absence {
  try {
    return search();
  } catch (error) {
    if (
      isSqlError(error) &&
      ["invalid_schema_name", "undefined_object"].includes(error.condition)
    ) {
      return { error };
    }
    throw error;
  }
}

function partsOf(object: Node): readonly string[] {
  return nameParts("List" in object ? object.List.items : [object]);
}

function absentByName(environment: Environment, object: Node, word: string): Absence {
  const parts = partsOf(object);
  requireSchema(environment, parts.at(-2), undefined);
  return { error: new SqlError("undefined_object", `${word} "${parts.join(".")}" does not exist`) };
}

function absentOfTable(environment: Environment, object: Node, word: string): Absence {
  const parts = partsOf(object);
  const [name = "", relname = "", schemaname] = parts.toReversed();
  requireSchema(environment, schemaname, undefined);
  const written = parts.slice(0, -1).join(".");
  const relation = findRelation(environment, { relname, ...(schemaname && { schemaname }) });
  if (relation === undefined) {
    return { error: new SqlError("undefined_table", `relation "${written}" does not exist`) };
  }
  if (word === "rule" && name === "_RETURN" && relation.kind === "view") {
    const message = `cannot drop rule _RETURN on view ${relname} because view ${relname} requires it`;
    throw new SqlError("dependent_objects_still_exist", message);
  }
  const owner = `${word === "rule" ? "relation" : "table"} "${relname}"`;
  return {
    error: new SqlError("undefined_object", `${word} "${name}" for ${owner} does not exist`),
    notice: `${word} "${name}" for relation "${written}" does not exist`,
  };
}

function absentRoutine(environment: Environment, object: Node, word: string): Absence {
  const routine: ObjectWithArgs = "ObjectWithArgs" in object ? object.ObjectWithArgs : {};
  const parts = nameParts(routine.objname);
  const written = parts.join(".");
  requireSchema(environment, parts.at(-2), undefined);
  const types = (routine.objargs ?? []).flatMap((arg) => ("TypeName" in arg ? [arg.TypeName] : []));
  const argTypes = types.map((type) => {
    const bound = bindTypeName(environment, type);
    return bound.domain ?? bound.type.oid;
  });
  const isByName = routine.args_unspecified === true;
  const shown = argTypes.map((oid) => formatType(oid)).join(", ");
  // A name alone is looked for only among the routines that the command could drop, and no procedure is built in.
  const [found, other] = builtInFunctions(environment, parts).filter((fn) =>
    isByName ? word !== "procedure" : fn.argTypes.join() === argTypes.join(),
  );
  if (isByName && other !== undefined) {
    throw new SqlError("ambiguous_function", `${word} name "${written}" is not unique`, {
      hint: `Specify the argument list to select the ${word} unambiguously.`,
    });
  }
  if (found !== undefined) throw refusal(found, word, `${written}(${shown})`);
  const kind = word === "routine" ? "function" : word;
  const message = isByName
    ? `could not find a ${kind} named "${written}"`
    : `${kind} ${written}(${shown === "" && word === "aggregate" ? "*" : shown}) does not exist`;
  return {
    error: new SqlError("undefined_function", message),
    notice: `${word} ${written}(${types.map(typeAsWritten).join(",")}) does not exist`,
  };
}

function builtInFunctions(
  environment: Environment,
  parts: readonly string[],
): readonly SqlFunction[] {
  const [name = "", schema] = parts.toReversed();
  return environment.catalog.functions
    .functions(name)
    .filter(
      (fn) =>
        schema === undefined ||
        (isOfExtension(fn)
          ? isExtensionFunction(environment, schema, name)
          : schema === "pg_catalog"),
    );
}

/** Why the command cannot drop this function, which is there. */
function refusal(fn: SqlFunction, word: string, written: string): SqlError {
  if (word === "procedure")
    return new SqlError("wrong_object_type", `${written} is not a procedure`);
  if (word === "aggregate" && fn.kind !== "aggregate") {
    return new SqlError("wrong_object_type", `function ${written} is not an aggregate`);
  }
  if (word === "function" && fn.kind === "aggregate") {
    return new SqlError("wrong_object_type", `"${fn.name}" is an aggregate function`, {
      hint: "Use DROP AGGREGATE to drop aggregate functions.",
    });
  }
  return required(fn);
}

function required(fn: SqlFunction): SqlError {
  const signature = `${fn.name}(${fn.argTypes.map((oid) => formatType(oid)).join(",")})`;
  const why = isOfExtension(fn)
    ? "its extension requires it"
    : "it is required by the database system";
  return new SqlError(
    "dependent_objects_still_exist",
    `cannot drop function ${signature} because ${why}`,
  );
}

function typeAsWritten({ names, arrayBounds }: TypeName): string {
  return nameParts(names).join(".") + (arrayBounds === undefined ? "" : "[]");
}
