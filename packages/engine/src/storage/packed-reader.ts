import { keyString } from "#base/bytes.ts";
import { LoadedPacks } from "./loaded-packs.ts";
import type { OrderedRange, OrderedReader, TableName } from "./ordered-store.ts";
import { keyOf, PackDirectory } from "./pack-directory.ts";
import { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";
import { lostRows } from "./version-codec.ts";

type Visit = (key: Buffer, value: Buffer) => boolean;

/** Readers of packs that no scan is using. There are as many as scans were ever inside each other. */
const spareReaders: PackReader[] = [];

/**
 * Reads `newest` as one table, whether its rows lie by themselves or in packs.
 *
 * - The spans of packs do not overlap.
 * - A row by itself hides the one with its key in a pack.
 * - In the span of a damaged pack, any key without a row of its own has `lostRows`. A scan meets that once, as soon as it gets there.
 */
export class PackedReader implements OrderedReader {
  readonly #tables: OrderedReader;
  protected readonly directory: PackDirectory;
  /** For single keys, which often come in order. */
  readonly #loaded = new LoadedPacks((place, pack) => this.load(place, pack));

  constructor(tables: OrderedReader) {
    this.#tables = tables;
    this.directory = new PackDirectory(tables);
  }

  get(table: TableName, key: Uint8Array): Buffer | undefined {
    const row = this.#tables.get(table, key);
    if (row !== undefined || table !== "newest") return row;
    const name = keyString(key);
    const place = this.directory.from(name);
    if (place === undefined || name < place.start) return undefined;
    const pack = this.#loaded.at(place);
    if (pack === undefined) return lostRows;
    const index = pack.indexOf(key);
    return index === -1 ? undefined : pack.rowAt(index);
  }

  scan(table: TableName, range: OrderedRange, visit: Visit): void {
    if (table !== "newest") this.#tables.scan(table, range, visit);
    else if (range.reverse === true) this.#scanDown(range, visit);
    else this.#scanUp(range, visit);
  }

  /** False if the pack is damaged. */
  protected load({ end }: Stretch, pack: PackReader): boolean {
    const key = keyOf(end);
    const value = this.#tables.get("pack", key);
    return value !== undefined && pack.load(key, value);
  }

  #scanUp({ start: first, end }: OrderedRange, visit: Visit): void {
    const endName = end === undefined ? undefined : keyString(end);
    let start = first;
    let place = this.directory.from(keyString(start));
    while (place !== undefined && (endName === undefined || place.start < endName)) {
      const isLast = endName !== undefined && endName <= place.end;
      const partEnd = isLast && end !== undefined ? end : keyOf(place.end);
      if (!this.#scanWith(place, { start, end: partEnd }, visit) || isLast) return;
      start = partEnd;
      // A scan of a large table would push out the places of all others.
      place = this.directory.from(place.end, { remembers: false });
    }
    this.#tables.scan("newest", { start, end }, visit);
  }

  #scanDown({ start, end: last }: OrderedRange, visit: Visit): void {
    const startName = keyString(start);
    let end = last;
    let endName = end === undefined ? undefined : keyString(end);
    const lowest = this.directory.from(startName);
    while (lowest !== undefined && (endName === undefined || lowest.start < endName)) {
      const place = this.directory.before(endName) ?? lowest;
      const isLast = place.start <= startName;
      const partStart = isLast ? start : keyOf(place.start);
      if (!this.#scanWith(place, { start: partStart, end, reverse: true }, visit) || isLast) return;
      end = partStart;
      endName = place.start;
    }
    this.#tables.scan("newest", { start, end, reverse: true }, visit);
  }

  /** Scans a range in which no other pack lies. False if the visitor has had enough. */
  #scanWith(place: Stretch, range: OrderedRange, visit: Visit): boolean {
    const pack = spareReaders.pop() ?? new PackReader();
    try {
      return this.load(place, pack)
        ? this.#merge(pack, range, visit)
        : this.#scanLost(place, range, visit);
    } finally {
      spareReaders.push(pack);
    }
  }

  #merge(pack: PackReader, range: OrderedRange, visit: Visit): boolean {
    const low = pack.from(range.start);
    const high = Math.max(low, range.end === undefined ? pack.count : pack.from(range.end));
    const step = range.reverse === true ? -1 : 1;
    const stop = step === 1 ? high : low - 1;
    let at = step === 1 ? low : high - 1;
    const goesOn = this.#scanSingles(range, (lentKey, lentRow) => {
      let key = lentKey;
      let row = lentRow;
      for (; at !== stop; at += step) {
        const order = pack.compare(at, key) * step;
        if (order === 0) at += step;
        if (order >= 0) break;
        // The visitor may read other tables.
        if (key === lentKey) [key, row] = [Buffer.from(key), Buffer.from(row)];
        if (!visit(pack.keyAt(at), pack.rowAt(at))) return false;
      }
      return visit(key, row);
    });
    if (!goesOn) return false;
    for (; at !== stop; at += step) if (!visit(pack.keyAt(at), pack.rowAt(at))) return false;
    return true;
  }

  #scanLost(place: Stretch, range: OrderedRange, visit: Visit): boolean {
    const { start, end } = range;
    const first = keyString(start) < place.start ? keyOf(place.start) : Buffer.from(start);
    const isInside = end !== undefined && keyString(end) <= place.end;
    const entrance = range.reverse !== true ? first : isInside ? end : keyOf(place.end);
    const [below, above] = [
      { ...range, end: entrance },
      { ...range, start: entrance },
    ];
    const [before, behind] = range.reverse === true ? [above, below] : [below, above];
    return (
      this.#scanSingles(before, visit) && visit(first, lostRows) && this.#scanSingles(behind, visit)
    );
  }

  #scanSingles(range: OrderedRange, visit: Visit): boolean {
    let goesOn = true;
    this.#tables.scan("newest", range, (key, row) => (goesOn = visit(key, row)));
    return goesOn;
  }
}
