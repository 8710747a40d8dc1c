import { isSqlError } from "#base/errors.ts";
import type { ColumnDef, Node } from "#sql/parse/ast.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import { bindColumnDefinition, type BoundColumn } from "./table-definition.ts";

/**
 * The defaults of a new table that name a relation which is not there. It may be one that the statement itself makes: the
 * sequence of a serial column, or the table. These get their oids when it runs, so such defaults are set after that.
 */
export class LateDefaults {
  readonly #environment: Environment;
  readonly #names: ConstraintNames;
  readonly #commands: Node[] = [];

  constructor(environment: Environment, names: ConstraintNames) {
    this.#environment = environment;
    this.#names = names;
  }

  /** The column, without its default if that has to wait. */
  bindColumn(column: ColumnDef): BoundColumn {
    try {
      return bindColumnDefinition(this.#environment, column, this.#names);
    } catch (error) {
      const { colname: name = "", constraints = [] } = column;
      const def = constraints.map(defaultOf).findLast((one) => one !== undefined);
      if (def === undefined || !isSqlError(error) || error.condition !== "undefined_table") {
        throw error;
      }
      this.#commands.push({ AlterTableCmd: { subtype: "AT_ColumnDefault", name, def } });
      const others = constraints.filter((one) => defaultOf(one) === undefined);
      return this.bindColumn({ ...column, constraints: others });
    }
  }

  /** The ALTER TABLE that sets them; undefined when none has to wait. */
  get statement(): Node | undefined {
    if (this.#commands.length === 0) return undefined;
    const relation = { schemaname: this.#names.schema, relname: this.#names.table };
    return { AlterTableStmt: { relation, objtype: "OBJECT_TABLE", cmds: this.#commands } };
  }
}

function defaultOf(node: Node): Node | undefined {
  const isDefault = "Constraint" in node && node.Constraint.contype === "CONSTR_DEFAULT";
  return isDefault ? node.Constraint.raw_expr : undefined;
}
