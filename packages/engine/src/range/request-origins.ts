import type { NodeId } from "#base/ids.ts";

/** A node has nearly all requests from this share on. */
const mainShare = 0.9;

/** Where a replica's requests come from, to find out which node would serve them best. */
export class RequestOrigins {
  #all = 0;
  readonly #ofOthers = new Map<NodeId, number>();
  /** Before the last `take`, nearly all were for the clients of this node. */
  areOwn = false;

  note(): void {
    this.#all++;
  }

  /** The request was noted, or is about to be. */
  noteFrom(node: NodeId): void {
    this.#ofOthers.set(node, (this.#ofOthers.get(node) ?? 0) + 1);
  }

  /** The requests since the last call, and the node whose clients nearly all of them were for, if there is one. */
  take(self: NodeId): { readonly count: number; readonly main: NodeId | undefined } {
    const all = this.#all;
    let own = all;
    let main: NodeId | undefined;
    for (const [node, count] of this.#ofOthers) {
      own -= count;
      if (count >= all * mainShare) main = node;
    }
    this.#all = 0;
    this.#ofOthers.clear();
    this.areOwn = all > 0 && own >= all * mainShare;
    return { count: all, main: this.areOwn ? self : main };
  }
}
