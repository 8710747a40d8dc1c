import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { emptyCatalog, VirtualTables } from "#catalog/snapshot.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { extensions, withExtensions } from "#sql/types/extensions.ts";
import { boundIndex, type BoundIndex } from "./bound-indexes.ts";
import type { Environment } from "./environment.ts";
import { indexContext } from "./index-context.ts";
import { TableExpressions } from "./table-expressions.ts";
import { withoutText } from "./without-text.ts";

let environment: Environment | undefined;

/** Knows all functions and no tables: an index's expressions need no more. */
export function indexEnvironment(): Environment {
  environment ??= withoutText({
    snapshot: emptyCatalog(new VirtualTables([])),
    searchPath: [],
    functions: withExtensions(
      builtinFunctionRegistry(),
      extensions.map(({ name }) => name),
    ),
    evalContext: indexContext,
    tableExpressions: new TableExpressions(),
  });
  return environment;
}

/** Knows the types of this catalog as well, for expressions that read the fields of rows. */
export function environmentWithTypes(snapshot: CatalogSnapshot): Environment {
  return withoutText({ ...indexEnvironment().catalog, snapshot });
}

/** The expressions of an index, where there is no statement to bind them for. */
export function expressionsOf(table: TableDescriptor, index: IndexDescriptor): BoundIndex {
  return boundIndex(indexEnvironment, table, index);
}
