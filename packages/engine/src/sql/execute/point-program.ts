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
import { valueIfQuick } from "./long-calls.ts";
import type { RowDecoder, TableCodec } from "./row-codec.ts";
import { tableCodec } from "./row-codec.ts";

/** The text of a document or an array from a shorter row takes a few milliseconds at most. */
const largeRowBytesMin = 64 * 1024;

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
  /** Its key has calls that operators would make in steps. */
  readonly #hasLongKey: boolean;
  /** So has its filter or its select list. */
  readonly #hasLongCalls: boolean;
  /** It gives documents or arrays, whose texts operators make in steps. */
  readonly #mayGiveLarge: boolean;
  /** Operators begin anew after a long call, so no volatile call may have been made before one. */
  readonly mayBeLeft: boolean;

  constructor(statement: PointSelect, compiler: Omit<ExpressionCompiler, "noteLongCall">) {
    const expressions: Expression[] = [];
    let upToLongCall = 0;
    const noteLongCall = (): void => void (upToLongCall = expressions.length);
    const compile = (expression: Expression): Evaluator => {
      expressions.push(expression);
      return compileExpression(expression, { noteLongCall, ...compiler });
    };
    this.table = statement.table;
    this.#codec = tableCodec(statement.table);
    this.#key = statement.key.map(compile);
    this.#hasLongKey = upToLongCall > 0;
    this.#decoder = this.#codec.decoder(statement.columnIds);
    this.#filter = statement.filter === undefined ? undefined : compile(statement.filter);
    this.#projections = statement.projections.map(compile);
    this.#hasLongCalls = upToLongCall > this.#key.length;
    this.#mayGiveLarge = statement.projections.some(({ result }) => result.type.text.mayBeLarge);
    const repeated = Math.max(upToLongCall, this.#mayGiveLarge ? this.#key.length : 0);
    this.mayBeLeft = !expressions.slice(0, repeated).some(callsVolatile);
  }

  /** The row's key; undefined when a null makes sure that there is none. "long": as with `row`. */
  key(frame: Frame): Uint8Array | undefined | "long" {
    const writer = this.#writer.reset(this.#codec.primary.start);
    const { columns } = this.#codec.primary;
    for (let at = 0; at < this.#key.length; at++) {
      const part = this.#key[at] as Evaluator;
      const value = this.#hasLongKey
        ? valueIfQuick(part, frame.row, frame)
        : part(frame.row, frame);
      if (value === undefined) return "long";
      const column = columns[at];
      if (value === null || column === undefined) return undefined;
      writeKeyColumn(writer, column.codec, value);
    }
    return this.#codec.primary.finish(writer);
  }

  /** The result row; undefined when the filter drops it. "long": it is left to operators, which make long calls in steps. */
  row(key: Uint8Array, value: Uint8Array, frame: Frame): Row | undefined | "long" {
    if (this.#mayGiveLarge && value.length >= largeRowBytesMin) return "long";
    if (!this.#hasLongCalls) return this.#row(key, value, frame);
    // To decode such a row twice would take longer than the operators do.
    if (value.length >= longValueMin) return "long";
    frame.takesSteps = true;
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

/** Undefined when the statement is no plain read or may need to wait: for a subquery, or for a long call after a volatile one. */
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
  return suspends || !program.mayBeLeft ? undefined : program;
}
