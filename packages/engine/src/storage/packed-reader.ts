import { keyOf, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { HistoryPacks } from "./history-packs.ts";
import { LoadedPacks, type KeptPack } from "./loaded-packs.ts";
import { NearbyReader, type ScatteredRows } from "./nearby-reader.ts";
import type { OrderedRange, OrderedReader, TableName } from "./ordered-store.ts";
import { PackDirectory } from "./pack-directory.ts";
import { PackReader } from "./pack.ts";
import { aboveAllKeys, type Stretch } from "./stretches.ts";
import { lostRows } from "./version-codec.ts";

type Visit = (key: Buffer, value: Buffer) => boolean;
/**
 * Is offered the rows [from, to) of a pack, which no other row hides or lies between. Returns how far it has taken them, or
 * undefined if the scan has had enough. The others are visited one by one.
 */
export type VisitPacked = (pack: PackReader, from: number, to: number) => number | undefined;

interface Visitor {
  readonly visit: Visit;
  readonly visitPacked?: VisitPacked | undefined;
}

interface FoundPack {
  readonly place: Stretch;
  /** Its bytes, if they are at hand. They are lent until the next read. */
  readonly stored?: Buffer | undefined;
  /** All of the scan lies in its span, as most searches in an index do. */
  readonly isAround: boolean;
}

/** After so many offers in a row of which nothing was taken, the rest of the rows is not offered. */
const refusalsMax = 2;

/** A scan remembers the places of so many packs. */
const shortScanPacksMax = 8;
const bulkScanPacksMax = 2;

/** Readers of packs that no scan is using. There are as many as scans were ever inside each other. */
const spareReaders: PackReader[] = [];

/**
 * Reads `newest` as one table, whether its rows lie by themselves or in packs. Scans of `history` do the same.
 *
 * - The spans of packs do not overlap.
 * - A row by itself hides the one with its key in a pack.
 * - In the span of a damaged pack, any key without a row of its own has `lostRows`. A scan meets that once, as soon as it gets there.
 */
export class PackedReader implements OrderedReader {
  readonly history: HistoryPacks;
  readonly #tables: OrderedReader;
  protected readonly directory: PackDirectory;
  readonly #loaded: LoadedPacks;
  /** How many rows by themselves scans have merged with packs. */
  #singlesMet = 0;

  constructor(tables: OrderedReader, keptPacksMax?: number) {
    this.#loaded = new LoadedPacks((place, pack) => this.load(place, pack), keptPacksMax);
    this.#tables = tables;
    this.history = new HistoryPacks(tables);
    this.directory = new PackDirectory(tables);
  }

  get(table: TableName, key: Uint8Array): Buffer | undefined {
    const row = this.#tables.get(table, key);
    if (row !== undefined || table !== "newest") return row;
    const place = this.directory.around(key);
    if (place === undefined) return undefined;
    const pack = this.packAt(place);
    if (pack === undefined) return lostRows;
    const index = pack.indexOf(key);
    return index === -1 ? undefined : pack.rowAt(index);
  }

  /** For many keys of `newest`, until the next write. */
  nearby(cache?: ScatteredRows): NearbyReader {
    const open = (place: Stretch) => this.packAt(place);
    return new NearbyReader({ tables: this.#tables, directory: this.directory, open, cache });
  }

  scan(table: TableName, range: OrderedRange, visit: Visit): void {
    if (table === "history") this.history.scan(range, visit);
    else if (table !== "newest") this.#tables.scan(table, range, visit);
    else if (range.reverse === true) this.#scanDown(range, { visit });
    else this.#scanUp(range, { visit });
  }

  /** A forward scan of `newest` that expects to go through many packs. */
  scanInBulk(span: Span, visit: Visit, visitPacked: VisitPacked): void {
    this.#scanUp(span, { visit, visitPacked });
  }

  /** The first row of `newest` that lies by itself at or behind this name. One above all names if there is none. */
  firstSingleFrom(name: string): string {
    return this.#firstSingle({ start: keyOf(name), end: undefined });
  }

  /** Of those that have changed what it reads. Undefined while one is under way. */
  protected get writeCount(): number | undefined {
    return 0;
  }

  /** False if the pack is damaged. */
  protected load({ end }: Stretch, pack: PackReader): boolean {
    const key = keyOf(end);
    const value = this.#tables.get("pack", key);
    return value !== undefined && pack.load(key, value);
  }

  /** Lent until another pack is asked for, or a key of one; its keys and rows until the next read. Undefined if the pack is damaged. */
  packAt(place: Stretch): PackReader | undefined {
    return this.#loaded.at(place);
  }

  #scanUp({ start: first, end }: OrderedRange, visitor: Visitor): void {
    const endName = end === undefined ? undefined : keyString(end);
    const firstName = keyString(first);
    let start = first;
    let isOver = false;
    /** No row lies by itself from `start` up to this name. One look for it saves one for each pack. */
    let singlesFrom = "";
    /** Scans up to the end of this pack. False if no further one is wanted. */
    const scanTo = (place: Stretch, stored?: Buffer): boolean => {
      if (endName !== undefined && place.start >= endName) return false;
      const isLast = endName !== undefined && endName <= place.end;
      const part = { start, end: isLast && end !== undefined ? end : keyOf(place.end) };
      const hasSingles = singlesFrom < place.end;
      const singlesBefore = this.#singlesMet;
      const isAround = isLast && place.start <= firstName;
      isOver = !this.#scanWith({ place, stored, isAround }, part, visitor, hasSingles) || isLast;
      if (isOver) return false;
      start = part.end;
      // Where this pack had such rows, the next is likely to, and the look would be in vain.
      if (hasSingles && this.#singlesMet === singlesBefore) {
        singlesFrom = this.#firstSingle({ start, end });
      }
      return true;
    };
    // A scan of a large table would push out the places of all others, and one walk is quicker than to look for each.
    let known = visitor.visitPacked === undefined ? shortScanPacksMax : bulkScanPacksMax;
    let place = this.directory.from(firstName);
    while (place !== undefined && scanTo(place)) {
      if (--known === 0) this.directory.walkBehind(place, scanTo);
      place = known === 0 ? undefined : this.directory.from(place.end);
    }
    if (!isOver) this.#tables.scan("newest", { start, end }, visitor.visit);
  }

  /** Its name; one above all names if there is none. */
  #firstSingle(range: OrderedRange): string {
    let name = aboveAllKeys;
    this.#tables.scan("newest", range, (key) => {
      name = keyString(key);
      return false;
    });
    return name;
  }

  #scanDown({ start, end: last }: OrderedRange, visitor: Visitor): void {
    const startName = keyString(start);
    let end = last;
    let endName = end === undefined ? undefined : keyString(end);
    const lowest = this.directory.from(startName);
    while (lowest !== undefined && (endName === undefined || lowest.start < endName)) {
      const place = this.directory.before(endName) ?? lowest;
      const isLast = place.start <= startName;
      const isAround = isLast && endName !== undefined && endName <= place.end;
      const partStart = isLast ? start : keyOf(place.start);
      if (
        !this.#scanWith(
          { place, isAround },
          { start: partStart, end, reverse: true },
          visitor,
          true,
        ) ||
        isLast
      )
        return;
      end = partStart;
      endName = place.start;
    }
    this.#tables.scan("newest", { start, end, reverse: true }, visitor.visit);
  }

  /** Scans a range in which no other pack lies. False if the visitor has had enough. */
  #scanWith(
    { place, stored, isAround }: FoundPack,
    range: OrderedRange,
    visitor: Visitor,
    hasSingles: boolean,
  ): boolean {
    const kept = isAround ? this.#loaded.find(place) : undefined;
    if (kept !== undefined) {
      return this.#merge(kept.pack, range, visitor, this.#mayHaveSingles(place, kept));
    }
    const pack = spareReaders.pop() ?? new PackReader();
    try {
      const isIntact =
        stored === undefined ? this.load(place, pack) : pack.load(keyOf(place.end), stored);
      if (isIntact && isAround) this.#loaded.offer(place, pack);
      return isIntact
        ? this.#merge(pack, range, visitor, hasSingles)
        : this.#scanLost(place, range, visitor.visit);
    } finally {
      spareReaders.push(pack);
    }
  }

  #mayHaveSingles({ start, end }: Stretch, kept: KeptPack): boolean {
    const { writeCount } = this;
    if (writeCount === undefined) return true;
    // Such rows seldom go again, so they are not looked for twice.
    if (
      kept.singles === undefined ||
      (!kept.singles.areThere && kept.singles.writeCount !== writeCount)
    ) {
      kept.singles = { areThere: this.firstSingleFrom(start) < end, writeCount };
    }
    return kept.singles.areThere;
  }

  #merge(pack: PackReader, range: OrderedRange, visitor: Visitor, hasSingles: boolean): boolean {
    const low = pack.from(range.start);
    const high = Math.max(low, range.end === undefined ? pack.count : pack.from(range.end));
    const step = range.reverse === true ? -1 : 1;
    const stop = step === 1 ? high : low - 1;
    let at = step === 1 ? low : high - 1;
    const visitSingle: Visit = (lentKey, lentRow) => {
      this.#singlesMet++;
      const from = at;
      let order = -1;
      while (at !== stop && (order = pack.compare(at, lentKey) * step) < 0) at += step;
      const to = at;
      if (order === 0) at += step;
      if (from === to) return visitor.visit(lentKey, lentRow);
      // The visitor may read other tables.
      const [key, row] = [Buffer.from(lentKey), Buffer.from(lentRow)];
      return visitRows(pack, from, to, visitor) && visitor.visit(key, row);
    };
    if (hasSingles && !this.#scanSingles(range, visitSingle)) return false;
    return visitRows(pack, at, stop, visitor);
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

/** From one row of the pack up or down to another, without that. False if the visitor has had enough. */
function visitRows(pack: PackReader, from: number, to: number, visitor: Visitor): boolean {
  const { visit, visitPacked } = visitor;
  const step = from < to ? 1 : -1;
  let refusals = 0;
  for (let at = from; at !== to; at += step) {
    if (visitPacked !== undefined && refusals < refusalsMax) {
      const next = visitPacked(pack, at, to);
      if (next === undefined || next === to) return next === to;
      refusals = next === at ? refusals + 1 : 0;
      at = next;
    }
    if (!visit(pack.keyAt(at), pack.rowAt(at))) return false;
  }
  return true;
}
