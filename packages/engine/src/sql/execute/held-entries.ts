import type { NewWrite } from "#kv/api.ts";
import { EntrySorter } from "./entry-sorter.ts";
import { inSteps } from "./pacer.ts";
import type { IndexCodec, StoredEntry } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { StoredKeys } from "./table-writer.ts";

/** Of the statement's memory. */
const shareMax = 0.25;

/**
 * Index entries that a bulk insert holds back, to send them in key order. Those of one chunk lie all over their index, and
 * intents cost a tenth as much where no earlier ones lie between them. Unique entries stay with their rows, which the error
 * for a duplicate has to name.
 */
export class HeldEntries {
  readonly #run: StatementRun;
  readonly #byIndex = new Map<IndexCodec, EntrySorter>();
  #bytes = 0;

  constructor(run: StatementRun) {
    this.#run = run;
  }

  /** They have to go before more are held. */
  get isFull(): boolean {
    const { memory } = this.#run;
    return this.#bytes >= memory.bytesMax * shareMax || memory.shouldSpill(this.#bytes);
  }

  /** Copies the entries that can wait. Returns the rows without them. */
  takeFrom(rows: readonly StoredKeys[]): readonly StoredKeys[] {
    const bytesBefore = this.#bytes;
    const left = rows.map((row) => {
      const { primary, entries, terms } = row;
      if (entries.length === 0 && terms.length === 0) return row;
      for (const entry of entries) if (!entry.isUnique) this.#add(entry.codec, entry);
      for (const term of terms) this.#add(term.codec, term);
      return { primary, entries: entries.filter(({ isUnique }) => isUnique), terms: [] };
    });
    this.#run.memory.grow(this.#bytes - bytesBefore);
    return left;
  }

  /** Gives all of them away, index by index, in parts of the size that `limits` has at the time. */
  async *parts(
    limits: () => { readonly count: number; readonly bytes: number },
  ): AsyncGenerator<readonly NewWrite[]> {
    const { memory, pacer } = this.#run;
    for (const [codec, entries] of this.#byIndex) {
      let part: NewWrite[] = [];
      let bytes = 0;
      let most = limits();
      for (const { key, value } of entries.inOrder(await inSteps(entries.sort(), pacer))) {
        part.push({ key, value, mustBeAbsent: false });
        bytes += key.length + value.length;
        if (part.length < most.count && bytes < most.bytes) continue;
        yield part;
        [part, bytes, most] = [[], 0, limits()];
      }
      if (part.length > 0) yield part;
      this.#byIndex.delete(codec);
      this.#bytes -= entries.bytes;
      memory.shrink(entries.bytes);
    }
  }

  #add(codec: IndexCodec, entry: StoredEntry): void {
    let entries = this.#byIndex.get(codec);
    if (entries === undefined) this.#byIndex.set(codec, (entries = new EntrySorter()));
    const bytesBefore = entries.bytes;
    entries.add(entry);
    this.#bytes += entries.bytes - bytesBefore;
  }
}
