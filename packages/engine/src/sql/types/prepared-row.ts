import type { Steps } from "#base/steps.ts";
import type { Datum, Row } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { largeTextSteps } from "./large-text.ts";
import { isLargeValue } from "./nested-steps.ts";
import type { SqlType } from "./type.ts";

interface LargeColumn {
  readonly index: number;
  readonly type: SqlType;
  readonly isBinary: boolean;
}

/** What is sent for those values of a result's next row that take long. It is made in steps, so that writing the row need not pause. */
export class PreparedRow {
  /** Columns whose values may have very many parts. */
  readonly #large: readonly LargeColumn[];
  readonly #context: InputContext;
  /** By their columns: one datum may stand in two, and have another text in each. */
  readonly #made = new Map<number, { readonly datum: Datum; readonly form: string | Uint8Array }>();

  /** `formats` has 1 for a column that is sent in binary. */
  constructor(types: readonly SqlType[], context: InputContext, formats?: readonly (0 | 1)[]) {
    this.#large = types.flatMap((type, index) =>
      type.text.mayBeLarge === true ? [{ index, type, isBinary: formats?.[index] === 1 }] : [],
    );
    this.#context = context;
  }

  /** Undefined: the row has no such values. */
  prepare(row: Row): Steps<void> | undefined {
    for (const { index, type } of this.#large) {
      if (isLargeValue(type.oid, row[index] ?? null)) return this.#prepare(row);
    }
    return undefined;
  }

  *#prepare(row: Row): Steps<void> {
    for (const { index, type, isBinary } of this.#large) {
      const datum = row[index] ?? null;
      if (!isLargeValue(type.oid, datum)) continue;
      const steps =
        isBinary && type.binary?.ofText === undefined
          ? type.binary?.writeInSteps?.(datum, this.#context)
          : largeTextSteps(type.oid, datum, this.#context);
      if (steps !== undefined) this.#made.set(index, { datum, form: yield* steps });
    }
  }

  /** Undefined: none was made of it. */
  textOf(index: number, datum: Datum): string | undefined {
    const form = this.#formOf(index, datum);
    return typeof form === "string" ? form : undefined;
  }

  /** Likewise. */
  bytesOf(index: number, datum: Datum): Uint8Array | undefined {
    const form = this.#formOf(index, datum);
    return typeof form === "string" ? undefined : form;
  }

  /** A row that has failed may have left the forms of other values. */
  #formOf(index: number, datum: Datum): string | Uint8Array | undefined {
    const made = this.#made.size === 0 ? undefined : this.#made.get(index);
    return made?.datum === datum ? made.form : undefined;
  }

  /** Call it when the row is written. */
  clear(): void {
    if (this.#made.size > 0) this.#made.clear();
  }
}
