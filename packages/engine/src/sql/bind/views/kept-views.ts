import type { Expansion } from "#sql/bind/expansion.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";

/** All that binding a view's query gives to what reads the view. Its tables go to the statement directly. */
export interface BoundView {
  readonly plan: QueryPlan;
  readonly readsNames: boolean;
  readonly readsLabels: boolean;
}

/** Mentions of views are numbered in the order in which binding comes to them. Those up to `end` are in this one's query. */
interface KeptView {
  readonly number: number;
  readonly end: number;
  /** What it has added to the statement's expansion. */
  readonly nodes: number;
  readonly bound: BoundView;
}

/**
 * The views of a short statement, from one attempt at binding it to the next: see LongWork. Nested views make a hundred thousand
 * nodes of a few characters. Each attempt comes to the same mentions in the same order, and each mention has a plan of its own.
 */
export class KeptViews {
  /** In order. A view replaces those in its query. */
  readonly #kept: KeptView[] = [];
  readonly #nodesAtOnce: number;
  readonly #endAttempt: () => never;
  /** The mentions that this attempt has come to, and how many of the kept ones are among them. */
  #count = 0;
  #passed = 0;
  /** The nodes of the expansion that this attempt has found kept, and those that it has bound for views that it has finished. */
  #foundNodes = 0;
  #newNodes = 0;

  constructor(nodesAtOnce: number, endAttempt: () => never) {
    this.#nodesAtOnce = nodesAtOnce;
    this.#endAttempt = endAttempt;
  }

  beginAttempt(): void {
    this.#count = this.#passed = this.#foundNodes = this.#newNodes = 0;
  }

  /** What the next mention has been bound to, or else what `leave` needs. */
  enter(expansion: Expansion): BoundView | ViewMark {
    const known = this.#kept[this.#passed];
    if (known?.number !== this.#count) {
      const { nodes } = expansion;
      return {
        number: this.#count++,
        nodes,
        foundNodes: this.#foundNodes,
        newNodes: this.#newNodes,
      };
    }
    this.#passed++;
    this.#count = known.end;
    this.#foundNodes += known.nodes;
    expansion.add(known.nodes);
    return known.bound;
  }

  leave(mark: ViewMark, bound: BoundView, expansion: Expansion): void {
    const { number } = mark;
    const nodes = expansion.nodes - mark.nodes;
    while ((this.#kept.at(-1)?.number ?? -1) > number) this.#kept.pop();
    this.#passed = this.#kept.push({ number, end: this.#count, nodes, bound });
    this.#newNodes = mark.newNodes + nodes - (this.#foundNodes - mark.foundNodes);
    // The next attempt binds the rest again, so this one has to keep at least as much: all together take a multiple of one at most.
    const restNodes = expansion.nodes - this.#foundNodes - this.#newNodes;
    if (this.#newNodes >= Math.max(this.#nodesAtOnce, restNodes)) this.#endAttempt();
  }
}

/** The counts as they were in front of a mention. */
export interface ViewMark {
  readonly number: number;
  readonly nodes: number;
  readonly foundNodes: number;
  readonly newNodes: number;
}
