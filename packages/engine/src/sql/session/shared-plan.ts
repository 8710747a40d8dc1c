import { isSqlError } from "#base/errors.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { areShort } from "#sql/optimise/open-ranges.ts";
import { stringOf, type TextLiterals } from "#sql/parse/text-literals.ts";
import type { FreeLiteral } from "#sql/parse/free-literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { shapeWindow } from "#sql/parse/statement-shape.ts";
import type { StatisticsSource } from "#sql/plan/statistics.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { parseText } from "#sql/types/text-format.ts";
import { getType, hasFields } from "#sql/types/type.ts";
import { takeValues, type ConstantPart } from "./constant-parts.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { SessionScope } from "./session-scope.ts";

interface SharedParts {
  readonly query: PlannedQuery;
  /** The statement that it was made for, and that statement's constants. */
  readonly parsed: ParsedStatement;
  readonly literals: TextLiterals;
  readonly free: readonly FreeLiteral[];
  readonly constants: readonly ConstantPart[];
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
    const { free, constants, ranges, statistics } = this.#parts;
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
    if (constants.length > 0 && !takeValues(constants, values, scope.context())) return undefined;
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

/** Whether the text of a value says the same wherever it stands, and is read without the catalog's tables or a domain's rules. */
function isReadable(typeOid: number): boolean {
  const { kind, text } = getType(typeOid);
  if (kind === "pseudo" || hasFields(typeOid)) return false;
  return text.dependsOn !== "schema" && text.dependsOn !== "catalog";
}

/** Undefined if the type's input function refuses the text. */
function valueOf(
  written: string,
  isNegated: boolean,
  typeOid: number,
  context: InputContext,
): Datum | undefined {
  const isString = written.endsWith("'");
  if (!isString) {
    // Not -0, which is no integer.
    if (typeOid === oids.int4) return isNegated ? 0 - Number(written) : Number(written);
    if (typeOid === oids.int8) return isNegated ? -BigInt(written) : BigInt(written);
  }
  const number = isNegated ? `-${written}` : written;
  const text = isString ? stringOf(written) : number;
  if (typeOid === oids.text) return text;
  if (getType(typeOid).text.isTimeDependent?.(text) === true) return undefined;
  try {
    return parseText(typeOid, -1, text, context);
  } catch (error) {
    if (isSqlError(error)) return undefined;
    throw error;
  }
}
