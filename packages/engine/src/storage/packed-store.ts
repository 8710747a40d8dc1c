import { keyOf, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { PackedTables } from "#base/storage-format.ts";
import { putHistoryPack, type HistoryPackChange } from "./history-level.ts";
import { planCutOut } from "./history-pack-removal.ts";
import type { NearbyReader } from "./nearby-reader.ts";
import type {
  OrderedBatch,
  OrderedReader,
  OrderedStore,
  StoreSpace,
  TableName,
} from "./ordered-store.ts";
import { cutOut, keepRows, namedSpan, type PackChanges } from "./pack-edits.ts";
import { lostPack, PackReader, startOfPack, type StoredPack } from "./pack.ts";
import { PackedReader } from "./packed-reader.ts";
import { RowCache } from "./row-cache.ts";
import type { Stretch } from "./stretches.ts";
import { VacantSpans } from "./vacant-spans.ts";
import { lostRows } from "./version-codec.ts";

export interface PackedBatch extends OrderedBatch {
  /** No other pack has a key of its span, and none of its keys has a row yet, but for packs that this batch removes. */
  putPack(pack: StoredPack): void;
  /** Removes the pack with this span, and so its rows. */
  removePack(place: Stretch): void;
  /** Gives back the room of the key's row in a pack, if another row hides it. */
  removeHidden(key: Uint8Array): void;
  /** A new pack needs a level that is free there. Rows of such packs cannot be removed by their keys. */
  changeHistoryPack(change: HistoryPackChange): void;
}

/** Packs that one write removes. */
const removedPacksMax = 200;
/** Some 18 MB. */
const keptPacksMax = 3_072;
/** Reads of many keys leave few of their rows in the cache, so that one large join does not push out those of point reads. */
const offersPerKept = 5;

/**
 * An OrderedStore whose `newest` may have rows in packs: a hundred rows then cost about as much to store as three by themselves.
 * Whoever reads, puts and removes rows notices nothing of that. Writes to `newest` come one at a time.
 *
 * Invariant: a cached row is the stored one both before and after any write under way. So a write forgets or stages the rows
 * that it changes, and none is cached until it has ended. The same goes for spans that are known to be vacant.
 */
export class PackedStore extends PackedReader implements OrderedStore {
  readonly #tables: OrderedStore;
  readonly #pack = new PackReader();
  readonly #rowsMin: number;
  readonly #cache = new RowCache();
  readonly #vacant = new VacantSpans(this);
  #writesUnderWay = 0;
  #writeCount = 0;
  #offers = 0;
  #packed: PackedTables = "none";

  constructor(tables: OrderedStore, rowsMin: number) {
    super(tables, keptPacksMax);
    this.#tables = tables;
    this.#rowsMin = rowsMin;
  }

  /** Fewer rows are not worth a pack. Infinity while none may be written. */
  get packRowsMin(): number {
    return this.#packed === "none" ? Infinity : this.#rowsMin;
  }

  packIn(tables: PackedTables): void {
    this.#packed = tables;
  }

  /** What moves the pack to the history as it is; undefined if its rows have to go there one by one. */
  retirement(place: Stretch, replacedAt: Timestamp): HistoryPackChange | undefined {
    const level = this.#packed === "both" ? this.history.freeLevel(place) : undefined;
    const stored = level === undefined ? undefined : this.#tables.get("pack", keyOf(place.end));
    if (level === undefined || stored === undefined) return undefined;
    return { level, end: place.end, value: Buffer.from(stored), replacedAt };
  }

  /** The span of the pack that the key lies in, or of the next one. */
  packFrom(key: Uint8Array): Stretch | undefined {
    return this.directory.from(keyString(key));
  }

  /** Like `get` of `newest`, for rows that may be asked for again. */
  cachedRow(key: Uint8Array): Buffer | undefined {
    const cached = this.#cache.find(key);
    if (cached !== undefined || this.#vacant.has(key)) return cached;
    const row = this.get("newest", key);
    if (this.#writesUnderWay > 0) return row;
    if (row === undefined) this.#vacant.missed(key);
    else if (row !== lostRows) this.#cache.keep(key, row);
    return row;
  }

  /** Like `nearby`, for rows that may be asked for again. */
  nearbyCached(): NearbyReader {
    return this.nearby({
      find: (key) => this.#cache.find(key),
      offer: (key, row) => {
        if (++this.#offers % offersPerKept !== 0 || this.#writesUnderWay > 0) return;
        if (row !== lostRows) this.#cache.keep(key, row);
      },
    });
  }

  prepare(table: TableName, key: Uint8Array, value: Uint8Array): Uint8Array {
    return this.#tables.prepare?.(table, key, value) ?? value;
  }

  async write(fill: (batch: PackedBatch) => void): Promise<void> {
    let changes: PackChanges | undefined;
    let settleHistory: (() => void) | undefined;
    this.#vacant.clear();
    this.#writeCount++;
    this.#writesUnderWay++;
    try {
      await this.#tables.write((batch) => {
        const added: StoredPack[] = [];
        const removed: Uint8Array[] = [];
        const hidden: Uint8Array[] = [];
        const replaced: Stretch[] = [];
        const historic: HistoryPackChange[] = [];
        fill({
          put: (table, key, value) => {
            batch.put(table, key, value);
            if (table === "newest") this.#cache.stage(key, value);
          },
          remove: (table, key) => {
            batch.remove(table, key);
            if (table === "newest") removed.push(key);
          },
          putPack: (pack) => void added.push(pack),
          removePack: (place) => void replaced.push(place),
          removeHidden: (key) => void hidden.push(key),
          changeHistoryPack: (change) => void historic.push(change),
        });
        if (historic.length > 0) settleHistory ??= this.history.changing(historic);
        for (const change of historic) putHistoryPack(batch, change);
        for (const key of removed) this.#cache.forget(key);
        if (replaced.length > 0) this.#cache.clear();
        // A fill may run again when the write has taken place, and would then find nothing left to change.
        if (changes === undefined) {
          changes = this.#without([...removed, ...hidden.filter((key) => this.#isHidden(key))]);
          for (const { end } of replaced) changes.set(end, undefined);
          for (const { end, value } of added) changes.set(keyString(end), value);
          if (changes.size > 0) this.directory.changing(changes.keys());
        }
        putChanges(batch, changes);
      });
    } catch (error) {
      this.#cache.clear();
      throw error;
    } finally {
      if (--this.#writesUnderWay === 0) this.#cache.settle();
      settleHistory?.();
      if (changes !== undefined && changes.size > 0) this.directory.settled();
    }
  }

  changeHistoryPacks(changes: readonly HistoryPackChange[]): Promise<void> {
    return this.write((batch) => {
      for (const change of changes) batch.changeHistoryPack(change);
    });
  }

  /** Removes what packs have of the span, damaged ones too, in several writes. */
  async removePacked(span: Span): Promise<void> {
    const { start, end } = namedSpan(span);
    for (const level of this.history.levels) {
      for (let from: string | undefined = start; from !== undefined;) {
        const { changes, rest } = planCutOut(level, { start, end }, from, removedPacksMax);
        if (changes.length > 0) await this.changeHistoryPacks(changes);
        from = rest;
      }
    }
    for (let from: string | undefined = start; from !== undefined;) {
      const changes: PackChanges = new Map();
      while (from !== undefined && changes.size < removedPacksMax) {
        const place = this.directory.from(from, { remembers: false });
        const isInside = place !== undefined && (end === undefined || place.start < end);
        if (isInside) cutOut(this.packAt(place), place, { start, end }, changes);
        else if (place !== undefined) this.#keepStart(place, changes);
        from = isInside ? place.end : undefined;
      }
      if (changes.size === 0) return;
      this.directory.changing(changes.keys());
      this.#cache.clear();
      this.#writesUnderWay++;
      try {
        await this.#tables.write((batch) => putChanges(batch, changes));
      } finally {
        this.#writesUnderWay--;
        this.directory.settled();
      }
    }
  }

  /** A pack whose start is damaged begins where the one before it ends. Without that one, it would reach into the removed span. */
  #keepStart({ start, end }: Stretch, changes: PackChanges): void {
    const stored = this.#tables.get("pack", keyOf(end));
    if (stored === undefined || startOfPack(keyOf(end), stored) !== undefined) return;
    changes.set(end, lostPack(keyOf(start), keyOf(end)).value);
  }

  openView(): OrderedReader & { close(): void } {
    const view = this.#tables.openView();
    return Object.assign(new PackedReader(view), { close: () => view.close() });
  }

  space(): Promise<StoreSpace> {
    return this.#tables.space();
  }

  hold(bytes: number): Promise<void> {
    return this.#tables.hold(bytes);
  }

  close(): Promise<void> {
    this.#cache.clear();
    this.#vacant.clear();
    return this.#tables.close();
  }

  protected override get writeCount(): number | undefined {
    return this.#writesUnderWay > 0 ? undefined : this.#writeCount;
  }

  #isHidden(key: Uint8Array): boolean {
    return (
      this.directory.around(key) !== undefined && this.#tables.get("newest", key) !== undefined
    );
  }

  /** What becomes of the packs that have any of these keys. */
  #without(keys: readonly Uint8Array[]): PackChanges {
    const byPack = new Map<string, { readonly place: Stretch; readonly keys: Uint8Array[] }>();
    for (const key of keys) {
      const place = this.directory.around(key);
      if (place === undefined) continue;
      const group = byPack.get(place.end) ?? { place, keys: [] };
      group.keys.push(key);
      byPack.set(place.end, group);
    }
    const changes: PackChanges = new Map();
    for (const { place, keys: own } of byPack.values()) {
      // A damaged pack stays until its ranges are mended.
      if (!this.load(place, this.#pack)) continue;
      const gone = new Set(own.map((key) => this.#pack.indexOf(key)));
      keepRows(this.#pack, place, (index) => !gone.has(index), changes);
    }
    return changes;
  }
}

function putChanges(batch: OrderedBatch, changes: PackChanges): void {
  for (const [end, value] of changes) {
    if (value === undefined) batch.remove("pack", keyOf(end));
    else batch.put("pack", keyOf(end), value);
  }
}
