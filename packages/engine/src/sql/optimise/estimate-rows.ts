import { expressionAt, type TableDescriptor } from "#catalog/descriptor.ts";
import {
  findColumnStatistics,
  findIndexStatistics,
  type TableStatistics,
} from "#catalog/statistics.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { isImplied } from "#sql/bind/implied-condition.ts";
import { pushesLeftRow } from "#sql/bind/plan-walk.ts";
import type {
  FilterPlan,
  JoinPlan,
  LimitPlan,
  QueryPlan,
  ScanPlan,
  VirtualScanPlan,
} from "#sql/bind/query-plan.ts";
import type { StatisticsSource } from "#sql/plan/statistics.ts";
import { catalogRows, catalogShares } from "./catalog-shapes.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import {
  estimateKeys,
  indexOf,
  isByWholeKeys,
  searchCount,
  type KeysEstimate,
  givesBounds,
} from "./estimate-keys.ts";
import { onlySlot } from "./expression-facts.ts";
import { functionRows } from "./function-rows.ts";
import { hasKeyIn } from "./idle-joins.ts";
import { conditionsBeyond, predicateOf } from "./index-conditions.ts";
import { joinKey } from "./join-keys.ts";
import { knownValue, type KnownRun } from "./known-values.ts";
import { lastRowNumber } from "./row-counts.ts";
import { guessedShare, isEquality, selectivity, slotOf } from "./selectivity.ts";
import { ValueShares } from "./value-shares.ts";

/** Where nothing is known. */
const guess = {
  tableRows: 1000,
  /** For a LIMIT that is a parameter. */
  limitRows: 100,
  /** Ten rounds, each with ten times the rows of the start. */
  recursiveFactor: 100,
  groupShare: 0.1,
  distinctShare: 0.5,
  matchedShare: 0.5,
  /** Who asks for the rows without a match expects some. */
  unmatchedShareMin: 0.01,
} as const;

/** A predicate that keeps no more of a table than this may be a guess, or go together with the keys. */
const mostShare = 0.8;

/** Keys that cover more of a table than this are taken to be spread over all of it. */
const usedShareMax = 0.25;

export interface EstimatorContext extends KnownRun {
  readonly statistics: StatisticsSource;
}

/** The column of a table that a slot has its values from. */
interface Origin {
  readonly scan: ScanPlan | VirtualScanPlan;
  /** In the row of the scan. */
  readonly slot: number;
  readonly shares: ValueShares;
  /** How often the scan runs, on the right side of joins that look rows up. */
  readonly runs: number;
}

/** The keys of one side of a join. */
interface SideKeys {
  /** In the tables that they come from, whatever is left of these. */
  readonly distinct: number;
  readonly presentShare: number;
  /** Of the column that has the most. */
  readonly distinctInOne: number;
  readonly isOfOneTable: boolean;
  /** Each row of that table may have its own. */
  readonly mayBeUnique: boolean;
  /** An index says that each has. */
  readonly isUnique: boolean;
  /** Where the key is one column. */
  readonly only: Origin | undefined;
}

interface Matches {
  /** Pairs of rows. */
  readonly matched: number;
  /** Of the left rows, those that are in a pair. */
  readonly matchedShare: number;
}

/** How many rows a plan gives, roughly. It asks for the statistics of a table only when it has use for them. */
export class RowEstimator {
  readonly #context: EstimatorContext;
  readonly #known = new WeakMap<QueryPlan, number>();
  readonly #shares = new Map<TableDescriptor, Map<number, ValueShares | undefined>>();

  constructor(context: EstimatorContext) {
    this.#context = context;
  }

  /** One at least. Of a plan that runs for each row of another: in one run. */
  rows(plan: QueryPlan): number {
    return Math.max(1, this.#rows(plan));
  }

  /** Undefined: the table has no statistics. */
  tableRows(table: TableDescriptor): number | undefined {
    return this.#statisticsOf(table)?.summary.rowCount;
  }

  /** Different values of a column in all of its table, null among them. Undefined: no statistics tell. */
  valueCount(table: TableDescriptor, columnId: number): number | undefined {
    const shares = this.#sharesOf(table, columnId);
    return shares?.hasValues === true ? shares.distinct + Math.ceil(shares.nulls) : undefined;
  }

  /** Of the rows with the most common value of a column; 1 where no statistics tell. */
  greatestShare(table: TableDescriptor, columnId: number): number {
    const shares = this.#sharesOf(table, columnId);
    return shares?.hasValues === true ? shares.greatest : 1;
  }

  /** What a scan reads of its index, before its filter. */
  keys(scan: ScanPlan): KeysEstimate {
    const { table, constraint } = scan;
    const index = indexOf(scan);
    const ofIndex = (partId: number) => {
      const statistics = this.#statisticsOf(table);
      return statistics && findIndexStatistics(statistics, index, partId);
    };
    const sharesOf = (partId: number): ValueShares | undefined => {
      if (expressionAt(index, partId) === undefined) return this.#sharesOf(table, partId);
      const found = ofIndex(partId);
      return found && new ValueShares(found, this.tableRows(table) ?? 0);
    };
    const keys = estimateKeys(scan, { sharesOf, termsOf: ofIndex }, this.#context);
    if (index.predicate === undefined) return keys;
    if (this.tableRows(table) === undefined) {
      return constraint === undefined ? { ...keys, share: guessedShare.range } : keys;
    }
    const indexed = this.#selectivity(predicateOf(scan, index), scan);
    const share = keys.share * indexed;
    // The predicate may keep out just the rows with these keys, unless it keeps out too few for that, as `deleted_at IS NULL` does.
    const isSure = indexed > mostShare && keys.share - (1 - indexed) >= share / 2;
    return { ...keys, share, isKnown: keys.isKnown && isSure };
  }

  /** The rows that a limit takes from its input, the skipped ones included; undefined: all. */
  wantedRows({ limit, offset }: LimitPlan): number | undefined {
    return limit && (this.count(limit) ?? guess.limitRows) + (this.count(offset) ?? 0);
  }

  /** A count of LIMIT or OFFSET, if it is known. */
  count(expression: Expression | undefined): number | undefined {
    const value = expression && knownValue(expression, this.#context);
    return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
  }

  #rows(plan: QueryPlan): number {
    let rows = this.#known.get(plan);
    if (rows === undefined) {
      rows = this.#estimate(plan);
      this.#known.set(plan, rows);
    }
    return rows;
  }

  #estimate(plan: QueryPlan): number {
    switch (plan.kind) {
      case "scan":
        return plan.skipping === undefined
          ? this.#scanRows(plan)
          : this.#scanRows({ ...plan, skipping: undefined }) * plan.skipping.expected.share;
      case "virtualScan":
        return catalogRows(plan.table) * this.#selectivity(plan.filter, plan);
      case "values":
      case "longValues":
        return plan.rows.length;
      case "functionScan":
        return Math.max(...plan.calls.map((call) => functionRows(call, this.#context)));
      case "filter":
        return (
          this.#firstOfPartitions(plan) ??
          this.rows(plan.input) * this.#selectivity(plan.condition, plan.input)
        );
      case "project":
      case "sort":
      case "lockRows":
      case "window":
        return this.rows(plan.input);
      case "projectSet":
        return this.rows(plan.input) * 10;
      case "aggregate": {
        if (plan.groups.length === 0) return 1;
        const { input, groups, groupingSets = [[...groups.keys()]] } = plan;
        const unknown = this.rows(input) * guess.groupShare;
        const groupsOf = (set: readonly number[]): number => {
          const keys = set.flatMap((at) => groups[at] ?? []);
          // An expression has no more values than its column.
          const ofColumns = () => this.#groups(input, keys.map(onlySlot)) ?? Infinity;
          return this.#groups(input, keys.map(slotOf)) ?? Math.min(unknown, ofColumns());
        };
        return groupingSets.reduce((sum, set) => sum + groupsOf(set), 0);
      }
      case "distinct": {
        const slots = plan.on?.map(slotOf) ?? [...plan.columns.keys()];
        return this.#groups(plan.input, slots) ?? this.rows(plan.input) * guess.distinctShare;
      }
      case "limit": {
        const count = plan.limit && (this.count(plan.limit) ?? guess.limitRows);
        return Math.min(count ?? Infinity, this.rows(plan.input));
      }
      case "join":
        return this.#joinRows(plan);
      case "setOperation":
        return plan.operation === "union"
          ? this.rows(plan.left) + this.rows(plan.right)
          : this.rows(plan.left) * guess.distinctShare;
      case "with":
        return this.rows(plan.body);
      case "cteScan":
        return plan.expectedRows ?? guess.tableRows;
      case "recursive":
        return this.rows(plan.start) * guess.recursiveFactor;
      case "modify":
        return this.rows(plan.modify.source);
    }
  }

  /** `row_number() OVER (PARTITION BY a) <= 3` leaves three rows for each `a`. */
  #firstOfPartitions({ input, condition }: FilterPlan): number | undefined {
    if (input.kind !== "window" || input.partitionBy.length === 0) return undefined;
    const count = this.count(lastRowNumber(condition, input));
    const groups = count && this.#groups(input.input, input.partitionBy.map(slotOf));
    if (count === undefined || groups === undefined) return undefined;
    const others = conjunctsOf(condition).filter((one) => lastRowNumber(one, input) === undefined);
    return Math.min(this.rows(input), groups * count) * this.#selectivity(allOf(others), input);
  }

  #scanRows(scan: ScanPlan): number {
    const { table, constraint, filter } = scan;
    const all = this.tableRows(table) ?? guess.tableRows;
    const read =
      constraint !== undefined && isByWholeKeys(scan)
        ? Math.min(all, searchCount(constraint, this.#context))
        : all * this.keys(scan).share;
    // The conditions of terms are in the filter as well.
    const answered = new Set(constraint?.terms?.map(({ condition }) => condition));
    // So are those of a partial index until the plan is done. With statistics, `keys` has counted them.
    const conditions =
      this.tableRows(table) === undefined
        ? conjunctsOf(filter)
        : conditionsBeyond(scan, indexOf(scan));
    const rest = conditions.filter((one) => !answered.has(one) && !givesBounds(one, scan));
    const share = this.#selectivity(allOf(rest), scan);
    if (rest.length === 0 || this.tableRows(table) === undefined) return read * share;
    // `state = 'new'` picks among the rows of an index on `state <> 'done'`, and not among all.
    const wider = conjunctsOf(predicateOf(scan, indexOf(scan))).filter((one) =>
      isImplied(one, rest),
    );
    const widerShare = this.#selectivity(allOf(wider), scan);
    return share >= widerShare ? read : (read * share) / widerShare;
  }

  #joinRows(join: JoinPlan): number {
    const [left, right] = [this.rows(join.left), this.rows(join.right)];
    const { matched, matchedShare } = this.#matches(join);
    switch (join.type) {
      case "semi":
        return left * matchedShare;
      case "anti":
        return left * (1 - matchedShare);
      case "left":
        return Math.max(left, matched);
      case "right":
        return Math.max(right, matched);
      case "full":
        return Math.max(left, right, matched);
      case "inner":
        return matched;
    }
  }

  #matches(join: JoinPlan): Matches {
    return pushesLeftRow(join) ? this.#matchesOfEach(join) : this.#matchesByKeys(join);
  }

  /** Of the rows of a plan, those in which an outer join has left the slot null for want of a match. */
  #unmatchedShare(plan: QueryPlan, slot: number): number {
    if (plan.kind === "filter") return this.#unmatchedShare(plan.input, slot);
    if (plan.kind === "project") {
      const source = plan.expressions[slot];
      return source?.kind === "column" ? this.#unmatchedShare(plan.input, source.slot) : 0;
    }
    if (plan.kind !== "join") return 0;
    const width = plan.left.columns.length;
    const isLeft = slot < width;
    if (plan.type !== "full" && plan.type !== (isLeft ? "right" : "left")) {
      return this.#unmatchedShare(isLeft ? plan.left : plan.right, isLeft ? slot : slot - width);
    }
    const { matched, matchedShare } = this.#matches(plan);
    const kept = this.rows(isLeft ? plan.right : plan.left);
    const unmatched = isLeft ? kept - Math.min(kept, matched) : kept * (1 - matchedShare);
    return Math.max(guess.unmatchedShareMin, unmatched / this.rows(plan));
  }

  /** Where the right side runs for each left row. */
  #matchesOfEach(join: JoinPlan): Matches {
    const { left, right } = join;
    const isKnown = right.kind !== "scan" || this.tableRows(right.table) !== undefined;
    const each = isKnown ? this.#rows(right) * this.#otherShare(conjunctsOf(join.condition)) : 1;
    return { matched: this.rows(left) * each, matchedShare: Math.min(each, guess.matchedShare) };
  }

  /** The side with fewer different keys is taken to have none that the other lacks. */
  #matchesByKeys(join: JoinPlan): Matches {
    const [left, right] = [this.rows(join.left), this.rows(join.right)];
    const keys = [...join.keys];
    const rest: Expression[] = [];
    for (const condition of conjunctsOf(join.condition)) {
      const key = joinKey(condition, join.left.columns.length);
      if (key === undefined) rest.push(condition);
      else keys.push(key);
    }
    const [ofLeft, ofRight] = (["left", "right"] as const).map((side) =>
      this.#sideKeys(
        join[side],
        keys.map((key) => key[side]),
      ),
    );
    if (ofLeft === undefined && ofRight === undefined) {
      const equalities = keys.length + rest.filter(isEquality).length;
      const pairs = equalities === 0 ? left * right : Math.min(left, right) / 2 ** (equalities - 1);
      const matched = pairs * this.#otherShare(rest.filter((one) => !isEquality(one)));
      return { matched, matchedShare: guess.matchedShare };
    }
    const distinct = distinctInBoth(ofLeft, ofRight) * this.#usedShare(ofLeft, ofRight);
    const share = (ofLeft?.presentShare ?? 1) * this.#otherShare(rest);
    const matched = (left * right * share * (ofRight?.presentShare ?? 1)) / distinct;
    const found = Math.min(right, ofRight?.distinct ?? right);
    return { matched, matchedShare: share * Math.min(1, found / distinct) };
  }

  /**
   * A calendar has two centuries, and the sales refer to five years of it. Who picks days from it picks among those, so of the keys
   * of the side with more, only this share counts.
   */
  #usedShare(one: SideKeys | undefined, other: SideKeys | undefined): number {
    if (one?.only === undefined || other?.only === undefined) return 1;
    const [fewer, more] =
      one.distinct < other.distinct ? [one.only, other.only] : [other.only, one.only];
    const pickedShare = this.rows(more.scan) / more.shares.tableRows;
    const referredShare = fewer.shares.distinct / more.shares.distinct;
    if (Math.max(pickedShare, referredShare) > usedShareMax) return 1;
    const share = Math.max(pickedShare, referredShare, more.shares.within(fewer.shares));
    return share > usedShareMax ? 1 : share;
  }

  #otherShare(conditions: readonly Expression[]): number {
    return guessedShare.range ** conditions.length;
  }

  #sideKeys(plan: QueryPlan, keys: readonly Expression[]): SideKeys | undefined {
    const origins = this.#originsOf(plan, keys.map(slotOf));
    if (origins === undefined || origins.length === 0) return undefined;
    const presentShare = origins.reduce((all, { shares }) => all * (1 - shares.nulls), 1);
    const distinct = combinations(origins, (_, all) => all);
    const distinctInOne = Math.max(...origins.map(({ shares }) => shares.distinct));
    const isOfOneTable = origins.every(({ scan }) => scan === origins[0]?.scan);
    const mayBeUnique = isOfOneTable && origins.every(({ shares }) => distinct >= shares.tableRows);
    const isUnique =
      mayBeUnique &&
      origins[0]?.scan.kind === "scan" &&
      hasKeyIn(origins[0].scan, new Set(origins.map(({ slot }) => slot)));
    return {
      distinct,
      presentShare,
      distinctInOne,
      isOfOneTable,
      mayBeUnique,
      isUnique,
      only: origins.length === 1 ? origins[0] : undefined,
    };
  }

  /** How many different rows the slots have; undefined if that is not known. */
  #groups(plan: QueryPlan, slots: readonly (number | undefined)[]): number | undefined {
    const origins = this.#originsOf(plan, slots);
    if (origins === undefined) return undefined;
    const rows = this.rows(plan);
    const left = ({ scan, runs, shares }: Origin, distinct: number): number => {
      const all = shares.tableRows;
      // A value is gone only if all of its rows are.
      return distinct * (1 - (1 - Math.min(1, (runs * this.rows(scan)) / all)) ** (all / distinct));
    };
    return Math.min(rows, combinations(origins, left));
  }

  /** Undefined unless all have statistics of their values. */
  #originsOf(
    plan: QueryPlan,
    slots: readonly (number | undefined)[],
  ): readonly Origin[] | undefined {
    const origins = slots.flatMap((slot) => this.#originOf(plan, slot) ?? []);
    const areKnown = origins.every(({ shares }) => shares.hasValues);
    return areKnown && origins.length === slots.length ? origins : undefined;
  }

  #originOf(plan: QueryPlan, slot: number | undefined): Origin | undefined {
    if (slot === undefined) return undefined;
    switch (plan.kind) {
      case "scan": {
        const shares = this.#sharesOf(plan.table, plan.columnIds[slot]);
        return shares && { scan: plan, slot, shares, runs: 1 };
      }
      case "virtualScan": {
        const shares = catalogShares(plan.table, slot);
        return shares && { scan: plan, slot, shares, runs: 1 };
      }
      case "project":
      case "aggregate": {
        const source = (plan.kind === "project" ? plan.expressions : plan.groups)[slot];
        return source?.kind === "column" ? this.#originOf(plan.input, source.slot) : undefined;
      }
      case "filter":
      case "sort":
      case "limit":
      case "lockRows":
      case "distinct":
      case "window":
        return slot < plan.input.columns.length ? this.#originOf(plan.input, slot) : undefined;
      case "join": {
        const width = plan.left.columns.length;
        if (slot < width) return this.#originOf(plan.left, slot);
        const origin = this.#originOf(plan.right, slot - width);
        if (origin === undefined || !pushesLeftRow(plan)) return origin;
        return { ...origin, runs: origin.runs * this.rows(plan.left) };
      }
      default:
        return undefined;
    }
  }

  #selectivity(condition: Expression | undefined, input: QueryPlan): number {
    const columns = {
      sharesOf: (slot: number) => this.#originOf(input, slot)?.shares,
      unmatchedShareOf: (slot: number) => this.#unmatchedShare(input, slot),
      typeOf: (slot: number) => input.columns[slot]?.type.oid,
    };
    return selectivity(condition, columns, this.#context);
  }

  #sharesOf(table: TableDescriptor, columnId: number | undefined): ValueShares | undefined {
    const statistics = this.#statisticsOf(table);
    if (statistics === undefined || columnId === undefined) return undefined;
    const known = this.#shares.get(table) ?? new Map<number, ValueShares | undefined>();
    this.#shares.set(table, known);
    if (!known.has(columnId)) {
      const column = findColumnStatistics(statistics, table, columnId);
      known.set(columnId, column && new ValueShares(column, statistics.summary.rowCount));
    }
    return known.get(columnId);
  }

  /** A table that was empty is likely to have been filled by the time that somebody reads it. */
  #statisticsOf(table: TableDescriptor): TableStatistics | undefined {
    const statistics = this.#context.statistics.of(table);
    return statistics?.summary.rowCount === 0 ? undefined : statistics;
  }
}

/** Columns that refer to a key of several together, as `(tenant, id)`, are not independent: they have no more values than that key. */
function distinctInBoth(one: SideKeys | undefined, other: SideKeys | undefined): number {
  if (one === undefined || other === undefined) return Math.max(1, (one ?? other)?.distinct ?? 1);
  const [fewer, more] = one.distinct < other.distinct ? [one, other] : [other, one];
  return fewer.mayBeUnique && more.isOfOneTable && !more.isUnique
    ? Math.max(fewer.distinct, more.distinctInOne)
    : more.distinct;
}

/** Of the values of several columns. One table has no more than it has rows; `left` says how many of those remain. */
function combinations(
  origins: readonly Origin[],
  left: (origin: Origin, distinct: number) => number,
): number {
  const byScan = new Map<Origin["scan"], readonly [Origin, number]>();
  for (const origin of origins) {
    const { scan, shares } = origin;
    const before = byScan.get(scan)?.[1] ?? 1;
    byScan.set(scan, [origin, Math.min(shares.tableRows, before * shares.distinct)]);
  }
  return [...byScan.values()].reduce((all, one) => all * left(...one), 1);
}
