import type { NodeId } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { RangeOutage } from "#range/range-responses.ts";
import { serving, type Refusal } from "./range-finder.ts";

/**
 * The latest reports of a range's replicas to one request that searches for the leaseholder. If every replica
 * is away or has had no majority for long, the search can end.
 */
export class OutageReports {
  readonly #without = new Set<NodeId>();
  #outage: RangeOutage | undefined;

  /** Returns the outage if no replica is left that might serve. */
  add({ descriptor }: RangeLocation, node: NodeId, refusal: Refusal): RangeOutage | undefined {
    switch (refusal.kind) {
      case "unavailable":
        this.#outage = refusal;
        this.#without.add(node);
        break;
      case "notReached":
      case "noAnswer":
        this.#without.add(node);
        break;
      default:
        this.#without.delete(node);
    }
    const isOut = serving(descriptor).every(({ nodeId }) => this.#without.has(nodeId));
    return isOut ? this.#outage : undefined;
  }
}
