import { keyOf } from "#base/bytes.ts";
import { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";

/** Of so many packs that are loaded, one is kept: reads all over a large table mostly use the same memory again. */
const loadsPerKept = { withRoom: 4, whenFull: 64 } as const;

/** It takes some six kilobytes, and always has the same rows. */
export interface KeptPack {
  readonly pack: PackReader;
  /** Whether rows lie by themselves in its span, as found after so many writes of the store. */
  singles: { readonly areThere: boolean; readonly writeCount: number } | undefined;
}

/**
 * Packs that keys and short spans were read from. To load and verify a pack takes longer than all the rest of such a read, and
 * indexes and small tables are read all the time. A place stands for the same bytes as long as it is the same object.
 */
export class LoadedPacks {
  readonly #load: (place: Stretch, pack: PackReader) => boolean;
  readonly #keptMax: number;
  readonly #kept = new Map<Stretch, KeptPack>();
  /** The places of `#kept`, as a ring. */
  readonly #order: Stretch[] = [];
  #next = 0;
  readonly #last = new PackReader();
  #lastPlace: Stretch | undefined;
  #loads = 0;

  constructor(load: (place: Stretch, pack: PackReader) => boolean, keptMax = 64) {
    this.#load = load;
    this.#keptMax = keptMax;
  }

  /** Lent until the next call; undefined if the pack is damaged. */
  at(place: Stretch): PackReader | undefined {
    if (place === this.#lastPlace) return this.#last;
    const kept = this.#kept.get(place);
    if (kept !== undefined) return kept.pack;
    this.#lastPlace = undefined;
    if (!this.#load(place, this.#last)) return undefined;
    this.#lastPlace = place;
    this.offer(place, this.#last);
    return this.#last;
  }

  find(place: Stretch): KeptPack | undefined {
    return this.#kept.get(place);
  }

  /** For an intact pack that was loaded because it is not kept. */
  offer(place: Stretch, pack: PackReader): void {
    const oldest = this.#order[this.#next];
    if (++this.#loads < (oldest ? loadsPerKept.whenFull : loadsPerKept.withRoom)) return;
    this.#loads = 0;
    if (oldest !== undefined) this.#kept.delete(oldest);
    this.#kept.set(place, { pack: pack.copy(keyOf(place.end)), singles: undefined });
    this.#order[this.#next] = place;
    this.#next = (this.#next + 1) % this.#keptMax;
  }
}
