import type { Eventual } from "#base/and-then.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { BackgroundWork, WorkTransaction } from "./background-work.ts";

/** The rows that a job writes entries for, and the index that it writes them to, as the catalog has them at the moment. */
export interface FillPlace {
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
}

/**
 * How far it has come. The ids of both indexes are there because TRUNCATE and others change them: what was done under the
 * old ones is void.
 */
interface FillCheckpoint {
  readonly primaryId: number;
  readonly indexId: number;
  /** Rows below this key have their entries; null: all have. */
  readonly next: string | null;
  /** How many those are. Absent in checkpoints from before. */
  readonly rows?: number;
}

/** `incomplete`: the index has to be filled again, because its rows lie elsewhere now. */
export type Published = "over" | "goesOn" | "incomplete";

/** TRUNCATE, or another change that writes all rows anew, has put them elsewhere. */
export class RowsMoved extends Error {
  override readonly name = "RowsMoved";
}

/** Which rows of its table a job has still to write entries for. */
export class FillProgress {
  readonly #work: BackgroundWork;
  readonly #job: JobRun;
  /** Where the rows that are left were looked for. */
  #primaryId = 0;

  constructor(work: BackgroundWork, job: JobRun) {
    this.#work = work;
    this.#job = job;
  }

  /** The rows that have no entries yet, by the checkpoint; undefined: all have. */
  left(place: FillPlace): Span | undefined {
    const { id, primaryIndex } = place.table;
    this.#primaryId = primaryIndex.id;
    const all = indexSpan(id, primaryIndex.id);
    const checkpoint = this.#checkpointOf(place);
    if (checkpoint === undefined) {
      this.#job.reached(0, undefined);
      return all;
    }
    this.#job.reached(checkpoint.rows ?? this.#job.rowsDone, checkpoint);
    if (checkpoint.next === null) return undefined;
    return { start: Buffer.from(checkpoint.next, "base64"), end: all.end };
  }

  /** Throws RowsMoved when the rows are no longer where `left` has found them. */
  requireRowsOf({ primaryIndex }: TableDescriptor): void {
    if (primaryIndex.id !== this.#primaryId) throw new RowsMoved();
  }

  /** All rows but `rest` have their entries there: so many. */
  reached({ table, index }: FillPlace, rest: Span | undefined, rows: number): void {
    const checkpoint: FillCheckpoint = {
      primaryId: table.primaryIndex.id,
      indexId: index.id,
      next: rest === undefined ? null : Buffer.from(rest.start).toString("base64"),
      rows,
    };
    this.#job.reached(rows, checkpoint);
  }

  /** Makes the change that lets readers have the index, in one transaction with the job's end if the change says so. */
  async publish<Place extends FillPlace>(
    placeIn: (snapshot: CatalogSnapshot) => Place,
    change: (work: WorkTransaction, place: Place) => Eventual<"over" | "goesOn">,
  ): Promise<Published> {
    let outcome: Published = "incomplete";
    await this.#work.changeCatalog(
      async (catalog, transaction) => {
        const place = placeIn(catalog.snapshot);
        const isValid = this.#checkpointOf(place)?.next === null;
        outcome = isValid ? await change({ catalog, transaction }, place) : "incomplete";
      },
      async (transaction, nowMs) => {
        if (outcome === "over") await this.#job.succeed(transaction, nowMs);
      },
    );
    return outcome;
  }

  #checkpointOf({ table, index }: FillPlace): FillCheckpoint | undefined {
    const checkpoint = this.#job.checkpoint as FillCheckpoint | undefined;
    const isValid =
      checkpoint?.primaryId === table.primaryIndex.id && checkpoint.indexId === index.id;
    return isValid ? checkpoint : undefined;
  }
}
