import { andThen, type Eventual } from "#base/and-then.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { ReadOptions } from "#kv/api.ts";
import type { LockedKeys } from "#kv/lock-options.ts";
import { someValue } from "#kv/value-allowance.ts";
import type { LockRequest, StatementRun } from "./statement-run.ts";
import type { NamedKey } from "./statement-writes.ts";

type Values = readonly (Uint8Array | undefined)[];

export type KeyLockStrength = "update" | "noKeyUpdate";

/** Among many who want the same rows, it waits with the entries in the end. */
const givingWayMax = 16;
const nothing = (): void => undefined;
const checked: ReadOptions = { mayWithhold: true };
const unchecked: ReadOptions = { mayWithhold: true, isUnchecked: true };

/**
 * Values of keys as the statement sees them: its own writes over what was read. It knows of each loaded key whether it exists,
 * but keeps only some megabytes of long values. The others are read again for whoever needs them.
 */
export class KeyView {
  readonly run: StatementRun;
  readonly #strength: KeyLockStrength;
  #read: Map<string, Uint8Array> | undefined;
  /** Keys that `keepFree` found free. Other loads forget such keys, because most are never asked for again. */
  #free: Set<string> | undefined;
  /** Keys whose values came without their bytes, in the order of their loading. */
  #withheld: NamedKey[] | undefined;
  /** Those of them that were read again last. */
  #readAgain: ReadonlyMap<string, Uint8Array | undefined> | undefined;

  /** With `noKeyUpdate`, others may go on referring to the keys that it locks. */
  constructor(run: StatementRun, strength: KeyLockStrength = "update") {
    this.run = run;
    this.#strength = strength;
  }

  /**
   * Reads the keys that the statement has not written and that are not here yet, in one request; locks
   * them, if the statement does that, so that another transaction's row is waited for.
   */
  load(keys: readonly NamedKey[], table: TableDescriptor): Eventual<void> {
    return this.run.locksWrites ? andThen(this.#lock(keys, table, {}), nothing) : this.look(keys);
  }

  /** For keys that were loaded, and may be loaded again one by one. That takes no request then, even for those that are free. */
  keepFree(keys: readonly NamedKey[]): void {
    for (const key of keys) if (!this.has(key)) (this.#free ??= new Set()).add(key.name);
  }

  /**
   * Loads unique keys, and then the rows that `rowsOf` finds by them. Whoever holds such a row may go on to remove its entry, so
   * it does not wait long for a row while it has the entries locked.
   */
  async loadWithRows(
    keys: readonly NamedKey[],
    table: TableDescriptor,
    rowsOf: () => readonly NamedKey[],
  ): Promise<void> {
    if (!this.run.locksWrites) return andThen(this.look(keys), () => this.look(rowsOf()));
    for (let attempt = 1; ; attempt++) {
      const wantsMark = attempt <= givingWayMax;
      const entries = await this.#lock(keys, table, { wantsMark });
      const rows = await this.#lock(rowsOf(), table, { givesBack: entries?.mark });
      if (rows?.hasGivenWay !== true) return;
      this.#read = this.#withheld = undefined;
    }
  }

  /** Like `load`, for the only key of a row that is changed if it is there. Where others have locked that, it queues behind them. */
  loadToChange(key: NamedKey, table: TableDescriptor, takesPending: boolean): Eventual<void> {
    const run = this.run;
    if (!run.locksWrites && !run.transaction.isContended(key.key)) return this.look([key]);
    return andThen(this.#lock([key], table, { takesPending }), nothing);
  }

  /** Like `load`, without locks. `isUnchecked`: as in ReadOptions. */
  look(keys: readonly NamedKey[], isUnchecked = false): Eventual<void> {
    const options = isUnchecked ? unchecked : checked;
    return this.#load(keys, (wanted) => this.run.getMany(wanted, options));
  }

  /** Of a key that was loaded, or written by the statement. */
  has(key: NamedKey): boolean {
    return this.#find(key) !== undefined;
  }

  /** The value of such a key; undefined if it has none, or if that would have to be read again. */
  valueAtHand(key: NamedKey): Uint8Array | undefined {
    const value = this.#find(key);
    return value === someValue ? undefined : value;
  }

  /** The value of such a key; undefined if it has none. */
  value(key: NamedKey): Eventual<Uint8Array | undefined> {
    const value = this.#find(key);
    if (value !== someValue) return value;
    return this.#readAgain?.get(key.name) ?? this.#readFrom(key);
  }

  #find(key: NamedKey): Uint8Array | undefined {
    const pending = this.run.writes.find(key);
    return pending === null ? this.#read?.get(key.name) : pending;
  }

  /** Undefined: it had all of them. */
  #lock(
    keys: readonly NamedKey[],
    table: TableDescriptor,
    {
      takesPending = false,
      wantsMark,
      givesBack,
    }: Pick<LockRequest, "takesPending" | "wantsMark" | "givesBack">,
  ): Eventual<LockedKeys | undefined> {
    const request = {
      strength: this.#strength,
      conflict: "wait",
      table,
      takesPending,
      wantsMark,
      givesBack,
      mayWithhold: true,
      isImplicit: true,
    } as const;
    let answer: LockedKeys | undefined;
    const loading = this.#load(keys, (wanted) =>
      andThen(this.run.lock(wanted, request), (locked) => (answer = locked).values),
    );
    return andThen(loading, () => answer);
  }

  #load(
    keys: readonly NamedKey[],
    read: (keys: readonly Uint8Array[]) => Eventual<Values>,
  ): Eventual<void> {
    const wanted = keys.filter(
      (key) =>
        this.#read?.has(key.name) !== true &&
        this.#free?.has(key.name) !== true &&
        !this.run.writes.has(key),
    );
    if (wanted.length === 0) return undefined;
    return andThen(read(wanted.map(({ key }) => key)), (values) => {
      for (let at = 0; at < wanted.length; at++) {
        const key = wanted[at];
        const value = values[at];
        if (key === undefined || value === undefined) continue;
        (this.#read ??= new Map()).set(key.name, value);
        if (value === someValue) (this.#withheld ??= []).push(key);
      }
    });
  }

  /** Keys are mostly asked for in the order of their loading, so the next ones come along. */
  async #readFrom({ name }: NamedKey): Promise<Uint8Array | undefined> {
    const withheld = this.#withheld ?? [];
    const wanted = withheld.slice(withheld.findIndex((key) => key.name === name));
    const keys = wanted.map(({ key }) => key);
    const values = await this.run.getMany(keys, { mayShorten: true });
    this.#readAgain = new Map(values.map((value, at) => [wanted[at]?.name ?? "", value]));
    return values[0];
  }
}
