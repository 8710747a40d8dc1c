import { isSqlError } from "#base/errors.ts";
import type { ForgetRequest } from "#range/range-requests.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import { isMoved } from "./over-ranges.ts";
import type { Router } from "./router.ts";

const gatherMs = 100;
const gatheredMax = 64;
/** More are only under way while a range does not answer. */
const underWayMax = 1_024;

/**
 * Removes the records of transactions whose intents are all resolved. Nobody waits for that, so the requests leave together and
 * share a round of consensus. What this node leaves, the record's leaseholder removes later.
 */
export class RecordRemoval {
  readonly #clock: Clock;
  readonly #router: Router;
  readonly #left: () => void;
  #gathered: ForgetRequest[] = [];
  #underWay = 0;
  #cancelTimer: Cancel | undefined;

  /** `left` is called for each record that stays. */
  constructor(clock: Clock, router: Router, left: () => void) {
    this.#clock = clock;
    this.#router = router;
    this.#left = left;
  }

  add(request: ForgetRequest): void {
    if (this.#underWay >= underWayMax) this.#left();
    else if (this.#gathered.push(request) >= gatheredMax) this.#send();
    else this.#cancelTimer ??= this.#clock.after(gatherMs, () => this.#send());
  }

  close(): void {
    this.#cancelTimer?.();
  }

  #send(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const requests = this.#gathered;
    this.#gathered = [];
    for (const request of requests) void this.#remove(request);
  }

  async #remove(request: ForgetRequest): Promise<void> {
    this.#underWay++;
    try {
      while (isMoved(await this.#router.execute(request.anchorKey, request)));
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#left();
    } finally {
      this.#underWay--;
    }
  }
}
