import { isSqlError } from "#base/errors.ts";
import { indexesOf, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { ColumnStatistics } from "#catalog/statistics.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { searchedWidth } from "#sql/bind/query-plan.ts";
import type { KeyBound, KeyConstraint, ScanPlan, TermSearch } from "#sql/bind/query-plan.ts";
import { isLongArray, termClass } from "#sql/types/index-terms.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { comparisonsOf, impliedBounds } from "./implied-bounds.ts";
import { indexedExpressions } from "./index-conditions.ts";
import { keyParts } from "./key-parts.ts";
import { knownItems, knownValue, type KnownRun } from "./known-values.ts";
import {
  arrayLengthGuess,
  guessedRange,
  guessedShare,
  itemsShare,
  tightestShare,
  type RangeEnd,
} from "./selectivity.ts";
import { shareOfTerms } from "./term-shares.ts";
import type { ValueShares } from "./value-shares.ts";

/** Of the rows that have some term of a GIN index, where no statistics tell. */
const termShare = 0.02;
/** Of a further column of a key, after the first has been fixed. */
const nextColumnShare = 0.1;

const respellings: ReadonlySet<string> = new Set(["lower", "upper", "btrim", "md5", "reverse"]);

/** Of more searches than these, only some are looked up in the statistics. */
const sampledMax = 1_000;
/** The same for alternatives, each of which takes much longer. */
const sampledAlternativesMax = 100;

/** What a key constraint leaves of an index. */
export interface KeysEstimate {
  readonly share: number;
  /** How many places of the index are looked up. */
  readonly searches: number;
  /** False: the share rests on a guess, for want of a value or of statistics. */
  readonly isKnown: boolean;
}

export function indexOf({ table, indexId }: ScanPlan): IndexDescriptor {
  return indexesOf(table).find(({ id }) => id === indexId) ?? table.primaryIndex;
}

/** Whether each search finds one row at most. */
export function isByWholeKeys(scan: ScanPlan): boolean {
  const { constraint } = scan;
  if (constraint === undefined) return false;
  const { unique, columnIds } = indexOf(scan);
  return unique && searchedWidth(constraint) === columnIds.length;
}

/** Whether a condition of the scan's filter has narrowed its keys already, and so leaves nearly all that is read. */
export function givesBounds(condition: Expression, scan: ScanPlan): boolean {
  const { constraint } = scan;
  if (condition.kind === "or" && (constraint?.points ?? constraint?.alternatives) !== undefined) {
    const { columnIds } = indexOf(scan);
    const ofFirst = comparisonsOf(conjunctsOf(condition.args[0]), keyParts(scan, indexOf(scan)));
    if (ofFirst.some(({ columnId }) => columnIds.includes(columnId))) return true;
  }
  if (constraint === undefined || (constraint.lower ?? constraint.upper) === undefined)
    return false;
  if (constraint.anyOf !== undefined) return false;
  const index = indexOf(scan);
  const bounded = index.columnIds[(constraint.points?.[0] ?? constraint.equalities).length];
  return impliedBounds(condition, keyParts(scan, index)).some((one) => one.columnId === bounded);
}

/** Of a constraint without `alternatives`. */
export function searchCount({ points, anyOf }: KeyConstraint, run: KnownRun): number {
  return (points?.length ?? 1) * (anyOf === undefined ? 1 : itemCount(anyOf, run));
}

function itemCount(array: Expression, run: KnownRun): number {
  return knownItems(array, run)?.length ?? arrayLengthGuess;
}

/** How many leading columns have the same value in all keys that are read. */
export function sharedWidth(constraint: KeyConstraint): number {
  const { alternatives = [constraint] } = constraint;
  const first = alternatives[0]?.points?.[0] ?? alternatives[0]?.equalities ?? [];
  const differing = first.findIndex((value, at) =>
    alternatives.some(({ equalities, points = [equalities] }) =>
      points.some((point) => point[at] === undefined || !sameExpression(point[at], value)),
    ),
  );
  return differing === -1 ? first.length : differing;
}

/** What is known of the parts of an index, by the ids in its `columnIds`. */
export interface KnownParts {
  readonly sharesOf: (partId: number) => ValueShares | undefined;
  readonly termsOf: (partId: number) => ColumnStatistics | undefined;
}

export function estimateKeys(scan: ScanPlan, parts: KnownParts, run: KnownRun): KeysEstimate {
  const keys = estimateFrom(0, scan, parts, run);
  const { width = 0, within } = scan.skipping ?? {};
  if (within === undefined) return keys;
  const inner = estimateFrom(width, { ...scan, constraint: within }, parts, run);
  return { ...keys, share: keys.share * inner.share, isKnown: keys.isKnown && inner.isKnown };
}

/** The scan's constraint is for the columns of its index from this place on. */
function estimateFrom(
  first: number,
  scan: ScanPlan,
  parts: KnownParts,
  run: KnownRun,
): KeysEstimate {
  const { constraint } = scan;
  const { sharesOf } = parts;
  if (constraint === undefined) return { share: 1, searches: 1, isKnown: true };
  if (constraint.alternatives !== undefined) {
    const { alternatives } = constraint;
    const sum = { share: 0, searches: 0, isKnown: true };
    const stride = Math.ceil(alternatives.length / sampledAlternativesMax);
    for (let at = 0; at < alternatives.length; at += stride) {
      const one = estimateFrom(first, { ...scan, constraint: alternatives[at] }, parts, run);
      const weight = Math.min(stride, alternatives.length - at);
      sum.share = Math.min(1, sum.share + one.share * weight);
      sum.searches += one.searches * weight;
      sum.isKnown &&= one.isKnown;
    }
    return sum;
  }
  const {
    equalities,
    points = [equalities],
    anyOf,
    lower,
    upper,
    further = [],
    terms,
  } = constraint;
  if (terms !== undefined) return estimateTerms(scan, terms, parts, run);
  const columnIds = indexOf(scan).columnIds.slice(first);
  const columns = columnIds.map((id) => {
    const shares = sharesOf(id);
    return shares?.hasValues === true ? shares : undefined;
  });
  let isKnown = true;
  const guessAt = (at: number): number => {
    const columnId = respelledColumn(scan, first + at);
    const shares = columnId === undefined ? undefined : sharesOf(columnId);
    if (shares?.hasValues === true) return shares.equalTo(undefined);
    return at === 0 ? guessedShare.equality : nextColumnShare;
  };
  const valueShare = (expression: Expression, at: number): number => {
    const value = knownValue(expression, run);
    isKnown &&= value !== undefined && columns[at] !== undefined;
    return columns[at]?.equalTo(value) ?? guessAt(at);
  };
  let share = 0;
  const stride = Math.ceil(points.length / sampledMax);
  for (let place = 0; place < points.length; place += stride) {
    const one = points[place]?.reduce((all, value, at) => all * valueShare(value, at), 1) ?? 0;
    share += one * Math.min(stride, points.length - place);
  }
  const fixed = points[0]?.length ?? 0;
  const next = columns[fixed];
  const searches = searchCount(constraint, run);
  if (anyOf !== undefined) {
    const items = knownItems(anyOf, run);
    isKnown &&= items !== undefined && next !== undefined;
    share *= next === undefined ? guessAt(fixed) * itemCount(anyOf, run) : itemsShare(items, next);
  } else if (constraint.isNull ?? constraint.isNotNull) {
    const nulls = sharesOf(columnIds[fixed] ?? 0)?.nulls;
    isKnown &&= nulls !== undefined;
    if (nulls !== undefined) share *= constraint.isNull === true ? nulls : 1 - nulls;
  } else if (lower !== undefined || upper !== undefined) {
    const endsOn = (side: string, bound: KeyBound | undefined) =>
      [bound, ...further.filter((one) => one.side === side && one.place === fixed)].map(endOf);
    const known = next && tightestShare(next, endsOn("lower", lower), endsOn("upper", upper), run);
    isKnown &&= known !== undefined;
    share *= known ?? guessedRange(lower, upper);
  }
  return { share: Math.min(1, share), searches, isKnown };
}

function estimateTerms(
  scan: ScanPlan,
  searches: readonly TermSearch[],
  { termsOf }: KnownParts,
  run: KnownRun,
): KeysEstimate {
  const index = indexOf(scan);
  const shares = searches.map(({ column, operator, value }) => {
    const partId = index.columnIds[column] ?? 0;
    const [statistics, known] = [termsOf(partId), knownValue(value, run)];
    const typeOid = keyParts(scan, index).typeOf(partId);
    if (statistics === undefined || known === undefined || typeOid === undefined) return undefined;
    if (known === null) return 0;
    if (isLongArray(known)) return undefined;
    const terms = termClass(typeOid, index.columnOrders?.[column]?.operatorClass);
    try {
      return shareOfTerms(statistics, terms.wantedBy(operator, known, run.evalContext));
    } catch (error) {
      // Whether it fails is for the run to say.
      if (isSqlError(error)) return undefined;
      throw error;
    }
  });
  const share = shares.reduce<number>((all, one) => all * (one ?? termShare), 1);
  return { share, searches: 1, isKnown: !shares.includes(undefined) };
}

/** The column of `lower(email)` at this place of the scan's index. Until it is analysed, the expression is taken to have as many values. */
function respelledColumn(scan: ScanPlan, at: number): number | undefined {
  const index = indexOf(scan);
  const part = indexedExpressions(scan, index).find(({ id }) => id === index.columnIds[at]);
  let inner = part?.expression;
  while (inner?.kind === "call" && (inner.syntax === "relabel" || respellings.has(inner.fn.name)))
    [inner] = inner.args;
  return inner?.kind === "column" ? scan.columnIds[inner.slot] : undefined;
}

function endOf(bound: KeyBound | undefined): RangeEnd | undefined {
  const value = bound?.values[0];
  return bound === undefined || value === undefined
    ? undefined
    : { value, inclusive: bound.inclusive };
}
