import type { SqlError } from "#base/errors.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { AggregateFunction, ScalarFunction, WindowFunction } from "#sql/types/function.ts";
import type { SqlType } from "#sql/types/type.ts";
import type { QueryPlan } from "./query-plan.ts";

/** A type with its modifier (varchar(20), numeric(10,2)); -1 when there is none. */
export interface TypeRef {
  readonly type: SqlType;
  readonly typmod: number;
  /** The oid of the domain that was named, or of arrays of it. */
  readonly domain?: number | undefined;
  /**
   * A cast to the bare type has dropped the modifier, so a column that is made of the value has none. `typmod` stays all the
   * same: stored indexes leave such casts out, and queries must still match them.
   */
  readonly isUnlimited?: boolean | undefined;
}

/**
 * A scalar expression with every name, type and function decided. Evaluated against an input row
 * (an array of datums): `column` names a slot of it.
 *
 * - Every node carries its result type; arguments already have the types their function takes.
 * - Casts appear as `call` (cast functions, text I/O casts included), never implicitly.
 * - `position` is the 1-based character in the statement for run-time errors; absent when unknown.
 */
export type Expression =
  | Constant
  | Parameter
  | ColumnSlot
  | OuterColumn
  | Call
  | And
  | Or
  | Not
  | NullTest
  | BooleanTest
  | Distinct
  | Case
  | CaseOperand
  | Coalesce
  | MinMax
  | InList
  | ArrayComparison
  | ArrayConstructor
  | RowConstructor
  | RowComparison
  | Subscript
  | FieldSelect
  | Subquery;

interface Typed {
  readonly result: TypeRef;
  /** The column that queries take it for: one that USING makes of two, or one of a join with an alias. */
  readonly mention?: { readonly table: string | undefined; readonly name: string };
  readonly position?: number | undefined;
}

export interface Constant extends Typed {
  readonly kind: "constant";
  readonly value: Datum;
  /** What a function takes for an argument that the call leaves out: its text leaves it out as well. */
  readonly isDefault?: true;
  /** A bare literal where any type will do: its text says no type. */
  readonly isUntyped?: true;
  /** The literal, of the same type, that a cast to a length has cut or rounded: the text has it whole. */
  readonly written?: Datum;
}

/** $1 is index 1. */
export interface Parameter extends Typed {
  readonly kind: "parameter";
  readonly index: number;
}

export interface ColumnSlot extends Typed {
  readonly kind: "column";
  readonly slot: number;
  /** For EXPLAIN and stored expressions: the column, and the alias of the relation it is from. */
  readonly name: string;
  readonly table?: string | undefined;
}

/** A column of an enclosing query's current row; depth 1 is the query just outside. */
export interface OuterColumn extends Typed {
  readonly kind: "outer";
  readonly depth: number;
  readonly slot: number;
  readonly name: string;
  readonly table?: string | undefined;
}

/** A function, operator or cast. `fn.strict` functions are not called when an argument is NULL. */
export interface Call extends Typed {
  readonly kind: "call";
  readonly fn: ScalarFunction;
  readonly args: readonly Expression[];
  /**
   * How EXPLAIN shows it: `lower(x)`, `a + b`, `x::text`. A relabel is a cast between types that
   * share their datums (varchar to text): the value is the argument's, nothing needs to run.
   * A `domain` is a value of the type below it that must keep the rules of `result.domain`.
   * A length cast (`varchar(5)` over a value already of type varchar) is shown by its result type.
   */
  readonly syntax: "function" | "operator" | "cast" | "relabel" | "domain";
  /** Written in the words of SQL, as `substring(x FROM 2)`. */
  readonly hasSqlSyntax?: boolean;
  /** Of a long `a + b - c …` in one call: the operators between its arguments. */
  readonly chain?: readonly ScalarFunction[];
  /** The cast below one to a length, where the text has one cast for both. */
  readonly isHalfOfCast?: true;
  /** The names that the call gives to its arguments, as `days => 1`: each with the argument's place. */
  readonly named?: readonly { readonly name: string; readonly at: number }[] | undefined;
  /** Of a test against a pattern that parameters give: the plan is only for runs in which `prefixRange` of that has an end. */
  readonly hasPrefix?: true;
  /** What computing it throws, whatever the row is. As in PostgreSQL, the query fails even if no row needs the value. */
  readonly failure?: SqlError;
}

export interface And extends Typed {
  readonly kind: "and";
  readonly args: readonly Expression[];
  /** The optimiser takes it for one condition: see `bundle-conditions.ts`. */
  readonly isBundle?: true;
}

export interface Or extends Typed {
  readonly kind: "or";
  readonly args: readonly Expression[];
}

export interface Not extends Typed {
  readonly kind: "not";
  readonly arg: Expression;
}

export interface NullTest extends Typed {
  readonly kind: "nullTest";
  readonly arg: Expression;
  readonly negated: boolean;
  /** Written as IS [NOT] DISTINCT FROM NULL: a row is none, whatever its fields are. */
  readonly isOfWhole?: true;
}

/** IS [NOT] TRUE | FALSE | UNKNOWN. */
export interface BooleanTest extends Typed {
  readonly kind: "booleanTest";
  readonly arg: Expression;
  readonly test: "true" | "false" | "unknown";
  readonly negated: boolean;
}

/** IS [NOT] DISTINCT FROM; `equals` compares two non-null values. */
export interface Distinct extends Typed {
  readonly kind: "distinct";
  readonly left: Expression;
  readonly right: Expression;
  readonly equals: ScalarFunction;
  readonly negated: boolean;
}

/** The simple form (CASE x WHEN …) is bound to conditions on x. NULLIF too. */
export interface Case extends Typed {
  readonly kind: "case";
  /** x, where it must be computed only once: see `comparedFor`. Absent: each condition has x itself. */
  readonly operand?: Expression | undefined;
  readonly branches: readonly { readonly when: Expression; readonly then: Expression }[];
  /** Written as CASE x WHEN value …; each condition is x = value. */
  readonly isSimple?: boolean;
  readonly isNullIf?: boolean;
  /** Nobody wrote it: it makes a value null where an outer join has no row. */
  readonly isPresence?: boolean;
  readonly otherwise: Expression;
}

/** The value of the `operand` of the innermost CASE that has one. */
export interface CaseOperand extends Typed {
  readonly kind: "caseOperand";
}

export interface Coalesce extends Typed {
  readonly kind: "coalesce";
  readonly args: readonly Expression[];
}

export interface MinMax extends Typed {
  readonly kind: "minMax";
  readonly which: "greatest" | "least";
  readonly args: readonly Expression[];
}

/** x [NOT] IN (a, b, …) where all share one type; `equals` compares two non-null values. */
export interface InList extends Typed {
  readonly kind: "in";
  readonly arg: Expression;
  readonly items: readonly Expression[];
  readonly equals: ScalarFunction;
  readonly negated: boolean;
}

/** x op ANY (array), x op ALL (array). */
export interface ArrayComparison extends Typed {
  readonly kind: "arrayComparison";
  readonly left: Expression;
  readonly array: Expression;
  readonly operator: ScalarFunction;
  readonly quantifier: "any" | "all";
}

export interface ArrayConstructor extends Typed {
  readonly kind: "array";
  readonly items: readonly Expression[];
}

export interface RowConstructor extends Typed {
  readonly kind: "row";
  readonly fields: readonly Expression[];
  /** The columns' names when the row is a relation's; ROW(…) has none. */
  readonly names?: readonly string[] | undefined;
  /** See ScopeRelation. */
  readonly joinAlias?: string | undefined;
  /** Written as ROW(…)::type. */
  readonly isCast?: boolean;
}

/** (a, b) < (c, d) and its like: per-field operators, compared left to right. */
export interface RowComparison extends Typed {
  readonly kind: "rowComparison";
  readonly operator: "=" | "<>" | "<" | "<=" | ">" | ">=";
  readonly left: readonly Expression[];
  readonly right: readonly Expression[];
  readonly equals: readonly ScalarFunction[];
  readonly less: readonly ScalarFunction[];
}

export interface Subscript extends Typed {
  readonly kind: "subscript";
  readonly arg: Expression;
  readonly indexes: readonly {
    readonly lower?: Expression | undefined;
    readonly upper: Expression | undefined;
    readonly isSlice: boolean;
  }[];
}

export interface FieldSelect extends Typed {
  readonly kind: "field";
  readonly arg: Expression;
  readonly index: number;
  /** As the text has it. Absent: that of the record's column, or f1, f2 …. */
  readonly name?: string;
}

/**
 * A query inside an expression. The plan's `outer` columns of depth 1 read the row this
 * expression is evaluated against. `any`/`all` compare `test` (built over the operands and the
 * subquery's row: operands come first, then the subquery's columns, as slots of one row).
 */
export interface Subquery extends Typed {
  readonly kind: "subquery";
  readonly mode: "scalar" | "exists" | "any" | "all" | "array" | "row";
  readonly plan: QueryPlan;
  /** False: evaluate once per statement and keep the result. */
  readonly isCorrelated: boolean;
  readonly operands: readonly Expression[];
  readonly test: Expression | undefined;
  /** Subqueries with the same one run once together, as those in `SET (a, b) = (SELECT …)`. It outlasts rewrites of the plan. */
  readonly identity?: object | undefined;
}

export interface AggregateCall {
  readonly fn: AggregateFunction;
  readonly args: readonly Expression[];
  readonly distinct: boolean;
  readonly filter: Expression | undefined;
  readonly orderBy: readonly SortKey[];
  readonly result: TypeRef;
}

export interface SortKey {
  readonly expression: Expression;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** f(…) OVER (…), except partition and order, which the window node holds. */
export interface WindowCall {
  readonly fn: WindowFunction | AggregateFunction;
  readonly args: readonly Expression[];
  /** Aggregates only. */
  readonly filter: Expression | undefined;
  readonly frame: WindowFrame;
  readonly result: TypeRef;
}

/** The default frame is RANGE from unbounded preceding to the current row. */
export interface WindowFrame {
  readonly mode: "rows" | "range" | "groups";
  readonly start: FrameBound;
  readonly end: FrameBound;
  readonly exclude: "no others" | "current row" | "group" | "ties";
}

export type FrameBound =
  | { readonly kind: "unboundedPreceding" | "currentRow" | "unboundedFollowing" }
  /** An int8 without column references for ROWS and GROUPS; any offset for RANGE. */
  | { readonly kind: "preceding" | "following"; readonly offset: Expression };
