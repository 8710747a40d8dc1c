import { SqlError, notSupported } from "#base/errors.ts";
import { createdExtensions, type CreatedExtension } from "#catalog/extension.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type {
  AlterExtensionStmt,
  AlterObjectSchemaStmt,
  CreateExtensionStmt,
  DropStmt,
} from "#sql/parse/ast.ts";
import { findExtension, plpgsql, withExtensions } from "#sql/types/extensions.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { constantText } from "./constant-text.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { creationSchema, schemaToMoveTo } from "./new-relation.ts";
import type {
  CommentStatement,
  CreateExtensionStatement,
  DropExtensionStatement,
  MoveExtensionStatement,
} from "./statement.ts";
import type { IdleStatement } from "./statement.ts";
import { citextSchema, hstoreSchema, trigramSchema } from "#sql/types/extension-references.ts";

/** The functions that there are under a catalog. Those of extensions are found whatever the search path is. */
export function functionsUnder(
  snapshot: CatalogSnapshot,
  builtIn: FunctionRegistry,
): FunctionRegistry {
  return withExtensions(
    builtIn,
    createdExtensions(snapshot).map(({ extension }) => extension.name),
  );
}

/** Whether an extension has brought such a function into the schema. */
export function isExtensionFunction(
  environment: Environment,
  schemaName: string,
  functionName: string,
): boolean {
  // The aggregates of citext follow from its order, and are not among the extension's functions.
  const mayBeOfCitext = schemaName === citextSchema || ["min", "max"].includes(functionName);
  if (mayBeOfCitext && isSchemaOfCitext(environment, schemaName)) return true;
  return createdExtensions(environment.catalog.snapshot).some(
    ({ schema, extension }) =>
      schema.name === schemaName &&
      findExtension(extension.name)?.functions.some(({ name }) => name === functionName),
  );
}

export function bindCreateExtension(
  environment: Environment,
  node: CreateExtensionStmt,
): CreateExtensionStatement {
  const { extname: name = "", if_not_exists } = node;
  refuseInvalidName(name);
  const kind = "createExtension";
  if (name === plpgsql.name || findCreated(environment, name) !== undefined) {
    if (if_not_exists === true) return { kind, name, created: undefined };
    throw new SqlError("duplicate_object", `extension "${name}" already exists`);
  }
  const options = optionsOf(node);
  const extension = findExtension(name);
  if (extension === undefined) {
    throw new SqlError("feature_not_supported", `extension "${name}" is not available`, {
      hint: "The extension must first be installed on the system where PostgreSQL is running.",
    });
  }
  const version = options.get("new_version") ?? extension.version;
  if (version !== extension.version) {
    throw new SqlError(
      "invalid_parameter_value",
      `extension "${name}" has no installation script nor update path for version "${version}"`,
    );
  }
  const schema = creationSchema(environment, options.get("schema"), undefined);
  return { kind, name, created: { schema, version, comment: extension.comment } };
}

function refuseInvalidName(name: string): void {
  const detail = name.includes("--")
    ? 'Extension names must not contain "--".'
    : /^-|-$/.test(name)
      ? 'Extension names must not begin or end with "-".'
      : /[/\\]/.test(name)
        ? "Extension names must not contain directory separator characters."
        : undefined;
  if (detail === undefined) return;
  throw new SqlError("invalid_parameter_value", `invalid extension name: "${name}"`, { detail });
}

function optionsOf({ options = [] }: CreateExtensionStmt): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const option of options) {
    if (!("DefElem" in option)) throw notSupported("CREATE EXTENSION with this option");
    const { defname = "", arg } = option.DefElem;
    if (found.has(defname)) {
      throw new SqlError("syntax_error", "conflicting or redundant options");
    }
    const value =
      arg === undefined ? "" : "A_Const" in arg ? constantText(arg) : nameParts([arg])[0];
    found.set(defname, value ?? "");
  }
  return found;
}

export function findCreated({ catalog }: Environment, name: string): CreatedExtension | undefined {
  return createdExtensions(catalog.snapshot).find(({ extension }) => extension.name === name);
}

/** ALTER EXTENSION … SET SCHEMA. */
export function bindExtensionSchema(
  environment: Environment,
  { object, newschema = "" }: AlterObjectSchemaStmt,
): MoveExtensionStatement {
  const name = object === undefined ? "" : (nameParts([object])[0] ?? "");
  const extension = findCreated(environment, name);
  if (extension === undefined) {
    if (name !== plpgsql.name) {
      throw new SqlError("undefined_object", `extension "${name}" does not exist`);
    }
    throw new SqlError("feature_not_supported", `extension "${name}" does not support SET SCHEMA`);
  }
  const { name: schema } = schemaToMoveTo(environment, newschema, extension.schema.name);
  return { kind: "moveExtension", extension, schema };
}

export function bindDropExtension(
  environment: Environment,
  node: DropStmt,
): DropExtensionStatement {
  const notices: string[] = [];
  const extensions = (node.objects ?? []).flatMap((object) => {
    const name = nameParts([object])[0] ?? "";
    if (name === plpgsql.name) {
      throw new SqlError(
        "dependent_objects_still_exist",
        `cannot drop extension ${name} because it is required by the database system`,
      );
    }
    const created = findCreated(environment, name);
    if (created !== undefined) return [created];
    if (node.missing_ok !== true) {
      throw new SqlError("undefined_object", `extension "${name}" does not exist`);
    }
    notices.push(`extension "${name}" does not exist, skipping`);
    return [];
  });
  const cascade = node.behavior === "DROP_CASCADE";
  return { kind: "dropExtension", extensions, cascade, notices };
}

/** What COMMENT ON EXTENSION means. The comment of plpgsql stays as it is: dumps repeat it. */
export function commentedExtension(
  environment: Environment,
  name: string,
): CommentStatement["target"] {
  if (name === plpgsql.name) return { kind: "extension", created: undefined };
  const created = findCreated(environment, name);
  if (created !== undefined) return { kind: "extension", created };
  throw new SqlError("undefined_object", `extension "${name}" does not exist`);
}

/** ALTER EXTENSION … UPDATE. Each extension has one version. */
export function bindExtensionUpdate(
  environment: Environment,
  { extname: name = "", options = [] }: AlterExtensionStmt,
): IdleStatement {
  const isPlpgsql = name === plpgsql.name;
  const version = isPlpgsql ? plpgsql.version : findCreated(environment, name)?.extension.version;
  if (version === undefined) {
    throw new SqlError("undefined_object", `extension "${name}" does not exist`);
  }
  const [option] = options;
  const asked = option !== undefined && "DefElem" in option ? option.DefElem.arg : undefined;
  const [wanted = version] = asked === undefined ? [] : nameParts([asked]);
  if (wanted !== version) {
    throw new SqlError(
      "invalid_parameter_value",
      `extension "${name}" has no update path from version "${version}" to version "${wanted}"`,
    );
  }
  const notice = `version "${version}" of extension "${name}" is already installed`;
  return { kind: "idle", command: "ALTER EXTENSION", outsideBlocks: "nothing", notice };
}

/** Whether an extension has brought operators into the schema. */
export function hasOperators(environment: Environment, schemaName: string): boolean {
  if ([citextSchema, hstoreSchema, trigramSchema].includes(schemaName)) return true;
  return ["citext", "hstore", "pg_trgm"].some(
    (name) => findCreated(environment, name)?.schema.name === schemaName,
  );
}

function isSchemaOfCitext(environment: Environment, schemaName: string): boolean {
  return (
    schemaName === citextSchema || findCreated(environment, "citext")?.schema.name === schemaName
  );
}
