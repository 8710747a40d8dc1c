import type { Steps } from "#base/steps.ts";
import type { Datum, Row } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { largeTextSteps } from "./large-text.ts";
import { isLargeValue } from "./nested-steps.ts";
import type { SqlType } from "./type.ts";

/** The texts of those values of a result's next row that take long. They are made in steps, so that writing the row need not pause. */
export class RowTexts {
  /** Columns whose values may have very many parts. */
  readonly #large: readonly { readonly index: number; readonly typeOid: number }[];
  readonly #context: InputContext;
  /** By their columns: one datum may stand in two, and have another text in each. */
  readonly #texts = new Map<number, { readonly datum: Datum; readonly text: string }>();

  /** Undefined stands for a column that needs no text. */
  constructor(types: readonly (SqlType | undefined)[], context: InputContext) {
    this.#large = types.flatMap((type, index) =>
      type?.text.mayBeLarge === true ? [{ index, typeOid: type.oid }] : [],
    );
    this.#context = context;
  }

  /** Undefined: the row has no such values. */
  prepare(row: Row): Steps<void> | undefined {
    for (const { index, typeOid } of this.#large) {
      if (isLargeValue(typeOid, row[index] ?? null)) return this.#prepare(row);
    }
    return undefined;
  }

  *#prepare(row: Row): Steps<void> {
    for (const { index, typeOid } of this.#large) {
      const datum = row[index] ?? null;
      const steps = largeTextSteps(typeOid, datum, this.#context);
      if (steps !== undefined) this.#texts.set(index, { datum, text: yield* steps });
    }
  }

  /** Undefined: none was made of it. A row that has failed may have left others. */
  of(index: number, datum: Datum): string | undefined {
    const made = this.#texts.size === 0 ? undefined : this.#texts.get(index);
    return made?.datum === datum ? made.text : undefined;
  }

  /** Call it when the row is written. */
  clear(): void {
    if (this.#texts.size > 0) this.#texts.clear();
  }
}
