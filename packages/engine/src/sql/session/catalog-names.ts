import { SqlError } from "#base/errors.ts";
import { createdExtensions } from "#catalog/extension.ts";
import { namesOf, oidOf } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { builtinOids, roleName } from "#catalog/builtin-objects.ts";

import { functionOid, findFunctionByOid } from "#sql/execute/function-oids.ts";
import { findUserType } from "#sql/bind/find-type.ts";
import type { Attribute, CatalogLookup, EnumValues } from "#sql/types/format-settings.ts";
import { findExtension, isOfExtension } from "#sql/types/extensions.ts";
import { shownFunctionByOid, shownFunctions } from "#sql/types/io-functions.ts";
import type { NamedFunction } from "#sql/types/io-functions.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { findType, findTypeByName } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { attributesOf } from "#sql/bind/row-attributes.ts";

/** Names and oids under one catalog and one search path. */
export class CatalogNames implements CatalogLookup {
  readonly #snapshot: CatalogSnapshot;
  readonly #searchPath: readonly string[];
  readonly #functions: FunctionRegistry;

  constructor(
    snapshot: CatalogSnapshot,
    searchPath: readonly string[],
    functions: FunctionRegistry,
  ) {
    this.#snapshot = snapshot;
    this.#searchPath = searchPath;
    this.#functions = functions;
  }

  get #temporarySchema(): string | undefined {
    return this.#searchPath.find((one) => one.startsWith("pg_temp_"));
  }

  findRelation(nameParts: readonly string[]): number | undefined {
    const name = nameParts.at(-1);
    if (name === undefined) return undefined;
    if (nameParts.length > 2) this.#requireOwnDatabase(nameParts);
    const isTemporary = nameParts.at(-2) === "pg_temp";
    const schema = isTemporary ? this.#temporarySchema : nameParts.at(-2);
    if (isTemporary && schema === undefined) return undefined;
    const relation =
      schema === undefined
        ? this.#snapshot.resolveRelation(name, this.#searchPath)
        : this.#snapshot.findRelation(schema, name);
    return relation === undefined ? undefined : oidOf(relation);
  }

  #requireOwnDatabase(nameParts: readonly string[]): void {
    const shown = nameParts.join(".");
    if (nameParts.length > 3) {
      throw new SqlError(
        "syntax_error",
        `improper relation name (too many dotted names): ${shown}`,
      );
    }
    if (nameParts[0] === this.#snapshot.database.name) return;
    throw new SqlError(
      "feature_not_supported",
      `cross-database references are not implemented: "${shown}"`,
    );
  }

  relationName(oid: number): string | undefined {
    const relation = this.#snapshot.findRelationById(oid);
    if (relation === undefined) return undefined;
    const { schema, name } = namesOf(relation);
    const isVisible = this.findRelation([name]) === oid;
    return isVisible
      ? quoteIdentifier(name)
      : `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`;
  }

  findNamespace(name: string): number | undefined {
    const own = name === "pg_temp" ? this.#temporarySchema : name;
    return own === undefined ? undefined : this.#snapshot.findSchema(own)?.id;
  }

  namespaceName(oid: number): string | undefined {
    return this.#snapshot.findSchemaById(oid)?.name;
  }

  findRole(name: string): number | undefined {
    return name === roleName ? builtinOids.role : undefined;
  }

  roleName(oid: number): string | undefined {
    return oid === builtinOids.role ? roleName : undefined;
  }

  findType(nameParts: readonly string[], isArray: boolean): number | undefined {
    return findUserType(this.#snapshot, this.#searchPath, nameParts, isArray);
  }

  typeName(oid: number): string | undefined {
    const user = userTypeOf(oid);
    if (user === undefined) return this.#extensionTypeName(oid);
    const type = this.#snapshot.findTypeById(user.id);
    if (type === undefined) {
      const name = user.kind === "composite" ? this.relationName(user.id) : undefined;
      return name === undefined || !user.isArray ? name : `${name}[]`;
    }
    const name = quoteIdentifier(type.name);
    const isVisible =
      findTypeByName(type.name) === undefined &&
      this.#snapshot.resolveType(type.name, this.#searchPath) === type;
    const shown = isVisible ? name : `${quoteIdentifier(type.schemaName)}.${name}`;
    return user.isArray ? `${shown}[]` : shown;
  }

  enumValues(typeOid: number): EnumValues | undefined {
    const user = userTypeOf(typeOid);
    return user === undefined ? undefined : this.#snapshot.enumLabels(user.id);
  }

  attributes(typeOid: number): readonly Attribute[] | undefined {
    return attributesOf(this.#snapshot, typeOid);
  }

  #extensionTypeName(oid: number): string | undefined {
    const type = findType(oid);
    const created = createdExtensions(this.#snapshot).find(
      ({ extension }) => extension.name === type?.extension,
    );
    if (type === undefined || created === undefined) return undefined;
    const { name } = created.schema;
    const prefix = this.#searchPath.includes(name) ? "" : `${quoteIdentifier(name)}.`;
    return `${prefix}${type.displayName}`;
  }

  functionPrefix(name: string): string {
    const created = createdExtensions(this.#snapshot).find(({ extension }) =>
      findExtension(extension.name)?.functions.some((fn) => fn.name === name),
    );
    if (created === undefined || this.#searchPath.includes(created.schema.name)) return "";
    const isBuiltIn = this.#functions.functions(name).some((fn) => !isOfExtension(fn));
    return isBuiltIn ? "" : `${quoteIdentifier(created.schema.name)}.`;
  }

  findFunctions(name: string): readonly NamedFunction[] {
    const own = this.#functions
      .functions(name)
      .map((fn) => ({ oid: functionOid(this.#functions, fn), name, argTypes: fn.argTypes }));
    return [...own, ...shownFunctions.filter((fn) => fn.name === name)];
  }

  functionByOid(oid: number): NamedFunction | undefined {
    const fn = findFunctionByOid(this.#functions, oid);
    return fn === undefined
      ? shownFunctionByOid(oid)
      : { oid, name: fn.name, argTypes: fn.argTypes };
  }
}
