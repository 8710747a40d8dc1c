import type { SqlError } from "#base/errors.ts";
import type {
  CheckDescriptor,
  ColumnConversion,
  IndexDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { Expression, TypeRef } from "./expression.ts";
import type { SequenceRules } from "./sequence-options.ts";
import type { SkippedObjects } from "./statement.ts";
import type {
  CheckDefinition,
  ColumnDefinition,
  ColumnNumbering,
  ForeignKeyDefinition,
  KeyDefinition,
} from "./table-elements.ts";

export interface AlterTableStatement extends SkippedObjects {
  readonly kind: "alterTable";
  /** Undefined: IF EXISTS on a table that is not there. */
  readonly table: TableDescriptor | undefined;
  readonly actions: readonly AlterTableAction[];
  /** To be run next, in the same transaction: what names the sequences that these actions make. */
  readonly rest?: ParsedStatement | undefined;
  /** Absent: ALTER TABLE. */
  readonly command?: "ALTER INDEX" | "ALTER MATERIALIZED VIEW";
}

/** In the order they happen; each has been checked against the table that those before it leave. */
export type AlterTableAction =
  | {
      readonly kind: "addColumn";
      readonly column: ColumnDefinition;
      readonly unique: KeyDefinition | undefined;
      readonly primaryKey: KeyDefinition | undefined;
      readonly checks: readonly CheckDefinition[];
      readonly foreignKeys: readonly ForeignKeyDefinition[];
    }
  | { readonly kind: "dropColumn"; readonly columnId: number; readonly cascade: boolean }
  | { readonly kind: "renameColumn"; readonly columnId: number; readonly name: string }
  | { readonly kind: "renameTable"; readonly name: string }
  | { readonly kind: "renameIndex"; readonly indexId: number; readonly name: string }
  | { readonly kind: "renameConstraint"; readonly from: string; readonly to: string }
  | { readonly kind: "setDefault"; readonly columnId: number; readonly defaultSql: string }
  | { readonly kind: "dropDefault"; readonly columnId: number }
  | {
      readonly kind: "alterType";
      readonly columnId: number;
      readonly type: TypeRef;
      /** Over the table's public columns as they were; undefined: what is stored stays as it is. */
      readonly value: Expression | undefined;
      /** The same for a job and for writers meanwhile; undefined: only the statement can compute it. */
      readonly conversion: ColumnConversion | undefined;
      /** All of the table's. */
      readonly checks: readonly CheckDescriptor[];
      readonly secondaryIndexes: readonly IndexDescriptor[];
      /** A check or an index cannot have the new type. PostgreSQL looks at views first, which the binder does not know. */
      readonly refusal?: SqlError;
      /** Of an identity column. */
      readonly sequenceRules: SequenceRules | undefined;
    }
  | {
      readonly kind: "addIdentity";
      readonly columnId: number;
      readonly numbering: ColumnNumbering;
    }
  | {
      readonly kind: "setIdentity";
      readonly columnId: number;
      readonly identity: "always" | "byDefault";
      readonly rules: SequenceRules;
      readonly restart: bigint | undefined;
    }
  | { readonly kind: "dropIdentity"; readonly columnId: number }
  /** The column keeps its values, and takes others from now on. */
  | { readonly kind: "dropExpression"; readonly columnId: number }
  | { readonly kind: "setNotNull"; readonly columnId: number }
  | { readonly kind: "dropNotNull"; readonly columnId: number }
  | { readonly kind: "addUnique"; readonly key: KeyDefinition }
  /** A unique index becomes a constraint of this name. */
  | { readonly kind: "adoptIndex"; readonly indexOid: number; readonly name: string }
  | { readonly kind: "addPrimaryKey"; readonly key: KeyDefinition }
  /** The same primary key in so many buckets; undefined: in one order. */
  | { readonly kind: "distributeKey"; readonly hashBuckets: number | undefined }
  | {
      readonly kind: "addCheck";
      readonly check: CheckDefinition;
      /** Over the table's public columns; existing rows must satisfy it. */
      readonly condition: Expression;
    }
  | { readonly kind: "validateCheck"; readonly name: string }
  | { readonly kind: "addForeignKey"; readonly foreignKey: ForeignKeyDefinition }
  /** NOT VALID no longer: the rows from before the constraint are looked at. */
  | { readonly kind: "validateForeignKey"; readonly name: string }
  | {
      readonly kind: "deferForeignKey";
      readonly name: string;
      readonly deferrable: boolean;
      readonly initiallyDeferred: boolean;
    }
  | { readonly kind: "dropConstraint"; readonly name: string; readonly cascade: boolean }
  | { readonly kind: "setSchema"; readonly schema: string }
  | { readonly kind: "checkForeignKeys"; readonly enabled: boolean }
  | { readonly kind: "setOwner"; readonly owner: string }
  | { readonly kind: "setLogged"; readonly isLogged: boolean };
