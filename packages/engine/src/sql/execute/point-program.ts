import { KeyWriter } from "#base/key-encoding.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { callsVolatile } from "#sql/bind/expression-walk.ts";
import type { PointSelect, PointStatement } from "#sql/plan/point-statement.ts";
import type { Row } from "#sql/types/datum.ts";
import { longValueMin } from "#sql/types/text-steps.ts";
import { compileExpression, type ExpressionCompiler } from "./compile-expression.ts";
import { endAttempt, SuspendedSubquery, type Evaluator, type Frame } from "./frame.ts";
import { writeKeyColumn } from "./key-datum.ts";
import type { RowDecoder, TableCodec } from "./row-codec.ts";
import { tableCodec } from "./row-codec.ts";

/**
 * Reads one row by its whole primary key, without operators. Writes of one row use operators, whose cost is
 * small compared with a commit.
 */
export class PointProgram {
  readonly table: TableDescriptor;
  readonly #codec: TableCodec;
  readonly #key: readonly Evaluator[];
  readonly #decoder: RowDecoder;
  readonly #filter: Evaluator | undefined;
  readonly #projections: readonly Evaluator[];
  readonly #writer = new KeyWriter();
  /** It has calls that operators would make in steps. */
  #hasLongCalls = false;
  /** Nobody could tell that the operators make its calls again. */
  readonly #isRepeatable: boolean;

  constructor(statement: PointSelect, compiler: Omit<ExpressionCompiler, "noteLongCall">) {
    const noteLongCall = (): void => void (this.#hasLongCalls = true);
    const compile = (expression: Expression): Evaluator =>
      compileExpression(expression, { ...compiler, noteLongCall });
    this.table = statement.table;
    this.#codec = tableCodec(statement.table);
    this.#key = statement.key.map(compile);
    this.#decoder = this.#codec.decoder(statement.columnIds);
    this.#filter = statement.filter === undefined ? undefined : compile(statement.filter);
    this.#projections = statement.projections.map(compile);
    const { key, filter, projections } = statement;
    this.#isRepeatable =
      this.#hasLongCalls &&
      ![...key, ...(filter === undefined ? [] : [filter]), ...projections].some(callsVolatile);
  }

  /** The row's key; undefined when a null makes sure that there is none. */
  key(frame: Frame): Uint8Array | undefined {
    const writer = this.#writer.reset(this.#codec.primary.start);
    const { columns } = this.#codec.primary;
    for (let at = 0; at < this.#key.length; at++) {
      const value = this.#key[at]?.(frame.row, frame) ?? null;
      const column = columns[at];
      if (value === null || column === undefined) return undefined;
      writeKeyColumn(writer, column.codec, value);
    }
    return this.#codec.primary.finish(writer);
  }

  /** The result row; undefined when the filter drops it. "long": it is left to operators, which make long calls in steps. */
  row(key: Uint8Array, value: Uint8Array, frame: Frame): Row | undefined | "long" {
    if (!this.#hasLongCalls) return this.#row(key, value, frame);
    // To decode such a row twice would take longer than the operators do.
    if (value.length >= longValueMin) return "long";
    frame.takesSteps = this.#isRepeatable;
    try {
      return this.#row(key, value, frame);
    } catch (error) {
      if (error instanceof SuspendedSubquery) return "long";
      throw error;
    } finally {
      endAttempt(frame);
    }
  }

  #row(key: Uint8Array, value: Uint8Array, frame: Frame): Row | undefined {
    const stored = this.#decoder.decode(key, value);
    if (this.#filter !== undefined && this.#filter(stored, frame) !== true) return undefined;
    const projections = this.#projections;
    const row = new Array<Row[number]>(projections.length);
    for (let at = 0; at < projections.length; at++) {
      row[at] = projections[at]?.(stored, frame) ?? null;
    }
    return row;
  }
}

/** Undefined when the statement is no plain read or has subqueries in it, which need to wait. */
export function compilePointStatement(statement: PointStatement): PointProgram | undefined {
  if (statement.kind !== "pointSelect") return undefined;
  let suspends = false;
  const program = new PointProgram(statement, {
    subquery() {
      suspends = true;
      return () => null;
    },
    noteSuspension() {
      suspends = true;
    },
  });
  return suspends ? undefined : program;
}
