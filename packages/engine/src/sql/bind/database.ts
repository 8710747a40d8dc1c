import { SqlError, notSupported } from "#base/errors.ts";
import type { DatabaseDescriptor } from "#catalog/database.ts";
import type {
  AlterDatabaseSetStmt,
  AlterDatabaseStmt,
  CreatedbStmt,
  DefElem,
  DropdbStmt,
  Node,
  RenameStmt,
} from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { bindRole } from "./role.ts";
import { bindSet } from "./setting.ts";
import type {
  AlterDatabaseStatement,
  CreateDatabaseStatement,
  DatabaseOptions,
  DropDatabaseStatement,
  SetInDatabaseStatement,
} from "./database-statements.ts";

/** Names that stand for a database with nothing in it. */
const emptyTemplates: ReadonlySet<string> = new Set(["template0", "template1"]);

/** What all databases here have alike, so that nothing else can be asked for. */
const fixedOptions: Readonly<Record<string, readonly string[]>> = {
  encoding: ["utf8", "utf-8", "unicode", "6"],
  locale_provider: ["libc"],
  strategy: ["wal_log", "file_copy"],
  tablespace: ["pg_default"],
};

/** Accepted, and of no effect: texts are in the order of their characters in every database. */
const freeOptions: ReadonlySet<string> = new Set([
  "locale",
  "lc_collate",
  "lc_ctype",
  "collation_version",
  "oid",
]);

export function findDatabase(environment: Environment, name: string): DatabaseDescriptor {
  const found = environment.catalog.snapshot.databases.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new SqlError("invalid_catalog_name", `database "${name}" does not exist`);
}

export function bindCreateDatabase(
  environment: Environment,
  { dbname = "", options = [] }: CreatedbStmt,
): CreateDatabaseStatement {
  const elements = elementsByName(environment, options);
  const name = textOf(elements.get("template")) ?? "template1";
  const found = readOptions(environment, elements);
  const template = emptyTemplates.has(name) ? undefined : findTemplate(environment, name);
  refuseTakenName(environment, dbname);
  return { kind: "createDatabase", name: dbname, options: found, template };
}

export function bindDropDatabase(
  environment: Environment,
  { dbname = "", missing_ok, options = [] }: DropdbStmt,
): DropDatabaseStatement {
  const found = environment.catalog.snapshot.databases.find(({ name }) => name === dbname);
  if (found === undefined && missing_ok !== true) findDatabase(environment, dbname);
  const isForced = [...elementsByName(environment, options)].some(([name]) => name === "force");
  const notices = found === undefined ? [`database "${dbname}" does not exist, skipping`] : [];
  return { kind: "dropDatabase", database: found, isForced, notices };
}

export function bindRenameDatabase(
  environment: Environment,
  { subname = "", newname = "" }: RenameStmt,
): AlterDatabaseStatement {
  const database = findDatabase(environment, subname);
  refuseTakenName(environment, newname);
  return { kind: "alterDatabase", database, newName: newname, options: {} };
}

export function bindAlterDatabase(
  environment: Environment,
  { dbname = "", options = [] }: AlterDatabaseStmt,
): AlterDatabaseStatement {
  const elements = elementsByName(environment, options);
  const database = findDatabase(environment, dbname);
  const found = readOptions(environment, elements);
  return { kind: "alterDatabase", database, newName: undefined, options: found };
}

export function bindSetInDatabase(
  environment: Environment,
  { dbname = "", setstmt = {} }: AlterDatabaseSetStmt,
): SetInDatabaseStatement {
  const database = findDatabase(environment, dbname);
  const isFromCurrent = setstmt.kind === "VAR_SET_CURRENT";
  const bound = bindSet(environment, isFromCurrent ? { ...setstmt, kind: "VAR_RESET" } : setstmt);
  if (bound.kind === "setTransaction") throw notSupported("ALTER DATABASE SET TRANSACTION");
  const value = bound.kind === "set" ? bound.value : undefined;
  return { kind: "setInDatabase", database, name: bound.name, value, isFromCurrent };
}

function findTemplate(environment: Environment, name: string): DatabaseDescriptor {
  const found = environment.catalog.snapshot.databases.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new SqlError("invalid_catalog_name", `template database "${name}" does not exist`);
}

function refuseTakenName({ catalog }: Environment, name: string): void {
  const isTaken = catalog.snapshot.databases.some((one) => one.name === name);
  if (!isTaken && name !== "template0" && name !== "template1") return;
  throw new SqlError("duplicate_database", `database "${name}" already exists`);
}

function elementsByName(
  environment: Environment,
  options: readonly Node[],
): ReadonlyMap<string, DefElem> {
  const elements = new Map<string, DefElem>();
  for (const option of options) {
    if (!("DefElem" in option)) continue;
    const element = option.DefElem;
    const name = element.defname ?? "";
    if (elements.has(name)) {
      const position = environment.position(element.location);
      throw new SqlError("syntax_error", "conflicting or redundant options", { position });
    }
    elements.set(name, element);
  }
  return elements;
}

function readOptions(
  environment: Environment,
  elements: ReadonlyMap<string, DefElem>,
): DatabaseOptions {
  let options: DatabaseOptions = {};
  for (const [name, element] of elements) {
    const text = textOf(element);
    if (name === "owner") {
      if (text === undefined) continue;
      bindRole(environment, { rolename: text, roletype: "ROLESPEC_CSTRING" });
    } else if (name === "connection_limit") {
      const limit = Number(text ?? -1);
      if (!Number.isInteger(limit) || limit < -1) {
        throw new SqlError("invalid_parameter_value", `invalid connection limit: ${text ?? ""}`);
      }
      options = { ...options, connectionsMax: limit };
    } else if (name === "allow_connections") {
      options = { ...options, isOpen: text === undefined || booleanOf(name, text) };
    } else if (name === "is_template") {
      options = { ...options, isTemplate: text !== undefined && booleanOf(name, text) };
    } else if (Object.hasOwn(fixedOptions, name)) {
      const isAsHere = text === undefined || fixedOptions[name]?.includes(text.toLowerCase());
      if (isAsHere !== true) throw notSupported(`a database with ${name.toUpperCase()} ${text}`);
    } else if (name !== "template" && !freeOptions.has(name)) {
      const position = environment.position(element.location);
      throw new SqlError("syntax_error", `option "${name}" not recognized`, { position });
    }
  }
  return options;
}

function booleanOf(option: string, text: string): boolean {
  if (/^(true|on|1)$/i.test(text)) return true;
  if (/^(false|off|0)$/i.test(text)) return false;
  throw new SqlError("syntax_error", `${option} requires a Boolean value`);
}

/** Undefined: DEFAULT. */
function textOf(element: DefElem | undefined): string | undefined {
  const argument = element?.arg;
  if (argument === undefined) return undefined;
  if ("String" in argument) return argument.String.sval ?? "";
  if ("Integer" in argument) return String(argument.Integer.ival ?? 0);
  return "Boolean" in argument ? String(argument.Boolean.boolval ?? false) : undefined;
}
