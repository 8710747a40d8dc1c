import { isSqlError } from "#base/errors.ts";
import type { Call } from "#sql/bind/expression.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { areShort } from "#sql/optimise/open-ranges.ts";
import type { TextLiterals } from "#sql/parse/text-literals.ts";
import type { FreeLiteral } from "#sql/parse/free-literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { shapeWindow } from "#sql/parse/statement-shape.ts";
import type { StatisticsSource } from "#sql/plan/statistics.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { parseText } from "#sql/types/text-format.ts";
import { getType } from "#sql/types/type.ts";
import { takeValues } from "./parameter-calls.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { SessionScope } from "./session-scope.ts";

/** Types whose text form says the same wherever it stands. So does that of enums, and that of arrays of all these. */
const readableTypes: ReadonlySet<number> = new Set([
  oids.bool,
  oids.int2,
  oids.int4,
  oids.int8,
  oids.float4,
  oids.float8,
  oids.numeric,
  oids.text,
  oids.varchar,
  oids.bpchar,
  oids.bytea,
  oids.uuid,
  oids.json,
  oids.jsonb,
  oids.date,
  oids.time,
  oids.timestamp,
  oids.timestamptz,
]);

/** The types that the binder gives to constants of each class; 0: the place of the constant decides. */
const classTypes: Readonly<Record<string, number>> = {
  i: oids.int4,
  l: oids.int8,
  n: oids.numeric,
  s: 0,
};

/** What the client may have declared for each free constant. */
export function declaredTypes(
  literals: TextLiterals,
  free: readonly FreeLiteral[],
): readonly number[] {
  const classes = literals.shape.split("\0").slice(1);
  return free.map(({ at }) => classTypes[classes[at]?.charAt(0) ?? ""] ?? 0);
}

interface SharedParts {
  readonly query: PlannedQuery;
  /** The statement that it was made for, and that statement's constants. */
  readonly parsed: ParsedStatement;
  readonly literals: TextLiterals;
  readonly free: readonly FreeLiteral[];
  /** See `parameterCalls`. */
  readonly calls: readonly Call[];
  /** See `openRanges`. */
  readonly ranges: readonly ScanPlan[];
  readonly statistics: StatisticsSource;
}

/** A plan with parameters in place of constants, for all texts of one shape. */
export class SharedPlan {
  readonly query: PlannedQuery;
  readonly parsed: ParsedStatement;
  readonly #parts: SharedParts;

  constructor(parts: SharedParts) {
    this.query = parts.query;
    this.parsed = parts.parsed;
    this.#parts = parts;
  }

  get hasReadableTypes(): boolean {
    return this.query.parameterTypeOids.every(isReadable);
  }

  /**
   * The parameters for another text. Undefined if that has to be planned by itself: a constant is wrong, depends on the time, or
   * bounds a range of many rows.
   */
  values({ text, starts, ends }: TextLiterals, scope: SessionScope): Row | undefined {
    const { free, calls, ranges, statistics } = this.#parts;
    const { parameterTypeOids } = this.query;
    const context = scope.inputContext;
    const values = new Array<Datum>(free.length);
    for (let index = 0; index < values.length; index++) {
      const { at, isNegated } = free[index] as FreeLiteral;
      const written = text.slice(starts[at], ends[at]);
      const value = valueOf(written, isNegated, parameterTypeOids[index] ?? oids.text, context);
      if (value === undefined) return undefined;
      values[index] = value;
    }
    if (calls.length > 0 && !takeValues(calls, values, scope.context())) return undefined;
    if (ranges.length === 0) return values;
    const known = { statistics, evalContext: scope.context(), parameters: values };
    return areShort(ranges, new RowEstimator(known)) ? values : undefined;
  }

  /** The statement of another text, for its label: of short texts the labels are the same. */
  labelled({ text }: TextLiterals): { readonly text: string } {
    const { text: known } = this.#parts.literals;
    if (text.length <= shapeWindow && known.length <= shapeWindow) return this.parsed;
    const before = known.indexOf(this.parsed.text);
    const behind = known.length - before - this.parsed.text.length;
    return { text: text.slice(before, text.length - behind) };
  }
}

function isReadable(typeOid: number): boolean {
  const { category, elementOid } = getType(typeOid);
  return (
    readableTypes.has(typeOid) || category === "E" || (category === "A" && isReadable(elementOid))
  );
}

/** Undefined if the type's input function refuses the text. */
function valueOf(
  written: string,
  isNegated: boolean,
  typeOid: number,
  context: InputContext,
): Datum | undefined {
  const isString = written.startsWith("'");
  if (!isString) {
    // Not -0, which is no integer.
    if (typeOid === oids.int4) return isNegated ? 0 - Number(written) : Number(written);
    if (typeOid === oids.int8) return isNegated ? -BigInt(written) : BigInt(written);
  }
  const number = isNegated ? `-${written}` : written;
  const text = isString ? written.slice(1, -1).replaceAll("''", "'") : number;
  if (typeOid === oids.text) return text;
  if (getType(typeOid).text.isTimeDependent?.(text) === true) return undefined;
  try {
    return parseText(typeOid, -1, text, context);
  } catch (error) {
    if (isSqlError(error)) return undefined;
    throw error;
  }
}
