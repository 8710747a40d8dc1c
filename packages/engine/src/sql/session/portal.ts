import { layoutKeeper } from "#base/layout-keeper.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { CursorKey } from "#sql/bind/cursor-keys.ts";
import type { FetchStatement } from "#sql/bind/statement.ts";
import type { Row } from "#sql/types/datum.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type { QueryExecution, RowSink } from "./query-execution.ts";
import type { PassedRows, ScrolledRows } from "./scrolled-rows.ts";
import { SilentSink } from "./temporary/silent-sink.ts";

const keepLayout = layoutKeeper();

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
  /** What the rows of a cursor have behind its columns. */
  keys: readonly CursorKey[] = [];
  #lastRow: Row | undefined;
  /** Of a cursor that has only gone forward: how many rows have passed, and whether their end has. */
  #position = 0;
  #isAtEnd = false;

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
    keepLayout(this);
  }

  get isScrollable(): boolean {
    return this.scrolled !== undefined;
  }

  /** Whether the statement needs a row that has passed. With a count of 0 that is the present one. */
  needsPassed({ direction, count, isMove }: FetchStatement): boolean {
    if (direction === "absolute") return count === 0 ? this.#position > 0 : count <= this.#position;
    if (count === 0) return this.#isOnRow && !isMove;
    return direction === "backward" || count < 0;
  }

  /** With its keys; undefined before the first row and behind the last. */
  get currentRow(): Row | undefined {
    if (this.scrolled !== undefined) return this.scrolled.currentRow;
    return this.#isOnRow ? this.#lastRow : undefined;
  }

  #shown(row: Row): Row {
    return this.keys.length === 0 ? row : row.slice(0, this.columns?.length);
  }

  get #isOnRow(): boolean {
    return this.#position > 0 && !this.#isAtEnd;
  }

  /** Sends the rows as they come, since FETCH ALL may have more than fit into memory. Returns their number. */
  async fetch(
    statement: Pick<FetchStatement, "direction" | "count">,
    sink: RowSink,
  ): Promise<number> {
    const { scrolled } = this;
    if (scrolled !== undefined) {
      const rows = scrolled.fetch(statement);
      for (const row of rows) {
        if (!sink.row(this.#shown(row))) await sink.drained();
        const pause = this.execution?.run.pacer.paceAfter(row.length);
        if (pause !== undefined) await pause;
      }
      return rows.length;
    }
    const { direction, count } = statement;
    if (count === 0) return this.#isOnRow ? 1 : 0;
    if (direction === "forward") return this.#advance(count, sink);
    await this.#advance(
      count - 1 - (direction === "absolute" ? this.#position : 0),
      new SilentSink(),
    );
    return this.#advance(1, sink);
  }

  async #advance(rowsMax: number, sink: RowSink): Promise<number> {
    const { execution, passed } = this;
    if (execution === undefined || rowsMax === 0 || this.#isAtEnd) return 0;
    let count = 0;
    await execution.send(rowsMax, {
      row: (row) => {
        count++;
        passed?.add(row);
        this.#lastRow = row;
        return sink.row(this.#shown(row));
      },
      prepareRow: (row) => sink.prepareRow(this.#shown(row)),
      drained: () => sink.drained(),
    });
    this.#position += count;
    this.#isAtEnd = count < rowsMax;
    if (this.#isAtEnd) passed?.end();
    return count;
  }

  async close(): Promise<void> {
    const { execution } = this;
    this.execution = undefined;
    await execution?.close();
  }
}
