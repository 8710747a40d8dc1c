import { OrderedMap, type OrderedCursor } from "#base/ordered-map.ts";
import type { OverlayBatch, OverlayVersion } from "./overlay.ts";
import type { VersionCursor } from "./version-cursor.ts";
import { nameAfter, type WriteRun } from "./write-run.ts";

/** Versions of one batch that are not flushed yet. */
export interface VersionRun {
  readonly batch: OverlayBatch;
  readonly writes: WriteRun;
}

export function versionOf({ batch, writes }: VersionRun, index: number): OverlayVersion {
  return { key: writes.keyAt(index), value: writes.valueAt(index), batch, older: undefined };
}

/** The runs of an overlay's layer. None has a key between the first and the last one of another. */
export class VersionRuns {
  /** By the name of the last key. */
  readonly #runs = new OrderedMap<VersionRun>();
  #count = 0;

  /** Of versions. */
  get count(): number {
    return this.#count;
  }

  /** In key order. */
  *all(): IterableIterator<VersionRun> {
    for (const [, run] of this.#runs.entries()) yield run;
  }

  /** What they have from one key up to another, in key order. */
  *within(start: string, end: string | undefined): IterableIterator<VersionRun> {
    for (const cursor = this.#runs.from(start); cursor.next();) {
      const { batch, writes: all } = cursor.value;
      if (end !== undefined && all.first >= end) return;
      const writes = all.slice(all.from(start), end === undefined ? all.count : all.from(end));
      if (writes !== undefined) yield { batch, writes };
    }
  }

  overlaps({ first, last }: WriteRun): boolean {
    const cursor = this.#runs.from(first);
    return cursor.next() && cursor.value.writes.first <= last;
  }

  add(batch: OverlayBatch, writes: WriteRun | undefined): void {
    if (writes === undefined) return;
    this.#runs.set(writes.last, { batch, writes });
    this.#count += writes.count;
  }

  find(name: string): OverlayVersion | undefined {
    const run = this.#around(name);
    const index = run?.writes.indexOf(name) ?? -1;
    return run === undefined || index === -1 ? undefined : versionOf(run, index);
  }

  /** Like `find`, and the runs have the key no longer. */
  take(name: string): OverlayVersion | undefined {
    const run = this.#around(name);
    const index = run?.writes.indexOf(name) ?? -1;
    if (run === undefined || index === -1) return undefined;
    const { batch, writes } = run;
    this.#runs.delete(writes.last);
    this.#count -= writes.count;
    this.add(batch, writes.slice(0, index));
    this.add(batch, writes.slice(index + 1));
    return versionOf(run, index);
  }

  /** Walks upwards from the key on. */
  from(name: string): VersionCursor {
    return new RunCursor(this.#runs.from(name), name, false);
  }

  /** Walks downwards from the last key below this one, or from the last of all. */
  before(name: string | undefined): VersionCursor {
    const around = name === undefined ? undefined : this.#around(name);
    const above = around === undefined ? name : nameAfter(around.writes.last);
    return new RunCursor(this.#runs.before(above), name, true);
  }

  #around(name: string): VersionRun | undefined {
    if (this.#count === 0) return undefined;
    const cursor = this.#runs.from(name);
    return cursor.next() && cursor.value.writes.first <= name ? cursor.value : undefined;
  }
}

class RunCursor implements VersionCursor {
  readonly #runs: OrderedCursor<VersionRun>;
  readonly #isReverse: boolean;
  /** Where the first run is entered. */
  #bound: string | undefined;
  #run: VersionRun | undefined;
  #index = 0;
  key = "";

  constructor(runs: OrderedCursor<VersionRun>, bound: string | undefined, isReverse: boolean) {
    this.#runs = runs;
    this.#bound = bound;
    this.#isReverse = isReverse;
  }

  get value(): OverlayVersion {
    return versionOf(this.#runs.value, this.#index);
  }

  next(): boolean {
    const isReverse = this.#isReverse;
    this.#index += isReverse ? -1 : 1;
    while (this.#run === undefined || this.#index < 0 || this.#index >= this.#run.writes.count) {
      if (!(isReverse ? this.#runs.previous() : this.#runs.next())) return false;
      this.#run = this.#runs.value;
      const { writes } = this.#run;
      const edge = isReverse ? writes.count : 0;
      const index = this.#bound === undefined ? edge : writes.from(this.#bound);
      this.#index = isReverse ? index - 1 : index;
      this.#bound = undefined;
    }
    this.key = this.#run.writes.nameAt(this.#index);
    return true;
  }
}
