import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type { QueryExecution } from "./query-execution.ts";
import type { PassedRows, ScrolledRows } from "./scrolled-rows.ts";

/**
 * A statement with its parameters, ready to run or half-way through its rows. Ends with the
 * transaction it was made in, unless it is to be held.
 */
export class Portal {
  readonly name: string;
  readonly statement: PreparedStatement;
  readonly parameters: Row;
  readonly columns: readonly OutputColumn[] | undefined;
  readonly createdAt: bigint;
  /** Undefined before the first Execute. */
  execution: QueryExecution | undefined;
  isDone = false;
  /** WITH HOLD: it outlives the commit of its transaction. */
  isHoldable = false;
  /** FETCH gives binary values in the simple protocol. In the extended one, Bind chooses. */
  isBinary = false;
  /** Of a SCROLL cursor, whose rows are all there. */
  scrolled: ScrolledRows | undefined;
  /** Of a cursor that may become one. */
  passed: PassedRows | undefined;

  constructor(
    name: string,
    statement: PreparedStatement,
    parameters: Row,
    createdAt: bigint,
    columns: readonly OutputColumn[] | undefined,
  ) {
    this.name = name;
    this.statement = statement;
    this.parameters = parameters;
    this.createdAt = createdAt;
    this.columns = columns;
  }

  get isScrollable(): boolean {
    return this.scrolled !== undefined;
  }

  async close(): Promise<void> {
    const { execution } = this;
    this.execution = undefined;
    await execution?.close();
  }
}
