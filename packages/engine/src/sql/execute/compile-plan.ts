import { assert, unreachable } from "#base/assert.ts";
import { once } from "#base/once.ts";
import type { Expression, SortKey, Subquery } from "#sql/bind/expression.ts";
import { callsVolatile, isOfRowAlone, someExpression } from "#sql/bind/expression-walk.ts";
import { LongRows } from "#sql/bind/long-rows.ts";
import { changesData } from "#sql/bind/plan-walk.ts";
import type {
  AggregatePlan,
  FilterPlan,
  InsertPlan,
  LimitPlan,
  LockRowsPlan,
  QueryPlan,
  ScanPlan,
  SortPlan,
  WithPlan,
} from "#sql/bind/query-plan.ts";
import type { SetReturningFunction } from "#sql/types/function.ts";
import { AggregateOperator } from "./aggregate/aggregate-operator.ts";
import { liftSubqueries } from "./aggregate/lift-subqueries.ts";
import { columnAggregate, onlyCounts } from "./columns/column-aggregate-operator.ts";
import { ColumnScan } from "./columns/column-scan.ts";
import { keysBelowProjection, withFirstRows, type FirstRows } from "./columns/first-rows.ts";
import { compileExpression } from "./compile-expression.ts";
import type { ExpressionCompiler } from "./compile-expression.ts";
import { compileSubquery } from "./compile-subquery.ts";
import { ComputedColumns } from "./computed-columns.ts";
import { mayDouble, withCheckedParts } from "./doubling-values.ts";
import { forgetting, withoutSteps, type Evaluator } from "./frame.ts";
import { compileJoin } from "./join/compile-join.ts";
import { outerKeysOf, RepeatedScan } from "./join/repeated-scan.ts";
import { allKeyColumns, keyColumnsOfAggregate, withLongKeys } from "./long-keys.ts";
import { LongValuesOperator } from "./long-values-operator.ts";
import { InsertOperator } from "./insert-operator.ts";
import { LockRowsOperator } from "./lock-rows-operator.ts";
import { onlyComputes, RecursiveOperator } from "./recursive-operator.ts";
import { MeasuredOperator } from "./measure.ts";
import { compileModify } from "./modify-operator.ts";
import { OneTimeFilterOperator } from "./one-time-filter.ts";
import { RowMaker } from "./operator.ts";
import type { Compiled, Operator } from "./operator.ts";
import { rowHasher } from "./row-hash.ts";
import { slotKey } from "./row-order.ts";
import { RowKey } from "./row-table.ts";
import {
  FilterOperator,
  FunctionScanOperator,
  LimitOperator,
  ProjectOperator,
  ProjectSetOperator,
  ValuesOperator,
} from "./row-operators.ts";
import type { SetItem } from "./row-operators.ts";
import { rowWorkOf } from "./row-work.ts";
import { ScanOperator } from "./scan-operator.ts";
import type { ScanLock } from "./row-fetcher.ts";
import { DistinctOnOperator, DistinctOperator, SetOperator } from "./set-operators.ts";
import { SkippedAhead } from "./skipped-ahead.ts";
import { SortOperator } from "./sort-operator.ts";
import { compileSubqueryKeys } from "./subquery-keys.ts";
import type { UndecodedOutput } from "./undecoded-output.ts";
import { VirtualScanOperator } from "./virtual-scan-operator.ts";
import { waitingFunctions } from "./waiting-functions.ts";
import { goesInWaves } from "./waves.ts";
import { compileWindow } from "./window/compile-window.ts";
import { CteScanOperator, WithOperator } from "./with-operators.ts";

/** A VALUES of more rows gets no closure for each constant. */
const compiledRowsMax = 1_000;

/** Makes a plan into operators, once per plan; the result may be run any number of times. */
export function compilePlan(plan: QueryPlan, parts?: CompiledParts): Operator {
  return new PlanCompiler(parts).operator(plan);
}

export function compileUndecoded(output: UndecodedOutput): Operator {
  return new PlanCompiler(undefined, output).operator(output.plan);
}

/** What can be compiled by itself, since nothing around it has a say in how. */
export interface CompiledParts {
  /** Of subqueries, WITH queries and the branches of a long UNION. */
  readonly operators: Map<QueryPlan, Operator>;
  /** Of the parts of large expressions. */
  readonly evaluators: Map<Expression, Evaluator>;
}

/** An insert whose rows do not come from its plan, as for COPY. */
export function compileCopyInto(plan: InsertPlan, source: Operator): Operator {
  return new InsertOperator(plan, new PlanCompiler(), source);
}

/** An expression outside any plan: a default for ALTER TABLE, an argument of EXECUTE. */
export function compileScalar(expression: Expression): Compiled {
  return new PlanCompiler().expression(expression);
}

class WholeExpression {
  readonly #expression: Expression;
  #isRepeatable: boolean | undefined;
  #maySuspend: boolean | undefined;
  #changesSettings: boolean | undefined;
  hasLongCalls = false;

  constructor(expression: Expression) {
    this.#expression = expression;
  }

  /** Nobody could tell that it is evaluated once more. */
  get isRepeatable(): boolean {
    return (this.#isRepeatable ??= !callsVolatile(this.#expression));
  }

  get changesSettings(): boolean {
    return (this.#changesSettings ??= someExpression(
      this.#expression,
      (one) => one.kind === "call" && one.fn.name === "set_config",
    ));
  }

  get maySuspend(): boolean {
    return (this.#maySuspend ??= someExpression(
      this.#expression,
      (one) =>
        one.kind === "subquery" || (one.kind === "call" && waitingFunctions.has(one.fn.name)),
    ));
  }
}

/** State that the compilers of plan nodes share. */
export class PlanCompiler implements ExpressionCompiler {
  #suspensionCount = 0;
  /** The expression whose parts are being compiled. */
  #whole: WholeExpression | undefined;
  readonly #scanLocks = new Map<QueryPlan, ScanLock>();
  readonly #columnScans = new Set<QueryPlan>();
  readonly #drainedScans = new Set<QueryPlan>();
  readonly #skippedRows = new Map<QueryPlan, Compiled>();
  readonly #firstRows = new Map<QueryPlan, FirstRows>();
  /** The scans of `freeScansOf`. */
  readonly #uncheckedScans = new Map<QueryPlan, SkippedAhead>();
  readonly #parts: CompiledParts | undefined;
  readonly #ownParts = new Map<QueryPlan, Operator>();
  readonly #undecoded: UndecodedOutput | undefined;

  constructor(parts?: CompiledParts, undecoded?: UndecodedOutput) {
    this.#parts = parts;
    this.#undecoded = undecoded;
  }

  get compiled(): ExpressionCompiler["compiled"] {
    return this.#parts?.evaluators;
  }

  operator(plan: QueryPlan): Operator {
    const operator = this.#compile(plan);
    const first = this.#firstRows.get(plan);
    return new MeasuredOperator(
      plan,
      first ? withFirstRows(operator, first, this.expression) : operator,
    );
  }

  /**
   * The operator of a plan whose rows must be locked, and whether it locks them itself. A row that is read by
   * its whole key is locked by the same request, so that it is the newest version.
   */
  lockingOperator(
    plan: QueryPlan,
    lock: ScanLock,
  ): { readonly operator: Operator; readonly locks: boolean } {
    const scan = plan.kind === "project" ? plan.input : plan;
    const locks = scan.kind === "scan" && readsOneRow(scan);
    if (locks) this.#scanLocks.set(scan, lock);
    return { operator: this.operator(plan), locks };
  }

  readonly expression = (expression: Expression): Compiled => {
    const before = this.#suspensionCount;
    const outer = this.#whole;
    const whole = new WholeExpression(expression);
    this.#whole = whole;
    const plain = this.compiled?.get(expression) ?? compileExpression(expression, this);
    this.#whole = outer;
    const checked = mayDouble(expression) ? withCheckedParts(plain) : plain;
    const suspends = this.#suspensionCount > before;
    const evaluate = suspends && !whole.isRepeatable ? forgetting(checked) : checked;
    // Parts that were compiled beforehand have told nobody of their calls.
    const hasSteps = whole.hasLongCalls || (this.compiled?.size ?? 0) > 0;
    const inWaves = suspends ? once(() => goesInWaves(expression)) : undefined;
    return { evaluate, suspends, hasSteps, goesInWaves: inWaves, rowWork: rowWorkOf(expression) };
  };

  maker(expressions: readonly Expression[]): RowMaker {
    return new RowMaker(expressions.map(this.expression));
  }

  subquery(expression: Subquery): Evaluator {
    const operands = expression.operands.map((operand) => compileExpression(operand, this));
    const whole = this.#whole;
    // Keys are made for many rows in one evaluation of the whole, so no result of their calls may be kept.
    this.#whole = undefined;
    const compileKey = (part: Expression): Evaluator => withoutSteps(compileExpression(part, this));
    const test = expression.test && {
      condition: this.expression(expression.test),
      keys: compileSubqueryKeys(expression, compileKey),
    };
    this.#whole = whole;
    const operator = this.#part(expression.plan);
    this.#suspensionCount++;
    return compileSubquery(expression, operator, operands, test);
  }

  noteLongCall(): void {
    if (this.#whole !== undefined) this.#whole.hasLongCalls = true;
  }

  keepsVolatile(): boolean {
    return this.#whole?.maySuspend === true;
  }

  changesSettings(): boolean {
    return this.#whole?.changesSettings === true;
  }

  noteSuspension(): void {
    this.#suspensionCount++;
  }

  #part(plan: QueryPlan): Operator {
    // A filter may be compiled for rows and for columns, and so would each subquery in its subqueries.
    const operator =
      this.#parts?.operators.get(plan) ?? this.#ownParts.get(plan) ?? this.operator(plan);
    this.#ownParts.set(plan, operator);
    return operator;
  }

  #branch(plan: QueryPlan): Operator {
    return this.#parts?.operators.get(plan) ?? this.operator(plan);
  }

  #optional(expression: Expression | undefined): Compiled | undefined {
    return expression === undefined ? undefined : this.expression(expression);
  }

  #sortMaker(keys: readonly SortKey[]): RowMaker {
    return this.maker(keys.map((key) => key.expression));
  }

  #compile(plan: QueryPlan): Operator {
    switch (plan.kind) {
      case "scan":
        return this.#scan(plan);
      case "virtualScan":
        return new VirtualScanOperator(plan, this.expression);
      case "values": {
        const long =
          plan.rows.length > compiledRowsMax ? LongRows.ofConstants(plan.rows) : undefined;
        if (long !== undefined) return new LongValuesOperator(long, this.expression);
        return new ValuesOperator(plan.rows.map((row) => this.maker(row)));
      }
      case "longValues":
        return new LongValuesOperator(plan.rows, this.expression);
      case "functionScan":
        return new FunctionScanOperator(
          plan.calls.map((call) => ({
            item: this.#setItem(call.fn, call.args, call.scalar),
            width: call.width,
          })),
          plan.withOrdinality,
        );
      case "filter":
        return plan.isOneTime === true
          ? new OneTimeFilterOperator(this.expression(plan.condition), this.operator(plan.input))
          : new FilterOperator(plan, this.operator(plan.input), this.expression);
      case "project":
        return new ProjectOperator(this.operator(plan.input), plan.expressions, this.expression);
      case "projectSet":
        return new ProjectSetOperator(
          this.operator(plan.input),
          plan.items.map((item) =>
            item.kind === "set"
              ? this.#setItem(item.fn, item.args, undefined)
              : this.#setItem(undefined, [], item.expression),
          ),
        );
      case "join":
        return compileJoin(plan, this);
      case "aggregate":
        if (plan.presortedGroup !== undefined) {
          return new AggregateOperator(plan, this.operator(plan.input), this.expression);
        }
        return this.#columnAggregate(plan) ?? this.#rowAggregate(plan);
      case "window": {
        const isDrained = plan.presortedCount === undefined;
        const input = isDrained ? this.drainedInput(plan.input) : this.operator(plan.input);
        return compileWindow(plan, input, this.expression);
      }
      case "sort":
        return this.#sort(plan);
      case "lockRows":
        return this.#lockRows(plan, undefined);
      case "limit":
        return new LimitOperator(
          plan.input.kind === "lockRows"
            ? new MeasuredOperator(plan.input, this.#lockRows(plan.input, plan))
            : this.#pagedInput(plan),
          this.#optional(plan.limit),
          this.#optional(plan.offset),
          plan.tieKeys === undefined
            ? undefined
            : { keys: this.#sortMaker(plan.tieKeys), sortKeys: plan.tieKeys },
        );
      case "distinct": {
        const input = this.wholeInput(plan.input);
        if (plan.on === undefined) {
          const types = typesOf(plan);
          return new DistinctOperator(withLongKeys(input, allKeyColumns(types)), new RowKey(types));
        }
        const onTypes = plan.on.map((expression) => expression.result.type.oid);
        return new DistinctOnOperator(input, this.maker(plan.on), rowHasher(onTypes));
      }
      case "setOperation":
        return new SetOperator(plan, this.#branch(plan.left), this.#branch(plan.right));
      case "with":
        return this.#with(plan);
      case "cteScan":
        return new CteScanOperator(plan.cteId, plan.name);
      case "recursive":
        return new RecursiveOperator(
          plan.cteId,
          {
            start: this.operator(plan.start),
            step: this.operator(plan.step),
            wide: plan.wide && { rowsMin: plan.wide.rowsMin, step: this.operator(plan.wide.step) },
            mayGather: plan.wide === undefined && onlyComputes(plan.step, plan.cteId),
          },
          plan.distinct ? new RowKey(typesOf(plan)) : undefined,
        );
      case "modify":
        return compileModify(plan.modify, this);
      default:
        return unreachable(plan);
    }
  }

  #scan(plan: ScanPlan): Operator {
    const scan = new ScanOperator(plan, this.expression, {
      lock: this.#scanLocks.get(plan),
      reading: { isUnchecked: this.#uncheckedScans.has(plan) },
      skippedAhead: this.#uncheckedScans.get(plan),
      prefersColumns: this.#columnScans.has(plan),
      isDrained: this.#drainedScans.has(plan),
      skipped: this.#skippedRows.get(plan),
      decoder: plan === this.#undecoded?.scan ? this.#undecoded.decoder : undefined,
    });
    const keys = scan.isPointLookup || this.#uncheckedScans.has(plan) ? [] : outerKeysOf(plan);
    return keys.length === 0 ? scan : new RepeatedScan(plan, scan, keys, this.expression);
  }

  /** Pages of a list: the rows before the page need not be read, if nothing is computed from them. */
  #pagedInput({ input, offset }: LimitPlan): Operator {
    const isFixed =
      offset !== undefined &&
      !callsVolatile(offset) &&
      !someExpression(offset, ({ kind }) => kind === "subquery");
    const isPicked =
      input.kind === "project" && input.expressions.every(({ kind }) => kind === "column");
    const source = isPicked ? input.input : input;
    if (isFixed) this.#skippedRows.set(source, this.expression(offset));
    const operator = this.operator(input);
    // The same scan may stand elsewhere in the plan, too.
    this.#skippedRows.delete(source);
    return operator;
  }

  #lockRows(plan: LockRowsPlan, limit: LimitPlan | undefined): Operator {
    const [lock, ...others] = plan.locks;
    assert(lock !== undefined, "rows are locked for some table");
    if (others.length === 0) {
      const input = this.lockingOperator(plan.input, {
        ...lock,
        isImplicit: false,
        mustLast: true,
      });
      if (input.locks) return input.operator;
    }
    const skippedAhead = new SkippedAhead();
    for (const scan of freeScansOf(plan)) this.#uncheckedScans.set(scan, skippedAhead);
    const wanted = limit && {
      limit: this.#optional(limit.limit),
      offset: this.#optional(limit.offset),
      withTies: limit.tieKeys !== undefined,
      skippedAhead,
    };
    return new LockRowsOperator(plan, this.operator(plan.input), wanted, ({ key }) =>
      this.maker(key),
    );
  }

  #with(plan: WithPlan): Operator {
    for (const cte of plan.ctes) this.#preferColumns(cte.plan);
    return new WithOperator(
      plan.ctes.map((cte) => ({
        id: cte.id,
        operator: this.#part(cte.plan),
        changesData: changesData(cte.plan),
      })),
      this.operator(plan.body),
    );
  }

  #setItem(
    fn: SetReturningFunction | undefined,
    args: readonly Expression[],
    scalar: Expression | undefined,
  ): SetItem {
    if (fn !== undefined) return { kind: "set", fn, args: this.maker(args) };
    assert(scalar !== undefined, "a row source is a function or an expression");
    return { kind: "scalar", expression: this.expression(scalar) };
  }

  /**
   * The input of an operator that works on many rows. Where it is a whole table, the node's columns serve it. A table that
   * is only passed on to the client, as by a dump, would push the columns of others out of memory.
   */
  wholeInput(plan: QueryPlan): Operator {
    this.#preferColumns(plan);
    return this.operator(plan);
  }

  #preferColumns(plan: QueryPlan): void {
    if (plan.kind === "scan") this.#columnScans.add(plan);
    else if (plan.kind === "project" || isOneTime(plan)) this.#preferColumns(plan.input);
    else if (plan.kind === "setOperation") {
      this.#preferColumns(plan.left);
      this.#preferColumns(plan.right);
    }
  }

  /** The same for one that takes all rows before it gives any. */
  drainedInput(plan: QueryPlan): Operator {
    let source = plan;
    while (source.kind === "project" || source.kind === "filter" || source.kind === "join") {
      source = source.kind === "join" ? source.left : source.input;
    }
    if (source.kind === "scan") this.#drainedScans.add(source);
    while (source.kind === "window" || source.kind === "projectSet" || source.kind === "project") {
      source = source.input;
    }
    this.#preferColumns(source);
    return this.wholeInput(plan);
  }

  /** Where the rows are those of a table, or of one span of it, they need not be made. */
  #columnAggregate(plan: AggregatePlan): Operator | undefined {
    const { input } = plan;
    if (isOneTime(input)) {
      const ofAll = this.#columnAggregate({ ...plan, input: input.input });
      const ofNone = ofAll && new AggregateOperator(plan, new ValuesOperator([]), this.expression);
      return ofAll && new OneTimeFilterOperator(this.expression(input.condition), ofAll, ofNone);
    }
    if (input.kind !== "scan" || outerKeysOf(input).length > 0) return undefined;
    const reading = { isUnchecked: this.#uncheckedScans.has(input) };
    const scan =
      ColumnScan.of(input, this.expression, reading) ??
      ColumnScan.ofSpan(input, this.expression, reading, onlyCounts(plan));
    return columnAggregate(plan, scan, this.expression, () => this.#rowAggregate(plan));
  }

  #rowAggregate(plan: AggregatePlan): Operator {
    const input = withLongKeys(this.drainedInput(plan.input), keyColumnsOfAggregate(plan));
    const lifted = liftSubqueries(plan);
    if (lifted === undefined) return new AggregateOperator(plan, input, this.expression);
    const projection = new ProjectOperator(input, lifted.columns, this.expression);
    return new AggregateOperator(
      { ...plan, aggregates: lifted.aggregates },
      projection,
      this.expression,
    );
  }

  #sort({ input, keys, presortedCount, limitHint, keepsTies }: SortPlan): Operator {
    const keyed = new ComputedColumns(input.columns.length, this.expression);
    const slotKeys = keys.map((key) => slotKey(key, keyed.slotOf(key.expression)));
    const count = this.#optional(limitHint);
    // A presorted input is read only up to its first rows, so none must be held back.
    const top = count && presortedCount === undefined && keysBelowProjection(input, keys);
    if (top) this.#firstRows.set(top.source, { keys: top.keys, count });
    const rows = presortedCount === undefined ? this.drainedInput(input) : this.operator(input);
    // The same scan may stand elsewhere in the plan, too.
    if (top) this.#firstRows.delete(top.source);
    const width = keyed.width > input.columns.length ? input.columns.length : undefined;
    // Unlike `withFirstRows`, the sorter would cut ties off.
    const limit = keepsTies ? undefined : count;
    return new SortOperator(keyed.over(rows), { keys: slotKeys, presortedCount, limit, width });
  }
}

/**
 * Scans for rows of which SKIP LOCKED takes those that it can have. Which ones these are is left to chance by whoever
 * says so: changes of the others are no reason to fail, as every second worker of a queue would.
 */
function freeScansOf({ input, locks }: LockRowsPlan): readonly ScanPlan[] {
  const scans = scansOf(input);
  const count = <Item extends { readonly table: { readonly id: number } }>(
    items: readonly Item[],
    tableId: number,
  ): number => items.filter(({ table }) => table.id === tableId).length;
  const skipping = locks.filter(({ conflict }) => conflict === "skip");
  return scans.filter(({ table }) => count(skipping, table.id) === count(scans, table.id));
}

function scansOf(plan: QueryPlan): readonly ScanPlan[] {
  switch (plan.kind) {
    case "scan":
      return [plan];
    case "project":
    case "filter":
    case "sort":
      return scansOf(plan.input);
    case "join":
      return [...scansOf(plan.left), ...scansOf(plan.right)];
    default:
      return [];
  }
}

/** A read by the whole primary key, with a filter at most that may be evaluated again. */
function readsOneRow({ table, indexId, constraint, filter }: ScanPlan): boolean {
  const { primaryIndex } = table;
  return (
    indexId === primaryIndex.id &&
    (filter === undefined || isOfRowAlone(filter)) &&
    constraint !== undefined &&
    constraint.points === undefined &&
    constraint.anyOf === undefined &&
    constraint.equalities.length === primaryIndex.columnIds.length
  );
}

function isOneTime(plan: QueryPlan): plan is FilterPlan & { readonly isOneTime: true } {
  return plan.kind === "filter" && plan.isOneTime === true;
}

function typesOf(plan: QueryPlan): readonly number[] {
  return plan.columns.map((column) => column.type.oid);
}
