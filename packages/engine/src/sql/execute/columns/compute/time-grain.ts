import type { Call, Expression } from "#sql/bind/expression.ts";
import { childrenOf } from "#sql/bind/expression-walk.ts";
import type { Column } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { TimeZone } from "#sql/types/time-zone.ts";

const microsPerSecond = 1e6;
const daySeconds = 86_400;

/** By unit of `date_trunc` and field of `extract`: the stretch of the wall clock in which the result stays the same. */
const grainSeconds = new Map<string, number>([
  ["minute", 60],
  ["hour", 3_600],
  ..."day dow isodow doy week month quarter year isoyear"
    .split(" ")
    .map((unit) => [unit, daySeconds] as const),
]);

/** Patterns of `to_char` that have nothing but the date. */
const datePattern = /^(?:[-/. ]|YYYY|IYYY|MM|DD|IW|Q|Mon(?:th)?)+$/;

/**
 * For an expression over one column of timestamps: the seconds of the wall clock that it does not tell apart, as a minute, an
 * hour or a day. 0 if it may tell any.
 */
export function grainSecondsOf(expression: Expression): number {
  if (expression.kind === "column") return 0;
  const own = expression.kind === "call" ? grainOfCall(expression) : undefined;
  return (
    own ??
    childrenOf(expression).reduce((min, one) => Math.min(min, grainSecondsOf(one)), daySeconds)
  );
}

function grainOfCall({ fn, args }: Call): number | undefined {
  const [first, second] = args;
  if (args.length === 1 && first?.kind === "column") {
    const isCast = fn.isPlainCast === true || fn.name === "date";
    return isCast && fn.returnType === oids.date ? daySeconds : undefined;
  }
  if (args.length !== 2) return undefined;
  if (fn.name === "to_char" && first?.kind === "column") {
    return datePattern.test(wordOf(second)) ? daySeconds : undefined;
  }
  const hasUnit = fn.name === "date_trunc" || fn.name === "extract" || fn.name === "date_part";
  return hasUnit && second?.kind === "column"
    ? grainSeconds.get(wordOf(first).toLowerCase())
    : undefined;
}

function wordOf(expression: Expression | undefined): string {
  const value = expression?.kind === "constant" ? expression.value : null;
  return typeof value === "string" && value.length <= 32 ? value : "";
}

/** Rounds timestamps down to a grain of a zone's wall clock, so that few different ones are left. */
export class TimeGrain {
  readonly #grainMicros: number;
  readonly #zone: TimeZone;
  /** Seconds by day of UTC; null where the offset changes on that day or the one before. Times of such days stay as they are. */
  readonly #offsets = new Map<number, number | null>();

  constructor(seconds: number, zone: TimeZone) {
    this.#grainMicros = seconds * microsPerSecond;
    this.#zone = zone;
  }

  round(column: Column, { rows, count }: Selection): Column {
    if (column.kind !== "numbers") return column;
    const { form, values: times, nulls } = column;
    const grain = this.#grainMicros;
    const values = new Float64Array(times.length);
    let lastDay = NaN;
    let offset = NaN;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      const time = times[row] ?? 0;
      const day = Math.floor(time / (daySeconds * microsPerSecond)) | 0;
      if (day !== lastDay) offset = (this.#offsetOn((lastDay = day)) ?? NaN) * microsPerSecond;
      values[row] = Number.isNaN(offset)
        ? time
        : Math.floor((time + offset) / grain) * grain - offset;
    }
    return { kind: "numbers", form, values, nulls };
  }

  #offsetOn(day: number): number | null {
    let offset = this.#offsets.get(day);
    if (offset === undefined) {
      const before = this.#zone.offsetAt((day - 1) * daySeconds);
      offset = before === this.#zone.offsetAt((day + 1) * daySeconds) ? before : null;
      this.#offsets.set(day, offset);
    }
    return offset;
  }
}
