import { keyString } from "#base/bytes.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { LockRowsPlan, RowLock } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { writeKeyColumn } from "./key-datum.ts";
import { LockPass } from "./lock-pass.ts";
import { batchRowsMax, evaluateOne } from "./operator.ts";
import type { Batch, Compiled, Operator, RowMaker } from "./operator.ts";
import { tableCodec } from "./row-codec.ts";
import type { TableCodec } from "./row-codec.ts";
import { lookedRowsMax, type SkippedAhead } from "./skipped-ahead.ts";
import type { LockRequest } from "./statement-run.ts";

/** How many rows the LIMIT right above takes, so that no others are locked. */
export interface WantedRows {
  readonly limit: Compiled | undefined;
  readonly offset: Compiled | undefined;
  /** WITH TIES: only the rows themselves tell where it ends. */
  readonly withTies: boolean;
  /** Hears how many were skipped before those. */
  readonly skippedAhead: SkippedAhead;
}

interface CompiledLock {
  readonly lock: LockRequest;
  readonly codec: TableCodec;
  readonly key: RowMaker;
}

/** Nobody tells whether all rows are wanted. So a pass that is in vain locks so many times those up to its conflict. */
const lockedAhead = { factor: 8, rowsMin: 2_048 } as const;

/**
 * Locks the stored rows behind each row that comes through; SKIP LOCKED leaves out those it cannot have. Under a LIMIT it tries
 * only as many as are still wanted. Each job that another worker holds or has finished would take a round trip then, and a
 * worker far from the leaseholder would never reach the head of its queue. So it looks ahead: at once where the look may lock rows, and otherwise once it has skipped one.
 */
export class LockRowsOperator implements Operator {
  readonly #input: Operator;
  readonly #locks: readonly CompiledLock[];
  readonly #wanted: WantedRows | undefined;
  /** A look may lock rows, since nothing else can keep them out of the result. */
  readonly #picks: boolean;
  readonly #writer = new KeyWriter();

  constructor(
    plan: LockRowsPlan,
    input: Operator,
    wanted: WantedRows | undefined,
    maker: (lock: RowLock) => RowMaker,
  ) {
    this.#input = input;
    this.#wanted = wanted;
    this.#picks = plan.locks.length === 1 && plan.locks[0]?.conflict === "skip";
    this.#locks = plan.locks.map((lock) => ({
      // The rows were read at the snapshot. Another worker of a queue may have finished with one since.
      lock: {
        ...lock,
        mustLast: true,
        isWithoutValues: true,
        skipsChanged: lock.conflict === "skip" && lock.strength !== "keyShare",
      },
      codec: tableCodec(lock.table),
      key: maker(lock),
    }));
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    let left = await this.#count(frame);
    if (left <= 0) return;
    const skips = this.#locks.some(({ lock }) => lock.conflict === "skip");
    if (!skips && this.#wanted?.withTies !== true && left > batchRowsMax) {
      return yield* this.#lockMany(frame, left);
    }
    const rowsMax = this.#wanted?.withTies === true ? 1 : batchRowsMax;
    const skippedAhead = skips ? this.#wanted?.skippedAhead : undefined;
    let hasSkipped = false;
    let skippedCount = 0;
    for await (const batch of this.#input.run(frame)) {
      for (let [ahead, at] = [batch, 0]; at < ahead.length;) {
        let count = Math.min(left, rowsMax);
        if (hasSkipped || this.#picks) {
          const to = at + lookedRowsMax;
          const looked = ahead.slice(at, to);
          const free = await this.#notHeld(looked, count, frame);
          skippedCount += looked.length - free.length;
          [ahead, at] = [free.concat(ahead.slice(to)), 0];
          if (free.length === 0) continue;
          count = Math.min(count, free.length);
        }
        const rows = ahead.slice(at, at + count);
        at += rows.length;
        const locked = await this.#lock(rows, frame);
        hasSkipped = locked.length < rows.length;
        skippedCount += rows.length - locked.length;
        if (locked.length === 0) continue;
        left -= locked.length;
        // The limit does not come back once it has its rows.
        if (left <= 0) skippedAhead?.note(skippedCount);
        yield locked;
        if (left <= 0) return;
      }
    }
  }

  /** For more than a batch of rows, of which none is skipped. */
  async *#lockMany(frame: Frame, wantedCount: number): AsyncGenerator<Batch> {
    const pass = new LockPass(frame.run, this);
    // The pass needs keys only where it may keep to rows, and then there is one lock.
    const keysOf = (rows: Batch) => this.#locks.flatMap((one) => this.#keysOf(one, rows, frame));
    let countMax = wantedCount;
    for await (const batch of this.#input.run(frame)) {
      for (let at = 0; at < batch.length;) {
        const found = batch.slice(at, at + Math.min(countMax - pass.rowCount, batchRowsMax));
        at += found.length;
        const rows = pass.take(found, keysOf);
        if (rows.length === 0) continue;
        if (!pass.isInVain) {
          try {
            await this.#lock(rows, frame);
          } catch (error) {
            pass.meet(error);
            const { factor, rowsMin } = lockedAhead;
            countMax = Math.min(countMax, Math.max(rowsMin, factor * pass.rowCount));
          }
        }
        if (pass.isInVain) {
          for (const one of this.#locks)
            await pass.lockOnly(this.#keysOf(one, rows, frame), one.lock);
          await frame.run.pacer.pace();
        } else yield rows;
        if (pass.rowCount >= countMax) return pass.breakOff();
      }
    }
    if (pass.isInVain) await pass.end(this.#locks.map(({ lock }) => lock.table));
  }

  #keysOf({ codec, key }: CompiledLock, rows: Batch, frame: Frame): readonly Uint8Array[] {
    return rows.map((row) => this.#key(codec, key.makeSync(row, frame)));
  }

  async #count(frame: Frame): Promise<number> {
    const { limit, offset, withTies } = this.#wanted ?? {};
    if (limit === undefined || withTies === true) return Infinity;
    const rows = await evaluateOne(limit, frame.row, frame);
    if (rows === null) return Infinity;
    const skipped = offset === undefined ? null : await evaluateOne(offset, frame.row, frame);
    return Number(rows) + Number(skipped ?? 0n);
  }

  async #lock(rows: readonly Row[], frame: Frame): Promise<readonly Row[]> {
    let kept = rows;
    for (const { lock, codec, key } of this.#locks) {
      const keys = new Map<string, Uint8Array>();
      const names = kept.map((row) => {
        const bytes = this.#key(codec, key.makeSync(row, frame));
        const name = keyString(bytes);
        keys.set(name, bytes);
        return name;
      });
      const { skipped } = await frame.run.lock([...keys.values()], lock);
      if (skipped.size === 0) continue;
      const gone = new Set([...keys.keys()].filter((_, place) => skipped.has(place)));
      kept = kept.filter((_, at) => !gone.has(names[at] ?? ""));
      if (kept.length === 0) break;
    }
    return kept;
  }

  async #notHeld(rows: readonly Row[], wantedCount: number, frame: Frame): Promise<readonly Row[]> {
    const { transaction, pacer } = frame.run;
    let free = rows;
    for (const one of this.#locks) {
      const { lock } = one;
      if (lock.conflict !== "skip" || free.length === 0) continue;
      const keys = this.#keysOf(one, free, frame);
      const { strength, skipsChanged = false } = lock;
      const options = { strength, skipsChanged, count: this.#picks ? wantedCount : 0 };
      const held = await pacer.place.releaseWhile("lock", transaction.findHeld(keys, options));
      free = free.filter((_, at) => !held.has(at));
    }
    return free;
  }

  #key({ primary }: TableCodec, values: Row): Uint8Array {
    const writer = this.#writer.reset(primary.prefix);
    for (const [at, column] of primary.columns.entries()) {
      writeKeyColumn(writer, column.codec, values[at] ?? null);
    }
    return writer.finish();
  }
}
