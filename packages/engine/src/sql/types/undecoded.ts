import type { Steps } from "#base/steps.ts";
import type { Datum } from "./datum.ts";
import { StoredArray } from "./stored-array.ts";
import { StoredJsonb } from "./stored-jsonb.ts";

/* Stored documents and long stored arrays stay in their bytes until somebody looks into them. */

export type Undecoded = StoredJsonb | StoredArray;

/** Whether that look would keep others waiting. */
export function isLongToDecode(value: Datum): value is Undecoded & { isLongToDecode: true } {
  return (value instanceof StoredJsonb || value instanceof StoredArray) && value.isLongToDecode;
}

/** Afterwards none of them is long to decode. */
export function* decodeInSteps(values: readonly Datum[]): Steps<void> {
  for (const value of values) {
    if (!isLongToDecode(value)) continue;
    if (value instanceof StoredArray) yield* value.decodeInSteps();
    else yield* value.valueInSteps();
  }
}
