import { allSteps } from "#base/steps.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { parametersOf } from "#sql/bind/parameter-values.ts";
import { filtered } from "#sql/bind/plan-steps.ts";
import { inputsOf, mapInputs } from "#sql/bind/plan-walk.ts";
import type {
  AggregatePlan,
  LimitPlan,
  QueryPlan,
  RecursivePlan,
  ScanPlan,
  SortPlan,
} from "#sql/bind/query-plan.ts";
import { openPatterns } from "./choose-index.ts";
import { chooseJoin } from "./choose-join.ts";
import { chooseScan, costOfScans, fullDemand, savingMin, type Demand } from "./choose-scan.ts";
import { provideOrder } from "./elide-sorts.ts";
import { isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { findFirstRows, type FirstRows } from "./first-matches.ts";
import { limitBeforeJoins } from "./limit-before-joins.ts";
import { readGroupHeads, sortGroupHeads } from "./group-heads.ts";
import { mergeProjects } from "./merge-projects.ts";
import { isMinOrMax, readEnds } from "./min-max-by-index.ts";
import { openIndexes, type OpenIndex } from "./open-indexes.ts";
import { orderJoins } from "./order-joins.ts";
import {
  costOfMerging,
  filterInOrder,
  firstScan,
  isOrderWorthIt,
  joinWholeInstead,
  presort,
  presortWindow,
  readWholeInstead,
  withFirstKeys,
} from "./presort.ts";
import { pushFilters } from "./push-filters.ts";
import { cost, manyRowsMin } from "./read-cost.ts";
import type { PatternTest } from "./text-prefixes.ts";
import { chooseWideStep } from "./wide-steps.ts";
import { guessesOf, type Guess } from "./wrong-guesses.ts";

export interface PathOptions {
  /** Whoever runs the plan asks for no more than its first row, as EXISTS does. */
  readonly wantsOneRow: boolean;
  /** Nothing is taken to stop early, whatever limits there are. */
  readonly readsAll?: boolean | undefined;
  /** Told of each scan whose index was chosen without knowing how many rows that one, or another, finds. */
  readonly onGuess?: ((guess: Guess) => void) | undefined;
  /** Told of each pattern that would narrow a scan, if its value were known to begin with plain characters. */
  readonly onOpenPattern?: ((test: PatternTest) => void) | undefined;
  /** Told of each index that could serve a scan, if parameters were known to have certain values. */
  readonly onOpenIndex?: ((index: OpenIndex) => void) | undefined;
}

/** Each further level multiplies the time for a statement with views in views. */
const nestedReplansMax = 2;

/**
 * A node that is tried in two ways has all below it tried twice, and they may nest to any depth. When the nodes have been visited so often,
 * and so many times more for each of them, the rest gets the plain way alone.
 */
const visitsMin = 1_500;
const visitsEach = 6;

/** Shared by all trials for one plan. */
interface Effort {
  visitsLeft: number;
}

/** Gives scans their indexes and joins their algorithms, from the top down: a plan that stops early needs other ones. */
export function choosePaths(
  plan: QueryPlan,
  estimator: RowEstimator,
  options: PathOptions,
): QueryPlan {
  const stopsEarly = options.wantsOneRow && options.readsAll !== true;
  const share = stopsEarly ? () => 1 / estimator.rows(plan) : undefined;
  const effort = { visitsLeft: visitsMin + visitsEach * nodeCount(plan) };
  return new PathChooser(estimator, options, effort).choose(plan, { ...fullDemand, share });
}

function nodeCount(plan: QueryPlan): number {
  return inputsOf(plan).reduce((sum, input) => sum + nodeCount(input), 1);
}

class PathChooser {
  readonly #estimator: RowEstimator;
  readonly #options: PathOptions;
  readonly #effort: Effort;
  /** Inputs of sorts are tried in two ways. Without this, each one that is nested in another would double the work. */
  readonly #chosen = new Map<QueryPlan, { readonly demand: Demand; readonly plan: QueryPlan }>();
  /** Scans that have their index for the sake of an order. */
  readonly #settled = new Set<QueryPlan | undefined>();
  /** Of the sorts and joins below limits. */
  readonly #firstRows = new Map<QueryPlan, FirstRows>();

  /** Sides that it may still plan anew inside each other. */
  readonly #replansLeft: number;

  constructor(
    estimator: RowEstimator,
    options: PathOptions,
    effort: Effort,
    replansLeft = nestedReplansMax,
  ) {
    this.#effort = effort;
    this.#estimator = estimator;
    this.#options = options;
    this.#replansLeft = replansLeft;
  }

  choose(plan: QueryPlan, wanted: Demand): QueryPlan {
    this.#effort.visitsLeft--;
    // Most trials are for the sake of an early stop.
    const demand = this.#mayTry ? wanted : { ...wanted, share: undefined };
    const below = (changed: Partial<Demand>): QueryPlan =>
      mapInputs(plan, (input) => this.choose(input, { ...demand, ...changed }));
    switch (plan.kind) {
      case "scan":
        return this.#settled.has(plan) ? plan : this.#scan(plan, demand);
      case "join":
        return chooseJoin(plan, this.#estimator, demand, {
          choose: (input, of) => this.choose(input, of),
          replan: (side, condition) => this.#replan(side, condition, demand),
          // A plan that stops early is tried first, and needs its left side to stay where it is.
          first: demand.share === undefined ? this.#firstRows.get(plan) : undefined,
        });
      case "lockRows": {
        const skips = plan.locks.some(({ conflict }) => conflict === "skip");
        return below({ isWriting: true, skipsLocked: demand.skipsLocked || skips });
      }
      case "modify":
        return below({ isWriting: true, share: undefined });
      case "limit":
      case "aggregate":
        return this.#once(plan, demand);
      case "distinct":
      case "filter":
        return readGroupHeads(plan, { estimator: this.#estimator, demand }) ?? below({});
      case "sort":
        return this.#sort(plan, demand);
      case "window": {
        const choose = (input: QueryPlan): QueryPlan => this.choose(input, demand);
        const early = demand.share && presortWindow(plan, this.#estimator, choose);
        return early && this.#pays(early, demand) ? early : below({ share: undefined });
      }
      case "recursive":
        return this.#recursive(plan, demand);
      default:
        return below({});
    }
  }

  get #mayTry(): boolean {
    return this.#effort.visitsLeft > 0;
  }

  #scan(scan: ScanPlan, demand: Demand): QueryPlan {
    const estimator = this.#estimator;
    const chosen = chooseScan(scan, estimator, demand);
    const { onOpenPattern, onOpenIndex, onGuess } = this.#options;
    if (!(chosen.kind === "scan" && isByWholeKeys(chosen))) {
      if (onOpenPattern !== undefined) openPatterns(scan).forEach(onOpenPattern);
      if (onOpenIndex !== undefined) openIndexes(scan).forEach(onOpenIndex);
      if (onGuess !== undefined) guessesOf(scan, chosen, estimator, demand).forEach(onGuess);
    }
    const isWhole = chosen.kind === "scan" && chosen.constraint === undefined;
    return isWhole && this.#options.readsAll === true ? { ...chosen, givesNoOrder: true } : chosen;
  }

  #replan(side: QueryPlan, condition: Expression, demand: Demand): QueryPlan | undefined {
    if (this.#replansLeft === 0 || !this.#mayTry) return undefined;
    const narrowed = mergeProjects(pushFilters(filtered(side, condition)));
    return this.#anew(narrowed, demand, this.#replansLeft - 1);
  }

  #recursive(plan: RecursivePlan, demand: Demand): QueryPlan {
    const start = this.choose(plan.start, demand);
    const step = this.choose(plan.step, demand);
    if (!this.#mayTry) return { ...plan, start, step };
    const wide = chooseWideStep(plan, step, this.#estimator, (other) =>
      this.#anew(other, demand, this.#replansLeft),
    );
    return { ...plan, start, step, wide };
  }

  /** What such a plan reads depends on the rows of another, whatever the parameters are. */
  #anew(plan: QueryPlan, demand: Demand, replansLeft: number): QueryPlan {
    const chooser = new PathChooser(
      this.#estimator,
      { wantsOneRow: false },
      this.#effort,
      replansLeft,
    );
    return chooser.choose(allSteps(orderJoins(plan, this.#estimator)), {
      ...demand,
      share: undefined,
    });
  }

  #sort(plan: SortPlan, demand: Demand): QueryPlan {
    const chosen = this.#sortOfAll(plan, demand);
    const first = chosen.presortedCount === undefined ? this.#firstRows.get(plan) : undefined;
    if (first === undefined || !this.#mayTry) return chosen;
    if (provideOrder(chosen.input, plan.keys, true) !== undefined) return chosen;
    const few = limitBeforeJoins(plan.input, first, this.#estimator);
    return few ? { ...plan, input: this.choose(few, { ...demand, share: undefined }) } : chosen;
  }

  /** All rows of its input may come to it. */
  #sortOfAll(plan: SortPlan, demand: Demand): SortPlan {
    const chosen = this.#cheapestSort(plan, demand);
    const keys = plan.keys.slice(0, chosen.presortedCount);
    const input = this.#wholeInstead(plan.input, demand, () =>
      provideOrder(chosen.input, keys, true),
    );
    return input === undefined ? chosen : { ...plan, input };
  }

  #cheapestSort(plan: SortPlan, demand: Demand): SortPlan {
    const { share } = demand;
    const pays = (sort: SortPlan) => sort.presortedCount === undefined || this.#pays(sort, demand);
    const tried =
      share &&
      presort(
        plan,
        this.#estimator,
        (input) => this.choose(input, demand),
        (input, keys) => this.#inOrder(input, keys, demand, share()),
      );
    const early = tried && pays(tried) ? tried : undefined;
    const merging = early && costOfMerging(early, this.#estimator);
    // A long list that many rows meet finds its first ones sooner as a filter, where an index has the order alone.
    if (early !== undefined && (merging === undefined || merging <= savingMin)) return early;
    const count = early === undefined ? this.#firstRows.get(plan)?.count : undefined;
    const whole = (count && sortGroupHeads(plan, count, this.#estimator)) ?? {
      ...plan,
      input: this.choose(plan.input, { ...demand, share: undefined }),
    };
    const wanted = share && { share: share(), costToBeat: merging ?? Infinity };
    const ordered = wanted && filterInOrder(plan, whole.input, this.#estimator, wanted);
    if (ordered === undefined) {
      // The index that is best for all rows may have the first keys of the order, too.
      const isSearched = share !== undefined && firstScan(whole.input)?.constraint !== undefined;
      const partly = isSearched ? withFirstKeys(plan, whole.input, this.#estimator) : undefined;
      return early ?? (partly?.presortedCount !== undefined && pays(partly) ? partly : whole);
    }
    this.#settled.add(firstScan(ordered.input));
    // A join may have turned its sides round, and lost the order.
    const chosen = withFirstKeys(plan, this.choose(ordered.input, demand), this.#estimator);
    return chosen !== undefined && pays(chosen) ? chosen : (early ?? whole);
  }

  /** The plan in this order, although another index answers its conditions. Undefined where that is not worth it. */
  #inOrder(
    plan: QueryPlan,
    keys: readonly SortKey[],
    demand: Demand,
    share: number,
  ): QueryPlan | undefined {
    const ordered = firstScan(plan) && provideOrder(plan, keys, true);
    if (ordered === undefined) return undefined;
    const whole = this.choose(plan, { ...demand, share: undefined });
    if (!isOrderWorthIt(ordered, whole, this.#estimator, { share, costToBeat: Infinity }))
      return undefined;
    this.#settled.add(firstScan(ordered));
    return this.choose(ordered, demand);
  }

  /** `plan` has no paths yet. `inOrder` gives it as the later rules would have it read. */
  #wholeInstead(
    plan: QueryPlan,
    { share, isWriting }: Demand,
    inOrder: () => QueryPlan | undefined,
  ): QueryPlan | undefined {
    if (share === undefined || isWriting) return undefined;
    const source = plan.kind === "project" ? plan.input : plan;
    const isJoin = source.kind === "join" && this.#mayTry;
    const scan = firstScan(source);
    if (scan?.filter === undefined || (!isJoin && scan !== source)) return undefined;
    const ordered = inOrder();
    if (ordered === undefined) return undefined;
    // No listener hears of the trial for one table.
    const instead = isJoin
      ? joinWholeInstead(ordered, () => this.choose(plan, fullDemand), this.#estimator, share)
      : readWholeInstead(
          ordered,
          choosePaths(plan, this.#estimator, { wantsOneRow: false }),
          this.#estimator,
          share,
        );
    if (instead !== undefined && parametersOf([scan.filter]).length > 0) {
      this.#options.onGuess?.({ scan, isOpen: true, stopsEarly: false, rivals: [] });
    }
    return instead;
  }

  /** False if the limit would take so much of a plan that gives rows early that to read and sort all costs less. */
  #pays(early: QueryPlan, { share, takesMany = false }: Demand): boolean {
    const reading = takesMany ? costOfScans(early, this.#estimator) : undefined;
    if (reading === undefined || share === undefined) return true;
    return reading.cost * share() <= reading.rows * (cost.wholeRow + cost.kept);
  }

  /** How much of their input these read does not depend on the nodes above. */
  #once(plan: LimitPlan | AggregatePlan, demand: Demand): QueryPlan {
    const known = this.#chosen.get(plan);
    const { isWriting, skipsLocked } = demand;
    if (known?.demand.isWriting === isWriting && known.demand.skipsLocked === skipsLocked) {
      return known.plan;
    }
    const chosen =
      plan.kind === "limit" ? this.#limit(plan, demand) : this.#aggregate(plan, demand);
    this.#chosen.set(plan, { demand, plan: chosen });
    return chosen;
  }

  #limit(plan: LimitPlan, demand: Demand): QueryPlan {
    if (this.#options.readsAll === true) return { ...plan, input: this.choose(plan.input, demand) };
    const estimator = this.#estimator;
    const share = (): number =>
      Math.min(1, (estimator.wantedRows(plan) ?? Infinity) / estimator.rows(plan.input));
    const takesMany = !demand.isWriting && (estimator.count(plan.limit) ?? 0) >= manyRowsMin;
    const below = { ...demand, share: plan.limit && share, takesMany };
    return { ...plan, input: this.choose(findFirstRows(plan, this.#firstRows), below) };
  }

  #aggregate(plan: AggregatePlan, demand: Demand): QueryPlan {
    const below = (share: Demand["share"]): AggregatePlan => ({
      ...plan,
      input: this.choose(plan.input, { ...demand, share }),
    });
    const ofAll = (): QueryPlan =>
      readGroupHeads(plan, { estimator: this.#estimator, demand: fullDemand }) ?? below(undefined);
    if (!isMinOrMax(plan) || this.#options.readsAll === true || !this.#mayTry) return ofAll();
    const share = (): number => 1 / this.#estimator.rows(plan.input);
    const early = below(share);
    const chosen = readEnds(early) === early ? ofAll() : early;
    if (chosen.kind !== "aggregate") return chosen;
    const input = this.#wholeInstead(plan.input, { ...demand, share }, () => {
      const end = readEnds(chosen).input;
      return end.kind === "limit" ? end.input : undefined;
    });
    return input === undefined ? chosen : { ...plan, input };
  }
}
