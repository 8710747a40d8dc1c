import { isSqlError, notSupported } from "#base/errors.ts";
import type { AlterTableCmd, ColumnDef, Constraint, Node } from "#sql/parse/ast.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import {
  bindCheck,
  bindColumnDefinition,
  type BoundColumn,
  type NamedColumn,
} from "./table-definition.ts";
import type { CheckDefinition } from "./table-elements.ts";

/**
 * The parts of CREATE TABLE or ALTER TABLE that name a relation which is not there. It may be one that the statement itself
 * makes: the sequence of a serial column, or the table. These get their oids when it runs, so such parts follow as an ALTER
 * TABLE in the same transaction, which also reports the names that are still missing.
 */
export class LateCommands {
  readonly #environment: Environment;
  readonly #names: ConstraintNames;
  readonly #commands: AlterTableCmd[] = [];
  #hasCheck = false;

  constructor(environment: Environment, names: ConstraintNames) {
    this.#environment = environment;
    this.#names = names;
  }

  /** A column of a new table, without its default if that has to wait. */
  bindColumn(column: ColumnDef): BoundColumn {
    try {
      return bindColumnDefinition(this.#environment, column, this.#names);
    } catch (error) {
      const { colname: name = "", constraints = [] } = column;
      const def = constraints.map(defaultOf).findLast((one) => one !== undefined);
      if (def === undefined || !isMissingRelation(error)) throw error;
      this.#commands.push({ subtype: "AT_ColumnDefault", name, def });
      const others = constraints.filter((one) => defaultOf(one) === undefined);
      return this.bindColumn({ ...column, constraints: others });
    }
  }

  /** Those that need not wait. All behind one that does wait with it, since made-up names are numbered in their order. */
  bindChecks(
    checks: readonly Constraint[],
    columns: readonly NamedColumn[],
  ): readonly CheckDefinition[] {
    return checks.flatMap((check) => {
      try {
        if (!this.#hasCheck) return bindCheck(this.#environment, check, columns, this.#names).check;
      } catch (error) {
        if (!isMissingRelation(error)) throw error;
      }
      this.#hasCheck = true;
      // NOT VALID means nothing for a table or a column that is new.
      const def = { Constraint: { ...check, skip_validation: false } };
      this.#commands.push({ subtype: "AT_AddConstraint", def });
      return [];
    });
  }

  /** Commands of an ALTER TABLE, of which the first has named a missing relation. */
  postpone(commands: readonly AlterTableCmd[]): void {
    // The rows that are there have all got their numbers by then, so each would get the last one.
    const readsLast = ({ subtype, def }: AlterTableCmd): boolean =>
      subtype === "AT_AddColumn" &&
      def !== undefined &&
      "ColumnDef" in def &&
      JSON.stringify(def.ColumnDef.constraints?.map(defaultOf) ?? []).includes('"currval"');
    if (commands.some(readsLast)) {
      throw notSupported("currval in the default of a column that is added with its sequence");
    }
    this.#commands.push(...commands);
  }

  /** The ALTER TABLE that follows `statement`; undefined when nothing has to wait. */
  after(statement: ParsedStatement): ParsedStatement | undefined {
    if (this.#commands.length === 0) return undefined;
    const relation = { schemaname: this.#names.schema, relname: this.#names.table };
    const cmds = this.#commands.map((command) => ({ AlterTableCmd: command }));
    return { ...statement, node: { AlterTableStmt: { relation, objtype: "OBJECT_TABLE", cmds } } };
  }
}

export function isMissingRelation(error: unknown): boolean {
  return isSqlError(error) && error.condition === "undefined_table";
}

function defaultOf(node: Node): Node | undefined {
  const isDefault = "Constraint" in node && node.Constraint.contype === "CONSTR_DEFAULT";
  return isDefault ? node.Constraint.raw_expr : undefined;
}
