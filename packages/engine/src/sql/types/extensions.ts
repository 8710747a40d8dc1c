import { citextExtension } from "./extension-citext.ts";
import { hstoreExtension } from "./extension-hstore.ts";
import { pgTrgm } from "./extension-pg-trgm.ts";
import { pgcrypto } from "./extension-pgcrypto.ts";
import { uuidOssp } from "./extension-uuid-ossp.ts";
import type { ScalarFunction, SqlFunction } from "./function.ts";
import { buildFunctionRegistry, type FunctionRegistry } from "./registry.ts";

/** What CREATE EXTENSION can bring. */
export interface Extension {
  readonly name: string;
  readonly version: string;
  /** What `\dx` says of it. */
  readonly comment: string;
  readonly functions: readonly SqlFunction[];
  /** Besides those that the definitions of its types bring. */
  readonly operators?: readonly ScalarFunction[];
}

/** The language of functions is always there, though nothing can be written in it. */
export const plpgsql: Extension = {
  name: "plpgsql",
  version: "1.0",
  comment: "PL/pgSQL procedural language",
  functions: [],
};

export const extensions: readonly Extension[] = [
  citextExtension,
  pgcrypto,
  plpgsql,
  uuidOssp,
  pgTrgm,
  hstoreExtension,
];

const functionsOfExtensions: ReadonlySet<SqlFunction> = new Set(
  extensions.flatMap(({ functions, operators = [] }) => [...functions, ...operators]),
);

/** The function or operator is there while its extension is. */
export function isOfExtension(fn: SqlFunction): boolean {
  return functionsOfExtensions.has(fn);
}

export function findExtension(name: string): Extension | undefined {
  return extensions.find((extension) => extension.name === name);
}

const registries = new WeakMap<FunctionRegistry, Map<string, FunctionRegistry>>();

/** The registry with the functions and operators of these extensions. */
export function withExtensions(
  registry: FunctionRegistry,
  names: readonly string[],
): FunctionRegistry {
  if (names.length === 0) return registry;
  const known = registries.get(registry) ?? new Map<string, FunctionRegistry>();
  registries.set(registry, known);
  const key = names.toSorted().join(" ");
  let found = known.get(key);
  if (found !== undefined) return found;
  const added = extensions.filter(({ name }) => names.includes(name));
  found = buildFunctionRegistry(
    [[...registry.all()], ...added.map(({ functions }) => functions)],
    [[...registry.allOperators()], ...added.map(({ operators = [] }) => operators)],
  );
  known.set(key, found);
  return found;
}
