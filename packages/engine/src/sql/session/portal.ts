import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { FetchStatement } from "#sql/bind/statement.ts";
import type { Row } from "#sql/types/datum.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type { QueryExecution, RowSink } from "./query-execution.ts";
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

  /** Sends the rows as they come, since FETCH ALL may have more than fit into memory. Returns their number. */
  async fetch(statement: FetchStatement, sink: RowSink): Promise<number> {
    const { execution, scrolled, passed } = this;
    if (scrolled !== undefined) {
      const rows = scrolled.fetch(statement);
      for (const row of rows) if (!sink.row(row)) await sink.drained();
      return rows.length;
    }
    if (execution === undefined || statement.count === 0) return 0;
    let count = 0;
    const isAtEnd = await execution.send(statement.count, {
      row: (row) => {
        count++;
        passed?.add(row);
        return sink.row(row);
      },
      prepareRow: (row) => sink.prepareRow(row),
      drained: () => sink.drained(),
    });
    if (isAtEnd) passed?.end();
    return count;
  }

  async close(): Promise<void> {
    const { execution } = this;
    this.execution = undefined;
    await execution?.close();
  }
}
