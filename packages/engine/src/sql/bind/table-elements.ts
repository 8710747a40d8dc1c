import type {
  ColumnDescriptor,
  ForeignKeyDescriptor,
  IndexDescriptor,
} from "#catalog/descriptor.ts";
import type { Expression, TypeRef } from "./expression.ts";
import type { SequenceRules } from "./sequence-options.ts";

/* The columns and constraints that CREATE TABLE and ALTER TABLE define. */

export interface ColumnDefinition {
  readonly name: string;
  readonly type: TypeRef;
  readonly notNull: boolean;
  /** As ColumnDescriptor.defaultSql. */
  readonly defaultSql: string | undefined;
  /** The default bound, without column references; for filling rows at ADD COLUMN. */
  readonly defaultValue: Expression | undefined;
  /** serial or GENERATED AS IDENTITY: the column gets a sequence, whose numbers are its default. */
  readonly numbering?: ColumnNumbering | undefined;
  readonly generated?: GeneratedDefinition | undefined;
  /** Copied by LIKE. */
  readonly comment?: string | undefined;
}

/** GENERATED ALWAYS AS (…) STORED. */
export interface GeneratedDefinition {
  /** As StoredExpression. */
  readonly sql: string;
  /** The names of those that it reads. */
  readonly columns: readonly string[];
}

export interface ColumnNumbering {
  readonly sequenceName: string;
  readonly rules: SequenceRules;
  /** Undefined for serial. */
  readonly identity: ColumnDescriptor["identity"];
}

/** What a UNIQUE constraint may say besides its columns. */
export interface UniqueOptions {
  /** As IndexDescriptor.deferrable. */
  readonly deferrable?: IndexDescriptor["deferrable"];
  readonly nullsNotDistinct?: boolean | undefined;
  /** INCLUDE. */
  readonly included?: readonly string[] | undefined;
}

/** A PRIMARY KEY or UNIQUE constraint; the name is always decided. */
export interface KeyDefinition extends UniqueOptions {
  readonly name: string;
  readonly columns: readonly string[];
  /** As IndexDescriptor.hashBuckets. */
  readonly hashBuckets?: number | undefined;
  /** USING INDEX: the key takes this index's place, and its oid. */
  readonly replacesOid?: number | undefined;
}

export interface CheckDefinition {
  readonly name: string;
  /** As CheckDescriptor.conditionSql. */
  readonly conditionSql: string;
  readonly columns: readonly string[];
  /** As CheckDescriptor.validated. */
  readonly validated?: false | undefined;
}

/** A FOREIGN KEY constraint; the name is always decided. See ForeignKeyDescriptor. */
export interface ForeignKeyDefinition extends Pick<
  ForeignKeyDescriptor,
  "name" | "match" | "onUpdate" | "onDelete" | "deferrable" | "initiallyDeferred" | "validated"
> {
  readonly columns: readonly string[];
  /** Undefined: the table that the statement makes. */
  readonly parentId: number | undefined;
  readonly parentColumns: readonly string[];
  readonly deleteSetColumns: readonly string[] | undefined;
}
