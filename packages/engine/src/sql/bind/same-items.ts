import type { Expression } from "./expression.ts";
import { hashOfExpression, sameExpression } from "./expression-walk.ts";

type Item = Expression | { readonly expression: Expression };

/** Shorter lists are searched from their start. */
const hashedMin = 32;

/** Invariant: `places` has the first `count` items of its list, by their hashes. */
interface Hashed {
  readonly places: Map<number, number[]>;
  count: number;
}

const hashedLists = new WeakMap<readonly Item[], Hashed>();

/**
 * The places of the items that are the same computation as `wanted`, in ascending order. Each of a thousand keys is looked for among a
 * thousand targets, so a long list gets a hash table. It may grow between searches; other changes go through `replaceItem`.
 */
export function placesOfSame(list: readonly Item[], wanted: Expression): readonly number[] {
  const isSame = (place: number): boolean => {
    const item = list[place];
    return item !== undefined && sameExpression(expressionOf(item), wanted);
  };
  if (list.length < hashedMin) return [...list.keys()].filter(isSame);
  return hashed(list).get(hashOfExpression(wanted))?.filter(isSame) ?? [];
}

/** The first of those places, or -1. */
export function placeOfSame(list: readonly Item[], wanted: Expression): number {
  return placesOfSame(list, wanted)[0] ?? -1;
}

/** Where `wanted` itself is in the list, or else the first item that is the same; -1 without one. */
export function ownPlace(list: readonly Item[], wanted: Expression): number {
  const places = placesOfSame(list, wanted);
  const isItself = (place: number): boolean => {
    const item = list[place];
    return item !== undefined && expressionOf(item) === wanted;
  };
  return places.find(isItself) ?? places[0] ?? -1;
}

export function hasSame(list: readonly Item[], wanted: Expression): boolean {
  return placeOfSame(list, wanted) !== -1;
}

export function replaceItem<Listed extends Item>(list: Listed[], item: Listed, by: Listed): void {
  list[list.indexOf(item)] = by;
  hashedLists.delete(list);
}

function hashed(list: readonly Item[]): Hashed["places"] {
  const known = hashedLists.get(list) ?? { places: new Map<number, number[]>(), count: 0 };
  for (const item of list.slice(known.count)) {
    const hash = hashOfExpression(expressionOf(item));
    const places = known.places.get(hash) ?? [];
    places.push(known.count++);
    known.places.set(hash, places);
  }
  hashedLists.set(list, known);
  return known.places;
}

function expressionOf(item: Item): Expression {
  return "expression" in item ? item.expression : item;
}
