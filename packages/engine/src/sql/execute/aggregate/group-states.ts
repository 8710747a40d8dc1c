import type { AggregateCall } from "#sql/bind/expression.ts";
import { datumBytes } from "#sql/execute/memory-account.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { comparatorFor, type Comparator } from "#sql/types/compare.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Accumulator, AggregateFunction, EvalContext } from "#sql/types/function.ts";
import { addFloats, addReals, average } from "#sql/types/functions-aggregate.ts";
import { checkInt8 } from "#sql/types/number-conversion.ts";
import { numericFromBigint, type Numeric } from "#sql/types/numeric.ts";
import { inStepsIfLong } from "#sql/execute/pacer.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { DecimalSums } from "./decimal-sums.ts";
import type { FewGroups } from "./few-groups.ts";

/** The first `count` of `rows` are places in the other two. */
export interface NumberRows {
  readonly rows: Uint32Array;
  readonly count: number;
  readonly groupOf: Uint32Array;
  readonly values: Int32Array | Float64Array;
  /** Of numerics, whose values are their coefficients. */
  readonly scale: number;
  /** As a DecimalColumn has them. */
  readonly shownScales?: Uint8Array | undefined;
  /** The same rows, where they fall into few groups. */
  readonly few: FewGroups | undefined;
}

/**
 * The running state of one aggregate in all groups, which are numbered from 0. The common aggregates keep theirs in lists
 * of numbers: with millions of groups, objects for each would give the garbage collector more work than the query has.
 */
export interface GroupStates {
  /** What a group takes before it keeps any values. */
  readonly groupBytes: number;
  /** By how much long values have made the groups grow beyond that, since it was last asked. */
  takeGrowth?(): number;
  addGroup(): void;
  /** As `Accumulator.add`. */
  add(group: number, args: Row, context: EvalContext): void;
  /**
   * Takes the only argument of many rows as a number, where that is exact and not null, in place of `add`. Each class has a
   * loop of its own, so that the call in it is always the same and is inlined. The loops look up the groups of four rows before
   * they add any, since a processor may let no read pass a store whose place it does not know yet.
   */
  addNumbers?(rows: NumberRows): void;
  result(group: number, run: StatementRun): Datum | Promise<Datum>;
  /** Absent: the result depends on more than can be said of parts of the rows. */
  readonly parts?: PartialStates;
}

/** What some rows of a group come to: a value, and how many rows went into it. It is sent between nodes. */
export type PartialState = readonly [value: Datum, count: number];

/** Adding the states of parts of the rows in their order gives the same result as adding the rows. */
export interface PartialStates {
  of(group: number): PartialState;
  add(group: number, state: PartialState): void;
}

/** The results are those of the function's own accumulator. */
export function newGroupStates({ fn, result }: Pick<AggregateCall, "fn" | "result">): GroupStates {
  const [argOid] = fn.argTypes;
  if (fn.name === "count") return new Counts();
  if (fn.name === "min" || fn.name === "max") {
    return new Extremes(comparatorFor(result.type.oid), fn.name === "min" ? -1 : 1);
  }
  const isSum = fn.name === "sum";
  if (!isSum && fn.name !== "avg") return new Accumulators(fn);
  if (argOid === oids.int2 || argOid === oids.int4 || argOid === oids.int8) {
    if (!isSum) return new IntegerSums((sum, count) => average(numericFromBigint(sum), count));
    return new IntegerSums(argOid === oids.int8 ? numericFromBigint : checkInt8);
  }
  if (argOid === oids.numeric) return new DecimalSums(isSum ? (sum) => sum : average);
  if (argOid !== oids.float4 && argOid !== oids.float8) return new Accumulators(fn);
  if (!isSum) return new FloatSums((sum, count) => sum / count);
  return new FloatSums((sum) => sum, argOid === oids.float4);
}

export function resultOf(accumulator: Accumulator, run: StatementRun): Datum | Promise<Datum> {
  const steps = accumulator.resultSteps?.();
  return steps === undefined ? accumulator.result(run.context) : inStepsIfLong(steps, run.pacer);
}

class Accumulators implements GroupStates {
  readonly groupBytes = 600;
  readonly #fn: AggregateFunction;
  readonly #accumulators: Accumulator[] = [];

  constructor(fn: AggregateFunction) {
    this.#fn = fn;
  }

  addGroup(): void {
    this.#accumulators.push(this.#fn.newAccumulator());
  }

  add(group: number, args: Row, context: EvalContext): void {
    this.#accumulators[group]?.add(args, context);
  }

  result(group: number, run: StatementRun): Datum | Promise<Datum> {
    const accumulator = this.#accumulators[group];
    return accumulator === undefined ? null : resultOf(accumulator, run);
  }
}

class Counts implements GroupStates {
  readonly groupBytes = 12;
  readonly #counts: number[] = [];
  readonly parts: PartialStates = {
    of: (group) => [null, this.#counts[group] ?? 0],
    add: (group, [, count]) => {
      this.#counts[group] = (this.#counts[group] ?? 0) + count;
    },
  };

  addGroup(): void {
    this.#counts.push(0);
  }

  add(group: number): void {
    this.#addNumber(group);
  }

  #addNumber(group: number): void {
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
  }

  addNumbers({ rows, count, groupOf, few }: NumberRows): void {
    const counts = this.#counts;
    if (few !== undefined) return addCounts(counts, few.sizes);
    if (counts.length === 1) {
      counts[0] = (counts[0] ?? 0) + count;
      return;
    }
    let at = 0;
    for (; at + 4 <= count; at += 4) {
      const first = groupOf[rows[at] ?? 0] ?? 0;
      const second = groupOf[rows[at + 1] ?? 0] ?? 0;
      const third = groupOf[rows[at + 2] ?? 0] ?? 0;
      const fourth = groupOf[rows[at + 3] ?? 0] ?? 0;
      this.#addNumber(first);
      this.#addNumber(second);
      this.#addNumber(third);
      this.#addNumber(fourth);
    }
    for (; at < count; at++) this.#addNumber(groupOf[rows[at] ?? 0] ?? 0);
  }

  result(group: number): Datum {
    return BigInt(this.#counts[group] ?? 0);
  }
}

function addCounts(counts: number[], sizes: Int32Array): void {
  for (let group = 0; group < sizes.length; group++) {
    counts[group] = (counts[group] ?? 0) + (sizes[group] ?? 0);
  }
}

/** Two numbers up to this size add up exactly. */
const exactMax = 2 ** 52;

/** Sums in a double while it is exact, in a bigint beyond. */
class IntegerSums implements GroupStates {
  readonly groupBytes = 24;
  readonly #finish: (sum: bigint, count: number) => Datum;
  readonly #counts: number[] = [];
  readonly #small: number[] = [];
  readonly #large = new Map<number, bigint>();
  readonly parts: PartialStates = {
    // As a numeric, since the sum may have more than 64 bits.
    of: (group) => [numericFromBigint(this.#sumOf(group)), this.#counts[group] ?? 0],
    add: (group, [sum, count]) => {
      this.#counts[group] = (this.#counts[group] ?? 0) + count;
      this.#addLarge(group, (sum as Numeric).coefficient);
    },
  };

  constructor(finish: (sum: bigint, count: number) => Datum) {
    this.#finish = finish;
  }

  addGroup(): void {
    this.#counts.push(0);
    this.#small.push(0);
  }

  add(group: number, args: Row): void {
    const value = args[0] ?? 0;
    const number = Number(value);
    const isLarge = typeof value === "bigint" && Math.abs(number) >= exactMax;
    if (isLarge) this.#addLarge(group, value);
    this.#addNumber(group, isLarge ? 0 : number);
  }

  #addNumber(group: number, value: number): void {
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
    this.#addSmall(group, value);
  }

  #addSmall(group: number, value: number): void {
    const sum = (this.#small[group] ?? 0) + value;
    const isExact = sum <= exactMax && sum >= -exactMax;
    if (!isExact) this.#addLarge(group, BigInt(sum));
    this.#small[group] = isExact ? sum : 0;
  }

  addNumbers(numbers: NumberRows): void {
    if (this.#counts.length === 1) return this.#addToOnlyGroup(numbers);
    const { rows, count, groupOf, values, few } = numbers;
    const sums = few?.exactSums(values, exactMax);
    if (few !== undefined && sums !== undefined) {
      for (let group = 0; group < sums.length; group++) this.#addSmall(group, sums[group] ?? 0);
      return addCounts(this.#counts, few.sizes);
    }
    let at = 0;
    for (; at + 4 <= count; at += 4) {
      const first = groupOf[rows[at] ?? 0] ?? 0;
      const second = groupOf[rows[at + 1] ?? 0] ?? 0;
      const third = groupOf[rows[at + 2] ?? 0] ?? 0;
      const fourth = groupOf[rows[at + 3] ?? 0] ?? 0;
      this.#addNumber(first, values[rows[at] ?? 0] ?? 0);
      this.#addNumber(second, values[rows[at + 1] ?? 0] ?? 0);
      this.#addNumber(third, values[rows[at + 2] ?? 0] ?? 0);
      this.#addNumber(fourth, values[rows[at + 3] ?? 0] ?? 0);
    }
    for (; at < count; at++) {
      const row = rows[at] ?? 0;
      this.#addNumber(groupOf[row] ?? 0, values[row] ?? 0);
    }
  }

  #addToOnlyGroup({ rows, count, values }: NumberRows): void {
    let sum = this.#small[0] ?? 0;
    for (let at = 0; at < count; at++) {
      sum += values[rows[at] ?? 0] ?? 0;
      if (Math.abs(sum) <= exactMax) continue;
      this.#addLarge(0, BigInt(sum));
      sum = 0;
    }
    this.#small[0] = sum;
    this.#counts[0] = (this.#counts[0] ?? 0) + count;
  }

  result(group: number): Datum {
    const count = this.#counts[group] ?? 0;
    return count === 0 ? null : this.#finish(this.#sumOf(group), count);
  }

  #sumOf(group: number): bigint {
    const small = BigInt(this.#small[group] ?? 0);
    const large = this.#large.size === 0 ? undefined : this.#large.get(group);
    return large === undefined ? small : large + small;
  }

  #addLarge(group: number, value: bigint): void {
    this.#large.set(group, (this.#large.get(group) ?? 0n) + value);
  }
}

/** In the order of the rows, on which the last digits of a sum depend. */
class FloatSums implements GroupStates {
  readonly groupBytes = 24;
  readonly #finish: (sum: number, count: number) => number;
  readonly #counts: number[] = [];
  readonly #sums: number[] = [];
  readonly #isReal: boolean;

  constructor(finish: (sum: number, count: number) => number, isReal = false) {
    this.#finish = finish;
    this.#isReal = isReal;
  }

  addGroup(): void {
    this.#counts.push(0);
    this.#sums.push(0);
  }

  add(group: number, args: Row): void {
    this.#addNumber(group, Number(args[0]));
  }

  #addNumber(group: number, value: number): void {
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
    this.#sums[group] = this.#plus(this.#sums[group] ?? 0, value);
  }

  #plus(sum: number, value: number): number {
    return this.#isReal ? addReals(sum, value) : addFloats(sum, value);
  }

  addNumbers(numbers: NumberRows): void {
    if (this.#counts.length === 1) return this.#addToOnlyGroup(numbers);
    const { rows, count, groupOf, values, few } = numbers;
    const sums = this.#isReal ? undefined : few?.finiteSums(values, this.#sums);
    if (few !== undefined && sums !== undefined) {
      for (let group = 0; group < sums.length; group++) this.#sums[group] = sums[group] ?? 0;
      return addCounts(this.#counts, few.sizes);
    }
    let at = 0;
    for (; at + 4 <= count; at += 4) {
      const first = groupOf[rows[at] ?? 0] ?? 0;
      const second = groupOf[rows[at + 1] ?? 0] ?? 0;
      const third = groupOf[rows[at + 2] ?? 0] ?? 0;
      const fourth = groupOf[rows[at + 3] ?? 0] ?? 0;
      this.#addNumber(first, values[rows[at] ?? 0] ?? 0);
      this.#addNumber(second, values[rows[at + 1] ?? 0] ?? 0);
      this.#addNumber(third, values[rows[at + 2] ?? 0] ?? 0);
      this.#addNumber(fourth, values[rows[at + 3] ?? 0] ?? 0);
    }
    for (; at < count; at++) {
      const row = rows[at] ?? 0;
      this.#addNumber(groupOf[row] ?? 0, values[row] ?? 0);
    }
  }

  #addToOnlyGroup({ rows, count, values }: NumberRows): void {
    let sum = this.#sums[0] ?? 0;
    for (let at = 0; at < count; at++) sum = this.#plus(sum, values[rows[at] ?? 0] ?? 0);
    this.#sums[0] = sum;
    this.#counts[0] = (this.#counts[0] ?? 0) + count;
  }

  result(group: number): Datum {
    const count = this.#counts[group] ?? 0;
    return count === 0 ? null : this.#finish(this.#sums[group] ?? 0, count);
  }
}

/** Keeps the first of the values that sort first (sign -1) or last (sign 1). */
class Extremes implements GroupStates {
  readonly groupBytes = 128;
  readonly #compare: Comparator;
  readonly #sign: number;
  readonly #best: Datum[] = [];
  /** Below zero while more has been reported than the groups take. */
  #growth = 0;
  readonly parts: PartialStates = {
    of: (group) => [this.result(group), 0],
    add: (group, [best]) => this.add(group, [best]),
  };

  constructor(compare: Comparator, sign: -1 | 1) {
    this.#compare = compare;
    this.#sign = sign;
  }

  addGroup(): void {
    this.#best.push(null);
  }

  add(group: number, args: Row): void {
    const value = args[0] ?? null;
    const best = this.#best[group] ?? null;
    if (value === null) return;
    if (best !== null && this.#compare(value, best) * this.#sign <= 0) return;
    this.#best[group] = value;
    this.#growth += this.#bytesOf(value) - this.#bytesOf(best);
  }

  takeGrowth(): number {
    const growth = Math.max(0, this.#growth);
    this.#growth -= growth;
    return growth;
  }

  #bytesOf(value: Datum): number {
    return Math.max(this.groupBytes, datumBytes(value));
  }

  result(group: number): Datum {
    return this.#best[group] ?? null;
  }
}
