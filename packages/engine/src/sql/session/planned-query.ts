import { isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { withParameterValues } from "#sql/bind/parameter-values.ts";
import { inputsOf, mapOwnExpressions, mapPlanExpressions } from "#sql/bind/plan-walk.ts";
import type { BoundStatement, QueryStatement } from "#sql/bind/statement.ts";
import type { ModifyPlan, OutputColumn, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { compileParts, compilePlan, type CompiledParts } from "#sql/execute/compile-plan.ts";
import { refersToItself } from "#sql/execute/foreign-keys/reference.ts";
import type { Operator } from "#sql/execute/operator.ts";
import { compilePointStatement } from "#sql/execute/point-program.ts";
import type { PointProgram } from "#sql/execute/point-program.ts";
import { manyRowsMin } from "#sql/optimise/read-cost.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { knownValue } from "#sql/optimise/known-values.ts";
import { optimiseInSteps } from "#sql/optimise/optimise.ts";
import type { OptimiserContext } from "#sql/optimise/optimise.ts";
import { findSwitches, settingOf, withSettings } from "#sql/optimise/parameter-switches.ts";
import { recognisePointStatement } from "#sql/optimise/recognise-point-statement.ts";
import { readCost } from "#sql/optimise/read-cost.ts";
import type { PatternTest } from "#sql/optimise/text-prefixes.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { allSteps } from "#sql/types/steps.ts";
import type { Steps } from "#sql/types/steps.ts";
import type { PlanStatistics } from "./statistics/plan-statistics.ts";

export interface PlanningContext extends Omit<OptimiserContext, "onGuess" | "onOpenPattern"> {
  readonly statistics: PlanStatistics;
}

/** Settings of its switches whose plans a query keeps. Further ones are planned for each run. */
const keptSettingsMax = 16;
/** A setting is planned in one go, which takes too long for statements with more. */
const switchedParametersMax = 1_000;

/** What it takes to plan a query again, once the values are known that its scans had to guess at. */
interface Guessed {
  readonly scans: readonly ScanPlan[];
  readonly patterns: readonly PatternTest[];
  readonly switches: readonly Expression[];
  readonly bound: BoundStatement;
  readonly query: QueryStatement;
}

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
  /** The catalog it was planned under; undefined: one that is not committed. */
  readonly catalogVersion: number | undefined;
  /** Names tables, real or virtual: what it means depends on the catalog. */
  readonly readsCatalog: boolean;
  /** Its expressions look at the catalog, so that it must be the right one before they run. */
  readonly readsNames: boolean;
  readonly isReusable: boolean;
  /** The statement's own change, whose row count is in the command tag. */
  readonly modify: ModifyPlan | undefined;
  readonly point: PointProgram | undefined;
  readonly #statistics: PlanStatistics;
  readonly #guessed: Guessed | undefined;
  #bySetting: Map<string, PlannedQuery> | undefined;
  #parts: CompiledParts | undefined;
  #operator: Operator | undefined;
  #onlyInserts: boolean | undefined;

  /** `plan` is the query's, optimised. */
  private constructor(
    guessed: Guessed,
    catalogVersion: number | undefined,
    plan: QueryPlan,
    statistics: PlanStatistics,
  ) {
    const { bound, query, scans, patterns, switches } = guessed;
    this.#statistics = statistics;
    this.#guessed = scans.length + patterns.length + switches.length === 0 ? undefined : guessed;
    this.command = query.command;
    this.isReadOnly = query.isReadOnly;
    this.lockingPhrase = query.lockingPhrase;
    this.plan = plan;
    this.tables = bound.tables;
    this.columns = bound.columns;
    this.parameterTypeOids = bound.parameterTypeOids;
    this.catalogVersion = catalogVersion;
    this.readsNames = bound.readsNames;
    this.readsCatalog =
      bound.readsNames || bound.tables.length > 0 || countOf(this.plan, "virtualScan") > 0;
    this.isReusable = bound.isReusable;
    this.modify = topModify(this.plan);
    this.point = pointProgramOf(this.plan);
  }

  static *inSteps(
    bound: BoundStatement,
    query: QueryStatement,
    catalogVersion: number | undefined,
    context: PlanningContext,
  ): Steps<PlannedQuery> {
    const scans: ScanPlan[] = [];
    const patterns: PatternTest[] = [];
    const awaitsValues = context.parameters === undefined && bound.parameterTypeOids.length > 0;
    const onGuess = awaitsValues ? (scan: ScanPlan) => void scans.push(scan) : undefined;
    const onOpenPattern = awaitsValues
      ? (test: PatternTest) => void patterns.push(test)
      : undefined;
    const plan = yield* optimiseInSteps(query.plan, { ...context, onGuess, onOpenPattern });
    const maySwitch = awaitsValues && bound.parameterTypeOids.length <= switchedParametersMax;
    const switches = maySwitch ? findSwitches(query.plan) : [];
    // The plans of the settings cannot wait for statistics.
    if (switches.length > 0) for (const table of bound.tables) context.statistics.of(table);
    const guessed = { bound, query, scans, patterns, switches };
    return new PlannedQuery(guessed, catalogVersion, plan, context.statistics);
  }

  /** Of a query that stands inside another statement. */
  static of(bound: BoundStatement, query: QueryStatement, context: PlanningContext): PlannedQuery {
    return allSteps(PlannedQuery.inSteps(bound, query, undefined, context));
  }

  /** False once the statistics that it was made by have been replaced. It still gives the right rows. */
  get hasCurrentStatistics(): boolean {
    return this.#statistics.isCurrent;
  }

  /**
   * The plan to run with these parameters. A plan for any values expects its indexes to find few rows. Where these values
   * find many, planning once more costs little beside reading them, and may save most of that. The same holds where they
   * make a pattern begin with plain characters; that plan is for these values alone. Optional filters are decided first.
   */
  forValues(parameters: Row, scope: { context(): EvalContext }): PlannedQuery {
    if (this.#guessed === undefined) return this;
    const switched = this.#forSetting(this.#guessed, parameters, scope.context());
    if (switched !== undefined) return switched.forValues(parameters, scope);
    const { scans, patterns, bound, query } = this.#guessed;
    const context = { statistics: this.#statistics, evalContext: scope.context(), parameters };
    const estimator = new RowEstimator(context);
    const findsMany = (scan: ScanPlan): boolean => {
      const read = readCost(scan, estimator);
      return read?.isKnown === true && read.rows >= manyRowsMin;
    };
    const narrowing = patterns.filter(({ pattern, prefixOf }) => {
      const value = knownValue(pattern, context);
      return typeof value === "string" && prefixOf(value) !== "";
    });
    if (narrowing.length === 0 && !scans.some(findsMany)) return this;
    const plan = withPatternValues(query.plan, narrowing, parameters);
    return allSteps(PlannedQuery.inSteps(bound, { ...query, plan }, this.catalogVersion, context));
  }

  /** The plan for all values that set the switches as these do; undefined if they set none. */
  #forSetting(
    { switches, bound, query }: Guessed,
    parameters: Row,
    evalContext: EvalContext,
  ): PlannedQuery | undefined {
    const settings = switches.map((test) => settingOf(test, parameters, evalContext));
    if (settings.every((setting) => setting === undefined)) return undefined;
    const name = settings.join();
    this.#bySetting ??= new Map();
    const kept = this.#bySetting.get(name);
    if (kept !== undefined) return kept;
    const set = { ...query, plan: withSettings(query.plan, settings) };
    const context = { statistics: this.#statistics, evalContext };
    const planned = allSteps(PlannedQuery.inSteps(bound, set, this.catalogVersion, context));
    if (this.#bySetting.size < keptSettingsMax) this.#bySetting.set(name, planned);
    return planned;
  }

  /** Its rows may be written ahead. */
  get onlyInserts(): boolean {
    return (this.#onlyInserts ??= onlyInserts(this));
  }

  /** Looks at no rows: PostgreSQL computes it when it is bound, and says then what is wrong. */
  get isConstant(): boolean {
    let { plan } = this;
    while (plan.kind === "project") plan = plan.input;
    return plan.kind === "values";
  }

  /** For a long statement, so that `operator` has little left to do. */
  *compileAhead(): Steps<void> {
    this.#parts = yield* compileParts(this.plan);
  }

  get operator(): Operator {
    this.#operator ??= compilePlan(this.plan, this.#parts);
    return this.#operator;
  }
}

/** The plan with constants in the place of the parameters that these patterns are made of. */
function withPatternValues(
  plan: QueryPlan,
  tests: readonly PatternTest[],
  parameters: Row,
): QueryPlan {
  const indexes = new Set<number>();
  for (const { pattern } of tests) {
    someExpression(pattern, (one) => (one.kind === "parameter" && indexes.add(one.index), false));
  }
  if (indexes.size === 0) return plan;
  return mapPlanExpressions(plan, 0, (one) => withParameterValues(one, parameters, indexes));
}

function pointProgramOf(plan: QueryPlan): PointProgram | undefined {
  const point = recognisePointStatement(plan);
  try {
    return point && compilePointStatement(point);
  } catch (error) {
    // A constant that cannot be computed matters when the query runs: its operator will say so.
    if (isSqlError(error)) return undefined;
    throw error;
  }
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

/** Plan nodes of a kind, those in subqueries too. */
function countOf(plan: QueryPlan, kind: QueryPlan["kind"]): number {
  let count = plan.kind === kind ? 1 : 0;
  const countInner = (expression: Expression): boolean => {
    if (expression.kind === "subquery") count += countOf(expression.plan, kind);
    return false;
  };
  mapOwnExpressions(plan, (expression) => {
    someExpression(expression, countInner);
    return expression;
  });
  for (const input of inputsOf(plan)) count += countOf(input, kind);
  return count;
}
