import { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";

/** Of ten kilobytes each. */
const keptMax = 64;
/** Of so many packs that are loaded, one is kept: reads all over a large table mostly use the same memory again. */
const loadsPerKept = 8;

/**
 * The packs that single keys were last read from. To load and verify a pack takes longer than all the rest of such a read, and
 * small tables that others refer to are read all the time. A place stands for the same bytes as long as it is the same object.
 */
export class LoadedPacks {
  readonly #load: (place: Stretch, pack: PackReader) => boolean;
  /** The oldest first. */
  readonly #kept = new Map<Stretch, PackReader>();
  #last = new PackReader();
  #lastPlace: Stretch | undefined;
  #loads = 0;

  constructor(load: (place: Stretch, pack: PackReader) => boolean) {
    this.#load = load;
  }

  /** Lent until the next call; undefined if the pack is damaged. */
  at(place: Stretch): PackReader | undefined {
    if (place === this.#lastPlace) return this.#last;
    const kept = this.#kept.get(place);
    if (kept !== undefined) return kept;
    const pack = this.#last;
    this.#lastPlace = undefined;
    if (!this.#load(place, pack)) return undefined;
    if (++this.#loads % loadsPerKept !== 0) this.#lastPlace = place;
    else {
      this.#last = this.#makeRoom();
      this.#kept.set(place, pack);
    }
    return pack;
  }

  #makeRoom(): PackReader {
    const [oldest] = this.#kept;
    if (oldest === undefined || this.#kept.size < keptMax) return new PackReader();
    this.#kept.delete(oldest[0]);
    return oldest[1];
  }
}
