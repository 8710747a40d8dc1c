import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import type { SetReturningFunction } from "#sql/types/function.ts";
import type { TermOperator } from "#sql/types/index-terms.ts";
import type { AggregateCall, Expression, SortKey, TypeRef, WindowCall } from "./expression.ts";
import type { LongRows } from "./long-rows.ts";

/**
 * The logical plan of a query: a tree of relational operators over rows of datums. The binder
 * builds it in its plainest form, the optimiser rewrites it into the same vocabulary, the
 * executor runs it. `sql/plan` holds the walkers, EXPLAIN and statement plans around it.
 *
 * - `columns` describes the row a node produces; slots in expressions index the input row.
 * - A join's row is the left row followed by the right row; of a semi or anti join, the left row.
 * - "The table's row" has one slot per entry of `table.columns`, in that order: the hidden row id
 *   has a slot like any other column.
 */
export type QueryPlan =
  | ScanPlan
  | VirtualScanPlan
  | ValuesPlan
  | LongValuesPlan
  | FunctionScanPlan
  | FilterPlan
  | ProjectPlan
  | ProjectSetPlan
  | JoinPlan
  | AggregatePlan
  | WindowPlan
  | SortPlan
  | LimitPlan
  | LockRowsPlan
  | DistinctPlan
  | SetOperationPlan
  | WithPlan
  | CteScanPlan
  | RecursivePlan
  | ModifyPlanNode;

export interface OutputColumn extends TypeRef {
  readonly name: string;
  /** Where the column comes from, for RowDescription; 0 when it is computed. */
  readonly tableId: number;
  readonly attributeNumber: number;
}

interface Node {
  readonly columns: readonly OutputColumn[];
}

/**
 * One bound of a key column prefix. Values are constants, parameters or outer columns. A bound of several values is inclusive, and
 * ends before a later one that is null; the scan's filter has its condition, too. Its side is that of its first column.
 */
export interface KeyBound {
  readonly values: readonly Expression[];
  readonly inclusive: boolean;
}

/** A bound whose values follow so many of the equalities. Behind the columns of an index that is not unique come those of the primary key. */
export interface FurtherBound extends KeyBound {
  readonly side: "lower" | "upper";
  readonly place: number;
}

/**
 * Which keys of an index to read. `equalities` fix the first key columns; then at most one
 * column has bounds (each bound's values continue after the equalities). `points` lists whole
 * alternatives instead (IN lists): each is a full set of equalities. `anyOf` is an array whose
 * elements are each an alternative for the column after the equalities, or points. Bounds hold for each
 * alternative; behind `anyOf` they may be ignored, so the scan's filter has their conditions, too.
 * Of a GIN index there are only `terms`.
 */
export interface KeyConstraint {
  readonly equalities: readonly Expression[];
  readonly lower?: KeyBound | undefined;
  readonly upper?: KeyBound | undefined;
  /** These narrow the keys, too. Which bound is the tightest is known only when the scan runs. */
  readonly further?: readonly FurtherBound[] | undefined;
  readonly points?: readonly (readonly Expression[])[] | undefined;
  readonly anyOf?: Expression | undefined;
  /** The column after the equalities, or points, is null. No bounds and no `anyOf` go with it. */
  readonly isNull?: true;
  /** The same for one that is not null. */
  readonly isNotNull?: true;
  /** The keys of any of these, which may overlap and have no alternatives of their own. Nothing else goes with it, and the index has no buckets. */
  readonly alternatives?: readonly KeyConstraint[] | undefined;
  /** What the rows must all satisfy. They may be too many: the scan's filter has the conditions, too. */
  readonly terms?: readonly TermSearch[] | undefined;
}

/** A condition that the terms of a GIN index answer: `column operator value`. */
export interface TermSearch {
  /** The place of the column, or expression, in the index. */
  readonly column: number;
  readonly operator: TermOperator;
  /** Not of the scan's row. */
  readonly value: Expression;
  /** As it is in the scan's filter. */
  readonly condition: Expression;
}

/** For how many leading columns each search has a value. */
export function searchedWidth(constraint: KeyConstraint | undefined): number {
  if (constraint === undefined) return 0;
  const { points, equalities, anyOf } = constraint;
  return (points?.[0] ?? equalities).length + (anyOf === undefined ? 0 : 1);
}

/**
 * What a scan may leave out of each group of entries with equal values in the first columns of its index.
 *
 * Invariant: the query has the same result if the scan leaves out nothing.
 */
export interface Skipping {
  /** The number of those columns. They include all for which a search has a value. */
  readonly width: number;
  /** All but so many first rows that pass the filter, in the direction of the scan. It reads no row; null: none. */
  readonly count?: Expression | undefined;
  /** All but these keys, by the columns behind the group's, which the filter drops anyway. It has no lists. */
  readonly within?: KeyConstraint | undefined;
  /** The optimiser's estimate of the groups, and of the share of the rows that `count` leaves. */
  readonly expected: { readonly groupCount: number; readonly share: number };
}

/**
 * A run whose keys hold so many entries reads the whole table instead.
 *
 * Invariant: nothing relies on the order of the scan, and its rows are those of the table that pass `answered` and its filter.
 */
export interface WideScan {
  readonly entriesMin: number;
  /** What the index has taken out of the filter. */
  readonly answered: Expression | undefined;
}

export interface ScanPlan extends Node {
  readonly kind: "scan";
  readonly table: TableDescriptor;
  /** The alias, for EXPLAIN. */
  readonly alias: string;
  readonly indexId: number;
  /** Column ids of the table, in slot order. */
  readonly columnIds: readonly number[];
  readonly constraint: KeyConstraint | undefined;
  /** Checked on the scan's own row. */
  readonly filter: Expression | undefined;
  readonly reverse: boolean;
  /** Of a key USING HASH: its rows must come in the order of the key, so the buckets are merged. */
  readonly mergesBuckets?: boolean;
  /** Its rows must come in the order of the key's columns from this place on, so the searches for the values before it are merged. */
  readonly mergedFrom?: number | undefined;
  readonly skipping?: Skipping | undefined;
  /** The optimiser has found a sort cheaper than any other index or direction. */
  readonly givesNoOrder?: true;
  /** After so many runs in one statement, all rows are read by this index and kept. Its constraint has only equalities then. */
  readonly kept?: { readonly indexId: number; readonly afterRuns: number };
  readonly wide?: WideScan | undefined;
  /** So many rows are likely to be enough; undefined: all are wanted. */
  readonly limitHint: Expression | undefined;
}

/** A merge keeps an entry of each search at least, and those of the primary key are whole rows. */
export function mergedSearchesMax({ table, indexId }: ScanPlan): number {
  return indexId === table.primaryIndex.id ? 256 : 2_048;
}

/** A catalog table made up on the fly (pg_class, information_schema.columns …). */
export interface VirtualScanPlan extends Node {
  readonly kind: "virtualScan";
  /** Rows hold all its columns in order. */
  readonly table: VirtualTableDescriptor;
  readonly alias: string;
  readonly filter: Expression | undefined;
}

export interface ValuesPlan extends Node {
  readonly kind: "values";
  readonly rows: readonly (readonly Expression[])[];
}

/** VALUES of very many rows. */
export interface LongValuesPlan extends Node {
  readonly kind: "longValues";
  readonly rows: LongRows;
}

/** FROM f(…) [WITH ORDINALITY], ROWS FROM. Arguments may use outer columns (LATERAL). */
export interface FunctionScanPlan extends Node {
  readonly kind: "functionScan";
  readonly calls: readonly {
    readonly fn: SetReturningFunction | undefined;
    /** A scalar function in FROM gives one row. */
    readonly scalar: Expression | undefined;
    readonly args: readonly Expression[];
    readonly width: number;
  }[];
  readonly withOrdinality: boolean;
  readonly alias: string;
}

export interface FilterPlan extends Node {
  readonly kind: "filter";
  readonly input: QueryPlan;
  readonly condition: Expression;
  /** The condition reads no row, and the input runs only if it holds. */
  readonly isOneTime?: true;
}

export interface ProjectPlan extends Node {
  readonly kind: "project";
  readonly input: QueryPlan;
  readonly expressions: readonly Expression[];
}

/** Set-returning functions in a target list: one output row per element, shorter ones padded with NULL. */
export interface ProjectSetPlan extends Node {
  readonly kind: "projectSet";
  readonly input: QueryPlan;
  readonly items: readonly (
    | { readonly kind: "scalar"; readonly expression: Expression }
    | {
        readonly kind: "set";
        readonly fn: SetReturningFunction;
        readonly args: readonly Expression[];
      }
  )[];
}

export interface JoinPlan extends Node {
  readonly kind: "join";
  readonly type: "inner" | "left" | "right" | "full" | "semi" | "anti";
  readonly left: QueryPlan;
  readonly right: QueryPlan;
  /** Over the joined row. Undefined: every pair. */
  readonly condition: Expression | undefined;
  /** The right side reads the left row as `outer` columns of depth 1. */
  readonly isLateral: boolean;
  /**
   * Chosen by the optimiser. `hash` uses `keys` (left over the left row, right over the right
   * row) and checks `condition` on what remains. `lookup`: the right side is a scan whose
   * constraint reads the left row as `outer` columns of depth 1, in batches.
   */
  readonly algorithm: "nestedLoop" | "hash" | "lookup";
  readonly keys: readonly { readonly left: Expression; readonly right: Expression }[];
  /** It stands in for a sort: matches must come left row by left row, which a hash join on disk has to see to. */
  readonly keepsOrder?: true;
  /** Only where the right side runs for each left row. */
  readonly wide?: WideJoin | undefined;
}

/**
 * A hash join with the same rows, which takes over once so many left rows have been joined in the other way.
 *
 * Invariant: it reads no table, WITH query, parameter or outer column that the join does not read without it. So `inputsOf` leaves it out.
 */
export interface WideJoin extends Pick<JoinPlan, "right" | "keys" | "condition"> {
  readonly rowsMin: number;
}

/**
 * Output row: the group expressions, then the aggregates, then one int4 per entry of
 * `groupingCalls`. Without groups there is exactly one row.
 */
export interface AggregatePlan extends Node {
  readonly kind: "aggregate";
  readonly input: QueryPlan;
  readonly groups: readonly Expression[];
  /** The groups from this one on are columns that a primary key among the others decides. Absent: none are. */
  readonly dependentFrom?: number;
  /** The input comes in an order of this one of the groups, and the output keeps it. Not with grouping sets. */
  readonly presortedGroup?: number;
  /** GROUPING SETS, ROLLUP, CUBE: indexes into groups, one list per set. Undefined: all groups once. */
  readonly groupingSets: readonly (readonly number[])[] | undefined;
  readonly aggregates: readonly AggregateCall[];
  /** grouping(a, b …): bit i from the right is 1 when group [n-1-i] is not in the row's grouping set. */
  readonly groupingCalls: readonly (readonly number[])[];
}

/** Output row: the input row, then one column per call. The rows come out in `windowOrder`. */
export interface WindowPlan extends Node {
  readonly kind: "window";
  readonly input: QueryPlan;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortKey[];
  readonly calls: readonly WindowCall[];
  /** The input comes in the order of so many of the first keys of that order. Absent: in any. */
  readonly presortedCount?: number;
}

export interface SortPlan extends Node {
  readonly kind: "sort";
  readonly input: QueryPlan;
  readonly keys: readonly SortKey[];
  /** Only this many first rows are wanted (top-k). */
  readonly limitHint: Expression | undefined;
  /** So are those whose keys are equal to the last one's. */
  readonly keepsTies?: true;
  /** The input comes in the order of so many of the first keys. */
  readonly presortedCount?: number;
}

export interface LimitPlan extends Node {
  readonly kind: "limit";
  readonly input: QueryPlan;
  readonly limit: Expression | undefined;
  readonly offset: Expression | undefined;
  /** WITH TIES: rows equal to the last one under these keys (over the input's rows) come too. */
  readonly tieKeys: readonly SortKey[] | undefined;
}

/** SELECT … FOR UPDATE and its kin: locks the stored rows that a row was made of, and lets it through. */
export interface LockRowsPlan extends Node {
  readonly kind: "lockRows";
  readonly input: QueryPlan;
  readonly locks: readonly RowLock[];
}

/** The strengths are PostgreSQL's, from the weakest to the strongest. */
export interface RowLock {
  readonly table: TableDescriptor;
  /** The query has ORDER BY, as those have that avoid deadlocks by an order. */
  readonly isOrdered?: boolean;
  /** The table's primary key, over the input's row. */
  readonly key: readonly Expression[];
  readonly strength: "keyShare" | "share" | "noKeyUpdate" | "update";
  /** What to do about a row that another transaction holds: wait, fail (NOWAIT), or leave it out. */
  readonly conflict: "wait" | "fail" | "skip";
}

/** DISTINCT over the whole row, or DISTINCT ON the first rows of each set of keys (input sorted by them). */
export interface DistinctPlan extends Node {
  readonly kind: "distinct";
  readonly input: QueryPlan;
  readonly on: readonly Expression[] | undefined;
}

export interface SetOperationPlan extends Node {
  readonly kind: "setOperation";
  readonly operation: "union" | "intersect" | "except";
  readonly all: boolean;
  readonly left: QueryPlan;
  readonly right: QueryPlan;
}

/** WITH: named queries, each run at most once and kept; then the body. */
export interface WithPlan extends Node {
  readonly kind: "with";
  readonly ctes: readonly {
    readonly id: number;
    readonly name: string;
    readonly plan: QueryPlan;
    /** AS [NOT] MATERIALIZED; undefined when not said. */
    readonly materialized: boolean | undefined;
  }[];
  readonly body: QueryPlan;
}

export interface CteScanPlan extends Node {
  readonly kind: "cteScan";
  readonly cteId: number;
  readonly name: string;
  /** The optimiser's estimate; undefined: it has none. */
  readonly expectedRows?: number | undefined;
}

/** Another plan for the step of a recursion, with the same rows. It takes the rounds of at least so many. */
export interface WideStep {
  readonly rowsMin: number;
  readonly step: QueryPlan;
}

/** WITH RECURSIVE: start, then step over the rows of the last round until none is new. */
export interface RecursivePlan extends Node {
  readonly kind: "recursive";
  readonly cteId: number;
  readonly start: QueryPlan;
  readonly step: QueryPlan;
  readonly wide?: WideStep | undefined;
  /** UNION rather than UNION ALL. */
  readonly distinct: boolean;
}

/** INSERT, UPDATE or DELETE inside WITH or at the top; its row is the RETURNING list. */
export interface ModifyPlanNode extends Node {
  readonly kind: "modify";
  readonly modify: ModifyPlan;
}

export type ModifyPlan = InsertPlan | UpdatePlan | DeletePlan;

export interface InsertPlan {
  readonly kind: "insert";
  readonly table: TableDescriptor;
  /** Rows whose slots are, in order, the values of `columnIds`. */
  readonly source: QueryPlan;
  readonly columnIds: readonly number[];
  /** For columns absent from columnIds that have a default; the rest are NULL (the hidden row id: a fresh one). */
  readonly defaults: readonly { readonly columnId: number; readonly value: Expression }[];
  readonly onConflict: OnConflict | undefined;
  /** Checks and returning are over the inserted (or updated) row, the table's row. */
  readonly checks: readonly TableCheck[];
  readonly returning: readonly Expression[] | undefined;
  /** Behind the row, `returning` reads xmax: 0 in a new row, and not in one that ON CONFLICT has updated. */
  readonly returnsXmax?: boolean;
}

export interface TableCheck {
  readonly name: string;
  readonly condition: Expression;
  /** WITH CHECK OPTION of the view of this name: null does not pass. */
  readonly isOfView?: boolean;
}

/** What ON CONFLICT (…) WHERE … asks of an index. */
export interface ConflictTarget {
  readonly columnIds: readonly number[];
  readonly expressions: readonly Expression[];
  readonly where: Expression | undefined;
}

export interface OnConflict {
  /** The arbiter indexes; empty with DO NOTHING means any unique index. */
  readonly indexIds: readonly number[];
  /** Set where the values of its parameters tell which of those indexes it means. */
  readonly openTarget?: ConflictTarget;
  readonly action:
    | { readonly kind: "nothing" }
    | {
        readonly kind: "update";
        /** Over the existing row (the table's row) followed by the excluded row (the same). */
        readonly assignments: readonly Assignment[];
        readonly where: Expression | undefined;
      };
}

export interface Assignment {
  readonly columnId: number;
  readonly value: Expression;
}

export interface UpdatePlan {
  readonly kind: "update";
  readonly table: TableDescriptor;
  /** Rows: the table's row as it is, then the columns of FROM. */
  readonly source: QueryPlan;
  /** Over the source's rows. */
  readonly assignments: readonly Assignment[];
  /** Over the new row. */
  readonly checks: readonly TableCheck[];
  /** Over the new row followed by the columns of FROM. */
  readonly returning: readonly Expression[] | undefined;
}

export interface DeletePlan {
  readonly kind: "delete";
  readonly table: TableDescriptor;
  /** As in UpdatePlan, with USING. */
  readonly source: QueryPlan;
  /** Over the old row followed by the columns of USING. */
  readonly returning: readonly Expression[] | undefined;
}
