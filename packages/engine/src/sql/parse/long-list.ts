import { stepLength, type Steps } from "#base/steps.ts";
import type { ChunkedList } from "#sql/types/chunked-list.ts";
import type { Node } from "./ast.ts";
import { originalLocations } from "./source-text.ts";

/** The items in so much text are bound in a millisecond or two. */
const stepCharacters = 4_096;

/** An integer, a string, a truth value or NULL as it is written; everything else as the parser's node, or what makes that. */
export type ListItem = number | string | boolean | null | Node | (() => Node);

/**
 * The items of IN (…), or those of the rows of VALUES (…), (…) one row after the other, where there are so many
 * that a node for each would be a burden. Walkers over the tree see nothing of them.
 */
export class LongList {
  /** Items in a row; 1 for IN. */
  readonly width: number;
  readonly #items: ChunkedList<ListItem>;
  /** Where each begins, in UTF-16 units of the text. */
  readonly #starts: ChunkedList<number>;

  constructor(width: number, items: ChunkedList<ListItem>, starts: ChunkedList<number>) {
    this.width = width;
    this.#items = items;
    this.#starts = starts;
  }

  get length(): number {
    return this.#items.length;
  }

  item(at: number): ListItem {
    return this.#items.at(at) ?? null;
  }

  /** Whether others should have their turn before this item. That goes by the text, because one item may be as much work as a thousand. */
  beginsStep(at: number): boolean {
    if (at === 0) return false;
    const [before = 0, start = 0] = [this.#starts.at(at - 1), this.#starts.at(at)];
    return Math.floor(before / stepCharacters) !== Math.floor(start / stepCharacters);
  }

  /** For SourceText.position. */
  location(at: number): number {
    return originalLocations + (this.#starts.at(at) ?? 0);
  }

  /** The item as the parser would have given it. */
  node(at: number): Node {
    return nodeOf(this.item(at), this.location(at));
  }

  /** All items as the parser would have given them. */
  *nodes(): Steps<readonly Node[]> {
    const nodes: Node[] = [];
    for (let at = 0; at < this.length; at++) {
      if (at % stepLength === stepLength - 1) yield;
      nodes.push(this.node(at));
    }
    return nodes;
  }
}

export function nodeOf(item: ListItem, location: number): Node {
  if (item === null) return { A_Const: { isnull: true, location } };
  if (typeof item === "object") return item;
  if (typeof item === "function") return item();
  // Fields that are zero, false or empty are absent.
  if (typeof item === "number") {
    return { A_Const: { ival: item === 0 ? {} : { ival: item }, location } };
  }
  if (typeof item === "string") {
    return { A_Const: { sval: item === "" ? {} : { sval: item }, location } };
  }
  return { A_Const: { boolval: item ? { boolval: item } : {}, location } };
}
