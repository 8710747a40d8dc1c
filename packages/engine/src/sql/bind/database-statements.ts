import type { DatabaseDescriptor } from "#catalog/database.ts";
import type { SkippedObjects } from "./statement.ts";

export interface DatabaseOptions {
  /** On each node; −1: any number. */
  readonly connectionsMax?: number | undefined;
  readonly isOpen?: boolean | undefined;
  readonly isTemplate?: boolean | undefined;
}

export interface CreateDatabaseStatement {
  readonly kind: "createDatabase";
  readonly name: string;
  readonly options: DatabaseOptions;
  /** Undefined: one with nothing in it. */
  readonly template: DatabaseDescriptor | undefined;
}

export interface DropDatabaseStatement extends SkippedObjects {
  readonly kind: "dropDatabase";
  /** Undefined: there is none, and IF EXISTS was said. */
  readonly database: DatabaseDescriptor | undefined;
  /** Ends the sessions that are connected to it. */
  readonly isForced: boolean;
}

export interface AlterDatabaseStatement {
  readonly kind: "alterDatabase";
  readonly database: DatabaseDescriptor;
  readonly newName: string | undefined;
  readonly options: DatabaseOptions;
}

/** ALTER DATABASE … SET and RESET. */
export interface SetInDatabaseStatement {
  readonly kind: "setInDatabase";
  readonly database: DatabaseDescriptor;
  /** Undefined: all settings. */
  readonly name: string | undefined;
  /** Undefined: the server's default, unless it is the session's own value. */
  readonly value: string | undefined;
  readonly isFromCurrent: boolean;
}
