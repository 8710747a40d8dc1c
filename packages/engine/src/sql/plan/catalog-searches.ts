import type { Expression } from "#sql/bind/expression.ts";
import { oids } from "#sql/types/builtin-types.ts";

/** A row passes the filter of a virtual scan only if this column has one of some values, which are known before the scan. */
export interface CatalogSearch {
  readonly slot: number;
  /** Each gives a value, or an array of them. None can fail. */
  readonly sources: readonly Expression[];
}

/** Types whose values are equal when they are the same in JavaScript, and can be cast to each other without a change. */
const families: readonly ReadonlySet<number>[] = [
  new Set([oids.int2, oids.int4]),
  new Set([oids.oid, oids.regclass, oids.regtype]),
  new Set([oids.text, oids.varchar, oids.name]),
];

/** A longer list or OR is about many objects. */
const sourcesMax = 64;

/** The searches that the filter implies. It still has to be tested on the rows that one of them finds. */
export function searchesOf(filter: Expression | undefined): readonly CatalogSearch[] {
  switch (filter?.kind) {
    case "and":
      return filter.args.flatMap(searchesOf);
    case "or":
      return filter.args.length > sourcesMax ? [] : inAll(filter.args.map(searchesOf));
    case "in":
      return filter.negated || filter.items.length > sourcesMax
        ? []
        : searchFor(filter.arg, filter.items);
    case "arrayComparison": {
      const { left, array, operator, quantifier } = filter;
      if (quantifier !== "any" || operator.name !== "=") return [];
      if (array.kind === "array")
        return array.items.length > sourcesMax ? [] : searchFor(left, array.items);
      const slot = searchedSlot(left, array.result.type.elementOid);
      return slot !== undefined && isKnown(array) ? [{ slot, sources: [array] }] : [];
    }
    case "call": {
      const [one, other] =
        filter.syntax === "operator" && filter.fn.name === "=" ? filter.args : [];
      return one && other ? [...searchFor(one, [other]), ...searchFor(other, [one])] : [];
    }
    default:
      return [];
  }
}

/** The columns that each alternative searches. */
function inAll([
  first = [],
  ...others
]: readonly (readonly CatalogSearch[])[]): readonly CatalogSearch[] {
  return [...new Set(first.map(({ slot }) => slot))].flatMap((slot) => {
    const found = [first, ...others].map((searches) => searches.find((one) => one.slot === slot));
    if (found.includes(undefined)) return [];
    const sources = found.flatMap((search) => search?.sources ?? []);
    return sources.length > sourcesMax ? [] : [{ slot, sources }];
  });
}

function searchFor(column: Expression, values: readonly Expression[]): readonly CatalogSearch[] {
  const slot = searchedSlot(column, column.result.type.oid);
  const family = familyOf(column);
  const isSought = (value: Expression): boolean =>
    familyOf(value) === family && isKnown(withoutCasts(value));
  return slot !== undefined && values.every(isSought) ? [{ slot, sources: values }] : [];
}

function searchedSlot(expression: Expression, valueTypeOid: number): number | undefined {
  const column =
    familyOf(expression)?.has(valueTypeOid) === true ? withoutCasts(expression) : undefined;
  return column?.kind === "column" ? column.slot : undefined;
}

function familyOf({ result }: Expression): ReadonlySet<number> | undefined {
  return families.find((family) => family.has(result.type.oid));
}

/** Casts to name and int2 stay, and so do those to a length: they may cut or refuse a value. */
function withoutCasts(expression: Expression): Expression {
  if (expression.kind !== "call") return expression;
  if (expression.syntax !== "cast" && expression.syntax !== "relabel") return expression;
  const [arg] = expression.args;
  const {
    type: { oid },
    typmod,
  } = expression.result;
  const isHarmless = oid !== oids.name && oid !== oids.int2 && typmod === -1;
  return arg !== undefined && isHarmless && familyOf(expression)?.has(arg.result.type.oid) === true
    ? withoutCasts(arg)
    : expression;
}

/** The cast of an integer to an oid cannot fail either, but it changes negative ones. */
function isKnown(expression: Expression): boolean {
  const { kind, result } = expression;
  if (kind === "call" && expression.syntax === "cast" && result.type.oid === oids.oid) {
    return expression.args.every((arg) => arg.result.type.oid === oids.int4 && isKnown(arg));
  }
  return kind === "outer" || kind === "constant" || kind === "parameter";
}
