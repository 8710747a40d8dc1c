import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Node } from "#sql/parse/ast.ts";
import { nameParts, type Environment } from "./environment.ts";
import { asTable, lookupRelation, withoutPosition } from "./lookup-relation.ts";
import type { AnalyzedTable, MaintainStatement } from "./statement.ts";

type VacuumStmt = Extract<Node, { readonly VacuumStmt: unknown }>["VacuumStmt"];

/** VACUUM and ANALYZE. `has` says whether an option is on. */
export function bindVacuum(
  environment: Environment,
  { rels, is_vacuumcmd: isVacuum = false }: VacuumStmt,
  has: (option: string) => boolean,
): MaintainStatement {
  const analyzes = !isVacuum || has("analyze");
  const skippedViews: string[] = [];
  const named: AnalyzedTable[] = [];
  for (const relation of rels ?? []) {
    const { relation: name, va_cols } = "VacuumRelation" in relation ? relation.VacuumRelation : {};
    if (name === undefined) continue;
    if (va_cols !== undefined && !analyzes) {
      throw new SqlError(
        "feature_not_supported",
        "ANALYZE option must be specified when a column list is provided",
      );
    }
    const found = lookupRelation(environment, withoutPosition(name));
    if (found.kind === "view") skippedViews.push(found.view.name);
    else if (found.kind !== "virtual") {
      const table = asTable(environment, name, found);
      named.push({ table, columns: va_cols && columnsOf(table, nameParts(va_cols)) });
    } else if (found.table.isView) skippedViews.push(found.table.name);
  }
  return {
    kind: "maintain",
    command: isVacuum ? "VACUUM" : "ANALYZE",
    needsNoBlock: isVacuum,
    skippedViews,
    analyzed: !analyzes ? undefined : rels === undefined ? allTables(environment) : named,
    isVerbose: has("verbose"),
  };
}

function allTables({ catalog }: Environment): readonly AnalyzedTable[] {
  return catalog.snapshot.tables.map((table) => ({ table, columns: undefined }));
}

function columnsOf(table: TableDescriptor, names: readonly string[]): readonly ColumnDescriptor[] {
  return names.map((name, at) => {
    const column = table.columns.find((one) => one.name === name && !one.hidden);
    const described = `column "${name}" of relation "${table.name}"`;
    if (column === undefined) throw new SqlError("undefined_column", `${described} does not exist`);
    if (names.indexOf(name) < at) {
      throw new SqlError("duplicate_column", `${described} appears more than once`);
    }
    return column;
  });
}
