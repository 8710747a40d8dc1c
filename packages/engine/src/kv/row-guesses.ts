import { isBefore, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Metrics } from "#runtime/ports.ts";
import type { Router } from "./router.ts";

/** What a key was at a time that may be some seconds ago. */
export interface RowGuess {
  readonly rangeId: RangeId;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  readonly timestamp: Timestamp;
}

/** Where guesses are always wrong, one statement in so many still tries. */
export const passedOverMax = 255;
const rangesMax = 4_096;

/** Of a range whose guesses have been wrong of late. */
interface Pause {
  /** Doubles with each wrong guess, and halves with each right one. */
  length: number;
  left: number;
}

/**
 * Lets a writer take a row from the replica on its own node, although another holds the lease
 * ([why](../../../../docs/decisions/0032-writers-guess-their-row.md)). A wrong guess costs the round trip that a right one saves, so
 * after wrong ones the writers of that range ask the leaseholder for a while.
 */
export class RowGuesses {
  readonly #router: Pick<Router, "find" | "isHere" | "executeNow">;
  readonly #knobs: Pick<KnobValues, "clusterVersion">;
  readonly #pauses = new Map<RangeId, Pause>();
  readonly #counts = { made: 0, wrong: 0 };

  constructor(
    metrics: Metrics,
    router: Pick<Router, "find" | "isHere" | "executeNow">,
    knobs: Pick<KnobValues, "clusterVersion">,
  ) {
    this.#router = router;
    this.#knobs = knobs;
    metrics.observeCounter(
      "row_guesses",
      "Writes of one row that took it from this node's replica, without asking its leaseholder",
      () => this.#counts.made,
    );
    metrics.observeCounter(
      "row_guesses_wrong",
      "Those among them that did not commit",
      () => this.#counts.wrong,
    );
  }

  /** Undefined: the leaseholder is to be asked. Otherwise call `ended` later. */
  make(key: Uint8Array, notBefore: Timestamp): RowGuess | undefined {
    const location = this.#router.find(key);
    if (location === undefined || this.#router.isHere(location)) return undefined;
    // Earlier releases would show each wrong guess to operators as a conflict.
    if (this.#knobs.clusterVersion < 21) return undefined;
    const { rangeId } = location.descriptor;
    const pause = this.#pauses.get(rangeId);
    if (pause !== undefined && pause.left > 0) {
      pause.left--;
      return undefined;
    }
    const answer = this.#router.executeNow(location, {
      kind: "get",
      keys: [key],
      timestamp: undefined,
      uncertaintyLimit: zeroTimestamp,
      mayFollow: true,
      isGuess: true,
    });
    if (answer?.kind !== "values" || isBefore(answer.timestamp, notBefore)) return undefined;
    this.#counts.made++;
    return { rangeId, key, value: answer.values[0], timestamp: answer.timestamp };
  }

  ended({ rangeId }: RowGuess, isCommitted: boolean): void {
    const pause = this.#pauses.get(rangeId);
    if (isCommitted) {
      if (pause !== undefined && (pause.length >>= 1) === 0) this.#pauses.delete(rangeId);
      return;
    }
    this.#counts.wrong++;
    if (this.#pauses.size >= rangesMax) this.#pauses.clear();
    const length = Math.min(passedOverMax, 2 * (pause?.length ?? 0) + 1);
    this.#pauses.set(rangeId, { length, left: length });
  }
}
