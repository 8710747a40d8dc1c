import type { Steps } from "#base/steps.ts";
import type { Datum, Row } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";

/** A table under one of the primary keys that it has had. */
export interface KeyedTable {
  readonly id: number;
  readonly name: string;
  readonly indexId: number;
}

/**
 * What an expression may see of the world while it runs. One per statement; everything in it
 * holds still for the statement except `clockMicros`, `random` and `randomBytes`.
 */
export interface EvalContext extends InputContext {
  /** now(): microseconds since 2000-01-01 UTC. */
  readonly transactionTimestamp: bigint;
  readonly statementTimestamp: bigint;
  /** clock_timestamp(): microseconds since 2000-01-01 UTC, read anew. */
  clockMicros(): bigint;
  /** Uniform in [0, 1). */
  random(): number;
  /** Makes random() give the same numbers each time from here on, in this session. From -1 to 1. */
  seedRandom(seed: number): void;
  randomBytes(length: number): Uint8Array;
  readonly session: SessionFacts;
  /** The session's, by their names. Absent where there is none. */
  readonly settings?: {
    show(name: string): string | undefined;
    set(name: string, value: string, isLocal: boolean): void;
  };
  /** The key of the table's row on which a cursor of the session stands. Absent where there is no session. */
  readonly cursorKey?: (cursor: string, table: KeyedTable) => readonly Datum[];
}

export interface SessionFacts {
  readonly currentUser: string;
  readonly sessionUser: string;
  readonly database: string;
  /** Schemas of search_path that exist, in order, without the implicit ones. */
  readonly searchPath: readonly string[];
  readonly backendPid: number;
  /** Absent: the session has none, as that of a job. */
  readonly client?: { readonly address: string; readonly port: number } | undefined;
  /** Where the client has reached this node. */
  readonly reachedAt?: { readonly address: string; readonly port: number } | undefined;
  readonly applicationName: string;
}

export type Volatility = "immutable" | "stable" | "volatile";

/** What a call looks like once its types are settled; polymorphic functions need to know. */
export interface CallTypes {
  readonly argTypes: readonly number[];
  readonly returnType: number;
}

interface FunctionSignature {
  /** Lower-case; operators are functions named by their symbol, prefix operators with one argument. */
  readonly name: string;
  /** Oids, polymorphic ones included. For a variadic function the last is the array type (or "any"). */
  readonly argTypes: readonly number[];
  /** The last argument type stands for any number of its elements. */
  readonly variadic: boolean;
  /** Of a call with VARIADIC where the last type is "any": the items of the last argument are the arguments. */
  readonly spreadsLast?: true;
  /** How many trailing arguments may be left out; `defaults` are their values. */
  readonly defaults: readonly Datum[];
  readonly returnType: number;
  /** Its answer depends on which schemas and tables there are. */
  readonly readsCatalog?: boolean;
  /** The names of the session's settings that it reads. They go along when it is called on a thread. */
  readonly settingNames?: readonly string[];
  /** Statements may call it from this version of the cluster on. Absent: from the first. */
  readonly sinceClusterVersion?: number;
}

/**
 * A function or operator of one value.
 *
 * - When `strict`, evaluate is never called with a null argument: the caller answers null.
 * - `evaluate` neither keeps nor changes `args`.
 * - A variadic function gets its variadic arguments as one SqlArray, except when the last type is
 *   "any": then args holds them one by one.
 */
export interface ScalarFunction extends FunctionSignature {
  readonly kind: "scalar";
  readonly strict: boolean;
  readonly volatility: Volatility;
  evaluate(args: readonly Datum[], context: EvalContext): Datum;
  /** The same without the array, for functions of exactly one or two arguments. */
  readonly unary: ((argument: Datum, context: EvalContext) => Datum) | undefined;
  readonly binary: ((left: Datum, right: Datum, context: EvalContext) => Datum) | undefined;
  /** Of a strict function: `evaluate` in steps, for long arguments. They end with undefined if these cannot be divided. */
  readonly steps?:
    | ((args: readonly Datum[], context: EvalContext) => Steps<Datum | undefined>)
    | undefined;
  /** It is the cast between its two types, and does nothing else. */
  readonly isPlainCast?: boolean;
  /** It fits each item of an array to this modifier, and does nothing else. */
  readonly fitsItems?: { readonly typmod: number; readonly isExplicit: boolean } | undefined;
  /** For polymorphic functions: the function for one call's types. Resolution has already done it. */
  readonly specialise: ((call: CallTypes) => ScalarFunction) | undefined;
}

/** One running aggregate of one group. */
export interface Accumulator {
  /**
   * Takes one row's arguments. When the function is `strict`, rows with a null argument are left
   * out by the caller. `args` may be reused by the caller afterwards.
   */
  add(args: readonly Datum[], context: EvalContext): void;
  /** May be called more than once, and `add` again after it. */
  result(context: EvalContext): Datum;
  /** The same in steps, where it takes long; undefined: it does not. */
  readonly resultSteps?: () => Steps<Datum> | undefined;
  /** Absent: the result cannot be put together exactly from those of parts of the rows. */
  readonly parts?: AccumulatorParts | undefined;
}

/** To add the states of parts of the rows, in their order, gives the same result as to add the rows. */
export interface AccumulatorParts<State = unknown> {
  /** Never undefined. Later rows do not change it. */
  state(): State;
  add(state: State): void;
}

/** The rows of one group in the order of WITHIN GROUP, each with its values of that ORDER BY. */
export interface OrderedRows {
  readonly count: number;
  row(at: number): Row;
  compare(left: Row, right: Row): number;
}

/** What an aggregate WITHIN GROUP (ORDER BY …) has instead of an accumulator. */
export interface OrderedSet {
  /**
   * How many of the arguments stand in the parentheses after the name; the others are those of the ORDER BY. "half":
   * they describe a hypothetical row, one value for each item of the ORDER BY.
   */
  readonly directCount: number | "half";
  compute(rows: OrderedRows, direct: Row): Datum;
}

export interface AggregateFunction extends FunctionSignature {
  readonly kind: "aggregate";
  readonly orderedSet?: OrderedSet;
  readonly strict: boolean;
  /** Its accumulator holds on to the arguments, as array_agg does: it grows with the rows. */
  readonly keepsArguments: boolean;
  newAccumulator(): Accumulator;
  readonly specialise: ((call: CallTypes) => AggregateFunction) | undefined;
}

export interface ResultColumn {
  readonly name: string;
  readonly typeOid: number;
  /** Absent: -1. */
  readonly typmod?: number;
  /** The oid of the domain that its values have, or of arrays of it. */
  readonly domain?: number | undefined;
}

/** A function that gives rows: for FROM and for the SELECT list. A strict one gives none on null. */
export interface SetReturningFunction extends FunctionSignature {
  readonly kind: "set";
  /** The composite type of its rows. Absent: they are records, or values by themselves. */
  readonly rowTypeOid?: number | undefined;
  readonly strict: boolean;
  readonly volatility: Volatility;
  /**
   * One or more columns. A single column is named after the function (or its alias) by the
   * caller when `name` is empty; returnType is then that column's type, else record.
   */
  readonly columns: readonly ResultColumn[];
  rows(args: readonly Datum[], context: EvalContext): Iterable<Row>;
  readonly specialise: ((call: CallTypes) => SetReturningFunction) | undefined;
  /**
   * The function for a call whose columns are known: from the definitions behind AS, or from the first argument, a row.
   * It is absent when the columns are always the same.
   */
  readonly forColumns?: (columns: readonly ResultColumn[]) => SetReturningFunction;
  /** Its rows have to keep the rules of domains, which may make long calls. */
  readonly checksDomains?: boolean;
}

/** The rows of a partition before the first one that a window function sees. */
export interface RowsBefore {
  readonly rows: number;
  /** Peer groups that have ended among them. */
  readonly groups: number;
  /** Those of them that are peers of that first row. */
  readonly peers: number;
}

/** What a window function sees of its partition, rows in window order. Indexes are from 0. */
export interface WindowPartition {
  readonly rowCount: number;
  readonly before: RowsBefore;
  /** Value of argument `argument` at a row. */
  argument(argument: number, row: number): Datum;
  /** First and one past the last row of the row's peer group (equal under ORDER BY). */
  peerStart(row: number): number;
  peerEnd(row: number): number;
  /**
   * The row at a place in the row's frame, excluded rows not counted: 0 is the first, -1 the last.
   * Undefined when the frame has fewer.
   */
  frameRow(row: number, place: number): number | undefined;
}

/** A function of a window alone (row_number …); aggregates over windows are the executor's affair. */
export interface WindowFunction extends FunctionSignature {
  readonly kind: "window";
  /** What a row's value depends on. Unless that is the partition, `compute` may be given a part of it at a time. */
  readonly reads: "place" | "neighbour" | "frame" | "partition";
  /** Values for all rows that it sees, in order. */
  compute(partition: WindowPartition): Datum[];
  readonly specialise: ((call: CallTypes) => WindowFunction) | undefined;
}

export type SqlFunction =
  | ScalarFunction
  | AggregateFunction
  | SetReturningFunction
  | WindowFunction;
