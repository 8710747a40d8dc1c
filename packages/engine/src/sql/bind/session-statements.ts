// Statements about a session's transaction, prepared statements and settings.
import type { Node } from "#sql/parse/ast.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { SystemTime } from "#sql/parse/system-time.ts";

/** As the client has named it, which SHOW repeats. */
export type IsolationLevel =
  | "read uncommitted"
  | "read committed"
  | "repeatable read"
  | "serializable";

export interface TransactionModes {
  readonly isolation: IsolationLevel | undefined;
  readonly readOnly: boolean | undefined;
  readonly deferrable: boolean | undefined;
  /** Of AS OF SYSTEM TIME. */
  readonly systemTime?: SystemTime | undefined;
}

export type TransactionStatement =
  | {
      readonly kind: "begin";
      readonly modes: TransactionModes;
      readonly command: "BEGIN" | "START TRANSACTION";
    }
  | { readonly kind: "commit"; readonly chain: boolean }
  | { readonly kind: "rollback"; readonly chain: boolean };

export type SavepointStatement =
  | { readonly kind: "savepoint"; readonly name: string }
  | { readonly kind: "releaseSavepoint"; readonly name: string }
  | { readonly kind: "rollbackToSavepoint"; readonly name: string };

export interface SetTransactionStatement {
  readonly kind: "setTransaction";
  /** `session`: SET SESSION CHARACTERISTICS, the default of later transactions. */
  readonly scope: "transaction" | "session";
  readonly modes: TransactionModes;
}

export interface PrepareStatement {
  readonly kind: "prepare";
  readonly name: string;
  readonly parameterTypeOids: readonly number[];
  /** Bound separately: `bindStatement(body, catalog, parameterTypeOids)`. */
  readonly body: ParsedStatement;
}

export interface ExecuteStatement {
  readonly kind: "execute";
  readonly name: string;
  /** Bound once the parameter types are known: `bindExecuteArguments`. */
  readonly argumentNodes: readonly Node[];
}

/** CREATE TABLE … AS EXECUTE: bound as CREATE TABLE AS once the session has found the query. */
export interface CreateTableAsExecuteStatement {
  readonly kind: "createTableAsExecute";
  readonly execute: ExecuteStatement;
  withQuery(query: Node): Node;
}

export interface DeallocateStatement {
  readonly kind: "deallocate";
  /** Undefined: all. */
  readonly name: string | undefined;
}

export interface SetStatement {
  readonly kind: "set";
  /** Lower-case. */
  readonly name: string;
  /** List settings are joined with ", ", quoted where needed. Undefined: TO DEFAULT. */
  readonly value: string | undefined;
  readonly isLocal: boolean;
}

export interface ResetStatement {
  readonly kind: "reset";
  /** Undefined: all. */
  readonly name: string | undefined;
}

export interface ShowStatement {
  readonly kind: "show";
  /** Lower-case; `all` for SHOW ALL. */
  readonly name: string;
  /** The name as the result column shows it (`TimeZone`). */
  readonly displayName: string;
}

export interface DiscardStatement {
  readonly kind: "discard";
  readonly target: "all" | "plans" | "sequences" | "temp";
}
