import type { AlterCompositeStatement, CreateCompositeStatement } from "./composite-statements.ts";
import type {
  ColumnDescriptor,
  IndexDescriptor,
  MaterializedQuery,
  SchemaDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import type { DatabaseDescriptor } from "#catalog/database.ts";
import type { CreatedExtension } from "#catalog/extension.ts";
import type { SequenceDescriptor, SequenceOwner } from "#catalog/sequence.ts";
import type { EnumValueDescriptor, TypeDescriptor, TypeHead } from "#catalog/user-type.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { Node } from "#sql/parse/ast.ts";
import type { JobStatement } from "#sql/parse/job-statement.ts";
import type { KnobStatement } from "#sql/parse/knob-statement.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { CursorKey } from "./cursor-keys.ts";
import type { Expression } from "./expression.ts";
import type { CopyFormat } from "./copy-format.ts";
import type { AlterTableStatement } from "./alter-table-statement.ts";
import type {
  AlterDatabaseStatement,
  CreateDatabaseStatement,
  DropDatabaseStatement,
  SetInDatabaseStatement,
} from "./database-statements.ts";
import type { AlterDomainStatement, CreateDomainStatement } from "./domain-statements.ts";
import type { ReindexStatement } from "./reindex.ts";
import type { SequenceRules } from "./sequence-options.ts";
import type {
  CreateTableAsExecuteStatement,
  DeallocateStatement,
  DiscardStatement,
  ExecuteStatement,
  PrepareStatement,
  ResetStatement,
  SavepointStatement,
  SetStatement,
  SetTransactionStatement,
  ShowStatement,
  TransactionStatement,
} from "./session-statements.ts";
import type { ViewStatement } from "./views/view-statement.ts";
import type { InsertPlan, OutputColumn, QueryPlan } from "./query-plan.ts";
import type {
  CheckDefinition,
  ColumnDefinition,
  ForeignKeyDefinition,
  KeyDefinition,
} from "./table-elements.ts";
import type { DoStatement } from "./do-block.ts";

/**
 * A statement with all names and types decided.
 *
 * - Queries may be kept and run again while the catalog version and the session settings that
 *   `isReusable` speaks of hold still.
 * - Other statements are bound anew each time they run: they name things as they stand now.
 */
export interface BoundStatement {
  readonly statement: Statement;
  /** Types of $1, $2 …; inferred where the client gave none. */
  readonly parameterTypeOids: readonly number[];
  /** The row shape; undefined when the statement returns no rows. */
  readonly columns: readonly OutputColumn[] | undefined;
  /** Descriptors the binding rests on, each once. */
  readonly tables: readonly TableDescriptor[];
  /** Names become oids in it, or oids names: what it gives depends on the catalog, whatever it reads. */
  readonly readsNames: boolean;
  /** False when a literal was read whose meaning changes with time ('now'::timestamptz). */
  readonly isReusable: boolean;
  /** It uses what earlier releases could evaluate neither in a stored expression nor in the task of a scan. */
  readonly versionNeed?: { readonly version: number; readonly what: string } | undefined;
  /** For the client of a schema change. */
  readonly warnings?: ReadonlySet<string> | undefined;
}

export type Statement =
  | QueryStatement
  | ExplainStatement
  | ExplainExecuteStatement
  | CreateTableStatement
  | CreateTableAsStatement
  | DropTableStatement
  | DropAbsentStatement
  | AlterTableStatement
  | ViewStatement
  | CreateSequenceStatement
  | AlterSequenceStatement
  | DropSequenceStatement
  | CreateTypeStatement
  | CreateCompositeStatement
  | AlterCompositeStatement
  | CreateDomainStatement
  | AlterDomainStatement
  | AlterTypeStatement
  | DropTypeStatement
  | CreateExtensionStatement
  | DropExtensionStatement
  | MoveExtensionStatement
  | IdleStatement
  | LockTableStatement
  | ListenStatement
  | NotifyStatement
  | CreateDatabaseStatement
  | DropDatabaseStatement
  | AlterDatabaseStatement
  | SetInDatabaseStatement
  | CreateSchemaStatement
  | RenameSchemaStatement
  | DropSchemaStatement
  | CreateIndexStatement
  | DropIndexStatement
  | TruncateStatement
  | CommentStatement
  | TransactionStatement
  | SavepointStatement
  | SetTransactionStatement
  | SetConstraintsStatement
  | PrepareStatement
  | ExecuteStatement
  | CreateTableAsExecuteStatement
  | DeallocateStatement
  | SetStatement
  | ResetStatement
  | ShowStatement
  | DiscardStatement
  | MaintainStatement
  | ReindexStatement
  | DeclareCursorStatement
  | FetchStatement
  | CloseCursorStatement
  | CopyFromStatement
  | CopyToStatement
  | SplitAtStatement
  | ConfigureZoneStatement
  | ShowZoneStatement
  | ShowRangesStatement
  | KnobStatement
  | DoStatement
  | JobStatement;

export interface QueryStatement {
  readonly kind: "query";
  /** The first word of the command tag. VALUES counts as SELECT. */
  readonly command: "SELECT" | "INSERT" | "UPDATE" | "DELETE";
  readonly plan: QueryPlan;
  /** No data-modifying node anywhere. */
  readonly isReadOnly: boolean;
  /** The first row lock that is asked for anywhere in it, as `FOR UPDATE`. */
  readonly lockingPhrase: string | undefined;
}

export interface ExplainStatement {
  readonly kind: "explain";
  readonly query: QueryStatement | CreateTableAsStatement;
  readonly options: ExplainOptions;
}

/** Bound anew, with the prepared statement's query in its place, when it runs. */
export interface ExplainExecuteStatement {
  readonly kind: "explainExecute";
  readonly execute: ExecuteStatement;
  readonly options: ExplainOptions;
  withQuery(query: Node): Node;
}

export interface ExplainOptions {
  readonly analyze: boolean;
  readonly verbose: boolean;
  readonly costs: boolean;
  readonly timing: boolean;
  readonly summary: boolean;
  readonly format: "text" | "json" | "xml" | "yaml";
}

export interface CreateTableStatement {
  readonly kind: "createTable";
  /** The schema is decided and exists. */
  readonly schema: string;
  readonly name: string;
  readonly ifNotExists: boolean;
  /** The name is taken already: a notice, nothing to do. Only with ifNotExists; otherwise 42P07 was raised. */
  readonly alreadyExists: boolean;
  readonly columns: readonly ColumnDefinition[];
  readonly primaryKey: KeyDefinition | undefined;
  readonly uniques: readonly KeyDefinition[];
  readonly checks: readonly CheckDefinition[];
  readonly foreignKeys: readonly ForeignKeyDefinition[];
  /** Those of LIKE … INCLUDING INDEXES that are no constraints. */
  readonly indexes: readonly NewIndexDefinition[];
  /** To be run next: it adds the defaults and checks that name the table or its sequences. */
  readonly rest?: ParsedStatement | undefined;
  readonly onCommit: TableDescriptor["onCommit"];
  readonly isUnlogged?: boolean;
}

/** CREATE TABLE … AS and SELECT INTO. The plan's columns are the table's. */
export interface CreateTableAsStatement {
  readonly kind: "createTableAs";
  readonly schema: string;
  readonly name: string;
  readonly ifNotExists: boolean;
  readonly alreadyExists: boolean;
  readonly columns: readonly ColumnDefinition[];
  readonly onCommit: TableDescriptor["onCommit"];
  readonly isUnlogged?: boolean;
  readonly plan: QueryPlan;
  readonly withData: boolean;
  /** The query changes or locks rows of other tables. */
  readonly holdsRows?: boolean;
  /** Of a materialized view. */
  readonly materialized?: MaterializedQuery;
}

/** Notices of things that IF EXISTS let pass, in the words of PostgreSQL. */
export interface SkippedObjects {
  readonly notices: readonly string[];
}

export interface DropTableStatement extends SkippedObjects {
  readonly kind: "dropTable";
  readonly tables: readonly TableDescriptor[];
  readonly cascade: boolean;
}

/** DROP … IF EXISTS of kinds of objects that HoloFusion has none of: nothing but notices. */
export interface DropAbsentStatement extends SkippedObjects {
  readonly kind: "dropAbsent";
  /** As in the command tag. */
  readonly command: string;
}

/** What it would act on is never there, or is so already: the command tag is all. */
export interface IdleStatement {
  readonly kind: "idle";
  readonly command: string;
  /** What happens outside a transaction block. */
  readonly outsideBlocks: "nothing" | "warning" | "error";
  /** Tells the client why there was nothing to do. */
  readonly notice?: string;
}

/** What PostgreSQL's modes come to here. The first is EXCLUSIVE and its neighbours. */
export type TableLockMode = "exclusive" | "share" | "shareUpdateExclusive";

/** LOCK TABLE in a mode that keeps others from writing. */
export interface LockTableStatement {
  readonly kind: "lockTable";
  readonly tables: readonly TableDescriptor[];
  /** False: NOWAIT. */
  readonly mayWait: boolean;
  readonly mode: TableLockMode;
}

export interface ListenStatement {
  readonly kind: "listen" | "unlisten";
  /** Undefined for UNLISTEN *. */
  readonly channel: string | undefined;
}

export interface NotifyStatement {
  readonly kind: "notify";
  readonly channel: string;
  readonly payload: string;
}

export interface CreateSequenceStatement {
  readonly kind: "createSequence";
  /** The first number, if it is not that of START. */
  readonly restart: bigint | undefined;
  readonly schema: string;
  readonly name: string;
  readonly alreadyExists: boolean;
  readonly rules: SequenceRules;
  readonly ownedBy: SequenceOwner | undefined;
}

export interface AlterSequenceStatement extends SkippedObjects {
  readonly kind: "alterSequence";
  /** Undefined: IF EXISTS on a sequence that is not there. */
  readonly sequence: SequenceDescriptor | undefined;
  readonly change: Partial<SequenceDescriptor>;
  /** The number that comes next. */
  readonly restart?: bigint | undefined;
}

export interface DropSequenceStatement extends SkippedObjects {
  readonly kind: "dropSequence";
  readonly sequences: readonly SequenceDescriptor[];
  readonly cascade: boolean;
}

/** CREATE TYPE … AS ENUM. The schema exists. */
export interface CreateTypeStatement {
  readonly kind: "createType";
  readonly schema: string;
  readonly name: string;
  readonly labels: readonly string[];
}

export interface AlterTypeStatement {
  readonly kind: "alterType";
  /** Absent: ALTER TYPE. */
  readonly command?: "ALTER DOMAIN" | undefined;
  readonly type: TypeDescriptor;
  readonly change: Partial<Omit<TypeHead, "id">>;
  /** Those of an enum, with another label. */
  readonly values?: readonly EnumValueDescriptor[];
  /** To be put before the value that is at this place now. */
  readonly newValue?: Pick<EnumValueDescriptor, "label" | "rank"> & { readonly at: number };
  /** ADD VALUE IF NOT EXISTS found it. */
  readonly presentLabel?: string;
}

export interface DropTypeStatement extends SkippedObjects {
  readonly kind: "dropType";
  readonly command: "DROP TYPE" | "DROP DOMAIN";
  readonly types: readonly TypeDescriptor[];
  readonly cascade: boolean;
}

export interface CreateExtensionStatement {
  readonly kind: "createExtension";
  readonly name: string;
  /** Undefined: it is there, and IF NOT EXISTS was said. */
  readonly created:
    | { readonly schema: string; readonly version: string; readonly comment: string }
    | undefined;
}

/** ALTER EXTENSION … SET SCHEMA. */
export interface MoveExtensionStatement {
  readonly kind: "moveExtension";
  readonly extension: CreatedExtension;
  readonly schema: string;
}

export interface DropExtensionStatement extends SkippedObjects {
  readonly kind: "dropExtension";
  readonly extensions: readonly CreatedExtension[];
  readonly cascade: boolean;
}

export interface CreateSchemaStatement {
  readonly kind: "createSchema";
  readonly name: string;
  readonly ifNotExists: boolean;
  readonly alreadyExists: boolean;
  /** What is made in it at once. */
  readonly elements: readonly ParsedStatement[];
}

export interface RenameSchemaStatement {
  readonly kind: "renameSchema";
  readonly schema: SchemaDescriptor;
  readonly name: string;
}

export interface DropSchemaStatement extends SkippedObjects {
  readonly kind: "dropSchema";
  readonly names: readonly string[];
  readonly cascade: boolean;
}

/** What an index is like, apart from its name and numbers. */
export type IndexDefinition = Omit<
  IndexDescriptor,
  "id" | "oid" | "constraintOid" | "name" | "isConstraint" | "isPrimary"
>;

/** An index of a table that is being made. */
export interface NewIndexDefinition {
  readonly name: string;
  readonly definition: IndexDefinition;
}

export interface CreateIndexStatement {
  readonly kind: "createIndex";
  readonly table: TableDescriptor;
  readonly name: string;
  readonly definition: IndexDefinition;
  readonly ifNotExists: boolean;
  readonly alreadyExists: boolean;
  readonly isConcurrent: boolean;
}

export interface DropIndexStatement extends SkippedObjects {
  readonly kind: "dropIndex";
  readonly isConcurrent: boolean;
  readonly indexes: readonly { readonly table: TableDescriptor; readonly index: IndexDescriptor }[];
  readonly cascade: boolean;
}

export interface TruncateStatement {
  readonly kind: "truncate";
  readonly tables: readonly TableDescriptor[];
  readonly cascade: boolean;
  /** RESTART IDENTITY: the sequences of their columns begin anew. */
  readonly restartsSequences: boolean;
}

/** SET CONSTRAINTS: when the foreign keys are checked, until the end of the transaction. */
export interface SetConstraintsStatement {
  readonly kind: "setConstraints";
  /** Oids; undefined: ALL. */
  readonly constraints: readonly number[] | undefined;
  readonly deferred: boolean;
}

export interface CommentStatement {
  readonly kind: "comment";
  readonly target:
    | { readonly kind: "table"; readonly table: TableDescriptor }
    | { readonly kind: "column"; readonly table: TableDescriptor; readonly columnId: number }
    /** An index or a constraint. */
    | { readonly kind: "part"; readonly table: TableDescriptor; readonly oid: number }
    | { readonly kind: "database"; readonly database: DatabaseDescriptor }
    | { readonly kind: "schema"; readonly name: string }
    /** With the comments that its columns are to have. */
    | { readonly kind: "view"; readonly view: ViewDescriptor }
    /** Undefined: one whose comment never changes. */
    | { readonly kind: "extension"; readonly created: CreatedExtension | undefined }
    | { readonly kind: "sequence"; readonly sequence: SequenceDescriptor }
    | { readonly kind: "type"; readonly type: TypeDescriptor };
  /** Undefined removes the comment. */
  readonly text: string | undefined;
}

/** ALTER TABLE or INDEX … SPLIT AT: a range is to begin at each of these places of the index. */
export interface SplitAtStatement {
  readonly kind: "splitAt";
  readonly subject: "TABLE" | "INDEX";
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
  /** Values for its leading columns, as the columns hold them. */
  readonly rows: readonly (readonly Expression[])[];
}

/** SHOW RANGES, or SHOW RANGE … FOR ROW when there is a row. */
export interface ShowRangesStatement {
  readonly kind: "showRanges";
  /** Undefined: of the whole keyspace. */
  readonly of:
    | { readonly table: TableDescriptor; readonly index: IndexDescriptor | undefined }
    | undefined;
  readonly row: readonly Expression[] | undefined;
}

/** ALTER TABLE … CONFIGURE ZONE: how the table's ranges are kept. */
export interface ConfigureZoneStatement {
  readonly kind: "configureZone";
  readonly table: TableDescriptor;
  /** Empty: as the rest of the cluster. */
  readonly zone: string;
}

export interface ShowZoneStatement {
  readonly kind: "showZone";
  readonly table: TableDescriptor;
}

export interface AnalyzedTable {
  readonly table: TableDescriptor;
  /** Undefined: all. */
  readonly columns: readonly ColumnDescriptor[] | undefined;
}

/** ANALYZE collects statistics. What VACUUM asks for happens by itself here. */
export interface MaintainStatement {
  readonly kind: "maintain";
  readonly command: "VACUUM" | "ANALYZE";
  readonly isVerbose: boolean;
  /** Named, although they have no rows of their own. */
  readonly skippedViews?: readonly string[];
  /** Absent: it collects no statistics. */
  readonly analyzed?: readonly AnalyzedTable[] | undefined;
  /** It is refused in a transaction block. */
  readonly needsNoBlock: boolean;
}

export interface DeclareCursorStatement {
  readonly kind: "declareCursor";
  readonly name: string;
  readonly query: QueryStatement;
  /** The last columns of the query, which the client does not get. */
  readonly keys: readonly CursorKey[];
  readonly withHold: boolean;
  readonly isBinary: boolean;
  /** Whether it can go back: always, never, or as long as not too many rows have passed. */
  readonly goesBack: "always" | "never" | "shortly";
}

export interface FetchStatement {
  readonly kind: "fetch";
  readonly name: string;
  readonly direction: "forward" | "backward" | "absolute" | "relative";
  /** Rows to go, or the row to go to; Infinity: all. */
  readonly count: number;
  /** MOVE: skip rather than return. */
  readonly isMove: boolean;
}

export interface CloseCursorStatement {
  readonly kind: "closeCursor";
  /** Undefined: all. */
  readonly name: string | undefined;
}

export interface CopyFromStatement {
  readonly kind: "copyFrom";
  /** The insert that the client's rows go into; its own source has none. */
  readonly plan: InsertPlan;
  /** What the fields of a line are, in order. */
  readonly columns: readonly ColumnDescriptor[];
  readonly format: CopyFormat;
  /** Over the fields of a line: others than these are passed over. */
  readonly condition: Expression | undefined;
}

export interface CopyToStatement {
  readonly kind: "copyTo";
  readonly query: QueryStatement;
  readonly format: CopyFormat;
}
