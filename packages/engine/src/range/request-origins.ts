import type { NodeId } from "#base/ids.ts";
import { isSystemKey } from "#base/keys.ts";
import { hasTask, type RangeRequest } from "./range-requests.ts";

/** A node has nearly all requests from this share on. */
const mainShare = 0.9;
/** So many writes take about as much longer through another node as one short request does. */
const writesPerRequest = 32;

/** Where a replica's requests come from, to find out which node would serve them best. */
export class RequestOrigins {
  #all = 0;
  #writes = 0;
  /** Entries stay, since thousands of replicas would each make a new table every second. */
  readonly #ofOthers = new Map<NodeId, number>();
  /** Before the last `take`, nearly all were for the clients of this node. */
  areOwn = false;

  note(request: RangeRequest): void {
    if (hasTask(request) || isPoll(request)) return;
    this.#all++;
    if (request.kind === "commit") this.#writes += (request.paged ?? request.writes).length;
    else if (request.kind === "prewrite") this.#writes += request.writes.length;
  }

  /** The request was noted, or is about to be. */
  noteFrom(node: NodeId, request: RangeRequest): void {
    if (isPoll(request)) return;
    // The replica sees a read for each block of a task, and would take all but one for those of its own clients.
    if (hasTask(request)) this.#all++;
    this.#ofOthers.set(node, (this.#ofOthers.get(node) ?? 0) + 1);
  }

  /**
   * The requests since the last call, and the node whose clients nearly all of them were for, if there is one. Large writes weigh
   * more in the count, but not in the choice of that node: a load is not to take the lease from other clients.
   */
  take(self: NodeId): { readonly count: number; readonly main: NodeId | undefined } {
    const all = this.#all;
    this.areOwn = false;
    if (all === 0) return { count: 0, main: undefined };
    let own = all;
    let main: NodeId | undefined;
    for (const [node, count] of this.#ofOthers) {
      own -= count;
      if (count >= all * mainShare) main = node;
      this.#ofOthers.set(node, 0);
    }
    const count = Math.max(all, this.#writes / writesPerRequest);
    this.#all = 0;
    this.#writes = 0;
    this.areOwn = own >= all * mainShare;
    return { count, main: this.areOwn ? self : main };
  }
}

/** Each node reads the lists of nodes, settings and jobs a few times a second, whether or not it has clients. */
function isPoll(request: RangeRequest): boolean {
  return request.kind === "scan" && isSystemKey(request.span.start);
}
