/** An item's place in a Chain. */
class Link<Item> {
  previous: Link<Item> = this;
  next: Link<Item> = this;
  readonly item: Item;

  constructor(item: Item) {
    this.item = item;
  }

  /** Does nothing if it has left already. */
  leave(): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
    this.previous = this;
    this.next = this;
  }
}

/** Items in the order of their arrival, most of which leave again soon. A Set would build its table anew as they come and go. */
export class Chain<Item> {
  readonly #ends = new Link<Item | undefined>(undefined);

  add(item: Item): Pick<Link<Item>, "leave"> {
    const link = new Link<Item | undefined>(item);
    link.previous = this.#ends.previous;
    link.next = this.#ends;
    link.previous.next = link;
    this.#ends.previous = link;
    return link;
  }

  /** Takes out the first item; undefined if there is none. */
  shift(): Item | undefined {
    const first = this.#ends.next;
    first.leave();
    return first.item;
  }
}
