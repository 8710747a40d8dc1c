import { clipToBytes } from "#sql/types/characters.ts";

/** Names given to constraints so far, so that those made up by rule differ. */
export interface ConstraintNames {
  readonly schema: string;
  readonly table: string;
  readonly taken: Set<string>;
  /** Indexes that the statement has dropped by now, although the catalog still has them. */
  readonly freed?: ReadonlySet<string>;
}

/** PostgreSQL cuts names at this many bytes; made-up names give way before the label does. */
const nameBytesMax = 63;

/** What a name is made up of. `columns` may be empty. */
export type NameParts = readonly [table: string, columns: string, label: string];

/** `orders_total_cents_check`, with a number behind it if that is taken. */
export function freeName(
  [table, columns, label]: NameParts,
  isTaken: (name: string) => boolean,
): string {
  let stem = { labelLength: 0, text: "" };
  for (let number = 0; ; number++) {
    const numbered = number === 0 ? label : `${label}${number}`;
    if (numbered.length !== stem.labelLength) {
      const labelLength = numbered.length;
      stem = { labelLength, text: fittedName([table, columns, numbered]).slice(0, -labelLength) };
    }
    if (!isTaken(stem.text + numbered)) return stem.text + numbered;
  }
}

/** A longer name could not be said: the parser would cut it to another one. */
export function fittedName([table, columns, label]: NameParts): string {
  let [first, second] = [Buffer.byteLength(table), Buffer.byteLength(columns)];
  const overhead = label.length + 1 + (columns === "" ? 0 : 1);
  while (first + second + overhead > nameBytesMax) {
    if (first > second) first--;
    else second--;
  }
  return [clipToBytes(table, first), clipToBytes(columns, second), label]
    .filter((part) => part !== "")
    .join("_");
}
