import type { Eventual } from "#base/and-then.ts";
import { isSqlError } from "#base/errors.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { parametersOf } from "#sql/bind/parameter-values.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { BoundStatement, QueryStatement } from "#sql/bind/statement.ts";
import type { ModifyPlan, OutputColumn, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { hasVolatileParts, isVolatilePlan } from "#sql/bind/volatility.ts";
import { compileParts } from "#sql/execute/compile-parts.ts";
import { compilePlan, compileUndecoded, type CompiledParts } from "#sql/execute/compile-plan.ts";
import { refersToItself } from "#sql/execute/foreign-keys/reference.ts";
import type { Operator } from "#sql/execute/operator.ts";
import { inStepsIfLong, type Pacer } from "#sql/execute/pacer.ts";
import { compilePointStatement } from "#sql/execute/point-program.ts";
import type { PointProgram } from "#sql/execute/point-program.ts";
import { changedColumnIds } from "#sql/execute/row-change.ts";
import { undecodedOutput } from "#sql/execute/undecoded-output.ts";
import { isByWholeKeys } from "#sql/optimise/estimate-keys.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { fullCost } from "#sql/optimise/full-cost.ts";
import { knownValue } from "#sql/optimise/known-values.ts";
import { optimiseInSteps } from "#sql/optimise/optimise.ts";
import type { OptimiserContext } from "#sql/optimise/optimise.ts";
import type { OpenIndex } from "#sql/optimise/open-indexes.ts";
import { findSwitches } from "#sql/optimise/parameter-switches.ts";
import { recognisePointStatement } from "#sql/optimise/recognise-point-statement.ts";
import type { PatternTest } from "#sql/optimise/text-prefixes.ts";
import {
  findingOf,
  guessedScans,
  sizesOf,
  type Guess,
  type GuessedScan,
} from "#sql/optimise/wrong-guesses.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import {
  findMergedLists,
  findPatternCalls,
  variantByIndexes,
  variantByLists,
  variantByPrefixes,
  variantBySwitches,
  withConstants,
  type MergedList,
  type Variant,
} from "./query-variants.ts";
import { SizedPlans } from "./sized-plans.ts";
import type { PlanStatistics } from "./statistics/plan-statistics.ts";

export interface PlanningContext extends Omit<OptimiserContext, "listeners"> {
  readonly statistics: PlanStatistics;
}

interface PlanningSession {
  readonly scope: { context(): EvalContext };
  newPacer(): Pacer;
}

/** Variants whose plans a query keeps. Further ones are planned for each run. */
const keptVariantsMax = 16;
/** To plan again would take a run longer than it can gain. So larger statements have no variants, or only their first plan. */
const variedParametersMax = 1_000;
const replannedStepsMax = 2_000;
const manyRows = 1_000;

interface Source {
  readonly bound: BoundStatement;
  readonly query: QueryStatement;
}

interface Planning extends Source, Pick<PlannedQuery, "plan" | "givesMany" | "readsAll"> {
  readonly mayFallBack: boolean;
}

/** What it takes to plan a query again, once the values are known that its scans had to guess at. */
interface Guessed extends Source {
  readonly scans: readonly GuessedScan[];
  /** As the optimiser has met them, and, if there are any, as the bound plan has them. */
  readonly patterns: readonly PatternTest[];
  readonly patternCalls: readonly Call[];
  readonly switches: readonly Expression[];
  readonly indexes: readonly OpenIndex[];
  readonly lists: readonly MergedList[];
}

/** The plan that reads all rows, for one that has not found its first ones early. */
export interface Fallback {
  readonly query: PlannedQuery;
  /** In the units of the optimiser. */
  readonly cost: number;
}

/** A query is not begun anew for a smaller gain, by the estimates of both plans. */
const fallbackGainMin = 3;

const keepLayout = layoutKeeper();

/**
 * A query that is ready to run: bound, optimised and compiled. Immutable and without state of any
 * run, so one serves every session for which the text means the same.
 */
export class PlannedQuery {
  readonly command: QueryStatement["command"];
  readonly isReadOnly: boolean;
  /** Asks for row locks; the first, as `FOR UPDATE`. */
  readonly lockingPhrase: string | undefined;
  readonly plan: QueryPlan;
  readonly tables: readonly TableDescriptor[];
  readonly columns: readonly OutputColumn[] | undefined;
  readonly parameterTypeOids: readonly number[];
  /** Of the catalog snapshot that it was planned under. */
  readonly catalogEdition: number;
  /** Names tables, real or virtual: what it means depends on the catalog. */
  readonly readsCatalog: boolean;
  /** Its expressions look at the catalog, so that it must be the right one before they run. */
  readonly readsNames: boolean;
  readonly isReusable: boolean;
  /** The statement's own change, whose row count is in the command tag. */
  readonly modify: ModifyPlan | undefined;
  readonly point: PointProgram | undefined;
  /** It is expected to send rows before it has read all, and so cannot be run again unseen. */
  readonly givesMany: boolean;
  /** It is another plan's fallback. */
  readonly readsAll: boolean;
  readonly #statistics: PlanStatistics;
  readonly #guessed: Guessed | undefined;
  /** Only of a query that may stop early, and can be run again unseen. */
  readonly #source: Source | undefined;
  /** Shared by a query, its variants and theirs. `path`: the names that lead to this one. */
  #variants: { readonly plans: Map<string, PlannedQuery>; readonly path: string } | undefined;
  #sized: SizedPlans<PlannedQuery> | undefined;
  #parts: CompiledParts | undefined;
  #operator: Operator | undefined;
  #printedOperator: Operator | undefined;
  #modifyCount: number | undefined;
  #skipsLocked: boolean | undefined;
  #insertsMany: boolean | undefined;
  #leavesRowsFree: boolean | undefined;
  #changesOneRow: boolean | undefined;
  #removesFrom: readonly TableDescriptor[] | undefined;

  /** `plan` is the query's, optimised. */
  private constructor(
    { bound, query, plan, givesMany, readsAll, mayFallBack }: Planning,
    catalogEdition: number,
    statistics: PlanStatistics,
    guessed: Guessed | undefined,
  ) {
    this.#statistics = statistics;
    this.#guessed = guessed;
    this.#source = mayFallBack ? { bound, query } : undefined;
    this.command = query.command;
    this.isReadOnly = query.isReadOnly;
    this.lockingPhrase = query.lockingPhrase;
    this.plan = plan;
    this.givesMany = givesMany;
    this.readsAll = readsAll;
    this.tables = bound.tables;
    this.columns = bound.columns;
    this.parameterTypeOids = bound.parameterTypeOids;
    this.catalogEdition = catalogEdition;
    this.readsNames = bound.readsNames;
    this.readsCatalog =
      bound.readsNames || bound.tables.length > 0 || countOf(this.plan, "virtualScan") > 0;
    this.isReusable = bound.isReusable;
    this.modify = topModify(this.plan);
    this.point = pointProgramOf(this.plan);
    keepLayout(this);
  }

  static *inSteps(
    bound: BoundStatement,
    query: QueryStatement,
    catalogEdition: number,
    context: PlanningContext,
  ): Steps<PlannedQuery> {
    const open: Guess[] = [];
    const patterns: PatternTest[] = [];
    const indexes: OpenIndex[] = [];
    const parameterCount = context.parameters === undefined ? bound.parameterTypeOids.length : 0;
    const hasVariants = parameterCount <= variedParametersMax;
    const listeners =
      parameterCount === 0
        ? undefined
        : {
            onGuess: (guess: Guess) => void open.push(guess),
            onOpenPattern: (test: PatternTest) => void patterns.push(test),
            onOpenIndex: hasVariants ? (index: OpenIndex) => void indexes.push(index) : undefined,
          };
    let hasLongCall = false;
    const onLongCall = context.onLongCall ?? ((): void => void (hasLongCall = true));
    const { result: plan, stepCount } = yield* counted(
      optimiseInSteps(query.plan, { listeners, ...context, onLongCall }),
    );
    const { statistics } = context;
    // Of parameters, nothing is known; a run that finds many rows by them gets a plan of its own.
    const mayBeLong = (scan: ScanPlan): boolean =>
      scan.constraint === undefined || (listeners === undefined && !isByWholeKeys(scan));
    const givesMany =
      query.isReadOnly &&
      stepCount <= replannedStepsMax &&
      countOf(plan, "scan", mayBeLong) > 0 &&
      new RowEstimator(context).rows(plan) >= manyRows;
    // A fallback is planned in one go.
    const isQuick = stepCount <= replannedStepsMax && !hasLongCall;
    const { readsAll = false } = context;
    const mayFallBack = isQuick && !readsAll && mayStopEarly(plan) && !isVolatilePlan(plan);
    const parts = { bound, query, plan, givesMany, readsAll, mayFallBack };
    if (listeners === undefined || !isQuick) {
      return new PlannedQuery(parts, catalogEdition, statistics, undefined);
    }
    const switches = hasVariants ? findSwitches(query.plan) : [];
    const patternCalls = hasVariants && patterns.length > 0 ? findPatternCalls(query.plan) : [];
    const lists = hasVariants ? findMergedLists(plan) : [];
    // Variants are planned when a run begins, and cannot wait for statistics then.
    if (switches.length + indexes.length + patternCalls.length + lists.length > 0)
      for (const table of bound.tables) statistics.of(table);
    const scans = guessedScans(open, plan, new RowEstimator(context));
    const hasGuessed = [scans, patterns, switches, indexes, lists].some(({ length }) => length > 0);
    const guessed = hasGuessed
      ? { bound, query, scans, patterns, patternCalls, switches, indexes, lists }
      : undefined;
    return new PlannedQuery(parts, catalogEdition, statistics, guessed);
  }

  /** False once the statistics that it was made by have been replaced. It still gives the right rows. */
  get hasCurrentStatistics(): boolean {
    return this.#statistics.isCurrent;
  }

  /**
   * The plan to run with these parameters. A plan for any values has guessed how many rows its indexes find. Where these values
   * find many, or far fewer in another index, or so few that a join need not read a large table, planning once more may save most of the reading. The same holds
   * where they give plain first characters to a pattern that comes out of a subquery; that plan is for these values alone. A variant of the query comes before both.
   * A plan that reads few rows is kept for runs of about the same sizes.
   */
  forValues(parameters: Row, session: PlanningSession): Eventual<PlannedQuery> {
    if (this.#guessed === undefined) return this;
    return inStepsIfLong(this.#forValues(parameters, session.scope), session.newPacer());
  }

  *#forValues(parameters: Row, scope: PlanningSession["scope"]): Steps<PlannedQuery> {
    if (this.#guessed === undefined) return this;
    const { scans, patterns, patternCalls, switches, indexes, lists, bound, query } = this.#guessed;
    const context = { statistics: this.#statistics, evalContext: scope.context(), parameters };
    const variant =
      variantBySwitches(query.plan, switches, parameters, context.evalContext) ??
      variantByIndexes(query.plan, indexes, parameters, context.evalContext) ??
      variantByPrefixes(query.plan, patternCalls, context) ??
      variantByLists(query.plan, lists, parameters);
    if (variant !== undefined) {
      const varied = yield* this.#planOf(variant, this.#guessed, scope);
      return yield* varied.#forValues(parameters, scope);
    }
    const estimator = new RowEstimator(context);
    const narrowing = patterns.filter(({ pattern, prefixOf }) => {
      const value = knownValue(pattern, context);
      return typeof value === "string" && prefixOf(value) !== "";
    });
    const finding = narrowing.length === 0 ? findingOf(scans, estimator) : undefined;
    if (finding === "right") return this;
    if (finding === "few") {
      const sized = (this.#sized ??= new SizedPlans(query.plan));
      const sizes = sized.classOf(sizesOf(scans, estimator), parameters);
      const kept = sized.find(sizes);
      if (kept !== undefined) return kept;
      const ofClass = { ...context, parameters: sizes.values };
      return sized.keep(
        sizes,
        yield* PlannedQuery.inSteps(bound, query, this.catalogEdition, ofClass),
      );
    }
    const plan = withConstants(
      query.plan,
      parameters,
      parametersOf(narrowing.map(({ pattern }) => pattern)),
    );
    return yield* PlannedQuery.inSteps(bound, { ...query, plan }, this.catalogEdition, context);
  }

  /** The plan that these values take, if it is kept for later runs. It is made in one go. */
  keptFor(parameters: Row, scope: PlanningSession["scope"]): PlannedQuery | undefined {
    const planned = allSteps(this.#forValues(parameters, scope));
    const kept = [this, ...(this.#variants?.plans.values() ?? [])];
    const isKept = kept.some((one) => one === planned || one.#sized?.has(planned) === true);
    return isKept ? planned : undefined;
  }

  get mayFallBack(): boolean {
    return this.#source !== undefined;
  }

  /** Undefined unless it costs far less than this plan would without an early stop. */
  fallback(parameters: Row, scope: PlanningSession["scope"]): Fallback | undefined {
    if (this.#source === undefined) return undefined;
    const { bound, query } = this.#source;
    const statistics = this.#statistics;
    const context = { statistics, evalContext: scope.context(), parameters, readsAll: true };
    const whole = allSteps(PlannedQuery.inSteps(bound, query, this.catalogEdition, context));
    const estimator = new RowEstimator(context);
    const cost = fullCost(whole.plan, estimator);
    if (cost === undefined || (fullCost(this.plan, estimator) ?? 0) < fallbackGainMin * cost) {
      return undefined;
    }
    return { query: whole, cost };
  }

  *#planOf(
    { name, plan }: Variant,
    { bound, query }: Guessed,
    scope: PlanningSession["scope"],
  ): Steps<PlannedQuery> {
    this.#variants ??= { plans: new Map(), path: "" };
    const { plans } = this.#variants;
    const path = name && `${this.#variants.path}\n${name}`;
    const kept = path === undefined ? undefined : plans.get(path);
    if (kept !== undefined) return kept;
    const context = { statistics: this.#statistics, evalContext: scope.context() };
    const varied = { ...query, plan: plan() };
    const planned = yield* PlannedQuery.inSteps(bound, varied, this.catalogEdition, context);
    if (path !== undefined && plans.size < keptVariantsMax) {
      plans.set(path, planned);
      planned.#variants = { plans, path };
    }
    return planned;
  }

  /** The table that it changes, unless a WITH query changes one, too. */
  get onlyChanged(): TableDescriptor | undefined {
    this.#modifyCount ??= countOf(this.plan, "modify");
    return this.#modifyCount === 1 ? this.modify?.table : undefined;
  }

  /** It has SKIP LOCKED somewhere. */
  get skipsLocked(): boolean {
    return (this.#skipsLocked ??=
      countOf(this.plan, "lockRows", ({ locks }) =>
        locks.some(({ conflict }) => conflict === "skip"),
      ) > 0);
  }

  /** Its rows may be written ahead. */
  get insertsMany(): boolean {
    return (this.#insertsMany ??=
      onlyInserts(this) && compiled(() => this.operator.runSingle === undefined) === true);
  }

  /** It takes no lock that anybody is likely to want: it reads, or inserts without ON CONFLICT. */
  get leavesRowsFree(): boolean {
    return (this.#leavesRowsFree ??=
      this.lockingPhrase === undefined && (this.isReadOnly || onlyInserts(this)));
  }

  /** It updates, deletes or upserts one row by its key, and has no other effect, however often it is run. */
  get changesOneRow(): boolean {
    return (this.#changesOneRow ??= changesOneRow(this.plan));
  }

  /** Makes the transaction's commit fail if one of its tables gets a version that outdates what it has done there. */
  watchTables(catalog: TransactionCatalog): void {
    for (const table of this.tables) catalog.watch(table);
    this.#removesFrom ??= removesFrom(this);
    for (const table of this.#removesFrom) catalog.watchReferrers(table);
  }

  /** Looks at no rows: PostgreSQL computes it when it is bound, and says then what is wrong. */
  get isConstant(): boolean {
    let { plan } = this;
    while (plan.kind === "project") plan = plan.input;
    return plan.kind === "values";
  }

  /** For a long statement: makes its `operator` in steps. */
  *compileAhead(): Steps<void> {
    yield;
    this.#parts = yield* compileParts(this.plan);
    yield;
    if (this.point === undefined) compiled(() => this.operator);
  }

  get operator(): Operator {
    return this.#operator ?? this.compile();
  }

  /** Makes the `operator`, unless it is there. */
  compile(): Operator {
    return (this.#operator ??= compilePlan(this.plan, this.#parts));
  }

  /** The same for rows that are only printed. They may have places in a stored row instead of values (`stored-text.ts`). */
  get printedOperator(): Operator {
    if (this.#printedOperator !== undefined) return this.#printedOperator;
    // A long statement has been compiled in steps.
    const columns = this.#parts === undefined ? this.columns : undefined;
    const output = columns && undecodedOutput(this.plan, columns);
    return (this.#printedOperator = output ? compileUndecoded(output) : this.operator);
  }
}

function* counted<Result>(
  steps: Steps<Result>,
): Steps<{ readonly result: Result; readonly stepCount: number }> {
  for (let stepCount = 0; ; stepCount++) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, stepCount };
    yield step.value;
  }
}

function pointProgramOf(plan: QueryPlan): PointProgram | undefined {
  const point = recognisePointStatement(plan);
  return point && compiled(() => compilePointStatement(point));
}

function compiled<Result>(compile: () => Result): Result | undefined {
  try {
    return compile();
  } catch (error) {
    // A constant that cannot be computed matters when the query runs: its operator will say so.
    if (isSqlError(error)) return undefined;
    throw error;
  }
}

function mayStopEarly(plan: QueryPlan): boolean {
  let isFound = false;
  visitNodes(plan, (node) => {
    isFound ||= node.kind === "limit";
    mapOwnExpressions(node, (expression) => {
      isFound ||= someExpression(
        expression,
        (one) => one.kind === "subquery" && one.mode === "exists",
      );
      return expression;
    });
  });
  return isFound;
}

function topModify(plan: QueryPlan): ModifyPlan | undefined {
  if (plan.kind === "modify") return plan.modify;
  return plan.kind === "with" ? topModify(plan.body) : undefined;
}

/** Whether the statement is an INSERT that returns no rows and changes nothing else. */
function onlyInserts({ plan, modify, lockingPhrase }: PlannedQuery): boolean {
  if (modify?.kind !== "insert" || lockingPhrase !== undefined) return false;
  if (modify.onConflict !== undefined || modify.returning !== undefined) return false;
  if (refersToItself(modify.table)) return false;
  return countOf(plan, "modify") === 1;
}

function changesOneRow(plan: QueryPlan): boolean {
  const point = recognisePointStatement(plan);
  if (point === undefined || point.kind === "pointSelect" || hasVolatileParts(plan)) return false;
  return point.kind !== "pointInsert" || point.plan.onConflict?.action.kind === "update";
}

/** The tables in which it may take away a key that others can refer to. */
function removesFrom(query: PlannedQuery): readonly TableDescriptor[] {
  const { modify, onlyChanged: table } = query;
  if (query.isReadOnly) return [];
  if (modify === undefined || table === undefined) return query.tables;
  if (modify.kind === "delete") return [table];
  const change = modify.kind === "update" ? modify : modify.onConflict?.action;
  if (change?.kind !== "update") return [];
  const changed = new Set(changedColumnIds({ table, assignments: change.assignments }));
  // An index that is still being built may be referred to before the commit.
  const keys = [table.primaryIndex, ...table.secondaryIndexes.filter(({ unique }) => unique)];
  return keys.some(({ columnIds }) => columnIds.some((id) => changed.has(id))) ? [table] : [];
}

/** Plan nodes of a kind, those in subqueries too. */
function countOf<Kind extends QueryPlan["kind"]>(
  plan: QueryPlan,
  kind: Kind,
  counts: (node: Extract<QueryPlan, { readonly kind: Kind }>) => boolean = () => true,
): number {
  const isOfKind = (node: QueryPlan): node is Extract<QueryPlan, { readonly kind: Kind }> =>
    node.kind === kind;
  let count = 0;
  visitNodes(plan, (node) => {
    if (isOfKind(node) && counts(node)) count++;
  });
  return count;
}
