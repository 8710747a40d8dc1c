/** So many are sooner mapped at once. */
export const eagerItemsMax = 256;

/** As `map`, but of many items each result is made when it is asked for, so that its reader can pause in between. */
export function lazyMap<Item, Result>(
  items: Iterable<Item>,
  make: (item: Item) => Result,
): Iterable<Result> {
  if (Array.isArray(items) && items.length <= eagerItemsMax)
    return items.map((item: Item) => make(item));
  return mapOneByOne(items, make);
}

/** The same for items of which a few may take long. */
export function mapOneByOne<Item, Result>(
  items: Iterable<Item>,
  make: (item: Item) => Result,
): Iterable<Result> {
  return new Mapped(items[Symbol.iterator](), make);
}

class Mapped<Item, Result> implements IterableIterator<Result> {
  readonly #items: Iterator<Item>;
  readonly #make: (item: Item) => Result;

  constructor(items: Iterator<Item>, make: (item: Item) => Result) {
    this.#items = items;
    this.#make = make;
  }

  next(): IteratorResult<Result> {
    const step = this.#items.next();
    return step.done === true ? step : { value: this.#make(step.value), done: false };
  }

  [Symbol.iterator](): this {
    return this;
  }
}
